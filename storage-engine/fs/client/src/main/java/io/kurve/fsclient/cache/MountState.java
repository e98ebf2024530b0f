package io.kurve.fsclient.cache;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.v1.BatchAnswered;
import io.kurve.fsclient.v1.Batched;
import io.kurve.fsclient.v1.Handle;
import io.kurve.fsclient.v1.LockOwner;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Named;
import io.kurve.fsclient.v1.Progress;
import io.kurve.fsclient.v1.Settled;
import io.kurve.fsclient.v1.SlotTaken;
import io.kurve.fsclient.v1.Started;
import io.kurve.fsclient.v1.TimesSet;
import io.kurve.fsclient.v1.Written;
import io.kurve.fsprotocol.FileLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** All that a successor needs: the sum of the write log's entries. Pure, and not thread-safe. */
public final class MountState {
  private Started started = Started.getDefaultInstance();
  private long lastSlice;
  private final SlotTaken[] slots = new SlotTaken[FileLimits.SLOTS];
  private final Map<Long, Handle> handles = new LinkedHashMap<>();
  private final Map<Long, Set<LockOwner>> lockOwners = new LinkedHashMap<>();
  private final Map<Long, LoggedSlice> slices = new LinkedHashMap<>();
  private final Map<Long, Progress> writes = new LinkedHashMap<>();

  /** By their first slices. */
  private final Map<Long, Batched> batches = new LinkedHashMap<>();

  private final LoggedTail tail = new LoggedTail();
  private int extentCount;

  public MountState(List<LogEntry> entries) {
    Arrays.setAll(slots, index -> SlotTaken.newBuilder().setIndex(index).build());
    entries.forEach(this::apply);
  }

  public static Started started(MountSettings settings) {
    return Started.newBuilder()
        .setMountId(settings.mountId())
        .setFileSystem(settings.fileSystem())
        .setHost(settings.host())
        .setBootId(settings.bootId())
        .setWriteBack(settings.mode() == CacheMode.BACK)
        .putAllNotes(settings.notes())
        .build();
  }

  void apply(LogEntry entry) {
    switch (entry.getEntryCase()) {
      case STARTED -> {
        started = entry.getStarted();
        lastSlice = started.getLastSlice();
      }
      case SLOT_TAKEN -> slots[entry.getSlotTaken().getIndex()] = entry.getSlotTaken();
      case OPENED -> handles.put(entry.getOpened().getHandle(), entry.getOpened());
      case RELEASED -> handles.remove(entry.getReleased());
      case LOCKING ->
          lockOwners
              .computeIfAbsent(entry.getLocking().getInode(), _ -> new LinkedHashSet<>())
              .add(entry.getLocking());
      case UNLOCKED ->
          lockOwners.computeIfPresent(
              entry.getUnlocked().getInode(),
              (_, owners) ->
                  owners.remove(entry.getUnlocked()) && owners.isEmpty() ? null : owners);
      case WRITTEN -> written(entry.getWritten());
      case NAMED -> slice(entry.getNamed().getSlice()).name(entry.getNamed().getId());
      case SETTLED -> settled(entry.getSettled());
      case PROGRESS -> writes.put(entry.getProgress().getRequest(), entry.getProgress());
      case ANSWERED -> {
        writes.remove(entry.getAnswered());
        slotOfRequest(entry.getAnswered()).ifPresent(this::free);
      }
      case BATCHED -> batches.put(entry.getBatched().getMembers(0).getSlice(), entry.getBatched());
      case BATCH_ANSWERED -> answered(entry.getBatchAnswered());
      case TIMES_SET -> slice(entry.getTimesSet().getSlice()).setTimes(entry.getTimesSet());
      case TAIL -> tail.apply(entry.getTail());
      case ENTRY_NOT_SET ->
          throw new KurveException(
              ErrorCode.BAD_STORE,
              "the write log of mount " + started.getMountId() + " has an entry of an unknown kind",
              "run the release that wrote it, and unmount before a downgrade");
    }
  }

  private void written(Written written) {
    LoggedSlice slice =
        slices.computeIfAbsent(
            written.getSlice(), number -> new LoggedSlice(number, written.getOrigin()));
    int lengthBefore = slice.length();
    extentCount -= slice.extents().size();
    slice.add(written);
    extentCount += slice.extents().size();
    lastSlice = Math.max(lastSlice, slice.number());
    if (written.getRequest() != 0) {
      advance(written.getRequest(), slice.length() - lengthBefore, 0);
    }
  }

  private void answered(BatchAnswered answer) {
    Batched batch = Objects.requireNonNull(batches.remove(answer.getFirstSlice()));
    slotOfSlice(answer.getFirstSlice()).ifPresent(this::free);
    for (Batched.Member member : batch.getMembersList().subList(0, answer.getCommitted())) {
      settled(Settled.newBuilder().setSlice(member.getSlice()).build());
    }
  }

