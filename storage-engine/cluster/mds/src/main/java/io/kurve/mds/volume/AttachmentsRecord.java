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
public record AttachmentsRecord(VolumeId volume, List<AttachmentEntry> entries)
    implements StoredRecord {

  static final RecordKind<AttachmentsRecord> KIND =
      RecordKind.fixedLayout(
          7, 1, AttachmentsRecord.class, AttachmentsRecord::write, (in, _) -> read(in));

  public AttachmentsRecord {
    entries = List.copyOf(entries);
  }

  /** The attachments that copysets may serve. */
  NavigableSet<AttachmentId> admitted() {
    return entries.stream()
        .filter(entry -> !entry.fencing())
        .map(AttachmentEntry::id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The record with every holder being fenced; empty if that changes nothing. */
  public Optional<AttachmentsRecord> fencingAll() {
    return entries.stream().allMatch(AttachmentEntry::fencing)
        ? Optional.empty()
        : Optional.of(
            new AttachmentsRecord(
                volume, entries.stream().map(AttachmentEntry::nowFencing).toList()));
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
    out.i64(volume.value()).list(entries, AttachmentsRecord::writeEntry);
  }

  private static AttachmentsRecord read(RecordReader in) {
    return new AttachmentsRecord(new VolumeId(in.i64()), in.list(AttachmentsRecord::readEntry));
  }

  private static void writeEntry(RecordWriter out, AttachmentEntry entry) {
    out.i64(entry.id().value()).text(entry.host()).text(entry.requestId());
    out.u8(
        switch (entry.mode()) {
          case EXCLUSIVE -> 1;
          case SHARED -> 2;
        });
    out.instant(entry.since()).flag(entry.fencing());
  }

  private static AttachmentEntry readEntry(RecordReader in) {
    return new AttachmentEntry(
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
