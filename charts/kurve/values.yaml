# Of the operator, the CSI driver, and every cluster that names no other.
image: kurve:0.1.0

operator:
  replicas: 1
  resources:
    requests: {cpu: 50m, memory: 200Mi}

csi:
  kubeletDir: /var/lib/kubelet
  # The scheduler puts no more on a node, and the MDS publishes no more to one.
  volumesPerNode: 50
  controller:
    replicas: 2
    resources:
      requests: {cpu: 50m, memory: 150Mi}
  node:
    resources:
      # After a reboot all volumes wait for its start, and it gets the node's cores by this share.
      requests: {cpu: 100m, memory: 120Mi}
  # The Kubernetes project's own side-cars.
  sidecars:
    # Put before each of them: the project's registry, or your mirror of it.
    registry: ""
    provisioner: sig-storage/csi-provisioner:v6.3.0
    attacher: sig-storage/csi-attacher:v4.13.0
    resizer: sig-storage/csi-resizer:v2.3.0

# kurve-ext4, kurve-xfs and kurve-block.
storageClasses:
  create: true
  # The name of the one that claims without a class get.
  default: ""
  reclaimPolicy: Delete
  # Claims of kurve-block may be ReadWriteMany; their applications must take turns by themselves.
  allowSharedBlock: false
  # cluster, retention, mkfsOptions: see docs/KUBERNETES.md.
  parameters: {}

# A KurveCluster with this spec, if there is one. It stays when the chart is uninstalled.
cluster:
  name: kurve
  spec: {}
