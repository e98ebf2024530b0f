# Kurve on three or more nodes, without spare disks. Data and metadata have three replicas.
# The counts are the defaults. They are stated so that these values also replace values-one-node.yaml under --reuse-values.
operator:
  replicas: 2
csi:
  controller:
    replicas: 2
cluster:
  spec:
    tls: {mode: Required}
    etcd: {members: 3}
    mds: {replicas: 3}
    pool: {replicas: 3}
    chunkservers: {maxNodes: 0} # no limit
    fileSystems: {cacheSize: 1Gi}
    storage:
      folder:
        path: /var/lib/kurve
        # Allocated at once on each node. You can raise it later.
        size: 10Gi
