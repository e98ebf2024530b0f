package io.kurve.chunkserver.layer;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One volume in one copyset: its epochs, and its chunks with their extents.
 *
 * <pre>
 *                 piece 0    piece 1    piece 2
 *   epoch 3      [##..#...]            [00000000]    the volume sees everything
 *   ── snapshot 2 ─────────────────────────────
 *   epoch 2      [..##....] [.....#..]               snapshot 2 sees from here down
 *   ── snapshot 1 ─────────────────────────────
 *   base         [########] [########] [########]
 *   origin        ...                                for the blocks that no layer answers for
 * </pre>
 */
final class VolumeLayers {
  /** Of the snapshot that ended the previous epoch. */
  enum Hold {
    NONE,
    HELD,
    RELEASED
  }

  final VolumeId id;
  final NavigableSet<Long> snapshots = new TreeSet<>();
  final NavigableMap<Long, ChunkLayers> chunks = new TreeMap<>();
  final ExtentSlots slots;

  /** The indexes of chunks that may have something to fold. A hint that is not stored. */
  final NavigableSet<Long> unfolded = new TreeSet<>();

  long epoch;
  Hold hold = Hold.NONE;
  Lineage.@Nullable Origin origin;
  private int extents;
  private int partialPieces;

  VolumeLayers(VolumeId id, Lineage.@Nullable Origin origin) {
    this.id = id;
    this.origin = origin;
    this.slots = new ExtentSlots(id);
  }

  /** Only adds: see {@link Lineage}. */
  void learn(Lineage lineage) {
    if (lineage.epoch() > epoch) {
      lineage.snapshots().stream().filter(snapshot -> snapshot >= epoch).forEach(snapshots::add);
      epoch = lineage.epoch();
      hold = Hold.NONE;
    }
  }

  Lineage lineage() {
    return new Lineage(id, epoch, List.copyOf(snapshots), Optional.ofNullable(origin));
  }

  Hold holdOf(long snapshot) {
    return epoch == snapshot + 1 ? hold : Hold.NONE;
  }

  void endHold(long snapshot, Hold outcome) {
    if (holdOf(snapshot) == Hold.HELD) {
      hold = outcome;
    }
  }

  void drop(long snapshot) {
    if (epoch == snapshot + 1) {
      hold = Hold.NONE;
    }
    if (snapshots.remove(snapshot)) {
      chunks.values().forEach(this::markUnfolded);
    }
  }

  private void markUnfolded(ChunkLayers chunk) {
    if (chunk.extents() > 0) {
      unfolded.add(chunk.address.index());
    }
  }

  /** Whether a snapshot sees what was created in this epoch. */
  boolean isSeen(long birth) {
    return !snapshots.isEmpty() && snapshots.last() >= birth;
  }

  /** Whether a snapshot sees what lies below the extent, but not the extent. */
  boolean isSeparated(ChunkLayers chunk, Extent extent) {
    Long next = snapshots.ceiling(chunk.birthBelow(extent));
    return next != null && next < extent.birth;
  }

  void add(ChunkLayers chunk) {
    chunks.put(chunk.address.index(), chunk);
    extents += chunk.extents();
    partialPieces += chunk.base.partialPieces();
    markUnfolded(chunk);
  }

  void dropIfEmpty(ChunkLayers chunk, SlotEdits edits) {
    if (chunk.isEmpty()) {
      chunks.remove(chunk.address.index());
      edits.drop(chunk.address);
    }
  }

  void setBase(ChunkLayers chunk, int piece, long mask) {
    partialPieces -= chunk.base.partialPieces();
    chunk.base.set(piece, mask);
    partialPieces += chunk.base.partialPieces();
  }

  Extent push(ChunkLayers chunk, int piece) {
    Extent extent = new Extent(epoch);
    chunk.push(piece, extent);
    extents++;
    return extent;
  }

  void remove(ChunkLayers chunk, int piece, Extent extent, SlotEdits edits) {
    releasePlace(extent, edits);
    chunk.remove(piece, extent);
    extents--;
  }

  void releasePlace(Extent extent, SlotEdits edits) {
    if (extent.place != Extent.NO_PLACE) {
      slots.release(extent.place, edits);
      extent.place = Extent.NO_PLACE;
    }
  }

  int extents() {
    return extents;
  }

  int partialPieces() {
    return partialPieces;
  }
}
