package io.kurve.cli.command;

import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.DiskCopies.CopyStatus;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.TimeSpan;
import io.kurve.protocol.handshake.ClusterKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve cluster …}. */
@Command(
    name = "cluster",
    description = "Shows the cluster's health and manages cluster-wide settings.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class ClusterCommand {
  private final Session session;

  public ClusterCommand(Session session) {
    this.session = session;
  }

  record StatusView(
      String health,
      List<Reason> reasons,
      List<Reason> notices,
      String cluster,
      long capacityBytes,
      long usedBytes,
      Optional<Integer> format,
      Optional<Integer> supportedFormat,
      List<String> versions,
      List<ServerVersion> servers,
      Optional<TlsView> tls,
      CopyStatus metadataCopies) {}

  @Command(
      name = "status",
      description = {
        "Shows whether the cluster is healthy; if not, lists each reason and what to do.",
        "ok: no problems. degraded: there is a problem, but all volumes work.",
        "stalled: a volume is waiting for a quorum, or no MDS answers.",
        "Lists the servers by version when their versions differ.",
        "Exits with 7 when no MDS answers, otherwise with 0."
      },
      mixinStandardHelpOptions = true)
  int status(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    ClusterFile file = cluster.cluster();
    try {
      Connections.Cluster servers = session.connections().cluster(file);
      ClusterStatus status = VolumeCommand.call(servers.inspection().status());
      Details details = new Details(servers, session.console());
      show(status, details.format(), details.notices(), details.versions(), details.tls(), output);
      return 0;
    } catch (KurveException e) {
      if (ExitCode.of(e.code()) != ExitCode.UNAVAILABLE) {
        throw e;
      }
      Reason unreachable =
          new Reason(
              "MDS_UNREACHABLE",
              "MDS",
              e.text() + "; without an MDS, the state of the disks is unknown",
              e.cure());
      show(
          new ClusterStatus(file.cluster(), Health.STALLED, List.of(unreachable), 0, 0),
          Optional.empty(),
          List.of(),
          List.of(),
          Optional.empty(),
          output);
      return ExitCode.UNAVAILABLE.number();
    }
  }

  private void show(
      ClusterStatus status,
      Optional<ClusterFormat> format,
      List<Reason> mdsNotices,
      List<ServerVersion> servers,
      Optional<TlsView> tls,
      OutputOption output) {
    ClusterVersions versions = new ClusterVersions(servers);
    List<Reason> notices =
        Stream.of(
                mdsNotices,
                versions.notice().stream().toList(),
                formatNotices(format),
                tls.map(TlsView::notices).orElse(List.of()))
            .flatMap(List::stream)
            .toList();
    String health = status.health().name().toLowerCase(Locale.ROOT);
    session.print(
        output,
        new StatusView(
            health,
            Reasons.shown(status.reasons(), session.console()),
            Reasons.shown(notices, session.console()),
            status.cluster().toString(),
            status.capacityBytes(),
            status.usedBytes(),
            format.map(ClusterFormat::version),
            format.map(ClusterFormat::supported),
            versions.distinct(),
            servers,
            tls,
            status.metadataCopies()),
        () ->
            text(health, status, format, versions, tls)
                + Reasons.table("NOTICE", notices)
                + versions.table()
                + hint(status));
  }

  private static List<Reason> formatNotices(Optional<ClusterFormat> format) {
    return format
        .filter(known ->
            known.version() < ClusterFormat.WITH_METADATA_COPIES
                && known.supported() >= ClusterFormat.WITH_METADATA_COPIES)
        .stream()
        .map(known ->
            new Reason(
                "NO_METADATA_COPY",
                "metadata store",
                "in format " + known.version() + ", the disks keep no copy of the metadata",
                "raise the format with `kurve cluster upgrade`, or back up with `kurve metadata export`"))
        .toList();
  }

  private static String copiesText(CopyStatus copies) {
    return copies.disks() == 0
        ? ""
        : "metadata copies: on %s, %s%n"
            .formatted(
                Count.of(copies.disks(), "disk"), copies.current() ? "current" : "not current yet");
  }

  /** The MDS knows nothing of nodes and pods. */
  private String hint(ClusterStatus status) {
    return session.console().commands().kubectlOptions().isPresent() && !status.reasons().isEmpty()
        ? "\n`kurve why` adds what Kubernetes knows, and the commands that fit there\n"
        : "";
  }

  record UpgradeView(int format, int previousFormat) {}

  @Command(
      name = "upgrade",
      description = {
        "Raises the cluster's format to the newest that this release knows. Snapshots and clones"
            + " need cluster format 2, and take less space in cluster format 3. From cluster format 4, the disks keep copies of the metadata. I/O continues, and no data moves.",
        "This can't be undone: afterwards, releases that don't know the format can't run an MDS or"
            + " a chunkserver in this cluster. Refuses until every disk has reported that it"
            + " supports the format."
      },
      mixinStandardHelpOptions = true)
  int upgrade(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    FormatUpgrade formats = session.servers(cluster).formatUpgrade();
    int before = VolumeCommand.call(formats.format()).version();
    int after =
        before < ClusterFormat.NEWEST
            ? VolumeCommand.call(formats.upgradeFormat(ClusterFormat.NEWEST)).version()
            : before;
    session.print(
        output,
        new UpgradeView(after, before),
        () ->
            before == after
                ? "the cluster has format " + after + " already"
                : "the cluster's format is raised from " + before + " to " + after);
    return 0;
  }

  record PolicyView(
      double overcommit,
      long retentionS,
      long rebuildBytesPerSecond,
      int rebuildMoves,
      long scrubIntervalS,
      long scrubBytesPerSecond) {}

  @Command(
      name = "policy",
      description = {
        "Shows the policy for volumes, rebuilds and the scrub; with options, changes it first.",
        "A change removes nothing: existing volumes stay, and volumes in the recycle bin"
            + " keep their retention time."
      },
      mixinStandardHelpOptions = true)
  int policy(
      @Option(
              names = "--overcommit",
              paramLabel = "F",
              description =
                  "limit the total size of all volumes to F times the pool's capacity,"
                      + " such as 1 or 1.5")
          @Nullable String overcommit,
      @Option(
              names = "--retention",
              paramLabel = "TIME",
              description =
                  "how long deleted volumes can be restored, such as 24h; 0 destroys them at once",
              converter = TimeSpanConverter.class)
          @Nullable Duration retention,
      @Option(
              names = "--rebuild-rate",
              paramLabel = "SIZE",
              description =
                  "how much each disk may receive per second for moved replicas, such as 100MiB;"
                      + " 0 removes the limit",
              converter = SizeConverter.class)
          @Nullable ByteSize rebuildRate,
      @Option(
              names = "--rebuild-moves",
              paramLabel = "N",
              description =
                  "how many replicas may move at once in the cluster; 0 removes the limit")
          @Nullable Integer rebuildMoves,
      @Mixin ScrubPolicyOptions scrubOptions,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    PolicyChange change =
        new PolicyChange(
            Optional.ofNullable(overcommit).map(ClusterCommand::percent),
            Optional.ofNullable(retention));
    RebuildLimits.Change limitsChange = limitsChange(rebuildRate, rebuildMoves);
    Connections.Cluster servers = session.servers(cluster);
    ScrubPolicy scrub = scrubOptions.apply(servers.scrubbing());
    VolumeAdmin volumes = servers.volumes();
    VolumePolicy policy =
        Connections.await(
            overcommit == null && retention == null
                ? volumes.policy()
                : volumes.changePolicy(change),
            VolumeCommand.LIMIT,
            "the MDS");
    RebuildLimits limits =
        rebuildRate == null && rebuildMoves == null
            ? rebuildLimits(servers.maintenance())
            : Connections.await(
                servers.maintenance().changeRebuildLimits(limitsChange),
                VolumeCommand.LIMIT,
                "the MDS");
    session.print(
        output,
        new PolicyView(
            policy.overcommitPercent() / 100.0,
            policy.retention().toSeconds(),
            limits.bytesPerSecond(),
            limits.moves(),
            scrub.interval().toSeconds(),
            scrub.bytesPerSecond()),
        () ->
            new Table("POLICY", "VALUE")
                .row("overcommit", policy.overcommitPercent() / 100.0)
                .row("retention", TimeSpan.toHuman(policy.retention()))
                .row(
                    "rebuild rate",
                    limits.bytesPerSecond() == 0
                        ? "no limit"
                        : new ByteSize(limits.bytesPerSecond()).toHuman() + "/s per disk")
                .row("rebuild moves", limits.moves() == 0 ? "no limit" : limits.moves())
                .row(
                    "scrub interval",
                    scrub.interval().isZero() ? "off" : TimeSpan.toHuman(scrub.interval()))
                .row("scrub rate", new ByteSize(scrub.bytesPerSecond()).toHuman() + "/s per disk")
                .toString());
    return 0;
  }

  private static RebuildLimits.Change limitsChange(
      @Nullable ByteSize rate, @Nullable Integer moves) {
    try {
      return new RebuildLimits.Change(
          Optional.ofNullable(rate).map(ByteSize::bytes), Optional.ofNullable(moves));
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          String.valueOf(e.getMessage()),
          "for example, --rebuild-rate 100MiB --rebuild-moves 8; 0 removes a limit",
          e);
    }
  }

  /** An MDS that predates the limits has none. */
  private static RebuildLimits rebuildLimits(Maintenance maintenance) {
    try {
      return Connections.await(maintenance.rebuildLimits(), VolumeCommand.LIMIT, "the MDS");
    } catch (KurveException e) {
      if (e.code() == ErrorCode.UNSUPPORTED) {
        return RebuildLimits.NONE;
      }
      throw e;
    }
  }

  private static int percent(String factor) {
    try {
      return VolumePolicy.overcommitPercent(factor);
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          String.valueOf(e.getMessage()),
          "for example, --overcommit 1.5",
          e);
    }
  }

  @Command(
      name = "confirm-clock",
      description = {
        "Confirms that the clock of the MDS's machine is correct.",
        "After the clock jumps by more than a minute, deleted volumes stay in the recycle"
            + " bin beyond their retention time until you run this command. The same holds after a"
            + " recovery of the metadata: review the recycle bin first."
      },
      mixinStandardHelpOptions = true)
  int confirmClock(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    Connections.await(
        session.servers(cluster).volumes().confirmClock(), VolumeCommand.LIMIT, "the MDS");
    session.print(
        output,
        Map.of("confirmed", true),
        () ->
            "clock confirmed: deleted volumes are again destroyed when their"
                + " retention time expires");
    return 0;
  }

  @Command(
      name = "make-key",
      description = {
        "Creates the key of a new cluster, in a new file that only its owner can read.",
        "Every process of the cluster needs a copy. A playground creates its own key."
      },
      mixinStandardHelpOptions = true)
  int makeKey(
      @Parameters(paramLabel = "FILE", description = "a new file") Path file,
      @Mixin OutputOption output) {
    ClusterKey key = ClusterKey.create(file);
    session.print(
        output,
        Map.of("file", file.toString(), "fingerprint", key.fingerprint()),
        () -> "key " + key.fingerprint() + " is in " + file);
    return 0;
  }

  record StopView(String server, boolean okToStop, long leftS, String reason, String text) {}

  @Command(
      name = "ok-to-stop",
      description = {
        "Requests the permit to stop a server. Exits with 0 if the permit is granted, or"
            + " with 11 and the reason if not.",
        "Only one server holds the permit at a time, and only if every volume stays"
            + " writable without that server. The permit ends when the server's chunkservers"
            + " have restarted and caught up; until then their replicas are not rebuilt"
            + " elsewhere. Repeating the request renews the permit.",
        "Meanwhile the server hands over the copysets that it leads."
      },
      mixinStandardHelpOptions = true)
  int okToStop(
      @Parameters(
              paramLabel = "SERVER",
              description =
                  "the server's name in `kurve disk list`; the permit covers all of its disks")
          String server,
      @Option(
              names = "--for",
              paramLabel = "TIME",
              defaultValue = "10m",
              description = "maximum duration of the permit, from now (default: ${DEFAULT-VALUE})",
              converter = TimeSpanConverter.class)
          Duration length,
      @Option(names = "--give-back", description = "return the permit without stopping the server")
          boolean giveBack,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Maintenance maintenance = session.servers(cluster).maintenance();
    if (giveBack) {
      Connections.await(maintenance.endStop(server), VolumeCommand.LIMIT, "the MDS");
      String text = server + " has no permit to be stopped";
      session.print(output, new StopView(server, false, 0, "GIVEN_BACK", text), () -> text);
      return 0;
    }
    StopAnswer answer =
        Connections.await(maintenance.permitStop(server, length), VolumeCommand.LIMIT, "the MDS");
    StopView view =
        switch (answer) {
          case StopAnswer.Permitted permitted ->
              new StopView(
                  server,
                  true,
                  permitted.left().toSeconds(),
                  "",
                  "%s may be stopped; no other server may be stopped for %s or until this server is back"
                      .formatted(server, TimeSpan.toHuman(permitted.left())));
          case StopAnswer.Refused refused ->
              new StopView(server, false, 0, refused.why().name(), "not now: " + refused.text());
        };
    session.print(output, view, view::text);
    return (view.okToStop() ? ExitCode.OK : ExitCode.NOT_NOW).number();
  }

  private static String formatText(ClusterFormat format) {
    return format.version() < format.supported()
        ? "%d (`kurve cluster upgrade` raises it to %d)"
            .formatted(format.version(), format.supported())
        : String.valueOf(format.version());
  }

  private static String text(
      String health,
      ClusterStatus status,
      Optional<ClusterFormat> format,
      ClusterVersions versions,
      Optional<TlsView> tls) {
    String head =
        "health: %s%nused: %s of %s%nformat: %s%nversion: %s%ntls: %s%n"
            .formatted(
                health,
                new ByteSize(status.usedBytes()),
                new ByteSize(status.capacityBytes()),
                format.map(ClusterCommand::formatText).orElse("unknown"),
                versions.summary(),
                tls.map(TlsView::summary).orElse("unknown"));
    return head + copiesText(status.metadataCopies()) + Reasons.table("REASON", status.reasons());
  }
}
