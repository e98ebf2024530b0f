package io.kurve.backup;

import io.kurve.client.BlockVolume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/** Writes one backup's tree: the changed ranges, and the tables above them. */
final class Upload {
  private static final byte[] ZEROS = new byte[Place.RANGE_BYTES];

  private final VolumeObjects objects;
  private final ReuseCheck reuse;
  private final Workers workers;
  private final Description description;
  private final Payload payload;
  private final BlockVolume reader;
  private final BitSet changed;
  private final Progress progress;
  private final long totalBytes;
  private final AtomicLong doneBytes = new AtomicLong();
  private final AtomicLong uploadedBytes = new AtomicLong();

  /**
   * @param changed the ranges that may differ from the parent's
   */
  Upload(
      Repository repository,
      Description description,
      Payload payload,
      BlockVolume reader,
      BitSet changed,
      Progress progress) {
    this.objects = new VolumeObjects(repository, description.name().volume());
    this.reuse = new ReuseCheck(repository, description.name().volume());
    this.workers = repository.workers();
    this.description = description;
    this.payload = payload;
    this.reader = reader;
    this.changed = changed;
    this.progress = progress;
    this.totalBytes = (long) changed.cardinality() * Place.RANGE_BYTES;
  }

  /** Returns the new root table. */
  RangeTable run(RangeTable parentRoot) {
    progress.advanced(0, totalBytes);
    return update(Place.ROOT, parentRoot);
  }

  long uploadedBytes() {
    return uploadedBytes.get();
  }

  private RangeTable update(Place place, RangeTable before) {
    Map<Place, Reference> adopted = adoptable(place);
    SortedMap<Integer, Reference> slots = new ConcurrentSkipListMap<>(before.slots());
    workers.forEach(
        changedSlots(place),
        slot -> {
          Place child = place.child(slot);
          Optional<Reference> after =
              child.isData() ? range(child, adopted) : table(child, before.get(slot));
          after.ifPresentOrElse(reference -> slots.put(slot, reference), () -> slots.remove(slot));
        });
    return new RangeTable(slots);
  }

  private List<Integer> changedSlots(Place place) {
    List<Integer> slots = new ArrayList<>();
    int range = changed.nextSetBit(place.firstRange());
    while (range >= 0 && place.slotOf(range) < Place.SLOTS) {
      slots.add(place.slotOf(range));
      range = changed.nextSetBit(place.child(slots.getLast() + 1).firstRange());
    }
    return slots;
  }

  /** Tables are never adopted: unlike data, they are not authenticated before a manifest exists. */
  private Map<Place, Reference> adoptable(Place place) {
    Map<Place, Reference> found = new HashMap<>();
    if (place.child(0).isData() && !description.resumed().isEmpty()) {
      List<VolumeObjects.Stored> uploaded =
          objects.inSegment(place.segment()).stream()
              .filter(stored ->
                  stored.place().isData() && description.resumed().contains(stored.owner()))
              .toList();
      if (reuse.areReadable(uploaded)) {
        uploaded.forEach(
            stored -> found.put(stored.place(), new Reference(stored.owner(), stored.hash(), 1)));
      }
    }
    return found;
  }

  private Optional<Reference> table(Place place, Optional<Reference> before) {
    RangeTable table =
        update(
            place,
            before.map(reference -> objects.readTable(place, reference)).orElse(RangeTable.EMPTY));
    return table.slots().isEmpty()
        ? Optional.empty()
        : Optional.of(put(place, table.ranges(), VolumeObjects.encodeTable(table)));
  }

  private Optional<Reference> range(Place place, Map<Place, Reference> adopted) {
    Optional<Reference> reference =
        Optional.ofNullable(adopted.get(place)).or(() -> workers.withBuffer(() -> copy(place)));
    progress.advanced(doneBytes.addAndGet(Place.RANGE_BYTES), totalBytes);
    return reference;
  }

  private Optional<Reference> copy(Place place) {
    byte[] range = new byte[Place.RANGE_BYTES];
    TemporaryVolume.awaitIo(reader, reader.read(place.offset(), ByteBuffer.wrap(range)));
    return Arrays.equals(range, ZEROS)
        ? Optional.empty()
        : Optional.of(
            put(place, 1, VolumeObjects.encodeData(payload, description.id(), place, range)));
  }

  private Reference put(Place place, int ranges, byte[] encoded) {
    uploadedBytes.addAndGet(encoded.length);
    return objects.put(place, description.id(), ranges, encoded);
  }
}
