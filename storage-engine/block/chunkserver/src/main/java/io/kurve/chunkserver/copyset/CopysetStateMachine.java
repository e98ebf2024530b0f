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
 * One replica of a copyset: control state in memory, blocks in the chunk store.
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
 * <p>{@link SlotEditor} has the slots, {@link DurableControl} what is on the disk, and {@link
 * Installer} fetches another replica's blocks.
 *
 * <p>Locks, always taken in this order: {@code applying} (one entry, a capture, or the switches of
 * an install), that of {@link DurableControl}, the guard of a chunk index (where its blocks are), a
 * chunk's guard (its slot), {@code controlLock} (maps and lists; never held over disk access). The
 * control state changes only under both {@code applying} and {@code controlLock}, so either is
 * enough to read it.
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

  private volatile LogPosition position;

  /** An entry's effects can be seen before the position includes the entry. */
  private volatile long begunIndex;

  private final AtomicLong installs = new AtomicLong();

  /** As of position; nobody before the group's first entry. */
  private volatile Membership membership;

  /**
   * Why no entry is applied any more: there was no room for the one after position, or for an
   * install.
   */
  private volatile @Nullable KurveException noSpace;

  private volatile boolean installRuns;
  private volatile boolean hadLog;

  private volatile long leadingTerm;

  /**
   * @param confirmed whether the MDS has confirmed this store; until then it does not vote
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
      skipNothing();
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

  /** If only this replica's memory is damaged, the other replicas apply the entry (rule 17). */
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
   * The leader may have given its dropped slots back already, while here they wait for the next
   * checkpoint, and the replay after a restart would come to the same point. So the checkpoint is
   * taken now, as of the entry before this one.
   */
  private void releaseDropped() throws IOException {
    if (slots.hasDropped() && !membership.voters().isEmpty()) {
      capture(membership).persist();
    }
  }

  /**
   * Why this replica needs to be moved, or room: from then on it applies nothing, so that it says
   * of nothing that it has it, and skips no entry. After a restart it tries again; an install is
   * tried again by itself.
   */
  public Optional<String> needsMove() {
    return Optional.ofNullable(noSpace).map(KurveException::text);
  }

  private void skipNothing() {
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
        skipNothing();
        position = at;
        membership = members;
      }
    } finally {
      applying.unlock();
    }
  }

  @Override
  public void appending(ByteBuffer bytes) {
    // The log must not wait for a long question to the control state.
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

  /** Software that knows only format 1 could not read what lets an install skip chunks. */
  private boolean tracksChanges() {
    return store.format() > ClusterFormat.FIRST;
  }

  private void persist(CopysetControl image, SlotEditor.Captured captured) throws IOException {
    if (durable.persistCheckpoint(image)) {
      slots.release(captured);
    }
  }

  /** Its log had entries at the start: it has been there before, checkpoint or not. */
  public void markLogPresent() {
    hadLog = true;
  }

  @Override
  public Checkpoint install(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    installRuns = true;
    // Asked before: what is released meanwhile is there for the next try.
    boolean slotsToCome = writer.othersHaveDropped(copyset);
    try {
      return installFrom(source, wanted);
    } catch (IOException e) {
      if (e.getCause() instanceof NoFreeSlot && !slotsToCome) {
        noSpace =
            new KurveException(
                ErrorCode.NO_SPACE, String.valueOf(e.getMessage()), "delete volumes", e);
      }
      throw e;
    } finally {
      comparisons.forgetAll();
      installRuns = false;
    }
  }

  private Checkpoint installFrom(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    List<Slot> own = beginInstall();
    // One that has been there and had no chunk yet lacks only what came since.
    boolean isNew = own.isEmpty() && position.index() == 0 && !hadLog;
    CatchUp.Kind kind = isNew ? CatchUp.Kind.FULL : CatchUp.Kind.DELTA;
    Installer.Pass pass = installer.prepare(source, wanted.at(), withLayers(LayerCodec::stored));
    noSpace = null;
    installer.fetch(pass, kind);
    CopysetControl whole = pass.control();
    applying.lock();
    try {
      durable.replace(whole);
      restore(whole);
      position = whole.at();
      membership = whole.membership();
      installs.incrementAndGet();
      durable.setInstalling(false);
    } finally {
      applying.unlock();
    }
    return ControlImages.checkpoint(whole);
  }

  /** From here on nothing is applied, read or persisted but the mark; gives the slots in use. */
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
    // A reader must not take the places that it has found across the install.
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
   * From now on nothing of it gets to the disk any more: it is to be removed. Nobody reads or
   * repairs its blocks any more when this returns, for their slots can be another's soon.
   *
   * @return false while an install is still to end, which it does soon; then to be called again
   */
  public boolean retire() {
    installer.stop();
    durable.retire();
    guards.awaitAll();
    return !installRuns;
  }

  /**
   * The state as of the last entry applied, under another copyset's name; from then on this one
   * persists nothing any more.
   *
   * @throws KurveException REFUSED when an install has begun: it has neither the old nor the new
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

  /** All that it takes, also those that wait for the next checkpoint to become free. */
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

  /** The installs since this replica's start. An install counts before its blocks can be read. */
  public long completedInstalls() {
    return installs.get();
  }

  /** What applying the change now would say; empty when it would take effect. */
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

  /** The refusal that a read of this attachment gets; empty when it is granted. */
  public Optional<CommandReply> readVerdict(ChunkAddress address, AttachmentId attachment) {
    return lock(
        controlLock,
        () ->
            control.admits(address.volume(), attachment)
                ? objection(address).or(() -> control.originLost(address))
                : Optional.of(control.fenced(address.volume(), attachment)));
  }

  /** What applying the change now would need; the slots are those that do not exist yet. */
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
   * Asks the layers as of the last entry applied. The question must be short and change nothing.
   */
  public <T> T withLayers(Function<Layers, T> question) {
    return lock(controlLock, () -> question.apply(control.layers()));
  }

  /** As of the last entry applied. */
  public CopysetContents contents() {
    // The log can be ahead of the heartbeat that tells the store.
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

  /** Blocks as volumes show them, for reads. */
  public VolumeBlocks volumeBlocks() {
    return new VolumeBlocks(this, blocks(), indexGuards);
  }

  /** Blocks by slot, for repairs and other replicas. */
  public ChunkBlocks blocks() {
    return new ChunkBlocks(this, store, guards);
  }

  public DeviceBlocks deviceBlocks() {
    return new DeviceBlocks(this, store, guards);
  }

  public Comparisons comparisons() {
    return comparisons;
  }

  /** By chunk id. */
  List<Slot> slotsInOrder() {
    return slots.inUse();
  }

  /** Null when there is no such chunk; to be asked under the chunk's guard. */
  @Nullable Slot slot(ChunkId chunk) {
    return slots.slot(chunk);
  }

  CopysetControl persistedControl() {
    return durable.persisted();
  }

  /** Held by who must see no entry applied meanwhile. */
  Lock applyLock() {
    return applying;
  }

  /** Equal on all replicas that have applied the same entries and are not installing. */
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

  /** Makes data up to now and then a control state durable; blocks. */
  @FunctionalInterface
  public interface ControlWriter {
    void persist(CopysetControl control) throws IOException;

    /**
     * The other copysets of the disk give back the slots that they have dropped, until there is one
     * for this copyset; blocks for some seconds at most.
     */
    default Slot relieve(CopysetKey needy, SlotSource source)
        throws NoFreeSlot, InterruptedException {
      return source.take();
    }

    /** Whether they will give slots back with their next checkpoints. */
    default boolean othersHaveDropped(CopysetKey needy) {
      return false;
    }
  }

  /** Where a slot may come from. */
  @FunctionalInterface
  public interface SlotSource {
    Slot take() throws NoFreeSlot;
  }
}
