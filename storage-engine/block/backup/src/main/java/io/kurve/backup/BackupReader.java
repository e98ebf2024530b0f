package io.kurve.backup;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds any block of one backup, in either format. Safe for use by several threads. */
final class BackupReader {
  private static final int MAX_TABLES = 8;

  private final Repository repository;
  private final VolumeObjects objects;
  private final Payload payload;
  private final RangeTable root;
  private final LeaseHolder lease;
  private final LoadingCache<Integer, RangeTable> tables = new LoadingCache<>(MAX_TABLES);

  BackupReader(Repository repository, Manifest manifest, Payload payload, LeaseHolder lease) {
    this.repository = repository;
    this.objects = new VolumeObjects(repository, manifest.description().name().volume());
    this.payload = payload;
    this.root = manifest.root();
    this.lease = lease;
  }

  /** Equal results mean equal content. Empty for a segment of zeros. */
  Optional<Reference> reference(int segment) {
    int slot = segment / Place.SLOTS;
    return root.get(slot)
        .map(upper -> tables.get(slot, () -> objects.readTable(Place.ROOT.child(slot), upper)))
        .flatMap(table -> table.get(segment % Place.SLOTS));
  }

  /** Reads the segment's table and indexes, but no data. */
  SegmentContent content(int segment) {
    lease.renewIfDue();
    Place place = Place.ofSegment(segment);
    return new SegmentContent(
        reference(segment).map(found -> pieces(place, found)).orElse(List.of()));
  }

  private List<SegmentContent.Piece> pieces(Place segment, Reference reference) {
    return switch (objects.readSegment(segment, reference)) {
      case RangeTable table -> ranges(segment, table);
      case GenerationTable table ->
          Overlay.read(objects, payload, repository.workers(), table).stream()
              .flatMap(this::packs)
              .toList();
    };
  }

  private Stream<SegmentContent.Piece> packs(Overlay overlay) {
    BitSet stored = overlay.index().stored();
    BitSet live = overlay.live();
    return overlay.generation().packs().stream()
        .map(pack ->
            new SegmentContent.Piece(
                objects.key(pack.part()),
                pack.span(),
                stored,
                live,
                () -> objects.readPart(payload, pack.part(), pack.span().bytes(stored))));
  }

  private List<SegmentContent.Piece> ranges(Place segment, RangeTable table) {
    BitSet all = new BitSet();
    all.set(0, Place.SEGMENT_BLOCKS);
    List<SegmentContent.Piece> pieces = new ArrayList<>();
    table
        .slots()
        .forEach((slot, reference) -> {
          Place range = segment.child(slot);
          BlockSpan span =
              new BlockSpan(slot * Place.RANGE_BLOCKS, (slot + 1) * Place.RANGE_BLOCKS);
          pieces.add(
              new SegmentContent.Piece(
                  objects.key(range, reference),
                  span,
                  all,
                  all,
                  () -> objects.readData(payload, range, reference)));
        });
    return pieces;
  }
}
