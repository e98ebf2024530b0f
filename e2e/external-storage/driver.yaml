# What Kubernetes' External.Storage suite may expect of the driver.
StorageClass: {FromExistingClassName: scratch-xfs}
SnapshotClass: {FromExistingClassName: kurve}
DriverInfo:
  Name: csi.kurve.io
  SupportedSizeRange: {Min: 320Mi}
  SupportedFsType: {ext4: {}, xfs: {}}
  SupportedMountOption: {noatime: {}}
  TopologyKeys: [csi.kurve.io/attaches]
  Capabilities:
    persistence: true
    block: true
    fsGroup: true
    exec: true
    multipods: true
    controllerExpansion: true
    nodeExpansion: true
    offlineExpansion: true
    onlineExpansion: true
    volumeLimits: true
    topology: true
    readWriteOncePod: true
    snapshotDataSource: true
    pvcDataSource: true
    capReadOnlyMany: true
