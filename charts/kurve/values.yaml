# The image of the operator, the CSI driver, and every cluster that does not set spec.image.
# If empty, it is imageRepository with the chart's version as the tag.
image: ""

# The image's name without a tag, such as registry.example.com/kurve. Used only if image is empty.
imageRepository: kurve

# Secrets in the release's namespace, such as [{name: my-registry}]. The operator passes them on to its pods.
imagePullSecrets: []

# The accounts of the pods that call S3: kurve-server, kurve-mds and kurve-devices.
serviceAccounts:
  # Their annotations, such as eks.amazonaws.com/role-arn. See docs/use/buckets.md.
  annotations: {}

# Variables for the operator and the CSI driver, as in a container. Each workload's own env overrides them by name.
# The proxy for S3 does not belong here: set cluster.spec.proxy.
env: []

# How long each step of a TLS change waits for the kubelets to refresh mounted Secrets: 10 to 3600, or 0 for 120.
# Use at least one and a half times the kubelets' syncFrequency, plus 15 s.
kubeletDelaySeconds: 0

# The operator, which runs the KurveClusters.
operator:
  # The number of operators. They run on different nodes, if there are several.
  replicas: 2
  # The container's requests and limits.
  resources:
    # The CPU and memory that the scheduler reserves.
    requests: {cpu: 50m, memory: 160Mi}
  # More environment variables, such as [{name: KURVE_JAVA_FLAGS, value: -Xmx512m}].
  env: []
  # The pods' priority class.
  priorityClassName: system-cluster-critical
  # The pods' tolerations.
  tolerations: []
  # The labels that the pods' nodes must have. kubernetes.io/os: linux is always added.
  nodeSelector: {}
  # The pods' affinity.
  affinity: {}
  # Labels for the workload and its pods.
  labels: {}
  # Annotations for the workload and its pods.
  annotations: {}

# The CSI driver.
csi:
  # The kubelet's --root-dir, spelled as the kubelet spells it: not a link to it.
  kubeletDir: /var/lib/kubelet
  # The maximum number of volumes per node. Both the scheduler and the MDS enforce it.
  volumesPerNode: 50
  # The controller, which creates, attaches, expands and snapshots volumes.
  controller:
    # The number of controllers. They run on different nodes, if there are several.
    replicas: 2
    # The container's requests and limits.
    resources:
      # The CPU and memory that the scheduler reserves.
      requests: {cpu: 50m, memory: 96Mi}
    # More environment variables, as in a container.
    env: []
    # The pods' priority class.
    priorityClassName: system-cluster-critical
    # The pods' tolerations.
    tolerations: []
    # The labels that the pods' nodes must have. kubernetes.io/os: linux is always added.
    nodeSelector: {}
    # The pods' affinity.
    affinity: {}
    # Labels for the workload and its pods.
    labels: {}
    # Annotations for the workload and its pods.
    annotations: {}
  # A pod with a Kurve volume can start only on a node that runs this plug-in.
  node:
    # The container's requests and limits.
    resources:
      # After a reboot, all volumes wait for the plug-in to start. This request sets its CPU share.
      requests: {cpu: 100m, memory: 96Mi}
    # More environment variables, as in a container.
    env: []
    # The pods' priority class.
    priorityClassName: system-node-critical
    # The failover taint kurve.io/unresponsive is always tolerated.
    tolerations: [{operator: Exists}]
    # The labels that the pods' nodes must have. kubernetes.io/os: linux is always added.
    nodeSelector: {}
    # The pods' affinity.
    affinity: {}
    # Labels for the workload and its pods.
    labels: {}
    # Annotations for the workload and its pods.
    annotations: {}
  # The Kubernetes project's own sidecars. If you set registry, it is put before every image.
  # If you don't, an image that you set is used as written, and the others come from registry.k8s.io.
  sidecars: {}
    # registry: registry.k8s.io
    # provisioner: sig-storage/csi-provisioner:v6.4.1
    # attacher: sig-storage/csi-attacher:v4.13.1
    # resizer: sig-storage/csi-resizer:v2.3.1
    # snapshotter: sig-storage/csi-snapshotter:v8.7.1
    # The requests and limits of each sidecar.
    # resources: {requests: {cpu: 10m, memory: 32Mi}}

# The logs of the operator, the CSI driver and all clusters; a KurveCluster can override this and tracing. A change restarts no pod.
logging: {}
  # error, warn, info or debug.
  # level: info
  # text, or json for one object per line.
  # format: text

# OpenTelemetry traces of the operator, the CSI driver and all clusters. A change restarts no pod.
tracing: {}
  # An OTLP/HTTP receiver. Without one, traces are off.
  # endpoint: http://collector.monitoring:4318
  # I/O is traced if it is sampled or slow. 0 turns either off.
  # sampleOneIn: 1000
  # slowMilliseconds: 100

