package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The layers of all volumes in a copyset. A volume that has not been told a {@link Lineage} is in
 * format 1: each of its chunks is one slot, changed in place.
 *
 * <p>A change takes two calls. The first names the slots that the change needs and changes nothing,
 * so a checkpoint may be taken while those slots are allocated. The second applies the change.
 */
public final class Layers {
  /** Bounds the control state that partly discarded pieces take: so many for a copyset... */
  private static final int PARTIAL_PIECES = 4096;

  /** ...and so many more for each chunk. */
  private static final int PARTIAL_PIECES_PER_CHUNK = 8;

  final NavigableMap<VolumeId, VolumeLayers> volumes = new TreeMap<>();

  /** Counts the slots for extents that the copyset has ever had. */
  long nextSerial;

  /** Only a log entry sets this, so all replicas change their placement together (rule D26). */
  boolean dense;

  public boolean isDense() {
    return dense;
  }

  /** Whether a volume has or may get extents of format 2. */
  public boolean usesSparseExtents() {
    return !dense && usesExtents();
  }

  boolean usesExtents() {
    return volumes.values().stream().anyMatch(VolumeLayers::usesExtents);
  }

  public void useDenseExtents(long logIndex) {
    if (!dense) {
      dense = true;
      volumes.values().forEach(volume -> volume.useDenseExtents((int) logIndex));
    }
  }

  public boolean knows(VolumeId volume) {
    return volumes.containsKey(volume);
  }

  /** Whether the control state can still be written in format 1. */
  public boolean isUnused() {
    if (dense) {
      return false;
    }
    return volumes.isEmpty() && nextSerial == 0;
  }

  /**
   * @param chunks the volume's chunks from format 1; asked for when the first lineage arrives
   */
  public void learn(Lineage lineage, Supplier<List<ChunkAddress>> chunks) {
    VolumeLayers volume = volumes.get(lineage.volume());
    if (volume == null) {
      volume = new VolumeLayers(lineage.volume(), lineage.origin().orElse(null), dense);
      for (ChunkAddress chunk : chunks.get()) {
        volume.add(new ChunkLayers(chunk, 0, BaseMasks.full()));
      }
      volumes.put(volume.id, volume);
    }
    volume.learn(lineage);
  }

  /** Learns the lineage and takes the step; returns whether the step succeeded. */
  public boolean step(Lineage lineage, SnapshotStep step, Supplier<List<ChunkAddress>> chunks) {
    long epochBefore = knows(lineage.volume()) ? volume(lineage.volume()).epoch : 0;
    learn(lineage, chunks);
    VolumeLayers volume = volume(lineage.volume());
    return switch (step) {
      case SnapshotStep.Cut(long snapshot) -> {
        // After the epoch has risen, writes may have entered it: a hold from now on proves nothing.
        if (epochBefore <= snapshot && volume.epoch == snapshot + 1) {
          volume.hold = VolumeLayers.Hold.HELD;
        }
        yield volume.holdOf(snapshot) != VolumeLayers.Hold.NONE;
      }
      case SnapshotStep.Release(long snapshot) -> {
        volume.endHold(snapshot, VolumeLayers.Hold.RELEASED);
        yield volume.holdOf(snapshot) == VolumeLayers.Hold.RELEASED;
      }
      case SnapshotStep.Drop(long snapshot) -> {
        volume.drop(snapshot);
        yield true;
      }
      case SnapshotStep.Flatten(ChunkAddress chunk) ->
          !view(volume, ChunkView.NOW, chunk.index()).needsOrigin();
      case SnapshotStep.DropOrigin _ -> {
        if (indexes(volume, 0, Long.MAX_VALUE).stream()
            .noneMatch(index -> view(volume, ChunkView.NOW, index).needsOrigin())) {
          volume.origin = null;
        }
        yield volume.origin == null;
      }
    };
  }

  /** The snapshot for which the volume's writes are held. */
  public OptionalLong hold(VolumeId id) {
    VolumeLayers volume = volumes.get(id);
    return volume != null && volume.hold == VolumeLayers.Hold.HELD
        ? OptionalLong.of(volume.epoch - 1)
        : OptionalLong.empty();
  }

  public void endHold(VolumeId id, long snapshot) {
    if (knows(id)) {
      volume(id).endHold(snapshot, VolumeLayers.Hold.NONE);
    }
  }

  /** The caller drops the volume's slots. */
  public void purge(VolumeId volume) {
    volumes.remove(volume);
  }

  public List<Lineage> lineages() {
    return volumes.values().stream().map(VolumeLayers::lineage).toList();
  }

  /** Why no request may use this address. */
  public Optional<String> objection(ChunkAddress address) {
    if (ExtentSlots.isOne(address)) {
      return Optional.of(address.chunk() + " is not a chunk of a volume");
    }
    VolumeLayers volume = volumes.get(address.volume());
    ChunkLayers chunk = volume == null ? null : volume.chunks.get(address.index());
    return chunk == null || chunk.address.equals(address)
        ? Optional.empty()
        : Optional.of(address + " has the index of " + chunk.address.chunk());
  }

