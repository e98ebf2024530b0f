# Kurve on one node, for a laptop or a test. There is NO REDUNDANCY: if the disk or the node is lost,
# so are the volumes, and I/O stalls while the chunkserver restarts. To add redundancy later, see
# docs/operate/one-to-three.md.
apiVersion: kurve.io/v1alpha1
kind: KurveCluster
metadata:
  name: kurve
spec:
  tls: {mode: Required}
  etcd: {members: 1}
  mds: {replicas: 1}
  pool: {replicas: 1}
  chunkservers:
    devices:
      # An empty disk, partition or logical volume, by its name in /dev/disk/by-id. It is formatted.
      - byId: my-empty-disk
