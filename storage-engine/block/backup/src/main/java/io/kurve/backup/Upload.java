package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Writes one backup's tree: a generation for each changed segment, and the tables above them. */
final class Upload {
  private final Repository repository;
  private final VolumeObjects objects;
  private final Workers workers;
  private final Description description;
  private final Packing packing;
  private final Payload payload;
  private final BackupSource.PackReader reader;
  private final Progress progress;
  private final AtomicLong totalBytes = new AtomicLong();
  private final AtomicLong doneBytes = new AtomicLong();
  private final AtomicLong uploadedBytes = new AtomicLong();

  Upload(
      Repository repository,
      Description description,
      Packing packing,
      Payload payload,
      BackupSource.PackReader reader,
      Progress progress) {
    this.repository = repository;
    this.objects = new VolumeObjects(repository, description.name().volume());
    this.workers = repository.workers();
    this.description = description;
    this.packing = packing;
    this.payload = payload;
    this.reader = reader;
    this.progress = progress;
  }

  /** Returns the new root table. */
  RangeTable run(Changes changes) {
    SortedMap<Integer, SegmentChanges> changed = changes.segments();
    totalBytes.set(changed.values().stream().mapToLong(SegmentChanges::dataBytes).sum());
    progress.started(0, totalBytes.get());
    RangeTable before = changes.parent().map(Manifest::root).orElse(RangeTable.EMPTY);
    SortedMap<Integer, Reference> slots = new TreeMap<>(before.slots());
    // One TiB after the other, which bounds the indexes in memory.
    for (int slot :
        changed.keySet().stream().map(number -> number / Place.SLOTS).distinct().toList()) {
      Place place = Place.ROOT.child(slot);
      table(place, before.get(slot), changed.subMap(place.segment(), place.segment() + Place.SLOTS))
          .ifPresentOrElse(after -> slots.put(slot, after), () -> slots.remove(slot));
    }
    return new RangeTable(slots);
  }

  long uploadedBytes() {
    return uploadedBytes.get();
  }

  private Optional<Reference> table(
      Place place, Optional<Reference> parent, Map<Integer, SegmentChanges> changed) {
    RangeTable before =
        parent.map(reference -> objects.readTable(place, reference)).orElse(RangeTable.EMPTY);
    SortedMap<Integer, Reference> slots = new ConcurrentSkipListMap<>(before.slots());
    workers.forEach(
        List.copyOf(changed.entrySet()),
        entry -> {
          int slot = entry.getKey() % Place.SLOTS;
          segment(place.child(slot), before.get(slot), entry.getValue())
              .ifPresentOrElse(after -> slots.put(slot, after), () -> slots.remove(slot));
        });
    RangeTable table = new RangeTable(slots);
    return slots.isEmpty()
        ? Optional.empty()
        : Optional.of(putTable(place, table.ranges(), VolumeObjects.encodeTable(table)));
  }

  /** Empty if the segment is all zeros. */
  private Optional<Reference> segment(
      Place place, Optional<Reference> parent, SegmentChanges changes) {
    Packing.Plan plan = plan(place, parent, changes.blocks());
    BlockIndex index = plan.index();
    totalBytes.addAndGet(Bitmaps.dataBytes(index.stored()) - changes.dataBytes());
    List<Generation.Pack> packs = packs(place, index.stored());
    if (packs.isEmpty() && plan.kept().stream().allMatch(kept -> kept.live().isEmpty())) {
      return Optional.empty();
    }
    Part.Id id = Part.Id.ofIndex(place, description.id());
    Generation added =
        new Generation(plan.merges(), putPart(id, payload.encode(id, index.encode())), packs);
    List<Overlay> overlays = new ArrayList<>(plan.kept());
    overlays.add(new Overlay(added, index, index.covered()));
    BitSet live = overlays.stream().map(Overlay::live).reduce(new BitSet(), Bitmaps::union);
    int ranges = Bitmaps.wholeRanges(live).cardinality() / Place.RANGE_BLOCKS;
    GenerationTable table =
        new GenerationTable(overlays.stream().map(Overlay::generation).toList());
    return Optional.of(putTable(place, ranges, table.encode()));
  }

  private Packing.Plan plan(
      Place segment, Optional<Reference> parent, SegmentChanges.Blocks blocks) {
    Optional<List<Overlay>> before =
        parent.isEmpty() ? Optional.of(List.of()) : overlays(segment, parent.get());
    return before
        .map(overlays -> packing.plan(overlays, blocks.changed(), blocks.allocated()))
        .orElseGet(() -> Packing.Plan.full(blocks.allocated()));
  }

  /** Empty if no generation can build on the parent's segment. */
  private Optional<List<Overlay>> overlays(Place segment, Reference parent) {
    try {
      // With workers of its own, because this failure must not stop the upload.
      return objects.readSegment(segment, parent) instanceof GenerationTable table
          ? Optional.of(Overlay.read(objects, payload, repository.workers(), table))
          : Optional.empty();
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.BAD_STORE) {
        throw failure;
      }
      progress.warn(
          "GiB %d of the volume is uploaded in full, because %s — check the backups with `kurve backup verify`"
              .formatted(segment.segment(), failure.text()));
      return Optional.empty();
    }
  }

  private List<Generation.Pack> packs(Place segment, BitSet blocks) {
    Map<String, VolumeObjects.Stored> adoptable = adoptable(segment);
    SortedMap<Integer, Generation.Pack> packs = new ConcurrentSkipListMap<>();
    workers.forEach(
        BlockSpan.divide(blocks, packing.packBlocks()),
        span -> {
          String digest = span.digest(blocks);
          Part.Id id = Part.Id.ofPack(segment, span, description.id(), digest);
          Optional.ofNullable(adoptable.get(digest))
              .map(found ->
                  new Part(Part.Id.ofPack(segment, span, found.owner(), digest), found.hash()))
              .or(() -> copy(id, () -> reader.read(segment, span, blocks)))
              .ifPresent(part -> packs.put(span.first(), new Generation.Pack(span, part)));
          progress.advanced(doneBytes.addAndGet(span.bytes(blocks)), totalBytes.get());
        });
    return List.copyOf(packs.values());
  }

  /**
   * The packs of this snapshot's interrupted runs, by digest. Tables and indexes are never adopted,
   * because they depend on the parent.
   */
  private Map<String, VolumeObjects.Stored> adoptable(Place segment) {
    Map<String, VolumeObjects.Stored> found = new TreeMap<>();
    if (!description.resumed().isEmpty()) {
      for (VolumeObjects.Stored stored : objects.inSegment(segment.segment())) {
        if (description.resumed().contains(stored.owner())) {
          stored.digest().ifPresent(digest -> found.put(digest, stored));
        }
      }
    }
    ReuseCheck reuse = new ReuseCheck(repository, description.name().volume());
    return reuse.areReadable(List.copyOf(found.values())) ? found : Map.of();
  }

  /** Empty for a pack of zeros. No variable holds the plain data while the bucket is waited for. */
  private Optional<Part> copy(Part.Id id, Supplier<byte[]> read) {
    return workers.withBuffer(() ->
        Optional.of(read.get())
            .filter(data -> !Zeros.only(data))
            .map(data -> payload.encode(id, data))
            .map(encoded -> putPart(id, encoded)));
  }

  private Part putPart(Part.Id id, ByteBuffer encoded) {
    uploadedBytes.addAndGet(encoded.remaining());
    return objects.put(id, encoded);
  }

  private Reference putTable(Place place, int ranges, byte[] encoded) {
    uploadedBytes.addAndGet(encoded.length);
    return objects.put(place, description.id(), ranges, encoded);
  }
}
