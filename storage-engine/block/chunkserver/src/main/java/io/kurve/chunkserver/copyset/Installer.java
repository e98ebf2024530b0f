package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes this replica's blocks those of another one, reading only the chunks that have changed.
 *
 * <pre>
 *   durable mark "installing"    with the index at which each slot is complete
 *   manifest of the source       control state exactly at S; the chunks, each with its last change
 *   slots of chunks that it does not have any more are freed, durable with the mark; then
 *   slots for the chunks that lack one, durable with it too: a restart finds what came so far
 *   per chunk                    complete at its last change ──> skipped
 *                                otherwise ──> {@link ChunkInstall}; then it is complete at S
 *   durable control state at S, mark off                    (by the state machine)
 * </pre>
 *
 * <p>The source goes on applying meanwhile, so blocks may be newer than S, or a chunk gone: the
 * entries after S, which are applied next, write the same again. A checkpoint of format 1 does not
 * say when its chunks changed, so none of them is skipped.
 *
 * <p>A pass can take longer than the source can keep its log under steady writes. The next pass
 * then follows at once, for the chunks and layers that changed meanwhile. As soon as a pass has
 * more than half as many chunks as the one before, reading them is too slow to catch up. From then
 * on, a chunk that was read once is compared only by its tables, until an entry is applied.
 *
 * <p>One thread at a time uses it, except for {@link #stop}: applying excludes installing.
 */
final class Installer {
  /** A restart repeats at most so many chunks, 16 GiB. Each mark costs a sync of the disk. */
  static final int CHUNKS_BETWEEN_MARKS = 1024;

  private static final InstallProgress NO_SLOTS =
      new InstallProgress(List.of(), _ -> InstallProgress.INCOMPLETE);

  private final CopysetKey copyset;
  private final SlotStore store;
  private final ChunkGuards guards;
  private final ReplicaPeer peers;
  private final CatchUp catchUp;
  private final Mark mark;
  private volatile boolean stopped;

  /** Has the slots of the durable mark. Its indexes become durable with the next mark. */
  private InstallProgress progress;

  /** Slots that an install left with lost blocks. The next source may have those blocks. */
  private final Set<Slot> withLostBlocks = new HashSet<>();

  /** The numbers of the slots whose blocks were all read or fetched since the last entry. */
  private final BitSet compared = new BitSet();

  /** The checkpoint of the last pass, if it has layers. The replica shares their arrays. */
  private Optional<Manifest> previous = Optional.empty();

  private int chunksOfLastPass = Integer.MAX_VALUE;
  private boolean passesShrink = true;

  /** Makes all blocks durable, and then the mark. */
  @FunctionalInterface
  interface Mark {
    void persist(InstallProgress progress) throws IOException;
  }

  /**
   * @param found the durable state: a checkpoint, or the mark of an interrupted install
   */
  Installer(
      CopysetControl found,
      SlotStore store,
      ChunkGuards guards,
      ReplicaPeer peers,
      CatchUp catchUp,
      Mark mark) {
    this.copyset = found.copyset();
    this.store = store;
    this.guards = guards;
    this.peers = peers;
    this.catchUp = catchUp;
    this.mark = mark;
    this.progress = found.installing() ? InstallProgress.decode(found) : NO_SLOTS;
  }

  /**
   * The source's checkpoint on this replica's slots.
   *
   * @param control true once {@link #fetch} is done and it is durable
   * @param outdated the positions of the slots that can't be skipped
   * @param empty the numbers of the slots that were allocated for this pass
   */
  record Pass(ReplicaId source, CopysetControl control, BitSet outdated, BitSet empty) {}

  /** For a replica that has applied entries up to this index, and is not being installed yet. */
  void begin(List<Slot> own, long appliedIndex) {
    withLostBlocks.removeIf(slot -> ChunkList.position(own, slot.address()) < 0);
    progress =
        new InstallProgress(
            own, slot -> withLostBlocks.contains(slot) ? InstallProgress.INCOMPLETE : appliedIndex);
  }

  void persistMark() throws IOException {
    mark.persist(progress);
  }

  /**
   * Takes a slot for each chunk of the source's checkpoint.
   *
   * @param own the layers that this replica has in memory
   * @throws IOException with NoFreeSlot as its cause when they are too few; then none is kept
   */
  Pass prepare(ReplicaId source, LogPosition wanted, List<StoredLayers> own)
      throws IOException, InterruptedException {
    Manifest manifest = peers.manifest(source, copyset, previous);
    if (manifest.at().index() < wanted.index()) {
      throw new IOException(
          "%s: %s only has a checkpoint at %d; the install needs %d"
              .formatted(copyset, source, manifest.at().index(), wanted.index()));
    }
    long[] lastChanges = lastChanges(source, manifest);
    List<StoredLayers> layers = sharing(manifest.layers(), own);
    previous =
        layers.isEmpty()
            ? Optional.empty()
            : Optional.of(
                new Manifest(
                    manifest.at(),
                    manifest.membership(),
                    manifest.state(),
                    manifest.chunks(),
                    layers));
    if (lastChanges.length == 0) {
      lowerProgressTo(manifest.at().index());
    }
    freeAllBut(manifest.chunks());
    BitSet empty = new BitSet();
    allocateMissing(manifest.chunks()).forEach(slot -> empty.set(slot.number()));
    store.distrustCache();
    List<Slot> slots = progress.slots();
    BitSet outdated = new BitSet();
    for (int at = 0; at < slots.size(); at++) {
      outdated.set(at, lastChanges.length == 0 || lastChanges[at] > progress.completeAt(at));
    }
    return new Pass(
        source,
        new CopysetControl(
            copyset, manifest.at(), manifest.membership(), false, slots, manifest.state(), layers),
        outdated,
        empty);
  }

  /** After an absence, all copysets of a disk may install. The heap can't hold each layer twice. */
  private static List<StoredLayers> sharing(List<StoredLayers> fetched, List<StoredLayers> own) {
    Map<Long, StoredLayers> known = StoredLayers.byChunk(own);
    return fetched.stream()
        .map(layers ->
            layers.sharing(known.getOrDefault(layers.chunk(), StoredLayers.none(layers.chunk()))))
        .toList();
  }

  /** No slot is skipped, so one that is ahead of the source is about to get older blocks. */
  private void lowerProgressTo(long index) throws IOException {
    InstallProgress before = progress;
    if (before.slots().stream().anyMatch(slot -> before.completeAt(slot) > index)) {
      markWith(
          new InstallProgress(before.slots(), slot -> Math.min(before.completeAt(slot), index)));
    }
  }

  /** A defect of the source's is no reason for this replica's process to end. */
  private long[] lastChanges(ReplicaId source, Manifest manifest) throws IOException {
    try {
      return ControlImages.checked(
              copyset, manifest.at(), manifest.state(), manifest.layers(), manifest.chunks())
          .lastChanges();
    } catch (KurveException e) {
      throw new IOException("the checkpoint of " + source + " is malformed", e);
    }
  }

  /**
   * @param kind what the blocks fetched count as
   */
  void fetch(Pass pass, CatchUp.Kind kind) throws IOException, InterruptedException {
    int chunks = pass.outdated().cardinality();
    passesShrink &= chunks <= chunksOfLastPass / 2;
    chunksOfLastPass = chunks;
    ChunkInstall.Observer observer = new Running(kind);
    int unmarked = 0;
    for (int at : pass.outdated().stream().toArray()) {
      Slot slot = progress.slots().get(at);
      ChunkInstall.Known known = known(pass, slot);
      // A chunk that is interrupted may have got lost blocks, which its table does not show.
      compared.clear(slot.number());
      ChunkInstall.Outcome outcome =
          new ChunkInstall(store, guards, peers, pass.source(), slot, observer).run(known);
      if (outcome == ChunkInstall.Outcome.BLOCKS_LOST) {
        withLostBlocks.add(slot);
        progress.completed(at, InstallProgress.INCOMPLETE);
      } else {
        withLostBlocks.remove(slot);
        compared.set(slot.number());
        progress.completed(at, pass.control().at().index());
      }
      if (outcome != ChunkInstall.Outcome.NO_WORK && ++unmarked == CHUNKS_BETWEEN_MARKS) {
        persistMark();
        unmarked = 0;
      }
    }
  }

  private ChunkInstall.Known known(Pass pass, Slot slot) {
    if (pass.empty().get(slot.number())) {
      return ChunkInstall.Known.EMPTY;
    }
    return !passesShrink && compared.get(slot.number())
        ? ChunkInstall.Known.COMPARED_BEFORE
        : ChunkInstall.Known.NOTHING;
  }

  /** The replica applies entries again: the next install is for another absence. */
  void caughtUp() {
    progress = NO_SLOTS;
    previous = Optional.empty();
    compared.clear();
    chunksOfLastPass = Integer.MAX_VALUE;
    passesShrink = true;
  }

  /** Soon no more blocks are written. */
  void stop() {
    stopped = true;
  }

  /** Before any slot is allocated: the disk may have no space for both the old and the new. */
  private void freeAllBut(List<ChunkAddress> chunks) throws IOException {
    Map<Boolean, List<Slot>> isKept =
        progress.slots().stream()
            .collect(
                Collectors.partitioningBy(
                    slot -> ChunkList.positionAmong(chunks, slot.address()) >= 0));
    List<Slot> gone = Objects.requireNonNull(isKept.get(false));
    if (!gone.isEmpty()) {
      markWith(Objects.requireNonNull(isKept.get(true)));
      guards.awaitAll();
      gone.forEach(store::free);
    }
  }

  private List<Slot> allocateMissing(List<ChunkAddress> chunks) throws IOException {
    List<Slot> own = progress.slots();
    List<Slot> fresh =
        allocate(chunks.stream().filter(chunk -> ChunkList.position(own, chunk) < 0).toList());
    if (fresh.isEmpty()) {
      return fresh;
    }
    try {
      markWith(
          Stream.concat(own.stream(), fresh.stream())
              .sorted(Comparator.comparing(slot -> slot.address().chunk()))
              .toList());
      return fresh;
    } catch (IOException | KurveException e) {
      // No mark names them, so the next try takes its own. A fault of the disk does not get here.
      fresh.forEach(store::free);
      throw e;
    }
  }

  private void markWith(List<Slot> slots) throws IOException {
    markWith(new InstallProgress(slots, progress::completeAt));
  }

  private void markWith(InstallProgress next) throws IOException {
    mark.persist(next);
    progress = next;
  }

  private List<Slot> allocate(List<ChunkAddress> chunks) throws IOException {
    List<Slot> fresh = new ArrayList<>();
    for (ChunkAddress chunk : chunks) {
      try {
        requireFree(chunks.size() - fresh.size());
        fresh.add(store.allocate(chunk, copyset));
      } catch (NoFreeSlot e) {
        fresh.forEach(store::free);
        throw new IOException(
            copyset + ": no free slot to install the replica: " + e.getMessage(), e);
      }
    }
    return fresh;
  }

  /**
   * Slots that are taken in vain, however briefly, are missing for other copysets' committed
   * writes. Asked before each one, for others take some meanwhile.
   */
  private void requireFree(int needed) throws NoFreeSlot {
    int free = store.slotCount() - store.slotsUsed();
    if (free < needed) {
      throw new NoFreeSlot(needed + " slots are needed and " + free + " are free");
    }
  }

  private final class Running implements ChunkInstall.Observer {
    private final CatchUp.Kind kind;

    Running(CatchUp.Kind kind) {
      this.kind = kind;
    }

    @Override
    public void requireRunning() throws IOException {
      if (stopped) {
        throw new IOException(copyset + " was removed from this disk; the install is cancelled");
      }
    }

    @Override
    public void received(long bytes) {
      catchUp.received(kind, bytes);
    }
  }
}
