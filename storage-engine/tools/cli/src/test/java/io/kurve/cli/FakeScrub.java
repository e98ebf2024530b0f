package io.kurve.cli;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.Scrubbing;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** An MDS's scrub whose status the test sets. */
final class FakeScrub implements Scrubbing {
  ScrubPolicy policy = ScrubPolicy.STANDARD;
  boolean comparesReplicas = true;
  List<ScrubStatus.OfDisk> disks = List.of();
  List<Reason> problems = List.of();
  List<Reason> notices = List.of();
  int starts;

  @Override
  public CompletionStage<ScrubPolicy> scrubPolicy() {
    return CompletableFuture.completedStage(policy);
  }

  @Override
  public CompletionStage<ScrubPolicy> changeScrubPolicy(ScrubPolicy.Change change) {
    policy = change.of(policy);
    return scrubPolicy();
  }

  @Override
  public CompletionStage<ScrubStatus> startScrub() {
    starts++;
    return scrubStatus();
  }

  @Override
  public CompletionStage<ScrubStatus> scrubStatus() {
    return CompletableFuture.completedStage(
        new ScrubStatus(policy, comparesReplicas, disks, problems, notices));
  }
}