  private void settled(Settled settled) {
    LoggedSlice slice = slice(settled.getSlice());
    slices.remove(slice.number());
    // A salvage settles the members of a batch one by one.
    batches.remove(slice.number());
    extentCount -= slice.extents().size();
    slotOfSlice(slice.number()).ifPresent(this::free);
    if (settled.getErrno() == 0) {
      return;
    }
    for (LoggedSlice later : slices.values()) {
      if (later.origin().getInode() == slice.origin().getInode()) {
        // With its source's mtime, an incomplete copy would pass for a complete one (F33).
        later.dropTimes();
        if (settled.getErrno() == Errno.ESTALE.number()) {
          later.takeBasisOf(slice);
        }
      }
    }
    if (!slice.isTentative()) {
      handles.replaceAll((_, handle) ->
          handle.getInode() == slice.origin().getInode()
              ? handle.toBuilder().setErrno(settled.getErrno()).build()
              : handle);
    } else if (writes.containsKey(slice.origin().getWaitingRequest())) {
      advance(slice.origin().getWaitingRequest(), -slice.length(), settled.getErrno());
    }
  }

  private void advance(long request, int bytes, int errno) {
    int total = progress(request).getBytes() + bytes;
    writes.put(
        request, Progress.newBuilder().setRequest(request).setBytes(total).setErrno(errno).build());
  }

  private void free(SlotTaken slot) {
    slots[slot.getIndex()] = slot.toBuilder().clearRequest().clearSlice().build();
  }

  /** Entries that lead to this state. */
  List<LogEntry> snapshot() {
    List<LogEntry.Builder> entries = new ArrayList<>();
    entries.add(LogEntry.newBuilder().setStarted(started.toBuilder().setLastSlice(lastSlice)));
    for (SlotTaken slot : slots) {
      if (slot.getSequence() > 0) {
        entries.add(LogEntry.newBuilder().setSlotTaken(slot));
      }
    }
    handles.values().forEach(handle -> entries.add(LogEntry.newBuilder().setOpened(handle)));
    for (Set<LockOwner> owners : lockOwners.values()) {
      owners.forEach(owner -> entries.add(LogEntry.newBuilder().setLocking(owner)));
    }
    for (LoggedSlice slice : slices.values()) {
      entries.add(LogEntry.newBuilder().setWritten(slice.snapshot()));
      if (slice.id().isPresent()) {
        Named.Builder named = Named.newBuilder().setSlice(slice.number()).setId(slice.id().get());
        entries.add(LogEntry.newBuilder().setNamed(named));
      }
      if (slice.times().isPresent()) {
        TimesSet.Builder set =
            TimesSet.newBuilder()
                .setSlice(slice.number())
                .setTimes(slice.times().get())
                .setTime(slice.time());
        entries.add(LogEntry.newBuilder().setTimesSet(set));
      }
    }
    batches.values().forEach(batch -> entries.add(LogEntry.newBuilder().setBatched(batch)));
    writes.values().forEach(write -> entries.add(LogEntry.newBuilder().setProgress(write)));
    if (tail.epoch() != 0) {
      entries.add(LogEntry.newBuilder().setTail(tail.snapshot()));
    }
    return entries.stream().map(LogEntry.Builder::build).toList();
  }

  public MountSettings settings() {
    return new MountSettings(
        started.getMountId(),
        started.getFileSystem(),
        started.getHost(),
        started.getBootId(),
        started.getWriteBack() ? CacheMode.BACK : CacheMode.THROUGH,
        started.getNotesMap());
  }

  public long session() {
    return started.getSession();
  }

  public LoggedTail tail() {
    return tail;
  }

  public long lastSlice() {
    return lastSlice;
  }

  public Optional<SlotTaken> slotOfRequest(long request) {
    return findSlot(slot -> slot.getRequest() == request);
  }

  public Optional<SlotTaken> slotOfSlice(long slice) {
    return findSlot(slot -> slot.getSlice() == slice);
  }

  /** The unanswered batch that has the slice as a member. */
  public Optional<Batched> batchOf(long slice) {
    return batches.values().stream()
        .filter(batch -> batch.getMembersList().stream().anyMatch(one -> one.getSlice() == slice))
        .findFirst();
  }

  /** Whether a request that commits the slice may have reached the metaserver. */
  public boolean isSent(long slice) {
    return slotOfSlice(slice).isPresent() || batchOf(slice).isPresent();
  }

  public Optional<SlotTaken> findSlot(Predicate<SlotTaken> wanted) {
    for (SlotTaken slot : slots) {
      if (wanted.test(slot)) {
        return Optional.of(slot);
      }
    }
    return Optional.empty();
  }

  public Progress progress(long request) {
    return writes.getOrDefault(request, Progress.getDefaultInstance());
  }

  public boolean remembers(long request) {
    return writes.containsKey(request) || slotOfRequest(request).isPresent();
  }

  /** The requests whose results are kept until the kernel has them. */
  public Set<Long> requests() {
    Set<Long> requests = new HashSet<>(writes.keySet());
    for (SlotTaken slot : slots) {
      if (slot.getRequest() != 0) {
        requests.add(slot.getRequest());
      }
    }
    return requests;
  }

  public Optional<Handle> handle(long handle) {
    return Optional.ofNullable(handles.get(handle));
  }

  public Collection<Handle> handles() {
    return handles.values();
  }

  public Set<LockOwner> lockOwners(long inode) {
    return lockOwners.getOrDefault(inode, Set.of());
  }

  public LoggedSlice slice(long number) {
    return Objects.requireNonNull(slices.get(number));
  }

  /** Each file's slices are in the order of their commits. */
  public Collection<LoggedSlice> slices() {
    return slices.values();
  }

  public int extentCount() {
    return extentCount;
  }
}
