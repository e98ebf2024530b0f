package io.kurve.backup;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What a backup is of, and what it builds on. Stored as the start record, and in the manifest.
 *
 * @param format the version in the header of the backup's records
 * @param volumeCreated tells a recreated volume from its namesake; the epoch if unknown
 * @param keyId present if the data is encrypted
 * @param parent the backup whose objects this one shares; empty for a full backup
 * @param resumed interrupted backups of the same snapshot, whose packs this one adopts
 */
public record Description(
    int format,
    BackupId id,
    BackupName name,
    Source source,
    Shape shape,
    Instant volumeCreated,
    Instant started,
    Map<String, String> labels,
    Optional<String> keyId,
    Optional<BackupId> parent,
    List<BackupId> resumed) {

  /** Stored as a label, so that earlier releases can read the record. */
  private static final String VOLUME_CREATED = "kurve.io/volume-created";

  /** Identifies a snapshot. The time matters because a cluster on old metadata can repeat an id. */
  public record Source(ClusterId cluster, SnapshotId snapshot, Instant taken) {
    static Source of(ClusterId cluster, Snapshot snapshot) {
      return new Source(
          cluster, snapshot.id(), Instant.ofEpochMilli(snapshot.created().toEpochMilli()));
    }
  }

  /** What a restored volume has in common with the original, besides the data. */
  public record Shape(
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      Optional<Volume.Formatted> formatted) {}

  /** The backups that must keep their objects until this one has its manifest. */
  List<BackupId> pins() {
    return Stream.concat(parent.stream(), resumed.stream()).toList();
  }

  Description withParent(Optional<BackupId> other) {
    return toBuilder().parent(other).build();
  }

  void write(Encoder out) {
    UUID cluster = source.cluster().value();
    out.id(id)
        .text(name.volume())
        .text(name.snapshot())
        .int64(cluster.getMostSignificantBits())
        .int64(cluster.getLeastSignificantBits())
        .int64(source.snapshot().value())
        .time(source.taken())
        .int64(shape.sizeBytes())
        .int32(shape.logicalBlockBytes())
        .flag(shape.shared())
        .optional(shape.formatted(), made -> out.text(made.fileSystem()).text(made.uuid()))
        .time(started)
        .list(storedLabels().entrySet(), label -> out.text(label.getKey()).text(label.getValue()))
        .optional(keyId, out::hex)
        .optional(parent, out::id)
        .list(resumed, out::id);
  }

  private Map<String, String> storedLabels() {
    Map<String, String> stored = new TreeMap<>(labels);
    if (volumeCreated.toEpochMilli() > 0) {
      stored.put(VOLUME_CREATED, Long.toString(volumeCreated.toEpochMilli()));
    }
    return stored;
  }

  static Description read(Decoder in) {
    return new Description(
            in.version(),
            in.id(),
            new BackupName(in.text(), in.text()),
            new Source(
                new ClusterId(new UUID(in.int64(), in.int64())),
                new SnapshotId(in.positiveInt64()),
                in.time()),
            new Shape(
                in.int64(),
                in.int32(),
                in.flag(),
                in.optional(() -> new Volume.Formatted(in.text(), in.text()))),
            Instant.EPOCH,
            in.time(),
            readLabels(in),
            in.optional(() -> in.hex(EncryptionKey.ID_BYTES)),
            in.optional(in::id),
            in.list(in::id))
        .withCreationFromLabel();
  }

  /** Only a value that is written back unchanged, because the signature covers the encoding. */
  private Description withCreationFromLabel() {
    Map<String, String> others = new TreeMap<>(labels);
    String millis = others.remove(VOLUME_CREATED);
    if (millis == null || !millis.matches("[1-9]\\d{0,14}")) {
      return this;
    }
    Instant created = Instant.ofEpochMilli(Long.parseLong(millis));
    return toBuilder().volumeCreated(created).labels(others).build();
  }

  private static Map<String, String> readLabels(Decoder in) {
    Map<String, String> labels = new TreeMap<>();
    in.list(() -> Map.entry(in.text(), in.text()))
        .forEach(label -> labels.put(label.getKey(), label.getValue()));
    return labels;
  }

  private Builder toBuilder() {
    return new Builder(this);
  }

  /** Copies a record with changes. Only the components that can change have a setter. */
  private static final class Builder {
    private final Description original;
    private Instant volumeCreated;
    private Map<String, String> labels;
    private Optional<BackupId> parent;

    Builder(Description original) {
      this.original = original;
      this.volumeCreated = original.volumeCreated;
      this.labels = original.labels;
      this.parent = original.parent;
    }

    Builder volumeCreated(Instant volumeCreated) {
      this.volumeCreated = volumeCreated;
      return this;
    }

    Builder labels(Map<String, String> labels) {
      this.labels = labels;
      return this;
    }

    Builder parent(Optional<BackupId> parent) {
      this.parent = parent;
      return this;
    }

    Description build() {
      return new Description(
          original.format,
          original.id,
          original.name,
          original.source,
          original.shape,
          volumeCreated,
          original.started,
          labels,
          original.keyId,
          parent,
          original.resumed);
    }
  }
}
