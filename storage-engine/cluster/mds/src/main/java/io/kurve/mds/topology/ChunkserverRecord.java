package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreStart;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;
import java.util.Optional;

/**
 * A store that has registered.
 *
 * @param start the store's last confirmed start
 * @param suspended why the store may not take part: it is older than what it had reported
 */
public record ChunkserverRecord(
    ReplicaId replica,
    StoreStart start,
    Addresses addresses,
    String failureDomain,
    String diskName,
    int slots,
    Instant registered,
    Optional<String> suspended,
    DiskLabels labels)
    implements StoredRecord {

  /**
   * Version 2 added the id of the start. Version 3 adds the labels, unless they are the default.
   */
  static final RecordKind<ChunkserverRecord> KIND =
      RecordKind.fixedLayout(
          3, 3, ChunkserverRecord.class, ChunkserverRecord::write, ChunkserverRecord::read);

  /** Stored in {@code suspended} and compared, so this text must never change. */
  private static final String LOSS_ACCEPTED =
      "the disk was declared permanently lost, and the loss of its data was accepted";

  public ChunkserverId id() {
    return replica.chunkserver();
  }

  public String pool() {
    return labels.pool();
  }

  public Optional<String> zone() {
    return labels.zone();
  }

  ChunkserverRecord labelled(DiskLabels now) {
    return toBuilder().labels(now).build();
  }

  public ChunkserverRecord suspendedFor(String why) {
    return toBuilder().suspended(Optional.of(why)).build();
  }

  public ChunkserverRecord withLossAccepted() {
    return suspendedFor(LOSS_ACCEPTED);
  }

  public boolean isLossAccepted() {
    return suspended.equals(Optional.of(LOSS_ACCEPTED));
  }

  @Override
  public String key() {
    return Keys.of("chunkserver", id().value());
  }

  @Override
  public RecordKind<ChunkserverRecord> kind() {
    return KIND;
  }

  @Override
  public boolean fitsPreviousVersion() {
    return labels.equals(DiskLabels.DEFAULT);
  }

  private void write(RecordWriter out) {
    out.replica(replica).i64(start.generation().value());
    out.address(addresses.data()).address(addresses.control()).address(addresses.metrics());
    out.text(failureDomain).text(diskName).i32(slots).instant(registered);
    out.optional(suspended, RecordWriter::text).i64(start.id());
    if (!fitsPreviousVersion()) {
      out.text(pool()).optional(zone(), RecordWriter::text);
    }
  }

  private static ChunkserverRecord read(RecordReader in, int version) {
    ReplicaId replica = in.replica();
    StoreGeneration generation = new StoreGeneration(in.i64());
    Addresses addresses = new Addresses(in.address(), in.address(), in.address());
    String failureDomain = in.text();
    String diskName = in.text();
    int slots = in.i32();
    Instant registered = in.instant();
    Optional<String> suspended = in.optional(RecordReader::text);
    long startId = version >= 2 ? in.i64() : StoreStart.UNTOLD;
    return new ChunkserverRecord(
        replica,
        new StoreStart(generation, startId),
        addresses,
        failureDomain,
        diskName,
        slots,
        registered,
        suspended,
        version >= 3
            ? new DiskLabels(in.text(), in.optional(RecordReader::text))
            : DiskLabels.DEFAULT);
  }

  private Builder toBuilder() {
    return new Builder(this);
  }

  /** Copies a record with changes. Only the components that can change have a setter. */
  private static final class Builder {
    private final ChunkserverRecord original;
    private Optional<String> suspended;
    private DiskLabels labels;

    Builder(ChunkserverRecord original) {
      this.original = original;
      this.suspended = original.suspended;
      this.labels = original.labels;
    }

    Builder suspended(Optional<String> suspended) {
      this.suspended = suspended;
      return this;
    }

    Builder labels(DiskLabels labels) {
      this.labels = labels;
      return this;
    }

    ChunkserverRecord build() {
      return new ChunkserverRecord(
          original.replica,
          original.start,
          original.addresses,
          original.failureDomain,
          original.diskName,
          original.slots,
          original.registered,
          suspended,
          labels);
    }
  }
}
