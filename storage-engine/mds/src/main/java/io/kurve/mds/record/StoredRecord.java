package io.kurve.mds.record;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreStart;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Everything that the MDS remembers; each record is one key of the metadata store. */
public sealed interface StoredRecord {
  /** Where it lives: see {@link Keys}. */
  String key();

  /**
   * The cluster's birth certificate, written once.
   *
   * @param chunkservers how many must have registered before the pool is founded
   * @param copysets how many the pool has
   */
  record ClusterRecord(
      ClusterId cluster, int replicas, int chunkservers, int copysets, Instant created)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.CLUSTER;
    }
  }

  /** What holds for all volumes; absent in clusters that were born without one. */
  record PolicyRecord(VolumePolicy policy) implements StoredRecord {
    @Override
    public String key() {
      return Keys.POLICY;
    }
  }

  /**
   * The time by which deleted volumes are kept: what leaders have observed of it, one after the
   * other, and nothing else. It stands still while nobody leads or nothing waits for it.
   *
   * @param held a clock was seen to jump: nothing is destroyed until somebody says that it is right
   */
  record RetentionClockRecord(long observedMillis, Optional<String> held) implements StoredRecord {
    public static final RetentionClockRecord START = new RetentionClockRecord(0, Optional.empty());

    @Override
    public String key() {
      return Keys.RETENTION_CLOCK;
    }
  }

  /**
   * By how much revisions, as everybody outside the store knows them, are above the store's own: a
   * store that takes another one's place begins at 1, and nobody may ever see a revision or a term
   * twice.
   *
   * @param unknown revisions that another store may have come to after the copy that this one was
   *     made from: who has seen one of them has seen more than is here
   */
  record RevisionsRecord(long base, List<Gap> unknown) implements StoredRecord {
    public static final RevisionsRecord START = new RevisionsRecord(0, List.of());

    /** More than any store comes to between a copy and its import. */
    private static final long LEAP = 1_000_000_000_000L;

    public RevisionsRecord {
      unknown = List.copyOf(unknown);
    }

    /** Above this one and all that nobody was asked for. */
    public static RevisionsRecord above(long revision) {
      return new RevisionsRecord(revision + LEAP, List.of());
    }

    /** Of a store that goes on with what another one held at this revision. */
    public RevisionsRecord continuedFrom(long revision) {
      List<Gap> gaps = new ArrayList<>(unknown);
      gaps.add(new Gap(revision, revision + LEAP));
      return new RevisionsRecord(revision + LEAP, gaps);
    }

    @Override
    public String key() {
      return Keys.REVISIONS;
    }
  }

  /**
   * The metadata store was an older copy, and is made whole from what copysets hold.
   *
   * @param highestId chunkservers up to it may come that this store has never heard of
   * @param done only then anything is served
   * @param findings what was missing, a line each
   */
  record RecoveryRecord(long highestId, Instant since, boolean done, List<String> findings)
      implements StoredRecord {
    public RecoveryRecord {
      findings = List.copyOf(findings);
    }

    @Override
    public String key() {
      return Keys.RECOVERY;
    }
  }

  /** The revisions behind the first one, up to and with the last one. */
  record Gap(long after, long last) {
    public boolean has(long revision) {
      return revision > after && revision <= last;
    }
  }

  /** Ids up to and with this one may have been given away; none of them is given again. */
  record IdCounterRecord(IdKind kind, long reservedThrough) implements StoredRecord {
    @Override
    public String key() {
      return Keys.idCounter(kind);
    }
  }

  /** Which sequence an id is of. */
  enum IdKind {
    /** Volumes, chunks, chunkservers and copysets share one. */
    GENERAL,
    ATTACHMENT
  }

  /**
   * A store that has registered.
   *
   * @param start the one that was confirmed last
   * @param suspended why it may not take part: it was seen to be older than what it had reported
   */
  record ChunkserverRecord(
      ReplicaId replica,
      StoreStart start,
      Addresses addresses,
      String failureDomain,
      String diskName,
      int slots,
      Instant registered,
      Optional<String> suspended)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.chunkserver(replica.chunkserver());
    }

    public ChunkserverId id() {
      return replica.chunkserver();
    }

    public ChunkserverRecord suspendedFor(String why) {
      return new ChunkserverRecord(
          replica, start, addresses, failureDomain, diskName, slots, registered, Optional.of(why));
    }
  }

  /**
   * What a store said last to have durable, and in which of its starts: a store that comes back
   * with less has lost its memory.
   *
   * @param seenRevision of the metadata store, that the store has seen and keeps
   */
  record DurableRecord(
      ChunkserverId chunkserver,
      StoreGeneration generation,
      NavigableMap<CopysetKey, Long> durableIndexes,
      long seenRevision)
      implements StoredRecord {
    public DurableRecord {
      durableIndexes = Collections.unmodifiableNavigableMap(new TreeMap<>(durableIndexes));
    }

    @Override
    public String key() {
      return Keys.durable(chunkserver);
    }
  }

  /**
   * @param membership its learners join, and space is promised on their disks as on those of voters
   * @param epoch raised with each change of its voters; 0: they are its founders
   */
  record CopysetRecord(
      CopysetKey copyset, Membership membership, ChunkserverId preferredLeader, long epoch)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.copyset(copyset.id());
    }

    /** Voters, then learners. */
    public List<ReplicaId> members() {
      return Stream.concat(membership.voters().stream(), membership.learners().stream()).toList();
    }

    public boolean hasMember(ReplicaId replica) {
      return members().contains(replica);
    }
  }

  /** How far a replica's move has come; each step can be done twice. */
  enum MoveStep {
    /** The new replica is to be made, empty. */
    CREATE,
    /** It is to be a learner, and to catch up. */
    LEARN,
    /** It is to take the old one's place by a joint change: that may have happened already. */
    SWAP,
    /** Its disk is dead: it is to be no member, if it does not vote already. */
    BACK
  }

  /**
   * A replica of a copyset on its way from a disk to another one.
   *
   * @param why for people
   */
  record MoveRecord(
      CopysetId copyset,
      ReplicaId leaving,
      ReplicaId joining,
      MoveStep step,
      String why,
      Instant since)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.move(copyset);
    }

    public MoveRecord at(MoveStep now) {
      return new MoveRecord(copyset, leaving, joining, now, why, since);
    }
  }

  /**
   * A disk that is to be emptied: it is there as long as that holds.
   *
   * @param forGood the disk is not to come back: once it is empty and away nobody hears of it
   */
  record DrainRecord(ChunkserverId chunkserver, Instant since, boolean forGood)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.drain(chunkserver);
    }
  }

  /**
   * The permit to stop a server: there is one in the cluster.
   *
   * @param length from when it was asked for last, by the clock of the MDS that leads
   * @param starts of the server's stores when it was given: it ends when all have a later one
   */
  record StopPermitRecord(
      String server,
      Duration length,
      Instant since,
      NavigableMap<ChunkserverId, StoreGeneration> starts)
      implements StoredRecord {
    public StopPermitRecord {
      starts = Collections.unmodifiableNavigableMap(new TreeMap<>(starts));
    }

    @Override
    public String key() {
      return Keys.STOP_PERMIT;
    }
  }

  /**
   * The tombstone of a replica: it belongs to its copyset no more, and what is left of it may be
   * removed. The revision of the transaction that wrote it is in the command that does so.
   */
  record RetiredRecord(CopysetKey copyset, ReplicaId replica) implements StoredRecord {
    @Override
    public String key() {
      return Keys.retired(copyset.id(), replica.chunkserver());
    }
  }

  /**
   * A volume. Once it is DELETING the record is not written again before it is removed, so its
   * modify revision names the deleting transaction.
   *
   * @param requestId of the create that made it
   * @param binned since when it is DELETED, and for how long; empty in other states
   */
  record VolumeRecord(
      VolumeId id,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      long sequence,
      Volume.State state,
      Instant created,
      Optional<Volume.Formatted> formatted,
      String requestId,
      Optional<Binned> binned)
      implements StoredRecord {
    @Override
    public String key() {
      return Keys.volume(id);
    }

    public VolumeRecord withSize(long newSizeBytes) {
      return with(name, newSizeBytes, state, binned);
    }

    public VolumeRecord withFileSystem(Volume.Formatted fileSystem) {
      return new VolumeRecord(
          id,
          name,
          sizeBytes,
          logicalBlockBytes,
          shared,
          sequence,
          state,
          created,
          Optional.of(fileSystem),
          requestId,
          binned);
    }

    public VolumeRecord deleted(Binned since) {
      return with(name, sizeBytes, Volume.State.DELETED, Optional.of(since));
    }

    public VolumeRecord undeleted(String newName) {
      return with(newName, sizeBytes, Volume.State.ACTIVE, Optional.empty());
    }

    public VolumeRecord deleting() {
      return with(name, sizeBytes, Volume.State.DELETING, Optional.empty());
    }

    private VolumeRecord with(
        String newName, long newSizeBytes, Volume.State newState, Optional<Binned> newBinned) {
      return new VolumeRecord(
          id,
          newName,
          newSizeBytes,
          logicalBlockBytes,
          shared,
          sequence,
          newState,
          created,
          formatted,
          requestId,
          newBinned);
    }
  }

  /**
   * A stay in the recycle bin.
   *
   * @param deleted for people to read; nothing is decided by it
   * @param atMillis on the retention clock
   */
  record Binned(Instant deleted, long atMillis, Duration retention) {
    public long untilMillis() {
      return atMillis + retention.toMillis();
    }
  }

  /**
   * All attachments of one volume in one record, so that its modify revision orders the grants made
   * from it.
   */
  record AttachmentsRecord(VolumeId volume, List<Holding> holdings) implements StoredRecord {
    public AttachmentsRecord {
      holdings = List.copyOf(holdings);
    }

    @Override
    public String key() {
      return Keys.attachments(volume);
    }
  }

  /**
   * @param requestId of the open that made it
   * @param fencing it is being removed from the copysets and is refused everywhere else already
   */
  record Holding(
      AttachmentId id,
      String host,
      String requestId,
      AccessMode mode,
      Instant since,
      boolean fencing) {
    public Holding nowFencing() {
      return new Holding(id, host, requestId, mode, since, true);
    }
  }

  /**
   * What an orchestrator keeps of a volume; see {@link io.kurve.core.metadata.Provisioning}.
   *
   * @param epoch above 0 only the hosts of its publications may open the volume
   */
  record ProvisionRecord(
      VolumeId volume,
      Optional<Duration> retention,
      boolean fileSystemBegun,
      long epoch,
      List<Publication> publications)
      implements StoredRecord {

    public ProvisionRecord {
      publications = List.copyOf(publications);
    }

    /** Of a volume that never had a publication. */
    public static ProvisionRecord first(VolumeId volume, Optional<Duration> retention) {
      return new ProvisionRecord(volume, retention, false, 0, List.of());
    }

    @Override
    public String key() {
      return Keys.provision(volume);
    }

    public Optional<Publication> publicationOf(String host) {
      return publications.stream().filter(one -> one.host().equals(host)).findFirst();
    }

    /** In the next epoch. */
    public ProvisionRecord published(List<Publication> now) {
      return new ProvisionRecord(volume, retention, fileSystemBegun, epoch + 1, now);
    }

    public ProvisionRecord withFileSystemBegun(boolean begun) {
      return new ProvisionRecord(volume, retention, begun, epoch, publications);
    }
  }

  record SegmentRecord(SegmentMap map) implements StoredRecord {
    @Override
    public String key() {
      return Keys.segment(map.volume(), map.index());
    }
  }
}