# A ResourceQuota that admits the critical priority classes in this namespace. GKE needs it.
resourceQuota:
  # Creates the ResourceQuota.
  create: true

# Grants Kurve's accounts their security context constraints even if Helm does not detect OpenShift.
openshift:
  # Grants the constraints without detection.
  enabled: false

# Sidecar or Ambient runs Kurve inside an Istio mesh; empty opts out. It can't be changed while a cluster exists. See docs/operate/mesh.md.
mesh: ""

# NetworkPolicies that admit only Kurve's own pods and those listed here. See docs/operate/network.md.
networkPolicy:
  # Creates the NetworkPolicies.
  enabled: false
  # Who may read metrics: peers, as in a NetworkPolicy.
  metricsFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  # Programs that use the embedded client or the command line from pods of their own. Pods with claims need no entry.
  clientsFrom: []
  # The nodes' addresses, such as [10.0.0.0/24]. Needed only if you move pods of Kurve to the host network.
  nodeCidrs: []
  # Egress rules, as in a NetworkPolicy, for S3, an external etcd and an OTLP collector. The default allows everything.
  # Kurve's own pods, DNS and the API server need no rule.
  egress: [{}]

# See docs/operate/monitoring.md. The PodMonitor and the PrometheusRule are created only if the cluster has their CRDs.
monitoring:
  # For all three objects. Your Prometheus may select by a label, such as {release: kube-prometheus-stack}.
  labels: {}
  # A PodMonitor for Kurve's pods.
  podMonitor:
    # Creates the PodMonitor.
    create: true
    # The time between scrapes.
    interval: 30s
    # Rules that drop or change series after a scrape, as in a PodMonitor. See docs/operate/large-clusters.md.
    metricRelabelings: []
  # A PrometheusRule with Kurve's alerts.
  rules:
    # Creates the PrometheusRule.
    create: true
    # Where you publish docs/RUNBOOK.md. Alerts link to their sections in it.
    runbookUrl: ""
    # Changes by alert: enabled, expr, for, labels and annotations. For example, {KurveDiskDown: {for: 10m}}.
    alerts: {}
  # A ConfigMap with the label grafana_dashboard: "1", which Grafana's sidecar loads.
  dashboard:
    # Creates the dashboard's ConfigMap.
    create: true
    # Empty means the release's namespace.
    namespace: ""
    # More labels for the ConfigMap.
    labels: {}
    # Annotations for the ConfigMap.
    annotations: {}

# The StorageClasses kurve-ext4, kurve-xfs, kurve-block, kurve-shared, kurve-vm and kurve-scratch.
storageClasses:
  # Creates the StorageClasses.
  create: true
  # The StorageClass to mark as the default, for claims that name no class. Empty marks none.
  default: ""
  # What happens to a volume when its claim is deleted: Delete or Retain.
  reclaimPolicy: Delete
  # Allows ReadWriteMany claims of kurve-block. Their applications must coordinate their own writes.
  allowSharedBlock: false
  # StorageClass parameters of all classes (cluster, pool, retention; mkfsOptions, iops and bandwidth, except kurve-shared): see docs/reference/kubernetes.md.
  parameters: {}
  # Each of these pools, and each of cluster.spec.pools, gets six more classes, such as kurve-ext4-POOL.
  pools: []
  # For kurve-ext4: mountOptions, a list; and pool, mkfsOptions, iops and bandwidth, which replace those in parameters.
  ext4: {}
  # For kurve-xfs: the same keys as in ext4.
  xfs: {}
  # For kurve-block: the same keys as in ext4.
  block: {}
  # For kurve-shared: pool, objectStore, cacheMode, earlyReplies (true or false) and mountOptions. See docs/use/shared-file-systems.md.
  shared: {}
  # For kurve-vm, the class of virtual machines: the same keys as in ext4. See docs/use/virtual-machines.md.
  vm: {}
  # For kurve-scratch: the same keys as in ext4. Its volumes are destroyed with their claims, whatever reclaimPolicy and retention say.
  scratch: {}

# Support for VolumeSnapshots.
volumeSnapshots:
  # false leaves out the snapshotter sidecar and the snapshot classes, even if the cluster has their CRDs.
  enabled: true

# The VolumeSnapshotClass and the VolumeGroupSnapshotClass kurve, each only if the cluster has its CRD.
snapshotClasses:
  # Creates the snapshot classes.
  create: true
  # Marks both as the default, for snapshots of Kurve's claims that name no class.
  default: false

# The pod of `helm test`. Takes the same values as csi.node.
test: {}

# If spec is not empty, the chart creates a KurveCluster. Helm never deletes that cluster.
cluster:
  # The KurveCluster's name.
  name: kurve
  # The KurveCluster's spec. values-one-node.yaml and values-three-nodes.yaml set one that needs no spare disk.
  spec: {}