  /** An origin that this chunk needs and the copyset has deleted. Reads must then fail. */
  public Optional<Lineage.Origin> missingOrigin(ChunkAddress address, Predicate<VolumeId> purged) {
    VolumeLayers volume = volumes.get(address.volume());
    while (volume != null && volume.origin != null) {
      Lineage.Origin origin = volume.origin;
      volume = volumes.get(origin.volume());
      boolean missing =
          volume == null
              ? purged.test(origin.volume())
              : !volume.snapshots.contains(origin.epoch())
                  && volume.chunks.containsKey(address.index());
      if (missing) {
        return Optional.of(origin);
      }
    }
    return Optional.empty();
  }

  /** Where blocks of a volume are stored. Blocks outside the runs read as zeros. */
  public List<BlockRun> locate(ChunkAddress address, int firstBlock, int count) {
    if (!knows(address.volume())) {
      return List.of(new BlockRun(address, firstBlock, count, 0));
    }
    ChunkView view = now(address);
    BlockRuns runs = new BlockRuns();
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) ->
            view.find(
                piece,
                mask,
                (slot, offset, found) ->
                    runs.add(
                        slot, offset, found, bit -> piece * Pieces.BLOCKS + bit - firstBlock)));
    return runs.list();
  }

  public Demand demandOfWrite(ChunkAddress address, int firstBlock, int count) {
    if (!knows(address.volume())) {
      return Demand.of(List.of(address));
    }
    ChunkView view = now(address);
    int[] needed = {0};
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          PieceLayer layer = ChunkEditor.target(view, piece);
          needed[0] += layer == null ? 0 : view.volume().placement().newBlocks(layer, mask);
        });
    int blocks = needed[0];
    ExtentSlots slots = view.volume().slots;
    return new Demand(
        blocks > slots.freeBlocks() ? List.of(address, slots.next(nextSerial)) : List.of(address),
        blocks,
        slots.freeBlocks(),
        blocks > 0 || startsPartialPiece(view, firstBlock, count));
  }

  /** Whether a clone's base has to record one more mask. Only the edges can be partial. */
  private static boolean startsPartialPiece(ChunkView view, int firstBlock, int count) {
    int end = firstBlock + count;
    return view.inheritsChunk()
        && ((firstBlock % Pieces.BLOCKS != 0 && isOnlyInherited(view, firstBlock / Pieces.BLOCKS))
            || (end % Pieces.BLOCKS != 0 && isOnlyInherited(view, end / Pieces.BLOCKS)));
  }

  private static boolean isOnlyInherited(ChunkView view, int piece) {
    ChunkLayers chunk = view.chunk();
    return (chunk == null || chunk.base.get(piece) == 0) && view.inherited(piece) != 0;
  }

  /** The caller has allocated the slots of {@link #demandOfWrite}. */
  public List<SlotEdit> write(ChunkAddress address, int firstBlock, int count, long logIndex) {
    if (!knows(address.volume())) {
      return List.of(new SlotEdit.Put(address, firstBlock, count, 0));
    }
    addExtentSlots(demandOfWrite(address, firstBlock, count));
    return new ChunkEditor(now(address), address, logIndex, true).write(firstBlock, count);
  }

  void addExtentSlots(Demand demand) {
    for (ChunkAddress slot : demand.slots()) {
      if (ExtentSlots.isOne(slot)) {
        volume(slot.volume()).slots.add(slot);
        nextSerial++;
      }
    }
  }

  /** What a discard or a write of zeros would need. */
  public Demand demandOfClear(ChunkAddress address, int firstBlock, int count) {
    if (!knows(address.volume())) {
      return Demand.of(List.of());
    }
    ChunkView view = now(address);
    List<Boolean> addsExtent = new ArrayList<>();
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          if ((mask & view.data(piece)) != 0) {
            PieceLayer layer = ChunkEditor.target(view, piece);
            addsExtent.add(
                layer != null
                    && (layer.extents().isEmpty() || (dense && (layer.mask() & ~mask) != 0)));
          }
        });
    return addsExtent.isEmpty()
        ? Demand.of(List.of())
        : new Demand(
            List.of(address),
            0,
            0,
            addsExtent.contains(true) || startsPartialPiece(view, firstBlock, count));
  }

  /**
   * The caller has allocated the slots of {@link #demandOfClear}.
   *
   * @param discards in format 1, only a discard of a whole chunk frees the chunk's slot
   */
  public List<SlotEdit> clear(
      ChunkAddress address, int firstBlock, int count, boolean discards, long logIndex) {
    if (!knows(address.volume())) {
      return List.of(
          discards && count == Geometry.BLOCKS_PER_CHUNK
              ? new SlotEdit.Drop(address)
              : new SlotEdit.Erase(address, firstBlock, count));
    }
    return demandOfClear(address, firstBlock, count).slots().isEmpty()
        ? List.of()
        : editor(address, logIndex).clear(firstBlock, count);
  }

  public boolean mayHaveFolds() {
    return volumes.values().stream().anyMatch(volume -> !volume.unfolded.isEmpty());
  }

  /** At most one for each piece. */
  public List<FoldTarget> foldTargets(int most, Predicate<FoldTarget> wanted) {
    List<FoldTarget> found = new ArrayList<>();
    for (VolumeLayers volume : volumes.values()) {
      Iterator<Long> indexes = volume.unfolded.iterator();
      while (found.size() < most && indexes.hasNext()) {
        ChunkLayers chunk = volume.chunks.get(indexes.next());
        Collection<FoldTarget> ofChunk =
            chunk == null ? List.of() : FoldPlan.targets(volume, chunk);
        if (ofChunk.isEmpty()) {
          indexes.remove();
        }
        ofChunk.stream().filter(wanted).limit(most - found.size()).forEach(found::add);
      }
    }
    return found;
  }

  Optional<ChunkLayers> chunk(ChunkAddress address) {
    VolumeLayers volume = volumes.get(address.volume());
    ChunkLayers chunk = volume == null ? null : volume.chunks.get(address.index());
    return chunk != null && chunk.address.equals(address) ? Optional.of(chunk) : Optional.empty();
  }

  /** Empty unless the piece is unchanged and still foldable (rule 44). */
  private Optional<FoldPlan> plan(FoldTarget target) {
    ChunkLayers chunk = chunk(target.chunk()).orElse(null);
    PieceLayer upper = chunk == null ? null : chunk.unchanged(target);
    if (chunk == null || upper == null) {
      return Optional.empty();
    }
    return FoldPlan.of(volume(target.chunk().volume()), chunk, upper)
        .filter(plan -> plan.target().copied() == target.copied());
  }

  /** The payload of a fold; empty if the target is outdated. */
  public Optional<List<BlockRun>> locate(FoldTarget target) {
    return plan(target)
        .map(
            plan -> volume(target.chunk().volume()).slots.locate(plan.upper(), target.copied(), 0));
  }

  /** Does nothing if the target is outdated. Never needs a slot (rule 49). */
  public List<SlotEdit> fold(FoldTarget target, long logIndex) {
    return plan(target).map(plan -> editor(target.chunk(), logIndex).fold(plan)).orElse(List.of());
  }

  /** The blocks of a piece that flattening still has to copy. */
  public long unfilled(ChunkAddress address, int piece) {
    return knows(address.volume()) ? now(address).unfilled(piece) : 0;
  }

  /** The payload of a fill of {@link #unfilled}. */
  public List<BlockRun> locateUnfilled(ChunkAddress address, int piece) {
    long mask = unfilled(address, piece);
    BlockRuns runs = new BlockRuns();
    if (mask != 0) {
      Objects.requireNonNull(now(address).origin())
          .find(
              piece,
              mask,
              (slot, offset, found) ->
                  runs.add(slot, offset, found, bit -> Pieces.rank(mask, bit)));
    }
    return runs.list();
  }

  public Demand demandOfFill(ChunkAddress address, int piece) {
    return Demand.of(unfilled(address, piece) == 0 ? List.of() : List.of(address));
  }

  /** The caller has allocated the slots of {@link #demandOfFill}. */
  public List<SlotEdit> fill(ChunkAddress address, int piece, long carried, long logIndex) {
    return unfilled(address, piece) == 0
        ? List.of()
        : editor(address, logIndex).fill(piece, carried);
  }

  private ChunkEditor editor(ChunkAddress address, long logIndex) {
    long spare = PARTIAL_PIECES;
    for (VolumeLayers volume : volumes.values()) {
      spare += (long) volume.chunks.size() * PARTIAL_PIECES_PER_CHUNK - volume.partialPieces();
    }
    return new ChunkEditor(now(address), address, logIndex, spare > 0);
  }

  /** The indexes in a range at which the volume or one of its origins has a chunk. */
  NavigableSet<Long> indexes(VolumeLayers volume, long from, long to) {
    NavigableSet<Long> indexes = new TreeSet<>(volume.chunks.subMap(from, to).keySet());
    VolumeLayers parent = volume.origin == null ? null : volumes.get(volume.origin.volume());
    if (parent != null) {
      indexes.addAll(indexes(parent, from, to));
    }
    return indexes;
  }

  private ChunkView now(ChunkAddress address) {
    return view(volume(address.volume()), ChunkView.NOW, address.index());
  }

  ChunkView view(VolumeLayers volume, long epoch, long index) {
    return ChunkView.of(volumes, volume, epoch, index);
  }

  VolumeLayers volume(VolumeId id) {
    return Objects.requireNonNull(volumes.get(id));
  }
}
