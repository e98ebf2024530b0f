package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code kurve pool …}. */
@Command(
    name = "pool",
    description = "Lists, creates, changes and removes pools of disks.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class PoolCommand {
  private static final String DOMAIN =
      "what the replicas of a copyset must not share; a rack is a zone";

  private final Session session;

  public PoolCommand(Session session) {
    this.session = session;
  }

  record PoolView(
      String name,
      int replicas,
      String failureDomain,
      int failureDomains,
      int disks,
      int copysets,
      int volumes,
      String health,
      long capacityBytes,
      long usedBytes,
      long availableBytes,
      Optional<Integer> snapshotReservePercent) {
    static PoolView of(Pool pool) {
      return new PoolView(
          pool.name(),
          pool.replicas(),
          pool.failureDomain().label(),
          pool.failureDomains(),
          pool.disks(),
          pool.copysets(),
          pool.volumes(),
          VolumeView.lower(pool.health()),
          pool.capacityBytes(),
          pool.usedBytes(),
          pool.availableBytes(),
          pool.snapshotReservePercent());
    }
  }

  static final class DomainConverter implements ITypeConverter<FailureDomain> {
    @Override
    public FailureDomain convert(String text) {
      try {
        return FailureDomain.parse(text);
      } catch (IllegalArgumentException unknown) {
        throw new TypeConversionException("'" + text + "' is " + unknown.getMessage());
      }
    }
  }

  @Command(
      name = "list",
      description = {
        "Shows each pool's settings, health and space.",
        "AVAILABLE is the size of the largest volume that can be created now."
      },
      mixinStandardHelpOptions = true)
  int list(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    List<PoolView> pools =
        VolumeCommand.call(pools(cluster).listPools()).stream().map(PoolView::of).toList();
    session.print(output, Map.of("pools", pools), () -> table(pools));
    return 0;
  }

  private static String table(List<PoolView> pools) {
    Table table =
        new Table(
            "POOL",
            "HEALTH",
            "REPLICAS",
            "FAILURE DOMAIN",
            "DISKS",
            "COPYSETS",
            "VOLUMES",
            "USED",
            "CAPACITY",
            "AVAILABLE",
            "SNAPSHOT RESERVE");
    for (PoolView pool : pools) {
      table.row(
          pool.name(),
          pool.health(),
          pool.replicas(),
          "%s (%d)".formatted(pool.failureDomain(), pool.failureDomains()),
          pool.disks(),
          pool.copysets(),
          pool.volumes(),
          new ByteSize(pool.usedBytes()),
          new ByteSize(pool.capacityBytes()),
          new ByteSize(pool.availableBytes()),
          pool.snapshotReservePercent().map(percent -> percent + " %").orElse("not set"));
    }
    return table.toString();
  }

  @Command(
      name = "create",
      description = {
        "Creates a pool.",
        "Start chunkservers with --pool NAME to give it disks. It takes volumes once it has disks in as many failure domains as it has replicas."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = "NAME", description = "lower-case letters, digits and '-'")
          String name,
      @Option(
              names = "--replicas",
              paramLabel = "N",
              defaultValue = "3",
              description = "copies of the data, 1 to 7; can only rise later (default: 3)")
          int replicas,
      @Option(
              names = "--failure-domain",
              paramLabel = "server|zone",
              defaultValue = "server",
              converter = DomainConverter.class,
              description = DOMAIN + " (default: server)")
          FailureDomain failureDomain,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Pool.checkName(name);
    Pool pool = VolumeCommand.call(pools(cluster).createPool(name, replicas, failureDomain));
    session.print(
        output,
        PoolView.of(pool),
        () ->
            pool.disks() == 0
                ? "pool %1$s created; start its chunkservers with --pool %1$s".formatted(name)
                : "pool %s exists, with %s".formatted(name, Count.of(pool.disks(), "disk")));
    return 0;
  }

  @Command(
      name = "set",
      description = {
        "Changes a pool's replicas, failure domain or snapshot reserve.",
        "With zone, replicas that share a zone move apart in the background, and the capacity becomes what the smallest zones allow. Chunkservers name their zone with --zone."
      },
      mixinStandardHelpOptions = true)
  int set(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--failure-domain",
              paramLabel = "server|zone",
              converter = DomainConverter.class,
              description = DOMAIN)
          @Nullable FailureDomain failureDomain,
      @Option(
              names = "--snapshot-reserve",
              paramLabel = "PERCENT",
              description =
                  "how much of a volume's mapped size is kept free for writes after its snapshots, 0 to 100; a new pool has 20")
          @Nullable Integer reservePercent,
      @Option(
              names = "--replicas",
              paramLabel = "N",
              description =
                  "raises the number of replicas, which can never be lowered; add the disks first")
          @Nullable Integer replicas,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Pool pool = null;
    List<String> changes = new ArrayList<>();
    if (reservePercent != null) {
      Pool.checkSnapshotReserve(name, reservePercent);
      pool = VolumeCommand.call(pools(cluster).setSnapshotReserve(name, reservePercent));
      changes.add("the snapshot reserve of pool %s is %d %%".formatted(name, reservePercent));
    }
    if (failureDomain != null) {
      pool = setFailureDomain(cluster, name, failureDomain);
      changes.add("the failure domain of pool %s is the %s".formatted(name, failureDomain.label()));
    }
    if (replicas != null) {
      pool = VolumeCommand.call(pools(cluster).raiseReplicas(name, replicas));
      changes.add(
          "pool %s keeps %s; `kurve cluster status` shows any that are still being built"
              .formatted(name, Count.of(replicas, "replica")));
    }
    if (pool == null) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "no setting is given for pool " + name,
          "give --replicas, --failure-domain or --snapshot-reserve");
    }
    session.print(output, PoolView.of(pool), () -> String.join("\n", changes));
    return 0;
  }

  private Pool setFailureDomain(ClusterOptions cluster, String name, FailureDomain failureDomain) {
    Pool pool = VolumeCommand.call(pools(cluster).setFailureDomain(name, failureDomain));
    if (pool.failureDomains() < pool.replicas()) {
      session
          .console()
          .progress(
              "pool %s needs %s and has %d; see `kurve cluster status`"
                  .formatted(
                      name,
                      Count.of(pool.replicas(), failureDomain.label()),
                      pool.failureDomains()));
    }
    return pool;
  }

  @Command(
      name = "remove",
      description = {
        "Removes a pool that has no volumes.",
        "Run `kurve disk drain` for each of its disks first; the drains need not finish."
      },
      mixinStandardHelpOptions = true)
  int remove(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    VolumeCommand.call(pools(cluster).removePool(name));
    session.print(
        output,
        Map.of("name", name, "removed", true),
        () ->
            "pool %s is removed; back up the metadata now, because earlier backups can no longer be recovered"
                .formatted(name));
    return 0;
  }

  private Pools pools(ClusterOptions cluster) {
    return session.servers(cluster).pools();
  }
}
