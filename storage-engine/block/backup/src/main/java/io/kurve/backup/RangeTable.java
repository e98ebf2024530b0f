package io.kurve.backup;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The children of a {@link Place}, by slot. An absent slot is all zeros. */
record RangeTable(SortedMap<Integer, Reference> slots) implements SegmentTable {
  static final RangeTable EMPTY = new RangeTable(Collections.emptySortedMap());

  Optional<Reference> get(int slot) {
    return Optional.ofNullable(slots.get(slot));
  }

  int ranges() {
    return slots.values().stream().mapToInt(Reference::ranges).sum();
  }

  void write(Encoder out) {
    out.list(
        slots.entrySet(),
        slot ->
            out.int32(slot.getKey())
                .id(slot.getValue().owner())
                .hex(slot.getValue().hash())
                .int32(slot.getValue().ranges()));
  }

  static RangeTable read(Decoder in) {
    SortedMap<Integer, Reference> slots = new TreeMap<>();
    in.list(() -> Map.entry(in.int32(), new Reference(in.id(), in.hex(Sha256.BYTES), in.int32())))
        .forEach(slot -> slots.put(slot.getKey(), slot.getValue()));
    in.require(
        slots.keySet().stream().allMatch(slot -> slot >= 0 && slot < Place.SLOTS),
        "has a slot outside its table");
    return new RangeTable(slots);
  }
}
