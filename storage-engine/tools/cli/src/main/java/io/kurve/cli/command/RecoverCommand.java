package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.ClusterRecovery;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kurve recover}. */
@Command(
    name = "recover",
    description = {
      "Recovers the cluster from an older copy of the metadata when the latest metadata"
          + " is lost (METASTORE_BEHIND).",
      "Anything created after the copy was taken is rediscovered on the disks, except for"
          + " volume names; destroyed volumes stay destroyed. The command reports what it found."
          + " Afterwards no volume is attached: detach each volume on its host, then attach it"
          + " again."
    },
    mixinStandardHelpOptions = true)
public final class RecoverCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long LOOK_MILLIS = 500;

  private final Session session;

  @Mixin final ClusterOptions cluster = new ClusterOptions();
  @Mixin final OutputOption output = new OutputOption();

  @Option(
      names = "--lost",
      paramLabel = "DISK",
      description =
          "a permanently lost disk, by name or number, as shown by `kurve disk list`; can"
              + " be repeated. The disk must never come back")
  List<String> lost = List.of();

  @Option(
      names = "--accept-loss",
      description =
          "continue although a disk has a newer copy of the metadata, which is then overwritten")
  boolean acceptLoss;

  public RecoverCommand(Session session) {
    this.session = session;
  }

  record RecoveryView(boolean recovered, List<String> findings) {}

  @Override
  public Integer call() throws InterruptedException {
    Connections.Cluster servers = session.servers(cluster);
    Set<ChunkserverId> disks =
        lost.isEmpty()
            ? Set.of()
            : lost.stream()
                .map(name -> DiskCommand.find(name, DiskCommand.disks(servers)))
                .map(disk -> disk.replica().chunkserver())
                .collect(Collectors.toSet());
    List<String> findings = await(servers.recovery(), disks);
    session.print(
        output,
        new RecoveryView(true, findings),
        () ->
            findings.isEmpty()
                ? "the metadata store is complete: nothing was missing"
                : "the metadata store is complete again:\n  " + String.join("\n  ", findings));
    return 0;
  }

  private List<String> await(ClusterRecovery recovery, Set<ChunkserverId> disks)
      throws InterruptedException {
    Instant end = Instant.now().plus(TIMEOUT);
    Optional<String> told = Optional.empty();
    while (true) {
      ClusterRecovery.Progress progress =
          Connections.await(recovery.recover(disks, acceptLoss), VolumeCommand.LIMIT, "the MDS");
      if (progress.waitsFor().isEmpty()) {
        return progress.findings();
      }
      if (!progress.waitsFor().equals(told)) {
        told = progress.waitsFor();
        session.console().progress("recovering: waiting for " + told.get() + " ...");
      }
      if (Instant.now().isAfter(end)) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            "the recovery is still waiting for " + told.orElse(""),
            "the recovery continues in the background; run `kurve recover` again to see"
                + " the result");
      }
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
    }
  }
}
