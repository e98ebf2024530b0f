package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kurve disk …}. */
@Command(
    name = "disk",
    description = "Lists, drains, replaces and removes the cluster's disks.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class DiskCommand {
  private static final String WHICH = "the disk's name or number, as shown by `kurve disk list`";

  private final Session session;

  public DiskCommand(Session session) {
    this.session = session;
  }

  record DiskView(
      long chunkserver,
      String store,
      String server,
      String disk,
      String state,
      String address,
      long totalBytes,
      long usedBytes,
      int copysets,
      int leaders,
      Instant lastHeard,
      boolean draining,
      Optional<String> pool,
      Optional<String> zone) {
    static DiskView of(DiskInfo disk) {
      return new DiskView(
          disk.replica().chunkserver().value(),
          disk.replica().store().toString(),
          disk.server(),
          disk.diskName(),
          disk.state().name().toLowerCase(Locale.ROOT),
          disk.addresses().data().toString(),
          disk.totalBytes(),
          disk.usedBytes(),
          disk.copysets(),
          disk.leaders(),
          disk.lastHeard(),
          disk.draining(),
          disk.pool(),
          disk.labels().zone());
    }
  }

  record DrainView(String disk, long chunkserver, boolean draining, int copysets) {}

  @Command(
      name = "list",
      description = "Shows each disk, its chunkserver, its state and how full it is.",
      mixinStandardHelpOptions = true)
  int list(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    List<DiskInfo> disks = disks(cluster);
    session.print(
        output,
        Map.of("disks", disks.stream().map(DiskView::of).toList()),
        () -> {
          Table table =
              new Table("DISK", "SERVER", "STATE", "USED", "SIZE", "COPYSETS", "LEADERS", "NUMBER");
          disks.forEach(disk ->
              table.row(
                  disk.diskName(),
                  disk.server(),
                  state(disk),
                  new ByteSize(disk.usedBytes()),
                  new ByteSize(disk.totalBytes()),
                  disk.copysets(),
                  disk.leaders(),
                  disk.replica().chunkserver()));
          if (disks.stream().anyMatch(disk -> !disk.labels().equals(DiskLabels.DEFAULT))) {
            table
                .column("POOL", disks.stream().map(disk -> disk.pool().orElse("-")).toList())
                .column(
                    "ZONE", disks.stream().map(disk -> disk.labels().zone().orElse("-")).toList());
          }
          return table.toString();
        });
    return 0;
  }

  @Command(
      name = "drain",
      description = {
        "Moves all replicas from a disk to disks of other servers, and places no new"
            + " replicas on the disk.",
        "The drain runs in the background and survives the failure of an MDS or a disk."
            + " `kurve cluster status` shows the progress, and reports when no target disk is"
            + " available. The disk's data stays available meanwhile. When `kurve disk list`"
            + " shows the disk as drained, you can remove it."
      },
      mixinStandardHelpOptions = true)
  int drain(
      @Parameters(paramLabel = "DISK", description = WHICH) String disk,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    return drain(disk, true, cluster, output);
  }

  @Command(
      name = "undrain",
      description = {
        "Cancels a drain: the disk keeps its replicas and accepts new ones.",
        "Moves that have started still finish; rebalancing later gives the disk its share again."
      },
      mixinStandardHelpOptions = true)
  int undrain(
      @Parameters(paramLabel = "DISK", description = WHICH) String disk,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    return drain(disk, false, cluster, output);
  }

  @Command(
      name = "replace",
      description = {
        "Replaces an old disk, working or lost, with a new disk.",
        "The old disk's replicas are rebuilt on the new disk, or on disks with more free"
            + " space; `kurve cluster status` shows the progress. Once the old disk is empty and"
            + " down, it is dropped from the disk list. The new disk must have joined first:"
            + " `kurve disk list` then shows it."
      },
      mixinStandardHelpOptions = true)
  int replace(
      @Parameters(paramLabel = "OLD", description = WHICH) String old,
      @Parameters(
              paramLabel = "NEW",
              description = "the replacement disk, which has joined the cluster")
          String successor,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    List<DiskInfo> disks = disks(cluster);
    DiskInfo leaving = find(old, disks);
    DiskInfo joining = find(successor, disks);
    if (joining.equals(leaving) || joining.state() != DiskState.ONLINE || joining.draining()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "%s is %s: it can't replace %s"
              .formatted(joining.diskName(), state(joining), leaving.diskName()),
          "start a chunkserver on the new disk, and name it as `kurve disk list` shows it");
    }
    if (!joining.labels().pool().equals(leaving.labels().pool())) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "%s is in pool %s: it can't replace %s of pool %s"
              .formatted(
                  joining.diskName(),
                  joining.labels().pool(),
                  leaving.diskName(),
                  leaving.labels().pool()),
          "start the new disk's chunkserver with --pool " + leaving.labels().pool());
    }
    return remove(leaving, cluster, output);
  }

  @Command(
      name = "remove",
      description = {
        "Permanently removes a disk, working or lost, from the cluster.",
        "The disk's replicas are moved to disks of other servers, or rebuilt there. Once"
            + " the disk is empty and down, it is dropped from the disk list. `kurve disk"
            + " undrain` cancels the removal."
      },
      mixinStandardHelpOptions = true)
  int remove(
      @Parameters(paramLabel = "DISK", description = WHICH) String disk,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    return remove(find(disk, disks(cluster)), cluster, output);
  }

  private int remove(DiskInfo disk, ClusterOptions cluster, OutputOption output) {
    Connections.await(
        session.servers(cluster).maintenance().removeDisk(disk.replica().chunkserver()),
        VolumeCommand.LIMIT,
        "the MDS");
    session.print(
        output,
        new DrainView(disk.diskName(), disk.replica().chunkserver().value(), true, disk.copysets()),
        () ->
            disk.copysets() == 0
                ? disk.diskName() + " is empty: it is dropped from the disk list once it is down"
                : disk.diskName() + " is being removed: " + whatMustMove(disk));
    warnOfStuckMoves(disk, cluster);
    return 0;
  }

  private int drain(String wanted, boolean drains, ClusterOptions cluster, OutputOption output) {
    DiskInfo disk = find(wanted, disks(cluster));
    Connections.await(
        session.servers(cluster).volumes().drain(disk.replica().chunkserver(), drains),
        VolumeCommand.LIMIT,
        "the MDS");
    session.print(
        output,
        new DrainView(
            disk.diskName(), disk.replica().chunkserver().value(), drains, disk.copysets()),
        () ->
            drains
                ? disk.diskName() + " is draining: " + whatMustMove(disk)
                : disk.diskName() + " keeps its replicas and accepts new ones");
    if (drains) {
      warnOfStuckMoves(disk, cluster);
    }
    return 0;
  }

  private static String whatMustMove(DiskInfo disk) {
    return disk.copysets() == 0
        ? "it holds no replicas"
        : Count.of(
                disk.copysets(),
                "replica has to move to another disk",
                "replicas have to move to other disks")
            + "; `kurve cluster status` shows the progress";
  }

  /** The request has taken effect by now, so a failure to look does not fail the command. */
  private void warnOfStuckMoves(DiskInfo disk, ClusterOptions cluster) {
    if (disk.copysets() == 0) {
      return;
    }
    try {
      Connections.await(
              session.servers(cluster).inspection().status(), Duration.ofSeconds(30), "the MDS")
          .reasons()
          .stream()
          .filter(reason -> reason.code().equals("NO_DISK_TO_MOVE_TO"))
          .forEach(reason ->
              session.console().progress("warning: " + reason.text() + " — " + reason.cure()));
    } catch (KurveException e) {
      session
          .console()
          .progress("warning: can't tell whether the replicas have a target disk: " + e.oneLine());
    }
  }

  private List<DiskInfo> disks(ClusterOptions cluster) {
    return disks(session.servers(cluster));
  }

  static List<DiskInfo> disks(Connections.Cluster cluster) {
    return Connections.await(cluster.inspection().disks(), Duration.ofSeconds(30), "the MDS");
  }

  static DiskInfo find(String wanted, List<DiskInfo> disks) {
    List<DiskInfo> found =
        disks.stream()
            .filter(disk ->
                disk.diskName().equals(wanted)
                    || disk.replica().chunkserver().toString().equals(wanted))
            .toList();
    if (found.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "there is no disk " + wanted, "`kurve disk list` shows all disks");
    }
    if (found.size() > 1) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "%d disks have the name %s: %s"
              .formatted(
                  found.size(),
                  wanted,
                  found.stream()
                      .map(disk -> disk.replica().chunkserver() + " (" + state(disk) + ")")
                      .collect(Collectors.joining(", "))),
          "give the disk's number instead, such as " + found.getFirst().replica().chunkserver());
    }
    return found.getFirst();
  }

  private static String state(DiskInfo disk) {
    String state = disk.state().name().toLowerCase(Locale.ROOT);
    return disk.draining() ? state + (disk.copysets() == 0 ? ", drained" : ", draining") : state;
  }
}
