package io.kurve.mds.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * All attachments of one volume. They share one record so that its modify revision orders the
 * grants made from it.
 */
public record AttachmentsRecord(VolumeId volume, List<Holding> holdings) implements StoredRecord {

  static final RecordKind<AttachmentsRecord> KIND =
      RecordKind.fixedLayout(
          7, 1, AttachmentsRecord.class, AttachmentsRecord::write, (in, _) -> read(in));

  public AttachmentsRecord {
    holdings = List.copyOf(holdings);
  }

  /** The attachments that copysets may serve. */
  NavigableSet<AttachmentId> admitted() {
    return holdings.stream()
        .filter(holding -> !holding.fencing())
        .map(Holding::id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The record with every holder being fenced; empty if that changes nothing. */
  public Optional<AttachmentsRecord> fencingAll() {
    return holdings.stream().allMatch(Holding::fencing)
        ? Optional.empty()
        : Optional.of(
            new AttachmentsRecord(volume, holdings.stream().map(Holding::nowFencing).toList()));
  }

  @Override
  public String key() {
    return Keys.of("attachments", volume.value());
  }

  @Override
  public RecordKind<AttachmentsRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(volume.value()).list(holdings, AttachmentsRecord::writeHolding);
  }

  private static AttachmentsRecord read(RecordReader in) {
    return new AttachmentsRecord(new VolumeId(in.i64()), in.list(AttachmentsRecord::readHolding));
  }

  private static void writeHolding(RecordWriter out, Holding holding) {
    out.i64(holding.id().value()).text(holding.host()).text(holding.requestId());
    out.u8(
        switch (holding.mode()) {
          case EXCLUSIVE -> 1;
          case SHARED -> 2;
        });
    out.instant(holding.since()).flag(holding.fencing());
  }

  private static Holding readHolding(RecordReader in) {
    return new Holding(
        new AttachmentId(in.i64()),
        in.text(),
        in.text(),
        switch (in.u8()) {
          case 1 -> AccessMode.EXCLUSIVE;
          case 2 -> AccessMode.SHARED;
          default -> throw new IllegalArgumentException("an attachment's mode is unknown");
        },
        in.instant(),
        in.flag());
  }
}
