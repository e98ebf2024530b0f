package io.kurve.chunkserver.layer;

import io.kurve.core.id.VolumeId;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A leader's search for pieces to repack. It passes over the copyset in short steps, because reads
 * and writes wait meanwhile. It is not replicated state. The layers' lock guards it.
 */
public final class RepackScan {
  /** Above this, a frozen piece takes too many disk reads. */
  private static final int MAX_EXTENTS = 16;

  /** Above this, a repacked piece always takes less metadata. */
  private static final int MAX_EXTENTS_UNDER_PRESSURE = 6;

  private static final int MAX_STEP_BYTES = 32 << 10;

  /** How much of the metadata budget is used. */
  public enum Pressure {
    LOW,
    /** More than half: pieces that still take writes are repacked too. */
    HIGH,
    /** Slots are not drained, because that can add metadata. */
    FULL
  }

  /** All that decides what a pass finds. */
  public record Conditions(long appliedIndex, Pressure pressure, boolean mayAddSlot) {}

  private @Nullable Conditions atStartOfPass;

  /** Null between passes. */
  private @Nullable VolumeId nextVolume;

  private long nextIndex;
  private int nextInChunk;

  public boolean isDue(Layers layers, Conditions now) {
    return layers.dense
        && (nextVolume != null || !now.equals(atStartOfPass))
        && layers.usesExtents();
  }

  /**
   * Takes one step. The targets belong to one volume, so that one new slot is enough for all.
   *
   * @param maxBlocks the last target may exceed this
   */
  public List<FoldTarget> next(Layers layers, Conditions now, int maxTargets, int maxBlocks) {
    VolumeLayers volume = nextVolume == null ? null : layers.volumes.get(nextVolume);
    if (volume == null) {
      atStartOfPass = now;
      volume = moveToFirstOf(layers.volumes.values());
    }
    List<FoldTarget> found = new ArrayList<>();
    if (volume == null) {
      return found;
    }
    int firstDrained = now.pressure() == Pressure.FULL ? Integer.MAX_VALUE : firstDrained(volume);
    int bytes = 0;
    int blocks = 0;
    for (ChunkLayers chunk : volume.chunks.tailMap(nextIndex).values()) {
      nextIndex = chunk.address.index();
      if (bytes >= MAX_STEP_BYTES) {
        return found;
      }
      bytes += LayerCodec.CHUNK_BYTES + chunk.stored.entryBytes();
      List<PieceLayer> pieces = chunk.pieces();
      while (nextInChunk < pieces.size()) {
        if (found.size() >= maxTargets || blocks >= maxBlocks) {
          return found;
        }
        PieceLayer layer = pieces.get(nextInChunk++);
        if (isFragmented(volume, layer, now) || drains(volume.slots, layer, firstDrained)) {
          found.add(FoldTarget.of(chunk, layer, layer.data()));
          blocks += Long.bitCount(layer.data());
        }
      }
      nextInChunk = 0;
    }
    moveToFirstOf(layers.volumes.tailMap(volume.id, false).values());
    return found;
  }

  private @Nullable VolumeLayers moveToFirstOf(Collection<VolumeLayers> volumes) {
    VolumeLayers first =
        volumes.stream().filter(volume -> volume.storedBytes() > 0).findFirst().orElse(null);
    nextVolume = first == null ? null : first.id;
    nextIndex = 0;
    nextInChunk = 0;
    return first;
  }

  private static boolean isFragmented(VolumeLayers volume, PieceLayer layer, Conditions now) {
    int extents = layer.extents().size();
    boolean tooMany =
        now.pressure() == Pressure.LOW
            ? extents > MAX_EXTENTS && volume.isSeen(layer.birth())
            : extents > MAX_EXTENTS_UNDER_PRESSURE;
    return tooMany && (now.mayAddSlot() || Repacks.fits(volume.slots, layer.data()));
  }

  /**
   * The number of the lowest slot to empty. Slots that are less than half used shrink towards a
   * quarter more than their data. Without a snapshot, folds empty them anyway.
   */
  private static int firstDrained(VolumeLayers volume) {
    ExtentSlots slots = volume.slots;
    if (slots.takenBlocks() >= slots.freeBlocks() || volume.snapshots.isEmpty()) {
      return Integer.MAX_VALUE;
    }
    long kept = Math.ceilDiv(slots.takenBlocks() * 5 / 4, Geometry.BLOCKS_PER_CHUNK);
    return slots.all().keySet().stream().skip(kept).findFirst().orElse(Integer.MAX_VALUE);
  }

  private static boolean drains(ExtentSlots slots, PieceLayer layer, int firstDrained) {
    if (firstDrained == Integer.MAX_VALUE
        || layer.data() == 0
        || layer.extents().stream()
            .allMatch(extent -> ExtentSlots.slotNumberOf(extent.place()) < firstDrained)) {
      return false;
    }
    long fit = slots.lowestFit(Long.bitCount(layer.data()));
    return fit != Extent.NO_PLACE && ExtentSlots.slotNumberOf(fit) < firstDrained;
  }
}
