package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The state of each {@link VolumeSync}, in memory only: callers repeat their request to a new
 * leader.
 */
public final class SyncRounds {
  private static final int MAX_ROUNDS = 4096;
  private static final int MAX_PROBLEM_CHARS = 300;
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  /** For a host that has never asked for tasks: probably one of an older release. */
  private static final Duration MAX_FIRST_CONTACT = Duration.ofSeconds(2);

  /** The first renewal, after a third of the lease, tells whether a client is embedded. */
  private static final Duration MAX_FIRST_RENEWAL = Duration.ofSeconds(5);

  /** Hosts need this long to find a new leader. */
  private static final Duration LEADER_SEARCH = Duration.ofSeconds(6);

  private final LeaderContext context;
  private final AttachmentLeases leases;
  private final long electedNanos;
  private final Set<String> pollingHosts = new TreeSet<>();

  /** By request id, oldest first. */
  private final Map<String, Round> rounds = new LinkedHashMap<>();

  /** The request ids of the rounds that are not finished, so that a poll reads only its own. */
  private final Map<String, Set<String>> openByHost = new TreeMap<>();

  private final Set<String> finishedRequests = new TreeSet<>();

  private record Target(VolumeId volume, String host, VolumeSync.Task task) {}

  /**
   * @param results by ticket
   */
  private record Round(
      long startNanos,
      List<VolumeRecord> volumes,
      List<Target> targets,
      Map<Long, VolumeSync.Result> results) {
    List<Target> pending() {
      return targets.stream().filter(one -> !results.containsKey(one.task().ticket())).toList();
    }

    VolumeSync.Result resultOf(VolumeId volume) {
      for (Target target : targets) {
        if (target.volume().equals(volume)) {
          VolumeSync.Result result =
              results.getOrDefault(
                  target.task().ticket(), new VolumeSync.Result("the sync had not finished"));
          if (!result.isSynced()) {
            return new VolumeSync.Result("host " + target.host() + ": " + result.problem());
          }
        }
      }
      return VolumeSync.Result.SYNCED;
    }
  }

  public SyncRounds(LeaderContext context, AttachmentLeases leases) {
    this.context = context;
    this.leases = leases;
    this.electedNanos = context.loop().nanoTime();
  }

  /**
   * @param volumes called only if the request is new
   */
  public VolumeSync.Progress progress(String requestId, Supplier<List<VolumeRecord>> volumes) {
    expire();
    if (finishedRequests.contains(requestId)) {
      forget(requestId);
    }
    Round round = rounds.computeIfAbsent(requestId, _ -> start(requestId, volumes.get()));
    for (Target target : round.pending()) {
      if (leases.isEmbedded(target.task().attachment()).orElse(false)) {
        round.results().put(target.task().ticket(), VolumeSync.Result.SYNCED);
      } else {
        reasonToStopWaiting(round, target)
            .ifPresent(
                why -> round.results().put(target.task().ticket(), new VolumeSync.Result(why)));
      }
    }
    List<String> warnings = new ArrayList<>();
    for (VolumeRecord volume : round.volumes()) {
      VolumeSync.Result result = round.resultOf(volume.id());
      if (!result.isSynced()) {
        warnings.add(
            "volume %s was not synced, so recently written files may be missing (%s)"
                .formatted(volume.name(), result.problem()));
      }
    }
    return new VolumeSync.Progress(round.pending().isEmpty(), warnings);
  }

  /**
   * Ends the round, so that {@link #progress} starts another. Its results stay, because a client
   * retries a failed cut without syncing again. Empty if there was no round.
   */
  public Map<VolumeId, VolumeSync.Result> finish(String requestId) {
    Map<VolumeId, VolumeSync.Result> results = new TreeMap<>();
    Round round = rounds.get(requestId);
    if (round != null) {
      finishedRequests.add(requestId);
      withdrawTasks(requestId, round);
      for (VolumeRecord volume : round.volumes()) {
        results.put(volume.id(), round.resultOf(volume.id()));
      }
    }
    return results;
  }

  List<VolumeSync.Task> exchange(String host, Map<Long, VolumeSync.Result> finished) {
    expire();
    pollingHosts.add(host);
    List<VolumeSync.Task> wanted = new ArrayList<>();
    for (String requestId : openByHost.getOrDefault(host, Set.of())) {
      Round round = Objects.requireNonNull(rounds.get(requestId));
      for (Target target : round.pending()) {
        VolumeSync.Result result = finished.get(target.task().ticket());
        if (result != null) {
          int length = Math.min(result.problem().length(), MAX_PROBLEM_CHARS);
          round
              .results()
              .put(
                  target.task().ticket(),
                  new VolumeSync.Result(result.problem().substring(0, length)));
        } else if (target.host().equals(host)) {
          wanted.add(target.task());
        }
      }
    }
    return wanted;
  }

  private Round start(String requestId, List<VolumeRecord> volumes) {
    List<Target> targets = new ArrayList<>();
    for (VolumeRecord volume : volumes) {
      for (AttachmentEntry entry :
          context.table(AttachmentTable.class).attachments(volume.id()).record().entries()) {
        if (!entry.fencing()) {
          // Random, so that an answer that was meant for an earlier leader matches nothing.
          long ticket = context.random().nextLong();
          openByHost.computeIfAbsent(entry.host(), _ -> new TreeSet<>()).add(requestId);
          targets.add(
              new Target(
                  volume.id(),
                  entry.host(),
                  new VolumeSync.Task(ticket, volume.name(), entry.id())));
        }
      }
    }
    return new Round(context.loop().nanoTime(), volumes, targets, new TreeMap<>());
  }

  private Optional<String> reasonToStopWaiting(Round round, Target target) {
    if (leases.expired(target.task().attachment())) {
      return Optional.of("its lease has ended");
    }
    boolean renewed = leases.isEmbedded(target.task().attachment()).isPresent();
    if (!pollingHosts.contains(target.host())
        && hasPassed(renewed ? MAX_FIRST_CONTACT : MAX_FIRST_RENEWAL, round.startNanos())
        && hasPassed(LEADER_SEARCH, electedNanos)) {
      return Optional.of(
          "no answer; it may be of an older release, or lack its CSI node plugin or --sync-volumes");
    }
    return hasPassed(VolumeSync.MAX_WAIT, round.startNanos())
        ? Optional.of("the sync did not finish within " + VolumeSync.MAX_WAIT.toSeconds() + " s")
        : Optional.empty();
  }

  private void expire() {
    while (!rounds.isEmpty()) {
      Map.Entry<String, Round> oldest = rounds.entrySet().iterator().next();
      if (rounds.size() <= MAX_ROUNDS && !hasPassed(MAX_AGE, oldest.getValue().startNanos())) {
        return;
      }
      forget(oldest.getKey());
    }
  }

  private void forget(String requestId) {
    finishedRequests.remove(requestId);
    withdrawTasks(requestId, Objects.requireNonNull(rounds.remove(requestId)));
  }

  private void withdrawTasks(String requestId, Round round) {
    for (Target target : round.targets()) {
      Set<String> open = openByHost.get(target.host());
      if (open != null && open.remove(requestId) && open.isEmpty()) {
        openByHost.remove(target.host());
      }
    }
  }

  private boolean hasPassed(Duration time, long sinceNanos) {
    return context.loop().nanoTime() - sinceNanos >= time.toNanos();
  }
}
