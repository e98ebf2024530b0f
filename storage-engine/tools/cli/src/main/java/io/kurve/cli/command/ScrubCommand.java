package io.kurve.cli.command;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kurve scrub …}. */
@Command(
    name = "scrub",
    description = "Verifies all stored blocks, and repairs damaged ones from other replicas.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class ScrubCommand {
  private final Session session;

  public ScrubCommand(Session session) {
    this.session = session;
  }

  /**
   * @param running whether any disk has a pass that runs or is due
   */
  record StatusView(
      boolean running,
      long intervalS,
      long bytesPerS,
      boolean comparesReplicas,
      List<DiskView> disks,
      List<Reason> problems,
      List<Reason> notices) {}

  /**
   * @param state idle, running or waiting
   */
  record DiskView(
      long id,
      String name,
      String server,
      String state,
      Optional<Integer> percent,
      Optional<String> waitsFor,
      Optional<Instant> lastFinished,
      Optional<Instant> nextStart,
      long readBytes,
      long skippedComparisons,
      long repairedBlocks,
      long waitingBlocks,
      long lostBlocks,
      long differingChunks) {

    static DiskView of(ScrubStatus.OfDisk disk) {
      Optional<String> waitsFor = disk.pass().flatMap(ScrubStatus.Pass::waitsFor);
      ScrubStatus.Counts counts = disk.counts();
      return new DiskView(
          disk.id().value(),
          disk.diskName(),
          disk.server(),
          disk.pass().map(_ -> waitsFor.isPresent() ? "waiting" : "running").orElse("idle"),
          disk.pass().map(ScrubStatus.Pass::percent),
          waitsFor,
          disk.lastFinished(),
          disk.nextStart(),
          counts.readBytes(),
          counts.skippedComparisons(),
          counts.repairedBlocks(),
          counts.waitingBlocks(),
          counts.lostBlocks(),
          counts.differingChunks());
    }
  }

  @Command(
      name = "start",
      description = {
        "Starts a scrub of all disks now, and returns at once. I/O continues.",
        "A disk that is being scrubbed finishes that pass first. Each disk is read at the rate that"
            + " `kurve cluster policy` sets."
      },
      mixinStandardHelpOptions = true)
  int start(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    StatusView view = view(VolumeCommand.call(scrubbing(cluster).startScrub()));
    session.print(
        output,
        view,
        () ->
            "scrubbing %s at up to %s/s each; `kurve scrub status` shows the progress"
                .formatted(
                    Count.of(view.disks().size(), "disk"),
                    new ByteSize(view.bytesPerS()).toHuman()));
    return 0;
  }

  @Command(
      name = "status",
      description = "Shows each disk's progress, and what the scrub has found.",
      mixinStandardHelpOptions = true)
  int status(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    StatusView view = view(VolumeCommand.call(scrubbing(cluster).scrubStatus()));
    session.print(output, view, () -> text(view));
    return 0;
  }

  private Scrubbing scrubbing(ClusterOptions cluster) {
    return session.servers(cluster).scrubbing();
  }

  private StatusView view(ScrubStatus status) {
    return new StatusView(
        status.disks().stream().anyMatch(disk -> disk.pass().isPresent()),
        status.policy().interval().toSeconds(),
        status.policy().bytesPerSecond(),
        status.comparesReplicas(),
        status.disks().stream().map(DiskView::of).toList(),
        Reasons.shown(status.problems(), session.console()),
        Reasons.shown(status.notices(), session.console()));
  }

  private static String text(StatusView view) {
    Table table =
        new Table(
            "DISK",
            "SERVER",
            "READ",
            "REPAIRED",
            "UNREPAIRED",
            "DIFFERING",
            "LAST FINISHED",
            "STATE");
    for (DiskView disk : view.disks()) {
      table.row(
          disk.name(),
          disk.server(),
          new ByteSize(disk.readBytes()).toHuman(),
          disk.repairedBlocks(),
          disk.waitingBlocks() + disk.lostBlocks(),
          disk.differingChunks(),
          disk.lastFinished().map(ScrubCommand::time).orElse("never"),
          state(disk));
    }
    return "interval: %s%nrate: %s/s for each disk%n%s%n%s%s%s"
        .formatted(
            view.intervalS() == 0 ? "off" : TimeSpan.toHuman(Duration.ofSeconds(view.intervalS())),
            new ByteSize(view.bytesPerS()).toHuman(),
            view.comparesReplicas()
                ? ""
                : "format 1: replicas are not compared, and the progress is lost when the MDS"
                    + " restarts; see `kurve cluster upgrade`\n",
            table,
            Reasons.table("PROBLEM", view.problems()),
            Reasons.table("NOTICE", view.notices()));
  }

  private static String state(DiskView disk) {
    return disk.state()
        + disk.percent().map(percent -> " at " + percent + " %").orElse("")
        + disk.waitsFor().map(why -> ": " + why).orElse("")
        + disk.nextStart().map(next -> " until " + time(next)).orElse("")
        + (disk.skippedComparisons() == 0 ? "" : "; some chunks had no replica to compare with");
  }

  private static String time(Instant instant) {
    return instant.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
