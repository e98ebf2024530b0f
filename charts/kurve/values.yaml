# The image of the operator, the CSI driver, and every cluster that does not set spec.image.
image: kurve:0.1.0

# Secrets in the release's namespace, such as [{name: my-registry}]. The operator passes them on to its pods.
imagePullSecrets: []

# Variables for the operator and the CSI driver, as in a container. Each workload's own env overrides them by name.
# The proxy for S3 does not belong here: set cluster.spec.proxy.
env: []

operator:
  # Replicas run on different nodes, if there are several.
  replicas: 2
  resources:
    requests: {cpu: 50m, memory: 200Mi}
  # Such as [{name: KURVE_JAVA_FLAGS, value: -Xmx512m}].
  env: []
  priorityClassName: system-cluster-critical
  tolerations: []
  # kubernetes.io/os: linux is always added.
  nodeSelector: {}
  affinity: {}
  # Labels and annotations go on the workload and on its pods.
  labels: {}
  annotations: {}

csi:
  # The kubelet's --root-dir, spelled as the kubelet spells it: not a link to it.
  kubeletDir: /var/lib/kubelet
  # The maximum number of volumes per node. Both the scheduler and the MDS enforce it.
  volumesPerNode: 50
  controller:
    replicas: 2
    resources:
      requests: {cpu: 50m, memory: 150Mi}
    env: []
    priorityClassName: system-cluster-critical
    tolerations: []
    nodeSelector: {}
    affinity: {}
    labels: {}
    annotations: {}
  # A pod with a Kurve volume can start only on a node that runs this plug-in.
  node:
    resources:
      # After a reboot, all volumes wait for the plug-in to start. This request sets its CPU share.
      requests: {cpu: 100m, memory: 120Mi}
    env: []
    priorityClassName: system-node-critical
    # The failover taint kurve.io/unresponsive is always tolerated.
    tolerations: [{operator: Exists}]
    nodeSelector: {}
    affinity: {}
    labels: {}
    annotations: {}
  # The Kubernetes project's own sidecars. If you set registry, it is put before every image.
  # If you don't, an image that you set is used as written, and the others come from registry.k8s.io.
  sidecars: {}
    # registry: registry.k8s.io
    # provisioner: sig-storage/csi-provisioner:v6.3.0
    # attacher: sig-storage/csi-attacher:v4.13.0
    # resizer: sig-storage/csi-resizer:v2.3.0
    # snapshotter: sig-storage/csi-snapshotter:v8.7.0

# For the operator, the CSI driver and all clusters; a KurveCluster can override both. A change restarts no pod.
logging: {}
  # error, warn, info or debug.
  # level: info
  # text, or json for one object per line.
  # format: text
tracing: {}
  # An OTLP/HTTP receiver. Without one, traces are off.
  # endpoint: http://collector.monitoring:4318
  # I/O is traced if it is sampled or slow. 0 turns either off.
  # sampleOneIn: 1000
  # slowMilliseconds: 100

# A ResourceQuota that admits the critical priority classes in this namespace. GKE needs it.
resourceQuota:
  create: true

# Grants Kurve's accounts their security context constraints even if Helm does not detect OpenShift.
openshift:
  enabled: false

# NetworkPolicies that admit only Kurve's own pods and those listed here. See docs/operate/network.md.
networkPolicy:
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
  podMonitor:
    create: true
    interval: 30s
  rules:
    create: true
    # Where you publish docs/RUNBOOK.md. Alerts link to their sections in it.
    runbookUrl: ""
    # Changes by alert: enabled, expr, for, labels and annotations. For example, {KurveDiskDown: {for: 10m}}.
    alerts: {}
  # A ConfigMap with the label grafana_dashboard: "1", which Grafana's sidecar loads.
  dashboard:
    create: true
    # Empty means the release's namespace.
    namespace: ""
    labels: {}
    annotations: {}

# The StorageClasses kurve-ext4, kurve-xfs, kurve-block and kurve-shared.
storageClasses:
  create: true
  # The StorageClass to mark as the default, for claims that name no class. Empty marks none.
  default: ""
  reclaimPolicy: Delete
  # Allows ReadWriteMany claims of kurve-block. Their applications must coordinate their own writes.
  allowSharedBlock: false
  # StorageClass parameters of all classes (cluster, pool, retention; mkfsOptions, except kurve-shared): see docs/reference/KUBERNETES.md.
  parameters: {}
  # Each of these pools, and each of cluster.spec.pools, gets four more classes, such as kurve-ext4-POOL.
  pools: []
  # For one class: mountOptions, a list; and pool and mkfsOptions, which replace those in parameters.
  ext4: {}
  xfs: {}
  block: {}
  # For kurve-shared: pool, objectStore, cacheMode and mountOptions. See docs/use/shared-file-systems.md.
  shared: {}

# false leaves out the snapshotter sidecar and the snapshot classes, even if the cluster has their CRDs.
volumeSnapshots:
  enabled: true

# The VolumeSnapshotClass and the VolumeGroupSnapshotClass kurve, each only if the cluster has its CRD.
snapshotClasses:
  create: true
  # Marks both as the default, for snapshots of Kurve's claims that name no class.
  default: false

# The pod of `helm test`. Takes the same values as csi.node.
test: {}

# If spec is not empty, the chart creates a KurveCluster. Helm never deletes that cluster.
cluster:
  name: kurve
  spec: {}
