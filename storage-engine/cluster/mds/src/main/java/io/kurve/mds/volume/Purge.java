package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.Count;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.LeaderCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives deleted volumes' space back.
 *
 * <pre>
 *   ACTIVE --delete: one transaction--> DELETING (the tombstone; its revision is in every command)
 *     -> its last snapshot is dropped                            (rule 47)
 *     -> purge committed in every copyset that was ever granted  (repeated until each confirms)
 *     -> segment records removed, some at a time, then the volume's
 * </pre>
 *
 * Every step can be done twice, so after a crash it begins again with what the records say. Some
 * volumes at once have their turn. Those that make no step in a while give way to others, and begin
 * anew when these have had theirs: a copyset without a quorum keeps nobody else's space.
 */
public final class Purge {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);
  private static final int AT_ONCE = 4;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Well below the number of writes that any store takes in one transaction. */
  private static final int REMOVALS_AT_ONCE = 100;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final ChunkserverCommands commands;
  private final Grants grants;
  private final Map<VolumeId, Turn> running = new TreeMap<>();

  /** How often those that wait gave way. */
  private final Map<VolumeId, Integer> gaveWay = new TreeMap<>();

  public Purge(
      LeaderContext context,
      FailureDetector detector,
      ChunkserverCommands commands,
      Grants grants) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.commands = commands;
    this.grants = grants;
  }

  /** The copysets that have yet to free a volume. */
  private static final class Turn {
    final Map<CopysetId, LeaderCall> calls = new TreeMap<>();
  }

  /** Begins with those deleted volumes that have their turn. */
  public void resume() {
    // An audit can bring a snapshot back. The purge then begins anew when that is dropped.
    for (VolumeId volume : List.copyOf(running.keySet())) {
      if (snapshotTable.hasSnapshots(volume)) {
        Objects.requireNonNull(running.remove(volume)).calls.values().forEach(LeaderCall::drop);
      }
    }
    for (VolumeId volume : waiting()) {
      if (running.size() < AT_ONCE) {
        begin(volume);
      }
    }
  }

  private List<VolumeId> waiting() {
    return volumeTable.volumes().values().stream()
        .map(Versioned::record)
        .filter(snapshotTable::isPurgeable)
        .map(VolumeRecord::id)
        .filter(volume -> !running.containsKey(volume))
        .sorted(Comparator.comparingInt(volume -> gaveWay.getOrDefault(volume, 0)))
        .toList();
  }

  /** Which volumes wait for copysets, and for which. */
  public Map<VolumeId, String> holdUps() {
    Map<VolumeId, String> holdUps = new LinkedHashMap<>();
    for (VolumeId volume : running.keySet()) {
      progress(volume).ifPresent(text -> holdUps.put(volume, text));
    }
    return holdUps;
  }

  Optional<String> progress(VolumeId volume) {
    Map<CopysetId, LeaderCall> calls = running.getOrDefault(volume, new Turn()).calls;
    return calls.values().stream()
        .findFirst()
        .map(call ->
            Count.of(
                    calls.size(),
                    "copyset has not freed its chunks yet: ",
                    "copysets have not freed its chunks yet; the first is ")
                + call.copyset()
                + " ("
                + call.lastFailure()
                + ")");
  }

  private void begin(VolumeId volume) {
    Versioned<VolumeRecord> record = volumeTable.volumes().get(volume);
    if (record == null) {
      return;
    }
    long deletingTransaction = record.revision();
    Turn turn = new Turn();
    Map<CopysetId, LeaderCall> calls = turn.calls;
    running.put(volume, turn);
    List<CopysetId> copysets = List.copyOf(volumeTable.everGranted(volume));
    for (CopysetId copyset : copysets) {
      LeaderCall call =
          LeaderCall.start(
              context,
              detector,
              copyset,
              (target, authority, key) ->
                  snapshotTable.hasSnapshots(volume)
                      ? CompletableFuture.failedStage(neededAgain(volume))
                      : snapshotTable.ifAudited(
                          copyset,
                          () ->
                              commands.purgeVolume(
                                  target, authority, key, volume, deletingTransaction)));
      calls.put(copyset, call);
    }
    if (calls.isEmpty()) {
      removeRecords(volume);
    }
    giveWayIfHeldUp(volume, turn, calls.size());
    for (LeaderCall call : List.copyOf(calls.values())) {
      context.background(
          call.done()
              .thenRun(() -> {
                calls.remove(call.copyset());
                if (calls.isEmpty() && running.get(volume) == turn) {
                  removeRecords(volume);
                }
              }));
    }
  }

  private void giveWayIfHeldUp(VolumeId volume, Turn turn, int left) {
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                TIMEOUT,
                () -> {
                  boolean over = running.get(volume) != turn || turn.calls.isEmpty();
                  if (over || context.gate().ended()) {
                    return;
                  }
                  if (turn.calls.size() < left || waiting().isEmpty()) {
                    giveWayIfHeldUp(volume, turn, turn.calls.size());
                    return;
                  }
                  turn.calls.values().forEach(LeaderCall::drop);
                  running.remove(volume);
                  gaveWay.merge(volume, 1, Integer::sum);
                  resume();
                });
  }

  private void removeRecords(VolumeId volume) {
    context.background(
        context
            .gate()
            .write(() -> removeSome(volume))
            .whenComplete((more, failure) -> {
              if (failure != null) {
                LOG.warn("can't remove the records of deleted {} yet: {}", volume, text(failure));
                running.remove(volume);
              } else if (more) {
                removeRecords(volume);
              } else {
                LOG.info("{} is purged", volume);
                running.remove(volume);
                gaveWay.remove(volume);
                grants.forget(volume);
                resume();
              }
            }));
  }

  private Decision<Boolean> removeSome(VolumeId volume) {
    Optional<VolumeRecord> record = volumeTable.volume(volume);
    if (record.isEmpty()) {
      return Decision.reply(false);
    }
    if (snapshotTable.hasSnapshots(volume)) {
      throw neededAgain(volume);
    }
    List<SegmentRecord> segments =
        volumeTable.segmentsOf(volume).values().stream().limit(REMOVALS_AT_ONCE).toList();
    List<Change> changes = new ArrayList<>();
    segments.forEach(segment -> changes.add(new Change.Remove(segment)));
    boolean last = segments.size() < REMOVALS_AT_ONCE;
    if (last) {
      changes.add(new Change.Remove(attachmentTable.attachments(volume).record()));
      changes.add(new Change.Remove(record.get()));
      volumeTable.keyRecord(volume).ifPresent(key -> changes.add(new Change.Remove(key)));
      volumeTable
          .formerCopysets(volume)
          .ifPresent(former -> changes.add(new Change.Remove(former)));
      Optional.ofNullable(attachmentTable.provisions().get(volume))
          .ifPresent(provision -> changes.add(new Change.Remove(provision)));
      snapshotTable.asClone(volume).ifPresent(clone -> changes.add(new Change.Remove(clone)));
      RollbacksRecord rollbacks = snapshotTable.rollbacks(volume);
      if (rollbacks.ids().size() > 1
          && rollbacks.ids().stream()
              .allMatch(id -> id.equals(volume) || volumeTable.volume(id).isEmpty())) {
        changes.add(new Change.Remove(rollbacks));
      }
    }
    return new Decision<>(changes, () -> !last);
  }

  private static KurveException neededAgain(VolumeId volume) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "a clone in a recovered copyset still needs " + volume,
        "the purge continues automatically when the clone is flattened");
  }

  private static String text(Throwable failure) {
    return String.valueOf(failure.getMessage());
  }
}
