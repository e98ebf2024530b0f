package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredSnapshot;
import java.time.Instant;
import java.util.Optional;

/**
 * A snapshot: the end of one epoch of one volume.
 *
 * <pre>
 *   TAKING --all copysets were held at once--> READY --deleted, has clones--> HIDDEN
 *     |                                          |                              |
 *     +--failed, or the leader changed--> DROPPING <--deleted      no clones----+
 *                                            |
 *                                 every copyset has dropped it: the record is removed
 * </pre>
 *
 * A snapshot without a name is taken for a clone of a volume, and goes from TAKING to HIDDEN.
 *
 * @param volume the id that the volume had when the snapshot was taken
 * @param damage why the snapshot must not be read
 */
public record SnapshotRecord(
    SnapshotId id,
    VolumeId volume,
    long epoch,
    Request request,
    Content content,
    State state,
    Optional<String> damage,
    Optional<VolumeSync.Result> sync)
    implements StoredRecord {
  static final RecordKind<SnapshotRecord> KIND =
      RecordKind.protobuf(
          20,
          SnapshotRecord.class,
          StoredSnapshot.parser(),
          SnapshotRecord::write,
          SnapshotRecord::read);

  /** Without a sync on record. */
  public SnapshotRecord(
      SnapshotId id,
      VolumeId volume,
      long epoch,
      Request request,
      Content content,
      State state,
      Optional<String> damage) {
    this(id, volume, epoch, request, content, state, damage, Optional.empty());
  }

  public enum State {
    TAKING,
    READY,
    HIDDEN,
    DROPPING
  }

  /**
   * @param group the id of the group's first snapshot
   */
  public record Request(String id, String name, Optional<SnapshotId> group, Instant time) {}

  /** What a clone inherits. */
  public record Content(
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      Optional<Volume.Formatted> formatted,
      boolean fileSystemBegun) {
    public static Content of(VolumeRecord volume, ProvisionRecord provision) {
      return new Content(
          volume.sizeBytes(),
          volume.logicalBlockBytes(),
          volume.shared(),
          volume.formatted(),
          provision.fileSystemBegun());
    }

    public Content withLogicalBlockBytes(int blockBytes) {
      return new Content(sizeBytes, blockBytes, shared, formatted, fileSystemBegun);
    }
  }

  /** A snapshot that only copysets know. Whether the volume was formatted then is not known. */
  public static SnapshotRecord found(SnapshotId id, VolumeRecord volume, long epoch, Instant now) {
    return new SnapshotRecord(
        id,
        volume.id(),
        epoch,
        new Request("", "recovered-" + id.value(), Optional.empty(), now),
        new Content(
            volume.sizeBytes(),
            volume.logicalBlockBytes(),
            volume.shared(),
            Optional.empty(),
            false),
        State.READY,
        Optional.empty());
  }

  public String name() {
    return request.name();
  }

  /** How copysets name the snapshot. */
  public Origin asOrigin() {
    return new Origin(volume, epoch);
  }

  /**
   * Whether the segment was mapped before the snapshot was taken. Chunks and snapshots take their
   * ids from one ascending sequence, and no segment is mapped during a cut (rule 41).
   */
  public boolean includes(SegmentMap segment) {
    return includes(segment.firstChunk());
  }

  boolean includes(ChunkId firstChunk) {
    return firstChunk.value() < id.value();
  }

  public SnapshotRecord in(State next) {
    return toBuilder().state(next).build();
  }

  public SnapshotRecord withContent(Content newContent) {
    return toBuilder().content(newContent).build();
  }

  public SnapshotRecord damaged(String why) {
    return toBuilder().damage(Optional.of(why)).build();
  }

  public SnapshotRecord withSync(VolumeSync.Result result) {
    return toBuilder().sync(Optional.of(result)).build();
  }

  /**
   * @param fullName the snapshot's name for people
   * @throws KurveException DATA_LOST
   */
  public void requireIntact(String fullName) {
    if (damage.isPresent()) {
      throw new KurveException(
          ErrorCode.DATA_LOST,
          "snapshot " + fullName + " is damaged: " + damage.get(),
          "use another snapshot or a backup, and delete this snapshot");
    }
  }

  @Override
  public String key() {
    return Keys.of("snapshot", id.value());
  }

  @Override
  public RecordKind<SnapshotRecord> kind() {
    return KIND;
  }

  private StoredSnapshot write() {
    StoredSnapshot.Builder out =
        StoredSnapshot.newBuilder()
            .setId(id.value())
            .setVolume(volume.value())
            .setEpoch(epoch)
            .setName(request.name())
            .setRequestId(request.id())
            .setCreatedMillis(request.time().toEpochMilli())
            .setSizeBytes(content.sizeBytes())
            .setLogicalBlockBytes(content.logicalBlockBytes())
            .setShared(content.shared())
            .setFileSystemBegun(content.fileSystemBegun())
            .setState(
                switch (state) {
                  case TAKING -> StoredSnapshot.State.TAKING;
                  case READY -> StoredSnapshot.State.READY;
                  case HIDDEN -> StoredSnapshot.State.HIDDEN;
                  case DROPPING -> StoredSnapshot.State.DROPPING;
                });
    request.group().map(SnapshotId::value).ifPresent(out::setGroup);
    content
        .formatted()
        .map(one ->
            StoredSnapshot.Formatted.newBuilder()
                .setFileSystem(one.fileSystem())
                .setUuid(one.uuid()))
        .ifPresent(out::setFormatted);
    damage.ifPresent(out::setDamage);
    sync.map(VolumeSync.Result::problem).ifPresent(out::setSyncProblem);
    return out.build();
  }

  private static SnapshotRecord read(StoredSnapshot in) {
    return new SnapshotRecord(
        new SnapshotId(in.getId()),
        new VolumeId(in.getVolume()),
        in.getEpoch(),
        new Request(
            in.getRequestId(),
            in.getName(),
            in.hasGroup() ? Optional.of(new SnapshotId(in.getGroup())) : Optional.empty(),
            Instant.ofEpochMilli(in.getCreatedMillis())),
        new Content(
            in.getSizeBytes(),
            in.getLogicalBlockBytes(),
            in.getShared(),
            in.hasFormatted()
                ? Optional.of(
                    new Volume.Formatted(
                        in.getFormatted().getFileSystem(), in.getFormatted().getUuid()))
                : Optional.empty(),
            in.getFileSystemBegun()),
        switch (in.getState()) {
          case TAKING -> State.TAKING;
          case READY -> State.READY;
          case HIDDEN -> State.HIDDEN;
          case DROPPING -> State.DROPPING;
          case STATE_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("its state is unknown");
        },
        in.hasDamage() ? Optional.of(in.getDamage()) : Optional.empty(),
        in.hasSyncProblem()
            ? Optional.of(new VolumeSync.Result(in.getSyncProblem()))
            : Optional.empty());
  }

  private Builder toBuilder() {
    return new Builder(this);
  }

  /** Copies a record with changes. Only the components that can change have a setter. */
  private static final class Builder {
    private final SnapshotRecord original;
    private Content content;
    private State state;
    private Optional<String> damage;
    private Optional<VolumeSync.Result> sync;

    Builder(SnapshotRecord original) {
      this.original = original;
      this.content = original.content;
      this.state = original.state;
      this.damage = original.damage;
      this.sync = original.sync;
    }

    Builder content(Content content) {
      this.content = content;
      return this;
    }

    Builder state(State state) {
      this.state = state;
      return this;
    }

    Builder damage(Optional<String> damage) {
      this.damage = damage;
      return this;
    }

    Builder sync(Optional<VolumeSync.Result> sync) {
      this.sync = sync;
      return this;
    }

    SnapshotRecord build() {
      return new SnapshotRecord(
          original.id,
          original.volume,
          original.epoch,
          original.request,
          content,
          state,
          damage,
          sync);
    }
  }
}
