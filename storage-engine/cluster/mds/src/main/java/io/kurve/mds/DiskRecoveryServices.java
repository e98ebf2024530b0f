package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Leader;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.mds.health.ReasonCode;
import io.kurve.mds.recovery.DiskRecovery;
import io.kurve.protocol.control.MdsMethods;
import io.kurve.protocol.control.MdsServices;
import io.kurve.protocol.control.Precondition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * What the leader answers during a {@link DiskRecovery}. Calls that need metadata get the
 * recovery's obstacle.
 */
record DiskRecoveryServices(DiskRecovery recovery, HostAndPort address)
    implements ChunkserverRegistry, ClusterInspection {
  @Override
  public CompletionStage<Registration> register(Newcomer newcomer) {
    recovery.hear(newcomer);
    return refuse(ErrorCode.REFUSED);
  }

  /** This code makes a running chunkserver register again. */
  @Override
  public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
    return refuse(ErrorCode.NOT_FOUND);
  }

  @Override
  public CompletionStage<Void> permitErase(DamagedStore store) {
    return unavailable();
  }

  @Override
  public CompletionStage<ClusterStatus> status() {
    KurveException obstacle = recovery.obstacle();
    Reason reason =
        new Reason(
            ReasonCode.METASTORE_RECOVERING.name(),
            "metadata store",
            obstacle.text(),
            obstacle.cure());
    return CompletableFuture.completedStage(
        new ClusterStatus(recovery.cluster(), Health.STALLED, List.of(reason), 0, 0));
  }

  @Override
  public CompletionStage<Leader> leader() {
    return CompletableFuture.completedStage(new Leader(address, new MdsTerm(0)));
  }

  @Override
  public CompletionStage<List<DiskInfo>> disks() {
    return unavailable();
  }

  @Override
  public CompletionStage<List<CopysetPlacement>> copysets() {
    return unavailable();
  }

  @Override
  public CompletionStage<Activity> activity() {
    return unavailable();
  }

  MdsServices all() {
    return MdsMethods.guard(
            new MdsMethods.Guard() {
              @Override
              public <T> CompletionStage<T> serve(
                  String operation,
                  Precondition needs,
                  Function<MdsServices, CompletionStage<T>> call) {
                return unavailable();
              }
            })
        .with(this, this);
  }

  private <T> CompletionStage<T> unavailable() {
    return refuse(ErrorCode.UNAVAILABLE);
  }

  private <T> CompletionStage<T> refuse(ErrorCode code) {
    KurveException obstacle = recovery.obstacle();
    return CompletableFuture.failedStage(
        new KurveException(code, obstacle.text(), obstacle.cure()));
  }
}
