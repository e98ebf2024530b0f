# The image of the operator, the CSI driver, and every cluster that does not set spec.image.
image: kurve:0.1.0

operator:
  replicas: 1
  resources:
    requests: {cpu: 50m, memory: 200Mi}

csi:
  kubeletDir: /var/lib/kubelet
  # The maximum number of volumes per node. Both the scheduler and the MDS enforce it.
  volumesPerNode: 50
  controller:
    replicas: 2
    resources:
      requests: {cpu: 50m, memory: 150Mi}
  node:
    resources:
      # After a reboot, all volumes wait for the plug-in to start. This request sets its CPU share.
      requests: {cpu: 100m, memory: 120Mi}
  # The Kubernetes project's own sidecars.
  sidecars:
    # The prefix of each sidecar image: the Kubernetes project's registry, or your mirror of it.
    registry: ""
    provisioner: sig-storage/csi-provisioner:v6.3.0
    attacher: sig-storage/csi-attacher:v4.13.0
    resizer: sig-storage/csi-resizer:v2.3.0

# The StorageClasses kurve-ext4, kurve-xfs and kurve-block.
storageClasses:
  create: true
  # The StorageClass to mark as the default, for claims that name no class. Empty marks none.
  default: ""
  reclaimPolicy: Delete
  # Allows ReadWriteMany claims of kurve-block. Their applications must coordinate their own writes.
  allowSharedBlock: false
  # StorageClass parameters (cluster, retention, mkfsOptions): see docs/KUBERNETES.md.
  parameters: {}

# If spec is not empty, the chart creates a KurveCluster. Uninstalling the chart keeps that cluster.
cluster:
  name: kurve
  spec: {}
