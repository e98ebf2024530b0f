package io.kurve.mds.scrub;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Schedules the scrub of all disks (ADR 108). A cluster of format 1 cannot store anything about the
 * scrub, so there the progress and the requests last as long as this MDS leads.
 */
public final class ScrubService implements Scrubbing {
  /** The code of the notice about a pass that takes longer than the interval. */
  public static final String OVERDUE = "SCRUB_OVERDUE";

  private static final Duration LOOK = Duration.ofSeconds(1);

  private final LeaderContext context;
  private final FailureDetector detector;
  private final BooleanSupplier metadataIsCurrent;
  private final ScrubTable table;
  private final Map<ChunkserverId, DiskScrub> disks = new TreeMap<>();
  private long unstoredRequests;
  private boolean looking;

  public ScrubService(
      LeaderContext context, FailureDetector detector, BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.detector = detector;
    this.metadataIsCurrent = metadataIsCurrent;
    this.table = context.table(ScrubTable.class);
  }

  /** Whenever the image has been read, also anew. */
  public void resume() {
    if (!looking) {
      looking = true;
      look();
    }
  }

  private void look() {
    if (context.gate().ended()) {
      return;
    }
    context.background(
        context
            .gate()
            .read(this::advanceAll)
            .whenComplete((_, _) -> {
              EventLoop.Timer _ = context.loop().schedule(LOOK, this::look);
            }));
  }

  private boolean advanceAll() {
    boolean current = metadataIsCurrent.getAsBoolean();
    if (current) {
      context
          .table(TopologyTable.class)
          .chunkservers()
          .values()
          .forEach(disk -> of(disk).advance());
    }
    return current;
  }

  private DiskScrub of(ChunkserverRecord disk) {
    return disks.computeIfAbsent(
        disk.id(), _ -> new DiskScrub(context, detector, this::settings, disk));
  }

  private ScrubSettingsRecord settings() {
    ScrubSettingsRecord stored = table.settings();
    return new ScrubSettingsRecord(stored.policy(), Math.max(stored.requests(), unstoredRequests));
  }

  private boolean isFormatOne() {
    return context.table(ClusterTable.class).format() == ClusterFormat.FIRST;
  }

  @Override
  public CompletionStage<ScrubPolicy> scrubPolicy() {
    return context.gate().read(() -> settings().policy());
  }

  @Override
  public CompletionStage<ScrubPolicy> changeScrubPolicy(ScrubPolicy.Change change) {
    return context.gate().write(() -> decide(change.of(settings().policy())));
  }

  private Decision<ScrubPolicy> decide(ScrubPolicy policy) {
    if (policy.equals(settings().policy())) {
      return Decision.reply(policy);
    }
    if (isFormatOne()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the scrub's interval and rate can't be changed in a cluster of format 1",
          "raise the format with `kurve cluster upgrade`");
    }
    return new Decision<>(
        List.of(new Change.Put(new ScrubSettingsRecord(policy, settings().requests()))),
        () -> policy);
  }

  @Override
  public CompletionStage<ScrubStatus> startScrub() {
    return context
        .gate()
        .read(this::nextRequest)
        .thenCompose(request -> context.gate().write(() -> decideStart(request)));
  }

  /** Above what any disk has seen, also if that request was never stored. */
  private long nextRequest() {
    return 1
        + listedDisks()
            .mapToLong(disk -> of(disk).state().pass().requests())
            .reduce(settings().requests(), Math::max);
  }

  private Decision<ScrubStatus> decideStart(long request) {
    if (isFormatOne()) {
      return new Decision<>(
          List.of(),
          () -> {
            unstoredRequests = Math.max(unstoredRequests, request);
            return status();
          });
    }
    ScrubSettingsRecord next =
        new ScrubSettingsRecord(settings().policy(), Math.max(settings().requests(), request));
    return new Decision<>(List.of(new Change.Put(next)), this::status);
  }

  @Override
  public CompletionStage<ScrubStatus> scrubStatus() {
    return context.gate().read(this::status);
  }

  /** On the loop, while the image can be read. */
  public ScrubStatus status() {
    ScrubPolicy policy = settings().policy();
    ScrubReasons reasons = new ScrubReasons(context, policy);
    List<ScrubStatus.OfDisk> all = new ArrayList<>();
    for (ChunkserverRecord disk : listedDisks().toList()) {
      all.add(describe(disk, of(disk)));
      reasons.add(disk, of(disk));
    }
    return new ScrubStatus(policy, !isFormatOne(), all, reasons.problems(), reasons.notices());
  }

  boolean hasFindings(ChunkserverId disk, CopysetId copyset) {
    Findings findings =
        of(context.table(TopologyTable.class).chunkserver(disk).orElseThrow()).findings();
    return findings.unlisted() > 0
        || findings.listed().stream().anyMatch(finding -> finding.copyset().equals(copyset));
  }

  private Stream<ChunkserverRecord> listedDisks() {
    return context.table(TopologyTable.class).chunkservers().values().stream()
        .filter(disk -> !detector.isForgotten(disk));
  }

  private ScrubStatus.OfDisk describe(ChunkserverRecord disk, DiskScrub scrub) {
    DiskScrubRecord state = scrub.state();
    Pass pass = state.pass();
    Findings findings = scrub.findings();
    long percent = pass.isOver() ? 0 : 100 * pass.slots() / Math.max(1, detector.slotsInUse(disk));
    return new ScrubStatus.OfDisk(
        disk.id(),
        disk.failureDomain(),
        disk.diskName(),
        scrub.hasWork()
            ? Optional.of(new ScrubStatus.Pass(Math.clamp(percent, 0, 99), scrub.waitsFor()))
            : Optional.empty(),
        state.finished(),
        scrub.hasWork() ? Optional.empty() : scrub.nextStart(),
        new ScrubStatus.Counts(
            pass.readBytes(),
            pass.skippedComparisons(),
            state.repairedBlocks(),
            findings.blocks(Findings.Kind.WAITING),
            findings.blocks(Findings.Kind.LOST),
            findings.listed().stream().filter(found -> found.kind().isDifference()).count()));
  }
}
