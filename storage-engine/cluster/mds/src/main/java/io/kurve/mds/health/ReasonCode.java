package io.kurve.mds.health;

import io.kurve.core.metadata.ClusterInspection.Health;

/** Every reason for not being healthy. Names and meanings never change: scripts search for them. */
public enum ReasonCode {
  /** The metadata store knows less than the chunkservers: nothing is served. */
  METASTORE_BEHIND(Health.STALLED),
  /** The metadata store is made whole from what copysets hold: no volume is served before. */
  METASTORE_RECOVERING(Health.STALLED),
  /** Not enough disks have registered to found the pool. */
  POOL_INCOMPLETE(Health.STALLED),
  /** Copysets whose majority is away: their volumes wait. */
  COPYSET_NO_QUORUM(Health.STALLED),
  /** Copysets with a majority of disks online but nobody that leads: an election is under way. */
  COPYSET_NO_LEADER(Health.STALLED),
  /** Copysets with a majority, but not with all of their replicas. */
  COPYSET_DEGRADED(Health.DEGRADED),
  /** A disk that has not been heard of for long. */
  DISK_OFFLINE(Health.DEGRADED),
  /** A disk that missed some heartbeats. */
  DISK_UNSTABLE(Health.DEGRADED),
  /** A disk that reported errors of its device. */
  DISK_FAILED(Health.DEGRADED),
  /** A disk whose durable writes take far too long. */
  DISK_SLOW(Health.DEGRADED),
  /** A store that is older than what it had reported, or of another cluster's past. */
  STORE_UNCONFIRMED(Health.DEGRADED),
  /** A chunkserver whose software cannot read the cluster's format. */
  SOFTWARE_OUTDATED(Health.DEGRADED),
  /** Replicas that can't run, on disks that work otherwise. */
  REPLICA_FAILED(Health.DEGRADED),
  /** Replicas whose disk has no room for what is committed: they do nothing until it has. */
  REPLICA_NEEDS_MOVE(Health.DEGRADED),
  /** Replicas that have not caught up. */
  REPLICA_LAGGING(Health.DEGRADED),
  /** Replicas that are being rebuilt from their leader. */
  REPLICA_INSTALLING(Health.DEGRADED),
  /** Copysets with several replicas in one failure domain: a disk was put into another server. */
  REPLICAS_SHARE_SERVER(Health.DEGRADED),
  /** Copysets with several replicas in one zone, in a pool whose failure domain is the zone. */
  REPLICAS_SHARE_ZONE(Health.DEGRADED),
  /** Such a pool has fewer zones than replicas. */
  TOO_FEW_ZONES(Health.DEGRADED),
  /** Disks of such a pool that name no zone. */
  DISK_WITHOUT_ZONE(Health.DEGRADED),
  /** A further pool has too few disks for copysets. Not STALLED: it has no volumes. */
  POOL_NEEDS_DISKS(Health.DEGRADED),
  /**
   * Volumes that were granted without overcommit no longer fit: disks are lost, or snapshots grew.
   */
  POOL_OVERCOMMITTED(Health.DEGRADED),
  /** Replicas that are on their way from one disk to another. */
  REPLICAS_MOVING(Health.DEGRADED),
  /** Replicas that have to go and find no disk. */
  NO_DISK_TO_MOVE_TO(Health.DEGRADED),
  /** Blocks that were found damaged and are not repaired yet. */
  BLOCKS_DAMAGED(Health.DEGRADED),
  /** Blocks that the scrub found damaged, and that no other replica can provide now. */
  BLOCKS_UNREPAIRED(Health.DEGRADED),
  /** Blocks that the scrub found damaged on every replica. */
  BLOCKS_LOST(Health.DEGRADED),
  /** Volumes that had data in copysets which have lost every replica and were given up. */
  VOLUMES_DAMAGED(Health.DEGRADED),
  /** Chunks whose masks or checksums differ between replicas at one log index. */
  REPLICAS_DIFFER(Health.DEGRADED),
  /** A disk with more findings than the scrub keeps track of. */
  SCRUB_FINDINGS_UNLISTED(Health.DEGRADED),
  /** A disk with a damaged WAL that may not be erased yet. */
  WAL_DAMAGED(Health.DEGRADED),
  /** A host that has volumes and does not renew their leases: dead, hung or cut off. */
  HOST_SILENT(Health.DEGRADED),
  /** An attachment can't be fenced until a copyset has its quorum back. */
  FENCE_HELD_UP(Health.DEGRADED),
  /** A deleted volume's space can't come back until a copyset has its quorum back. */
  PURGE_HELD_UP(Health.DEGRADED),
  /** Deleted volumes are kept although their time is over: a clock has jumped. */
  CLOCK_JUMPED(Health.DEGRADED),
  /** Encrypted volumes can't be opened. Not STALLED: those that are attached work. */
  KEY_UNAVAILABLE(Health.DEGRADED),
  /** A master key's Vault token ends soon, and can't be renewed beyond that. */
  VAULT_TOKEN_EXPIRING(Health.DEGRADED),
  /** A file system without a responsive metaserver. Not STALLED: no block volume waits. */
  FILE_SYSTEM_UNSERVED(Health.DEGRADED),
  /** A file system whose metaserver reports a problem. */
  FILE_SYSTEM_PROBLEM(Health.DEGRADED),
  /** A file system whose S3 server does not answer its metaserver or a host, or fails. */
  OBJECT_STORE_UNAVAILABLE(Health.DEGRADED),
  /** A file system whose S3 server does not accept the keys of its metaserver or of a host. */
  OBJECT_STORE_DENIED(Health.DEGRADED),
  /** A host keeps written data in lost/, because the data could not be committed. */
  FILE_SYSTEM_LOST_WRITES(Health.DEGRADED),
  /** A host with mounts has no disk space for their pending writes. */
  CACHE_DISK_FULL(Health.DEGRADED),
  /** A mount of a file system that has not renewed its session for a minute. */
  MOUNT_UNRESPONSIVE(Health.DEGRADED),
  /** The metadata store refuses to drop its history, and grows. */
  METASTORE_NOT_COMPACTED(Health.DEGRADED),
  /** The metadata store will soon refuse writes. */
  METASTORE_NEAR_QUOTA(Health.DEGRADED),
  /** A copy of the metadata on the disks has been outdated for five minutes. */
  NO_METADATA_COPY(Health.DEGRADED),
  /** A disk that has no room for a chunk besides what is kept back. */
  DISK_TOO_SMALL(Health.DEGRADED),
  /** A disk whose room is all in use or promised: no new chunk goes there. */
  DISK_FULL(Health.DEGRADED),
  /** A disk has little space for what is written after snapshots: new snapshots are refused. */
  SNAPSHOT_SPACE_LOW(Health.DEGRADED),
  /** A disk has no such space: some writes wait. Not STALLED: volumes without snapshots work. */
  SNAPSHOT_SPACE_FULL(Health.DEGRADED),
  /** A pool's volumes, extents and snapshot reserves exceed its limit. */
  SNAPSHOT_RESERVE_SHORT(Health.DEGRADED),
  /** Attached volumes can't get the space that their writes need. Not STALLED: other I/O works. */
  WRITES_WAIT_FOR_SPACE(Health.DEGRADED),
  /** At least three quarters of what the pool holds are in use or promised. */
  CAPACITY_75(Health.DEGRADED),
  CAPACITY_85(Health.DEGRADED),
  CAPACITY_95(Health.DEGRADED);

  private final Health health;

  ReasonCode(Health health) {
    this.health = health;
  }

  /** What the cluster is at best while this holds. */
  public Health health() {
    return health;
  }
}
