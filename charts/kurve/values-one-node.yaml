# Kurve on one node, without a spare disk. There is NO REDUNDANCY: if the node's disk is lost, so are the volumes.
# To grow to three nodes, see docs/operate/one-to-three.md.
operator:
  replicas: 1
csi:
  controller:
    replicas: 1
cluster:
  spec:
    tls: {mode: Required}
    etcd: {members: 1}
    mds: {replicas: 1}
    pool: {replicas: 1}
    # With one replica, a second node would only add a way to lose data.
    chunkservers: {maxNodes: 1}
    fileSystems: {cacheSize: 1Gi}
    storage:
      folder:
        path: /var/lib/kurve
        # Allocated at once. You can raise it later.
        size: 10Gi
