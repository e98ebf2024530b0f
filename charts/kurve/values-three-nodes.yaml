# Kurve on three or more nodes, without spare disks. Data and metadata have three replicas.
cluster:
  spec:
    tls: {mode: Required}
    fileSystems: {cacheSize: 1Gi}
    storage:
      folder:
        path: /var/lib/kurve
        # Allocated at once on each node. You can raise it later.
        size: 10Gi
