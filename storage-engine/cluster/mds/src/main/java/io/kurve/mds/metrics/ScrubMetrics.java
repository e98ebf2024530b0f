package io.kurve.mds.metrics;

import io.kurve.core.metadata.ScrubStatus;
import io.kurve.mds.scrub.ScrubService;
import java.time.Instant;
import java.util.List;
import java.util.function.ToLongFunction;

/** The scrub's progress on each disk, and its findings summed over the cluster. */
final class ScrubMetrics {
  private ScrubMetrics() {}

  static void add(Gauges gauges, ScrubStatus status) {
    addProgress(gauges, status);
    gauges.add(
        "kurve_scrub_repaired_blocks",
        "Blocks that the scrub has repaired on the cluster's current disks",
        sum(status, disk -> disk.counts().repairedBlocks()));
    gauges
        .family(
            "kurve_scrub_damaged_blocks",
            "Block replicas that the scrub could not repair",
            List.of("state"))
        .addMetric(List.of("waiting"), (double) sum(status, disk -> disk.counts().waitingBlocks()))
        .addMetric(List.of("lost"), (double) sum(status, disk -> disk.counts().lostBlocks()));
    gauges.add(
        "kurve_scrub_differing_chunks",
        "Chunk replicas that differ from another replica",
        sum(status, disk -> disk.counts().differingChunks()));
  }

  private static void addProgress(Gauges gauges, ScrubStatus status) {
    Gauges.Rows<ScrubStatus.OfDisk> disks =
        gauges.rows(
            status.disks(),
            List.of("id", "disk", "server"),
            disk -> List.of(String.valueOf(disk.id().value()), disk.diskName(), disk.server()));
    disks.add(
        "kurve_scrub_progress_ratio",
        "How much of the disk's pass is done; 1 between passes",
        disk -> disk.pass().map(pass -> pass.percent() / 100.0).orElse(1.0));
    disks.add(
        "kurve_scrub_last_pass_timestamp_seconds",
        "When the disk's last pass ended; 0 before the first",
        disk -> (double) disk.lastFinished().orElse(Instant.EPOCH).getEpochSecond());
    gauges.add(
        "kurve_scrub_active_disks",
        "Disks whose pass runs or is due",
        sum(status, disk -> disk.pass().isPresent() ? 1 : 0));
    gauges.add(
        "kurve_scrub_overdue_disks",
        "Disks whose pass takes longer than the interval",
        status.notices().stream()
            .filter(notice -> notice.code().equals(ScrubService.OVERDUE))
            .count());
  }

  private static long sum(ScrubStatus status, ToLongFunction<ScrubStatus.OfDisk> value) {
    return status.disks().stream().mapToLong(value).sum();
  }
}
