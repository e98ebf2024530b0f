package io.kurve.mds.recovery;

import io.kurve.core.id.VolumeId;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.recovery.Comparison.Finding;
import io.kurve.mds.recovery.Comparison.Step;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the steps of a {@link Comparison}, for a few volumes in each turn, so that the MDS keeps
 * its lease. The recovery is done after a pass over all volumes and file systems that changed
 * nothing.
 */
final class Completion {
  private static final Logger LOG = LoggerFactory.getLogger(Completion.class);
  private static final int VOLUMES_PER_TURN = 25;
  private static final int MOST_FINDINGS = 1000;

  private final LeaderContext context;
  private final Survey survey;
  private List<VolumeId> volumes = List.of();
  private int next;
  private boolean passHasChanged;

  Completion(LeaderContext context, Survey survey) {
    this.context = context;
    this.survey = survey;
  }

  CompletionStage<Void> run() {
    volumes = Comparison.volumes(context.table(VolumeTable.class), survey);
    next = 0;
    passHasChanged = false;
    return turn();
  }

  private CompletionStage<Void> turn() {
    return CompletableFuture.completedStage(null)
        .thenComposeAsync(_ -> context.gate().write(this::decide), context.loop())
        .thenCompose(this::after);
  }

  private CompletionStage<Void> after(boolean changed) {
    passHasChanged |= changed;
    if (changed) {
      return turn();
    }
    if (next < volumes.size()) {
      next += VOLUMES_PER_TURN;
      return turn();
    }
    return passHasChanged ? run() : CompletableFuture.completedStage(null);
  }

  /** The result says whether anything was missing. */
  private Decision<Boolean> decide() {
    boolean isEndOfPass = next >= volumes.size();
    RecoveryRecord before = context.table(ClusterTable.class).recovery().orElseThrow();
    List<String> findings = new ArrayList<>(before.findings());
    if (next == 0) {
      LostPools.failureDomains(context.image()).forEach(finding -> note(finding, findings));
    }
    List<Change> changes = new ArrayList<>();
    Deque<Change> counters = new ArrayDeque<>();
    IntToLongFunction newIds =
        count -> {
          Ids.Taken taken = context.ids().take(IdKind.GENERAL, count);
          counters.addAll(taken.changes());
          return taken.first();
        };
    Comparison comparison = new Comparison(context.image(), survey, context.now(), newIds);
    List<Step> steps =
        isEndOfPass
            ? comparison.fileSystemSteps()
            : comparison.steps(
                volumes.subList(next, Math.min(next + VOLUMES_PER_TURN, volumes.size())));
    for (Step step : steps) {
      if (changes.size() < Recovery.AT_ONCE) {
        changes.addAll(step.changes());
        step.finding().ifPresent(finding -> note(finding, findings));
      }
    }
    boolean changed = !changes.isEmpty();
    // The last value of the counter covers all ids that were taken.
    Optional.ofNullable(counters.peekLast()).ifPresent(changes::add);
    boolean done = isEndOfPass && !changed && !passHasChanged;
    RecoveryRecord now = new RecoveryRecord(before.highestId(), before.since(), done, findings);
    if (!now.equals(before)) {
      changes.add(new Change.Put(now));
    }
    return new Decision<>(changes, () -> changed);
  }

  private static void note(Finding finding, List<String> findings) {
    if (isNew(finding, findings)) {
      LOG.warn("{}", finding);
      findings.add(finding.toString());
    }
  }

  private static boolean isNew(Finding finding, List<String> known) {
    return known.size() < MOST_FINDINGS
        && known.stream().noneMatch(line -> line.startsWith(finding.about() + " "));
  }
}
