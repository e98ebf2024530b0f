package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What an orchestrator stores about a volume; see {@link io.kurve.core.metadata.Provisioning}.
 *
 * @param epoch when above 0, only hosts with a publication may open the volume
 */
public record ProvisionRecord(
    VolumeId volume,
    Optional<Duration> retention,
    boolean fileSystemBegun,
    long epoch,
    List<Publication> publications)
    implements StoredRecord {

  static final RecordKind<ProvisionRecord> KIND =
      RecordKind.fixedLayout(
          17, 1, ProvisionRecord.class, ProvisionRecord::write, (in, _) -> read(in));

  public ProvisionRecord {
    publications = List.copyOf(publications);
  }

  /** The record of a volume that was never published. */
  public static ProvisionRecord first(VolumeId volume, Optional<Duration> retention) {
    return new ProvisionRecord(volume, retention, false, 0, List.of());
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

  @Override
  public String key() {
    return Keys.of("provision", volume.value());
  }

  @Override
  public RecordKind<ProvisionRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(volume.value())
        .optional(retention, RecordWriter::duration)
        .flag(fileSystemBegun)
        .i64(epoch);
    out.list(
        publications,
        (w, p) ->
            w.i64(p.id()).text(p.host()).flag(p.access().readOnly()).flag(p.access().manyHosts()));
  }

  private static ProvisionRecord read(RecordReader in) {
    return new ProvisionRecord(
        new VolumeId(in.i64()),
        in.optional(RecordReader::duration),
        in.flag(),
        in.i64(),
        in.list(r -> new Publication(r.i64(), r.text(), new Access(r.flag(), r.flag()))));
  }
}
