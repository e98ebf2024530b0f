package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.ClusterRecovery.Losses;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve copyset …}. */
@Command(
    name = "copyset",
    description = "Recovers copysets (groups of replicas) that lost a majority of their disks.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class CopysetCommand {
  private static final String PREFIX = "copyset-";

  private final Session session;

  public CopysetCommand(Session session) {
    this.session = session;
  }

  record LossesView(boolean recovered, List<String> copysets, List<String> volumes) {}

  @Command(
      name = "recover",
      description = {
        "Restarts copysets from their one surviving replica when the other replicas are"
            + " permanently lost.",
        "Writes that only the lost disks held are lost, even if those disks come back:"
            + " their replicas are removed. First try to bring one of the disks back. Make sure"
            + " that the chunkservers of the lost disks are not still running, cut off from the"
            + " MDS. Without --accept-loss, the command only shows what would be lost.",
        "A copyset without any replica is given up with all its data, but only after `kurve disk"
            + " remove` for each of its disks, and only if you name all such copysets of those"
            + " disks. Those disks can never rejoin."
      },
      mixinStandardHelpOptions = true)
  int recover(
      @Parameters(
              paramLabel = "COPYSET",
              arity = "0..*",
              description =
                  "such as copyset-5 (default: all copysets that lack a majority of their disks)")
          List<String> copysets,
      @Option(
              names = "--accept-loss",
              description =
                  "perform the recovery and discard the writes that only the lost disks held")
          boolean accepted,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Set<CopysetId> wanted =
        copysets == null
            ? Set.of()
            : copysets.stream().map(CopysetCommand::parse).collect(Collectors.toSet());
    ClusterRecovery recovery = session.servers(cluster).recovery();
    Losses losses =
        Connections.await(
            recovery.recoverCopysets(wanted, accepted), VolumeCommand.LIMIT, "the MDS");
    boolean recovered = accepted && !losses.copysets().isEmpty();
    session.print(
        output,
        new LossesView(recovered, losses.copysets(), losses.volumes()),
        () -> text(losses, recovered));
    return 0;
  }

  private static String text(Losses losses, boolean recovered) {
    if (losses.copysets().isEmpty()) {
      return "each of these copysets has a majority of its disks: there is nothing to recover";
    }
    return String.join("\n", losses.copysets())
        + "\n"
        + (losses.volumes().isEmpty()
            ? "no volume has data in these copysets"
            : "these volumes may lose data: " + String.join(", ", losses.volumes()))
        + (recovered
            ? "\nthe copysets with a replica resume within seconds; check `kurve cluster status` and the volumes' file systems"
            : "\nnothing was changed; to recover and accept this loss, pass --accept-loss");
  }

  private static CopysetId parse(String text) {
    try {
      return new CopysetId(
          Long.parseLong(text.startsWith(PREFIX) ? text.substring(PREFIX.length()) : text));
    } catch (IllegalArgumentException notANumber) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'" + text + "' is not a copyset name",
          "name it as `kurve cluster status` does, such as copyset-5",
          notANumber);
    }
  }
}
