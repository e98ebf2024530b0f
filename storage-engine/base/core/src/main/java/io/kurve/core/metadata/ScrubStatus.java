package io.kurve.core.metadata;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The progress and the findings of the scrub.
 *
 * @param comparesReplicas false in a cluster of format 1, which does not store the progress either
 * @param problems findings that degrade the cluster's health; its status has them as reasons
 * @param notices findings that leave the cluster healthy, such as repairs
 */
public record ScrubStatus(
    ScrubPolicy policy,
    boolean comparesReplicas,
    List<OfDisk> disks,
    List<Reason> problems,
    List<Reason> notices) {

  /**
   * @param pass present while a pass runs or is due
   * @param lastFinished the end of the last complete pass
   * @param nextStart absent while a pass runs or is due, and without a schedule
   */
  public record OfDisk(
      ChunkserverId id,
      String server,
      String diskName,
      Optional<Pass> pass,
      Optional<Instant> lastFinished,
      Optional<Instant> nextStart,
      Counts counts) {}

  /**
   * @param percent an estimate, below 100
   * @param waitsFor why the pass makes no progress
   */
  public record Pass(int percent, Optional<String> waitsFor) {}

  /**
   * @param readBytes in the running pass, or else in the last one
   * @param skippedComparisons in the same pass, because no second replica took part
   * @param repairedBlocks in all passes
   * @param waitingBlocks are damaged, and no other replica can provide them now
   * @param lostBlocks are damaged on every replica
   */
  public record Counts(
      long readBytes,
      long skippedComparisons,
      long repairedBlocks,
      long waitingBlocks,
      long lostBlocks,
      long differingChunks) {}
}
