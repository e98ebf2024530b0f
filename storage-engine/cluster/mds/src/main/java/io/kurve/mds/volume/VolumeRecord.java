package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.security.MasterKeyName;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;
import java.util.Optional;

/**
 * A volume. A DELETING record is not written again before it is removed, so its modify revision
 * identifies the deleting transaction.
 *
 * @param requestId of the create request
 * @param binned present in the state DELETED only
 */
public record VolumeRecord(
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
    Optional<Binned> binned,
    String pool,
    RateLimits limits)
    implements StoredRecord {

  /**
   * Version 2 added the stay in the recycle bin. Version 3 adds the pool, unless it is the default.
   * Version 4 adds the rate limits, if there are any.
   */
  static final RecordKind<VolumeRecord> KIND =
      RecordKind.fixedLayout(6, 4, VolumeRecord.class, VolumeRecord::write, VolumeRecord::read);

  /** Begins the names of file systems' volumes. No name that a user can choose has a slash. */
  static final String HIDDEN_PREFIX = "fs/";

  private static final String READER_PREFIX = "reader/";
  private static final String UNFINISHED_PREFIX = "clone/";

  public static VolumeRecord create(VolumeId id, String requestId, NewVolume wanted, Instant now) {
    return new VolumeRecord(
        id,
        wanted.name(),
        wanted.sizeBytes(),
        wanted.logicalBlockBytes(),
        wanted.shared(),
        1,
        Volume.State.ACTIVE,
        now,
        Optional.empty(),
        requestId,
        Optional.empty(),
        wanted.pool(),
        RateLimits.NONE);
  }

  public boolean isMigratable() {
    return Volume.isMigratable(shared, logicalBlockBytes);
  }

  /** A clone until it has all segments of its origin. No request id is blank, so none matches. */
  public static VolumeRecord unfinishedClone(
      VolumeId id,
      SnapshotRecord.Content origin,
      long sizeBytes,
      boolean shared,
      String pool,
      Instant created) {
    NewVolume volume =
        new NewVolume(
            UNFINISHED_PREFIX + id.value(), sizeBytes, origin.logicalBlockBytes(), shared, pool);
    VolumeRecord blank = create(id, "", volume, created);
    return origin.formatted().map(blank::withFileSystem).orElse(blank);
  }

  public static VolumeRecord reader(
      VolumeId id, SnapshotRecord.Content origin, String pool, Instant created) {
    return unfinishedClone(id, origin, origin.sizeBytes(), origin.shared(), pool, created)
        .named(READER_PREFIX + id.value(), "");
  }

  /** The name and request id of a volume that a recovery has found only in the copysets. */
  public static String recoveredName(VolumeId id) {
    return "recovered-" + id.value();
  }

  /** Whether a retry of the create request asks for this volume, which may have grown since. */
  boolean matches(NewVolume wanted) {
    return name.equals(wanted.name())
        && logicalBlockBytes == wanted.logicalBlockBytes()
        && shared == wanted.shared()
        && pool.equals(wanted.pool())
        && sizeBytes >= wanted.sizeBytes();
  }

  /** Whether it belongs to a shared file system: users can neither see nor change it. */
  public boolean isHidden() {
    return name.startsWith(HIDDEN_PREFIX);
  }

  /** If its writes wait for space, its file system can't even delete files. */
  public boolean isFileSystemMetadata() {
    return isHidden() && name.endsWith("/metadata");
  }

  /** Whether it only shows a snapshot: it is never written, and so it reserves no space. */
  public boolean isReader() {
    return name.startsWith(READER_PREFIX);
  }

  public boolean isUnfinishedClone() {
    return name.startsWith(UNFINISHED_PREFIX);
  }

  /** Whether it is a file system's volume, a reader or an unfinished clone, which no list shows. */
  public boolean isInternal() {
    return name.contains("/");
  }

  /** The volume as clients see it. */
  Volume describe(long mappedBytes, Optional<MasterKeyName> masterKey) {
    return new Volume(
        id,
        name,
        sizeBytes,
        logicalBlockBytes,
        shared,
        sequence,
        state,
        created,
        formatted,
        mappedBytes,
        pool,
        limits,
        masterKey);
  }

  public VolumeRecord withSize(long newSizeBytes) {
    return toBuilder().sizeBytes(newSizeBytes).build();
  }

  public VolumeRecord withFileSystem(Volume.Formatted fileSystem) {
    return toBuilder().formatted(Optional.of(fileSystem)).build();
  }

  public VolumeRecord withLimits(RateLimits newLimits) {
    return toBuilder().limits(newLimits).build();
  }

  public VolumeRecord withSequence(long epoch) {
    return toBuilder().sequence(epoch).build();
  }

  public VolumeRecord named(String newName, String newRequestId) {
    return toBuilder().name(newName).requestId(newRequestId).build();
  }

  public VolumeRecord deleted(Binned since) {
    return toBuilder().state(Volume.State.DELETED).binned(Optional.of(since)).build();
  }

  public VolumeRecord undeleted(String newName) {
    return toBuilder().name(newName).state(Volume.State.ACTIVE).binned(Optional.empty()).build();
  }

  public VolumeRecord deleting() {
    return toBuilder().state(Volume.State.DELETING).binned(Optional.empty()).build();
  }

  @Override
  public String key() {
    return Keys.of("volume", id.value());
  }

  @Override
  public RecordKind<VolumeRecord> kind() {
    return KIND;
  }

  @Override
  public int writtenVersion() {
    if (limits.isLimited()) {
      return 4;
    }
    return pool.equals(Pool.DEFAULT) ? 2 : 3;
  }

  private void write(RecordWriter out) {
    out.i64(id.value()).text(name).i64(sizeBytes).i32(logicalBlockBytes).flag(shared).i64(sequence);
    out.u8(
        switch (state) {
          case ACTIVE -> 1;
          case DELETING -> 2;
          case DELETED -> 3;
        });
    out.instant(created);
    out.optional(formatted, (w, f) -> w.text(f.fileSystem()).text(f.uuid()));
    out.text(requestId);
    out.optional(
        binned, (w, b) -> w.instant(b.deleted()).i64(b.atMillis()).duration(b.retention()));
    if (writtenVersion() >= 3) {
      out.text(pool);
    }
    if (writtenVersion() >= 4) {
      out.i64(limits.iops()).i64(limits.bytesPerSecond());
    }
  }

  private static VolumeRecord read(RecordReader in, int version) {
    return new VolumeRecord(
        new VolumeId(in.i64()),
        in.text(),
        in.i64(),
        in.i32(),
        in.flag(),
        in.i64(),
        switch (in.u8()) {
          case 1 -> Volume.State.ACTIVE;
          case 2 -> Volume.State.DELETING;
          case 3 -> Volume.State.DELETED;
          default -> throw new IllegalArgumentException("its state is unknown");
        },
        in.instant(),
        in.optional(r -> new Volume.Formatted(r.text(), r.text())),
        in.text(),
        version >= 2
            ? in.optional(r -> new Binned(r.instant(), r.i64(), r.duration()))
            : Optional.empty(),
        version >= 3 ? in.text() : Pool.DEFAULT,
        version >= 4 ? new RateLimits(in.i64(), in.i64()) : RateLimits.NONE);
  }

  private Builder toBuilder() {
    return new Builder(this);
  }

  /** Copies a record with changes. Only the components that can change have a setter. */
  private static final class Builder {
    private final VolumeRecord original;
    private String name;
    private long sizeBytes;
    private long sequence;
    private Volume.State state;
    private Optional<Volume.Formatted> formatted;
    private String requestId;
    private Optional<Binned> binned;
    private RateLimits limits;

    Builder(VolumeRecord original) {
      this.original = original;
      this.name = original.name;
      this.sizeBytes = original.sizeBytes;
      this.sequence = original.sequence;
      this.state = original.state;
      this.formatted = original.formatted;
      this.requestId = original.requestId;
      this.binned = original.binned;
      this.limits = original.limits;
    }

    Builder name(String name) {
      this.name = name;
      return this;
    }

    Builder sizeBytes(long sizeBytes) {
      this.sizeBytes = sizeBytes;
      return this;
    }

    Builder sequence(long sequence) {
      this.sequence = sequence;
      return this;
    }

    Builder state(Volume.State state) {
      this.state = state;
      return this;
    }

    Builder formatted(Optional<Volume.Formatted> formatted) {
      this.formatted = formatted;
      return this;
    }

    Builder requestId(String requestId) {
      this.requestId = requestId;
      return this;
    }

    Builder binned(Optional<Binned> binned) {
      this.binned = binned;
      return this;
    }

    Builder limits(RateLimits limits) {
      this.limits = limits;
      return this;
    }

    VolumeRecord build() {
      return new VolumeRecord(
          original.id,
          name,
          sizeBytes,
          original.logicalBlockBytes,
          original.shared,
          sequence,
          state,
          original.created,
          formatted,
          requestId,
          binned,
          original.pool,
          limits);
    }
  }
}
