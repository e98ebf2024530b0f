package io.kurve.dist.harness;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Who says that a disk is lost, and waits until what it held is on others. Its calls wait. */
final class Operator implements AutoCloseable {
  private static final Duration LOOK = Duration.ofMillis(500);

  /** The reasons that tell of a pool that is nearly full. */
  private static final Pattern FULL = Pattern.compile("DISK_FULL|CAPACITY_\\d+");

  private final MdsClient mds;

  Operator(Cluster cluster) {
    this.mds =
        new MdsClient(
            cluster.mdsAddresses(),
            Identity.of(cluster.id(), cluster.key(), Role.CLI),
            MdsClientConfig.defaults());
  }

  /** What is on it is rebuilt from now on. */
  void remove(String diskName) throws InterruptedException {
    var _ =
        Host.insist(() ->
            Host.await(mds.inspection().disks()).stream()
                .filter(disk -> disk.diskName().equals(diskName))
                .findFirst()
                .map(lost -> mds.maintenance().removeDisk(lost.replica().chunkserver()))
                .orElse(CompletableFuture.completedStage(null)));
  }

  /**
   * Until the cluster lacks nothing but room, or the round is over: then it is false.
   *
   * @param journal is told what it lacks, each time that changes
   */
  boolean awaitWhole(Round round, Consumer<String> journal) throws InterruptedException {
    String noted = "";
    List<Reason> reasons = reasons();
    while (!reasons.isEmpty() && !round.awaitEnd(LOOK)) {
      String lacks =
          reasons.stream()
              .map(reason -> reason.code() + " " + reason.object())
              .collect(Collectors.joining("; "));
      if (!lacks.equals(noted)) {
        journal.accept("the cluster lacks " + lacks);
        noted = lacks;
      }
      reasons = reasons();
    }
    return reasons.isEmpty();
  }

  /** By a permit to stop it that lasts for two heartbeats, and that nobody uses. */
  StopAnswer haveHandOver(String server) throws InterruptedException {
    return Host.insist(() -> mds.maintenance().permitStop(server, Duration.ofSeconds(2)));
  }

  List<CopysetPlacement> copysets() throws InterruptedException {
    return Host.insist(mds.inspection()::copysets);
  }

  private List<Reason> reasons() throws InterruptedException {
    return Host.insist(mds.inspection()::status).reasons().stream()
        .filter(reason -> !FULL.matcher(reason.code()).matches())
        .toList();
  }

  @Override
  public void close() {
    mds.close();
  }
}
