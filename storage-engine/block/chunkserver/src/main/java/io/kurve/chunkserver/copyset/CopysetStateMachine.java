package io.kurve.chunkserver.copyset;

import static io.kurve.chunkserver.copyset.Locks.lock;

import io.kurve.chunkserver.copyset.Command.Barrier;
import io.kurve.chunkserver.copyset.Command.BlockChange;
import io.kurve.chunkserver.copyset.Command.MdsCommand;
import io.kurve.chunkserver.copyset.Command.PurgeVolume;
import io.kurve.chunkserver.copyset.Command.SetGrant;
import io.kurve.chunkserver.layer.BlockRun;
import io.kurve.chunkserver.layer.Demand;
import io.kurve.chunkserver.layer.ExtentSlots;
import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.WriteTargets;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedStateMachine;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.VolumeUsage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of one replica of a copyset. It applies the committed entries of the copyset's
 * Raft log. Blocks go to the chunk store. The control state (grants, request ids, the chunk list
 * and snapshot layers) stays in memory, and checkpoints make it durable.
 *
 * <p>The verdict on an entry depends only on the control state, never on blocks. A replay after a
 * crash therefore reaches the same verdicts, although the blocks may be newer than the checkpoint.
 *
 * <pre>
 *   log ──apply──> verdict (control state only) ──> blocks in place ──> request id recorded
 *                     │ refused: nothing changes but the mark of answered requests
 *
 *   checkpoint at S:  capture at S: control state, exactly          data may be newer than S:
 *                     persist: blocks synced, then the image        replay of S+1.. gets the same
 *                     then the slots dropped before S are freed     verdicts and writes the same
 * </pre>
 *
 * <p>A replica is in one of four states:
 *
 * <ul>
 *   <li><b>Applying</b> is the normal state.
 *   <li><b>Out of space</b> begins when a committed entry finds no free slot. The replica applies
 *       nothing until a restart or an install, and asks to be moved ({@link #needsMove}).
 *   <li><b>Installing</b> begins with {@link #install}, which copies another replica's checkpoint.
 *       The replica applies nothing. A durable mark keeps this state across failures and restarts,
 *       until an install succeeds and the replica is applying again.
 *   <li><b>Retired</b> begins with {@link #retire} or {@link #handOver}, and is final. The replica
 *       persists nothing and serves no blocks.
 * </ul>
 *
 * <p>{@link SlotEditor} manages the slots, {@link DurableControl} holds the control state that is
 * on the disk, and {@link Installer} fetches another replica's blocks.
 *
 * <p>Locks are always taken in this order: {@code applying} (for one entry, a capture, or the start
 * or end of an install), the lock of {@link DurableControl}, the guard of a chunk index (for the
 * place of its blocks), the guard of a chunk (for its slot), and {@code controlLock}. The last one
 * protects maps and lists, and is never held during disk access.
 *
 * <p>The control state changes only under both {@code applying} and {@code controlLock}, so either
 * lock is enough to read it.
 */
public final class CopysetStateMachine implements ReplicatedStateMachine<CommandReply> {
  private static final Logger LOG = LoggerFactory.getLogger(CopysetStateMachine.class);

  private final CopysetKey copyset;
  private final SlotStore store;
  private final ControlWriter writer;
  private final FaultHandler faults;
  private final BooleanSupplier confirmed;
  private final Installer installer;
  private final Comparisons comparisons = new Comparisons(this::deviceBlocks);

  private final ReentrantLock applying = new ReentrantLock();
  private final ChunkGuards indexGuards = new ChunkGuards();
  private final ChunkGuards guards = new ChunkGuards();
  private final ReentrantLock controlLock = new ReentrantLock();

  private final SlotEditor slots;
  private final DurableControl durable;
  private final ControlImages images = new ControlImages();
  private ControlState control = new ControlState();

  /** The position of the last applied entry. */
  private volatile LogPosition position;

  /**
   * The index of the entry begun last. Its effects can be visible before {@link #position} moves.
   */
  private volatile long begunIndex;

  private final AtomicLong installs = new AtomicLong();

  /** The membership as of {@link #position}. It is empty before the group's first entry. */
  private volatile Membership membership;

  /** Set while the replica is out of space: the next entry, or an install, found no free slot. */
  private volatile @Nullable KurveException noSpace;

  private volatile boolean installRunning;
  private volatile boolean hadLog;

  private volatile long leadingTerm;

  /**
   * @param confirmed whether the MDS has confirmed this store; until then the replica does not vote
   */
  public CopysetStateMachine(
      CopysetKey copyset,
      SlotStore store,
      ControlWriter writer,
      FaultHandler faults,
      BooleanSupplier confirmed,
      ReplicaPeer peers,
      CatchUp catchUp) {
    this.copyset = copyset;
    this.store = store;
    this.writer = writer;
    this.faults = faults;
    this.confirmed = confirmed;
    CopysetControl found = store.controls().get(copyset);
    CopysetControl persisted = found != null ? found : ControlImages.none(copyset);
    this.durable = new DurableControl(writer, persisted);
    this.position = persisted.at();
    this.membership = persisted.membership();
    this.slots = new SlotEditor(store, indexGuards, guards, controlLock);
    this.installer = new Installer(persisted, store, guards, peers, catchUp, this::persistMark);
    if (persisted.installing()) {
      slots.listForInstall(persisted.slots());
    } else {
      restore(persisted);
    }
  }

  private void restore(CopysetControl checkpoint) {
    ControlCodec.Decoded decoded = ControlImages.checked(checkpoint);
    slots.restore(checkpoint.slots(), decoded.lastChanges(), checkpoint.at().index());
    lock(controlLock, () -> control = decoded.control());
  }

  @Override
  public Checkpoint restored() {
    return ControlImages.checkpoint(durable.persisted());
  }

  @Override
  public CommandReply apply(LogPosition at, ByteBuffer bytes) {
    return apply(at, bytes, bytes::duplicate);
  }

  @Override
  public CommandReply apply(LogPosition at, ByteBuffer bytes, Supplier<ByteBuffer> logged) {
    applying.lock();
    try {
      if (isInstalling() || at.index() <= position.index()) {
        return new CommandReply.NotServing();
      }
      requireSpace();
      installer.caughtUp();
      begunIndex = at.index();
      CommandReply reply = applyCommand(at, bytes);
      if (reply instanceof CommandReply.DamagedPayload) {
        reply = applyLogged(at, logged.get());
      }
      position = at;
      return reply;
    } finally {
      applying.unlock();
    }
  }

  private CommandReply applyCommand(LogPosition at, ByteBuffer bytes) {
    return switch (decode(at, bytes)) {
      case BlockChange change -> applyBlockChange(at, change);
      case MdsCommand command -> applyMdsCommand(command);
      case Command.Copy copy -> applyCopy(at, copy);
      case Command.EndHold(VolumeId volume, long snapshot) -> {
        lock(controlLock, () -> control.layers().endHold(volume, snapshot));
        yield new CommandReply.Done();
      }
      case Command.UseDenseExtents _ -> {
        lock(controlLock, () -> control.layers().useDenseExtents(at.index()));
        yield new CommandReply.Done();
      }
      case Command.Compare(long id) -> {
        comparisons.take(id, at.index());
        yield new CommandReply.Done();
      }
      case Barrier _ -> new CommandReply.Done();
    };
  }

  /**
   * Applies an entry as reread from the log, after its payload failed its checksums. If only this
   * replica's memory was damaged, the other replicas apply the entry, so this one must too (rule
   * 17).
   */
  private CommandReply applyLogged(LogPosition at, ByteBuffer logged) {
    CommandReply reply = applyCommand(at, logged);
    if (!(reply instanceof CommandReply.Done)) {
      return reply;
    }
    LOG.warn(
        "{}: entry {} was damaged in memory, and was read again from the log; check this machine's memory",
        copyset,
        at.index());
    return new CommandReply.Reread(logged);
  }

  private Command decode(LogPosition at, ByteBuffer bytes) {
    try {
      return CommandCodec.decode(bytes);
    } catch (CommandCodec.BadCommand e) {
      throw faults.halt(
          copyset + ": the committed entry " + at.index() + " is not a valid command", e);
    }
  }

  private CommandReply applyBlockChange(LogPosition at, BlockChange change) {
    Optional<CommandReply> verdict =
        lock(
            controlLock,
            () -> {
              Optional<CommandReply> objection = verdict(change);
              control.heard(change);
              return objection;
            });
    CommandReply reply = verdict.orElseGet(() -> edit(at, BlockEdit.of(change)));
    if (verdict.isEmpty() && reply instanceof CommandReply.Done) {
      lock(controlLock, () -> control.applied(change));
    }
    return reply;
  }

  private CommandReply applyCopy(LogPosition at, Command.Copy copy) {
    return lock(controlLock, () -> objection(copy.address()))
        .orElseGet(() -> edit(at, BlockEdit.of(copy)));
  }

  private CommandReply edit(LogPosition at, BlockEdit edit) {
    int damaged = edit.firstDamaged();
    if (damaged >= 0) {
      return new CommandReply.DamagedPayload(damaged);
    }
    slots.edit(edit, allocate(at, edit), control.layers(), at.index());
    return new CommandReply.Done();
  }

  private List<Slot> allocate(LogPosition at, BlockEdit edit) {
    try {
      return slots.allocate(demand(edit).slots(), this::allocate);
    } catch (NoFreeSlot | IOException e) {
      KurveException why =
          new KurveException(
              ErrorCode.NO_SPACE,
              "%s: no free slot for the committed entry %d of %s"
                  .formatted(copyset, at.index(), edit.address()),
              "delete volumes, and restart the chunkserver",
              e);
      noSpace = why;
      throw why;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(copyset + " was interrupted while it waited for a slot", e);
    }
  }

  private Slot allocate(ChunkAddress address) throws NoFreeSlot, IOException, InterruptedException {
    try {
      return store.allocate(address, copyset);
    } catch (NoFreeSlot own) {
      releaseDropped();
    }
    try {
      return store.allocate(address, copyset);
    } catch (NoFreeSlot others) {
      return writer.relieve(copyset, () -> store.allocate(address, copyset));
    }
  }

  /**
   * Frees this replica's dropped slots by taking a checkpoint now, as of the previous entry. The
   * leader may have freed the same slots already, while here they still wait for a checkpoint. A
   * restart would not help, because its replay would stop at the same entry.
   */
  private void releaseDropped() throws IOException {
    if (slots.hasDropped() && !membership.voters().isEmpty()) {
      capture(membership).persist();
    }
  }

  /**
   * Why this replica needs free space or a move to another disk; empty if it has space. A replica
   * without space applies no entry, so it skips none and never reports data that it lacks. It
   * retries the entry after a restart. A failed install is retried without a restart.
   */
  public Optional<String> needsMove() {
    return Optional.ofNullable(noSpace).map(KurveException::text);
  }

  private void requireSpace() {
    KurveException why = noSpace;
    if (why != null) {
      throw why;
    }
  }

  /** Whether slots wait for the next checkpoint to become free. */
  public boolean hasDroppedSlots() {
    return slots.hasDropped();
  }

  private CommandReply applyMdsCommand(MdsCommand command) {
    Optional<CommandReply> objection = lock(controlLock, () -> control.verdict(command));
    if (objection.isPresent()) {
      return objection.get();
    }
    switch (command) {
      case SetGrant grant ->
          lock(
              controlLock,
              () -> {
                control.applied(grant);
                grant
                    .grant()
                    .lineage()
                    .ifPresent(lineage -> control.layers().learn(lineage, chunksOf(lineage)));
              });
      case Command.ChangeSnapshots change -> {
        return lock(controlLock, () -> control.applied(change, chunksOf(change.lineage())));
      }
      case PurgeVolume purge -> {
        slots.dropVolume(purge.volume());
        lock(controlLock, () -> control.applied(purge));
      }
    }
    return new CommandReply.Done();
  }

  private Supplier<List<ChunkAddress>> chunksOf(Lineage lineage) {
    return () -> chunksAmong(slots.ofVolume(lineage.volume()));
  }

  @Override
  public void advance(LogPosition at, Membership members) {
    applying.lock();
    try {
      if (!isInstalling() && at.index() > position.index()) {
        requireSpace();
        position = at;
        membership = members;
      }
    } finally {
      applying.unlock();
    }
  }

  @Override
  public void appending(ByteBuffer bytes) {
    // Read-ahead is only a hint, so the log's thread skips it rather than wait for the lock.
    if (!(CommandCodec.read(bytes).orElse(null) instanceof Command.Write write)
        || !controlLock.tryLock()) {
      return;
    }
    List<Runnable> hints = new ArrayList<>();
    try {
      for (BlockRun run :
          WriteTargets.of(
              control.layers(), write.address(), write.firstBlock(), write.blockCount())) {
        Slot slot = slot(run.slot().chunk());
        if (slot != null) {
          hints.add(() -> store.prepareChange(slot, run.firstBlock(), run.count()));
        }
      }
    } finally {
      controlLock.unlock();
    }
    hints.forEach(Runnable::run);
  }

  @Override
  public void leading(long term) {
    leadingTerm = term;
  }

  @Override
  public void notLeading() {
    leadingTerm = 0;
  }

  /** The term to propose in; empty while this replica does not lead. */
  public OptionalLong leadingTerm() {
    long term = leadingTerm;
    return term > 0 ? OptionalLong.of(term) : OptionalLong.empty();
  }

  @Override
  public CheckpointImage capture(Membership members) {
    applying.lock();
    try {
      if (isInstalling()) {
        return ControlImages.refused(durable.persisted());
      }
      SlotEditor.Captured captured = slots.capture();
      CopysetControl image =
          images.of(copyset, position, members, captured.slots(), stored(captured), control);
      return ControlImages.persistedBy(image, () -> persist(image, captured));
    } finally {
      applying.unlock();
    }
  }

  private long[] stored(SlotEditor.Captured captured) {
    return tracksChanges() ? captured.lastChanges() : ControlImages.NO_LAST_CHANGES;
  }

  /**
   * Whether checkpoints store each chunk's last change, which lets an install skip chunks. Software
   * that knows only format 1 can't read that field.
   */
  private boolean tracksChanges() {
    return store.format() > ClusterFormat.FIRST;
  }

  private void persist(CopysetControl image, SlotEditor.Captured captured) throws IOException {
    if (durable.persistCheckpoint(image)) {
      slots.release(captured);
    }
  }

  /**
   * Notes that the log had entries at startup, so the replica is not new even without a checkpoint.
   */
  public void markLogPresent() {
    hadLog = true;
  }

  @Override
  public Checkpoint install(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    installRunning = true;
    // Ask before the install starts: slots that are freed during it can serve the next attempt.
    boolean othersWillFreeSlots = writer.othersHaveDropped(copyset);
    try {
      return installFrom(source, wanted);
    } catch (IOException e) {
      if (e.getCause() instanceof NoFreeSlot && !othersWillFreeSlots) {
        noSpace =
            new KurveException(
                ErrorCode.NO_SPACE, String.valueOf(e.getMessage()), "delete volumes", e);
      }
      throw e;
    } finally {
      comparisons.forgetAll();
      installRunning = false;
    }
  }

  private Checkpoint installFrom(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    List<Slot> own = beginInstall();
    // An existing replica that has no chunks yet still lacks only the recent changes.
    boolean isNew = own.isEmpty() && position.index() == 0 && !hadLog;
    CatchUp.Kind kind = isNew ? CatchUp.Kind.FULL : CatchUp.Kind.DELTA;
    Installer.Pass pass = installer.prepare(source, wanted.at(), withLayers(LayerCodec::stored));
    noSpace = null;
    installer.fetch(pass, kind);
    CopysetControl installed = pass.control();
    applying.lock();
    try {
      durable.replace(installed);
      restore(installed);
      position = installed.at();
      membership = installed.membership();
      installs.incrementAndGet();
      durable.setInstalling(false);
    } finally {
      applying.unlock();
    }
    return ControlImages.checkpoint(installed);
  }

  /**
   * Marks the replica as installing, and returns the slots that it uses. From now on the replica
   * applies nothing, serves no reads, and persists only the mark.
   */
  private List<Slot> beginInstall() throws IOException {
    SlotEditor.Captured own =
        lock(
            applying,
            () -> {
              SlotEditor.Captured captured = slots.capture();
              if (!isInstalling()) {
                installer.begin(captured.slots(), position.index());
                durable.setInstalling(true);
              }
              return captured;
            });
    // Wait for running reads: the block locations that they looked up are invalid after an install.
    indexGuards.awaitAll();
    installer.persistMark();
    slots.release(own);
    return own.slots();
  }

  private void persistMark(InstallProgress progress) throws IOException {
    durable.persistMark(
        progress.slots(), tracksChanges() ? Optional.of(progress.encode()) : Optional.empty());
    slots.listForInstall(progress.slots());
  }

  /**
   * Prepares the replica for removal. It writes nothing more to the disk. When this method returns,
   * all reads and repairs of its blocks have ended, because other replicas may soon reuse its
   * slots.
   *
   * @return false if an install is still running; the install ends soon, and the caller must call
   *     this method again
   */
  public boolean retire() {
    installer.stop();
    durable.retire();
    guards.awaitAll();
    return !installRunning;
  }

  /**
   * Retires this replica, and returns its state as of the last applied entry under the key of the
   * copyset that succeeds it.
   *
   * @throws KurveException REFUSED if an install has begun, because the replica then has neither
   *     its old state nor the new one
   */
  public CopysetControl handOver(CopysetKey heir, Membership members) {
    if (!retire() || isInstalling()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          copyset + " is being installed: this replica is incomplete",
          "recover the copyset from another disk");
    }
    SlotEditor.Captured captured = slots.capture();
    List<Slot> renamed =
        captured.slots().stream()
            .map(slot -> new Slot(slot.number(), slot.generation(), slot.address(), heir))
            .toList();
    return lock(
        applying, () -> images.of(heir, position, members, renamed, stored(captured), control));
  }

  void requireNotRetired() throws IOException {
    durable.requireNotRetired();
  }

  /**
   * All slots that the replica occupies, including dropped slots that the next checkpoint frees.
   */
  public Set<Slot> slots() {
    return slots.inUseOrDropped();
  }

  @Override
  public boolean mayVote() {
    return confirmed.getAsBoolean();
  }

  @Override
  public boolean isInstalling() {
    return durable.isInstalling();
  }

  public CopysetKey copyset() {
    return copyset;
  }

  public LogPosition applied() {
    return position;
  }

  /** A committed log index that covers every effect that this replica has shown so far. */
  public long visibleIndex() {
    return Math.max(begunIndex, position.index());
  }

  /**
   * The number of installs since this replica started. An install is counted before its blocks can
   * be read.
   */
  public long completedInstalls() {
    return installs.get();
  }

  /**
   * The reply that would refuse the change if it were applied now; empty if it would take effect.
   */
  public Optional<CommandReply> verdict(BlockChange change) {
    return lock(controlLock, () -> control.verdict(change).or(() -> objection(change.address())));
  }

  private Optional<CommandReply> objection(ChunkAddress address) {
    return slots
        .objection(address)
        .or(() -> control.layers().objection(address).map(CommandReply.Refused::new));
  }

  public Optional<CommandReply> verdict(MdsCommand command) {
    return lock(controlLock, () -> control.verdict(command));
  }

  /** The reply that refuses this attachment's read; empty if the read is allowed. */
  public Optional<CommandReply> readVerdict(ChunkAddress address, AttachmentId attachment) {
    return lock(
        controlLock,
        () ->
            control.admits(address.volume(), attachment)
                ? objection(address).or(() -> control.originLost(address))
                : Optional.of(control.fenced(address.volume(), attachment)));
  }

  /** What the change would need if it were applied now. Slots that already exist are left out. */
  public Demand demand(BlockChange change) {
    return demand(BlockEdit.of(change));
  }

  private Demand demand(BlockEdit edit) {
    return withLayers(layers -> edit.demand(layers).without(slot -> !isAbsent(slot)));
  }

  /** Whether the chunk has no slot. */
  public boolean isAbsent(ChunkAddress address) {
    return slot(address.chunk()) == null;
  }

  public List<ChunkId> chunksOf(VolumeId volume) {
    return chunksAmong(slots.ofVolume(volume)).stream().map(ChunkAddress::chunk).toList();
  }

  private static List<ChunkAddress> chunksAmong(List<Slot> slots) {
    return slots.stream().map(Slot::address).filter(slot -> !ExtentSlots.isOne(slot)).toList();
  }

  public List<VolumeUsage> usage() {
    List<Supplier<VolumeUsage>> volumes =
        withLayers(layers -> LayerUsage.of(layers, ChunkList.addresses(slots.inUse())));
    return volumes.stream().map(Supplier::get).toList();
  }

  /**
   * Runs a query on the layers as of the last applied entry. The query holds {@code controlLock},
   * so it must be short and change nothing.
   */
  public <T> T withLayers(Function<Layers, T> question) {
    return lock(controlLock, () -> question.apply(control.layers()));
  }

  /** What this replica holds as of the last applied entry. */
  public CopysetContents contents() {
    // The log can enable dense extents before a heartbeat raises the store's format.
    boolean dense = withLayers(Layers::isDense);
    int format =
        Math.max(store.format(), dense ? ClusterFormat.WITH_DENSE_EXTENTS : ClusterFormat.FIRST);
    return lock(
        controlLock,
        () ->
            new CopysetContents(
                control.admissions(),
                chunksAmong(slots.inUse()),
                control.deleted().keySet(),
                control.forgottenUpTo() > 0,
                control.layers().lineages(),
                format));
  }

  /** Access to blocks as volumes see them, for clients' reads. */
  public VolumeBlocks volumeBlocks() {
    return new VolumeBlocks(this, blocks(), indexGuards);
  }

  /** Access to blocks by slot, for repairs and for other replicas. */
  public ChunkBlocks blocks() {
    return new ChunkBlocks(this, store, guards);
  }

  public DeviceBlocks deviceBlocks() {
    return new DeviceBlocks(this, store, guards);
  }

  public Comparisons comparisons() {
    return comparisons;
  }

  /** The slots in use, ordered by chunk id. */
  List<Slot> slotsInOrder() {
    return slots.inUse();
  }

  /** The chunk's slot, or null if the chunk does not exist. The caller holds the chunk's guard. */
  @Nullable Slot slot(ChunkId chunk) {
    return slots.slot(chunk);
  }

  CopysetControl persistedControl() {
    return durable.persisted();
  }

  /** No entry is applied while this lock is held. */
  Lock applyLock() {
    return applying;
  }

  /**
   * A digest of the control state and the block checksums. It is equal on all replicas that have
   * applied the same entries and are not installing.
   */
  public Digest128 digest() {
    applying.lock();
    try {
      CopysetControl image =
          images.of(
              copyset,
              position,
              Membership.ofVoters(List.of()),
              slots.inUse(),
              ControlImages.NO_LAST_CHANGES,
              control);
      MessageDigest hash = Digest128.newHash();
      hash.update(image.state().toArray());
      image.layers().forEach(layers -> hash.update(layers.entry()));
      for (Slot slot : image.slots()) {
        Digest128 table =
            BlockTables.of(store, slot).map(BlockTables::digest).orElse(new Digest128(-1, -1));
        hash.update(ByteBuffer.allocate(16).putLong(table.high()).putLong(table.low()).flip());
      }
      return Digest128.from(hash);
    } finally {
      applying.unlock();
    }
  }

  /** The replica's access to the checkpoints of its disk. */
  @FunctionalInterface
  public interface ControlWriter {
    /** Makes all data written so far durable, and then the control state. Blocks. */
    void persist(CopysetControl control) throws IOException;

    /**
     * Makes the disk's other copysets free their dropped slots, until {@code source} yields a slot.
     * Blocks for a few seconds at most.
     */
    default Slot relieve(CopysetKey copyset, SlotSource source)
        throws NoFreeSlot, InterruptedException {
      return source.take();
    }

    /** Whether the disk's other copysets have dropped slots, which their next checkpoints free. */
    default boolean othersHaveDropped(CopysetKey copyset) {
      return false;
    }
  }

  /** One attempt to allocate a slot. */
  @FunctionalInterface
  public interface SlotSource {
    Slot take() throws NoFreeSlot;
  }
}
