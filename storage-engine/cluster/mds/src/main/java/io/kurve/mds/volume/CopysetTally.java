package io.kurve.mds.volume;

import io.kurve.core.id.CopysetId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Gives each copyset that segments name a small number, and counts its chunks. The numbers exist
 * only in memory.
 */
final class CopysetTally {
  private final Map<CopysetId, Entry> byId = new HashMap<>();
  private final List<Entry> byNumber = new ArrayList<>();

  private static final class Entry {
    private final CopysetId id;
    private final int number;
    private long mapped;
    private long reserved;

    private Entry(CopysetId id, int number) {
      this.id = id;
      this.number = number;
    }
  }

  int number(CopysetId id) {
    Entry entry = byId.get(id);
    if (entry == null) {
      entry = new Entry(id, byNumber.size());
      byId.put(id, entry);
      byNumber.add(entry);
    }
    return entry.number;
  }

  BitSet numbers(Collection<CopysetId> ids) {
    BitSet numbers = new BitSet();
    ids.forEach(id -> numbers.set(number(id)));
    return numbers;
  }

  CopysetId id(int number) {
    return byNumber.get(number).id;
  }

  Stream<CopysetId> ids(BitSet numbers) {
    return numbers.stream().mapToObj(this::id);
  }

  /** All numbers are below this. */
  int size() {
    return byNumber.size();
  }

  void addMapped(int number, int chunks) {
    byNumber.get(number).mapped += chunks;
  }

  void addReserved(int number, int chunks) {
    byNumber.get(number).reserved += chunks;
  }

  Stream<CopysetId> withMappedChunks() {
    return byNumber.stream().filter(entry -> entry.mapped > 0).map(entry -> entry.id);
  }

  long mapped(CopysetId id) {
    Entry entry = byId.get(id);
    return entry == null ? 0 : entry.mapped;
  }

  long reserved(CopysetId id) {
    Entry entry = byId.get(id);
    return entry == null ? 0 : entry.reserved;
  }

  void clear() {
    byId.clear();
    byNumber.clear();
  }
}
