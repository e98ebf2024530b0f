package io.kurve.operator.api;

/** Why a condition is as it is. Names never change: scripts wait for them. */
public enum Reason {
  AsWanted(false),
  SecretLost(true),
  TooFewNodes(true),
  EtcdStarting(false),
  EtcdDegraded(true),
  EtcdVolumeNotDurable(true),
  EtcdSecretUnusable(true),
  MetastoreLost(true),
  MdsUnreachable(true),
  WaitingForDisks(false),
  VolumeHostsStarting(false),
  MetaserversStarting(false),
  ImageTooOld(false),
  ObjectStoreUnusable(true),
  ObjectStoreRemoved(true),
  WaitingForMetaserver(false),
  Stalled(true),
  Degraded(true),
  PodNotReady(true),
  Rolling(false),
  RollWaits(false),
  VolumesBound(true),
  Stopping(false),
  Wiping(false),
  NotSelected(false),
  NoSuchDisk(true),
  VolumeClaimWaits(false),
  PartitionTable(true),
  FileSystem(true),
  Lvm(true),
  ForeignSignature(true),
  Mounted(true),
  TooSmall(true),
  ReadOnly(true),
  Unreadable(true),
  NoStableName(true),
  DuplicateIdentity(true),
  NoFailureDomain(true),
  Formatting(false),
  Joining(false),
  DiskMissing(true),
  WrongContent(true),
  DiskOffline(true),
  DiskFailed(true),
  NodeFenced(true),
  NodeTainted(true),
  PodDeleted(true),
  VolumesReleased(false),
  NodeReturned(false),
  FailoverSkipped(true),
  FailoverWaits(true),
  OnePoolOnly(true),
  NoSuchCluster(true),
  ClusterNotReady(false),
  Refused(true),
  VolumeGone(true),
  OnlyShown(true),
  GrowthWaits(true),
  FileSystemFailed(true),
  OldKernel(true),
  HostSilent(true),
  Suspended(false),
  SnapshotTaken(false),
  SnapshotFailed(true),
  SnapshotNotPublished(true),
  BackedUp(false),
  BackupFailed(true),
  NotBackedUp(true),
  RetentionFailed(true),
  MetadataCopyFailed(true),
  RestoreWaits(true),
  Restoring(false),
  RestoreFailed(true);

  private final boolean warns;

  Reason(boolean warns) {
    this.warns = warns;
  }

  /** Whether its event is a warning. */
  public boolean warns() {
    return warns;
  }
}
