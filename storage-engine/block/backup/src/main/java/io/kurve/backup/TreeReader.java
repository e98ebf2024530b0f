package io.kurve.backup;

import java.util.List;
import java.util.function.BiConsumer;

/** Reads the ranges of one backup in ascending order, in either format. */
final class TreeReader {
  private static final int MAX_SEGMENTS_AHEAD = 4;

  private final VolumeObjects objects;
  private final Workers workers;
  private final Payload payload;
  private final LeaseHolder lease;

  TreeReader(VolumeObjects objects, Workers workers, Payload payload, LeaseHolder lease) {
    this.objects = objects;
    this.workers = workers;
    this.payload = payload;
    this.lease = lease;
  }

  private record Child(Place place, Reference reference) {}

  /** Passes each range with data that is still to do to the sink, on the caller's thread. */
  void read(RangeTable root, ResumePoint from, BiConsumer<Place, byte[]> sink) {
    for (Child upper : needed(Place.ROOT, root, from)) {
      workers.<Child, Runnable>prefetch(
          needed(upper.place(), objects.readTable(upper.place(), upper.reference()), from),
          MAX_SEGMENTS_AHEAD,
          segment -> prepare(segment, from, sink),
          (_, readData) -> readData.run());
    }
  }

  private static List<Child> needed(Place place, RangeTable table, ResumePoint from) {
    return table.slots().entrySet().stream()
        .map(slot -> new Child(place.child(slot.getKey()), slot.getValue()))
        .filter(child -> from.needs(child.place()))
        .toList();
  }

  /** Reads the segment's table and indexes. The result reads its data. */
  private Runnable prepare(Child segment, ResumePoint from, BiConsumer<Place, byte[]> sink) {
    Place place = segment.place();
    return switch (objects.readSegment(place, segment.reference())) {
      case RangeTable table -> () -> readRanges(needed(place, table, from), sink);
      case GenerationTable table -> {
        SegmentMerge merge =
            new SegmentMerge(
                Overlay.below(
                    from.doneBlocks(place), Overlay.read(objects, payload, workers, table)),
                (slot, range) -> sink.accept(place.child(slot), range));
        yield () ->
            workers.prefetch(merge.sources(), Workers.MAX_PACKS, this::readPack, merge::add);
      }
    };
  }

  private void readRanges(List<Child> ranges, BiConsumer<Place, byte[]> sink) {
    workers.prefetch(
        ranges, Workers.WIDTH, this::readRange, (range, data) -> sink.accept(range.place(), data));
  }

  private byte[] readRange(Child range) {
    lease.renewIfDue();
    return objects.readData(payload, range.place(), range.reference());
  }

  private byte[] readPack(SegmentMerge.Source source) {
    lease.renewIfDue();
    return objects.readPart(payload, source.pack().part(), source.bytes());
  }
}
