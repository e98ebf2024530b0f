package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.admin.Detaching;
import io.kurve.admin.Fencing;
import io.kurve.admin.TakingOver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.playground.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve volume …}. */
@Command(
    name = "volume",
    description = "Creates, clones, shows, grows, limits, deletes, attaches and detaches volumes.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class VolumeCommand {
  static final Duration LIMIT = Duration.ofSeconds(30);

  private final Session session;

  public VolumeCommand(Session session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = {
        "Creates a volume; it takes space only where it is written.",
        "Its size is rounded up to a multiple of 16 MiB. The total size of all volumes is"
            + " limited to the pool's capacity times the overcommit factor (1.0 by default).",
        "With --from, creates a clone, which is usable at once and stays intact when its source is"
            + " deleted. A clone has its source's pool, and its size unless --size is larger."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Mixin VolumeView.CreateOptions options,
      @Mixin SyncOption sync,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    String requestId = UUID.randomUUID().toString();
    Optional<NewClone> clone =
        options.toClone(() -> new SourceLookup(session.servers(cluster)), session.console());
    Volume volume;
    if (clone.isPresent()) {
      List<String> warnings =
          clone.get().source() instanceof Snapshots.Source.OfVolume(var source)
              ? sync.run(session.servers(cluster).snapshots(), requestId, List.of(source))
              : List.of();

      volume = call(session.servers(cluster).snapshots().cloneVolume(requestId, clone.get()));
      warnings.forEach(session.console()::progress);
    } else {
      NewVolume wanted = options.toRequest(session.console(), () -> session.servers(cluster));
      volume = call(volumes(cluster).create(requestId, wanted));
    }
    VolumeView view = details(cluster).view(volume, List.of());
    session.print(
        output,
        view,
        () ->
            "volume %s of %s created%s"
                .formatted(
                    volume.name(),
                    human(volume.sizeBytes()),
                    view.origin().map(origin -> " from " + origin).orElse("")));
    return 0;
  }

  @Command(
      name = "list",
      description = "Shows all volumes, or those in the recycle bin.",
      mixinStandardHelpOptions = true)
  int list(
      @Option(names = "--deleted", description = "show the deleted volumes that can be restored")
          boolean deleted,
      @Option(
              names = "--limited",
              description = "show the rate limits, and which volumes they delay now")
          boolean limited,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    if (deleted && limited) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "--deleted and --limited select different lists",
          "give one of them");
    }
    if (limited) {
      LimitView.show(call(volumes(cluster).list()), session.console(), output);
      return 0;
    }
    if (deleted) {
      bin(cluster).show(output);
      return 0;
    }
    List<VolumeUse> all =
        call(volumes(cluster).list()).stream()
            .filter(use -> use.volume().state() != Volume.State.DELETED)
            .toList();
    List<VolumeView> views = details(cluster).views(all);
    session.print(output, Map.of("volumes", views), () -> table(all, views));
    return 0;
  }

  private static String table(List<VolumeUse> all, List<VolumeView> views) {
    Table table = new Table("NAME", "SIZE", "MAPPED", "USED", "STATE", "ORIGIN", "ATTACHED TO");
    boolean hasPools = views.stream().anyMatch(view -> !view.pool().equals(Pool.DEFAULT));
    for (int i = 0; i < all.size(); i++) {
      VolumeView view = views.get(i);
      table.row(
          view.name(),
          human(view.sizeBytes()),
          human(view.mappedBytes()),
          Details.sizeText(view.usedBytes()),
          all.get(i).purgeProgress().orElse(view.state()),
          view.originText(),
          VolumeView.hosts(all.get(i)));
    }
    if (hasPools) {
      table = table.column("POOL", views.stream().map(VolumeView::pool).toList());
    }
    if (views.stream().anyMatch(view -> view.masterKey().isPresent())) {
      table =
          table.column(
              "MASTER KEY", views.stream().map(view -> view.masterKey().orElse("-")).toList());
    }
    return table.toString();
  }

  @Command(
      name = "info",
      description = {
        "Shows one volume and the hosts that it is attached to.",
        "used: the data of the volume and its snapshots, without what a clone shares with its"
            + " origin. allocated: the space that this data occupies on each of its disks."
      },
      mixinStandardHelpOptions = true)
  int info(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    VolumeUse use = call(volumes(cluster).info(name));
    VolumeView view = details(cluster).views(List.of(use)).getFirst();
    session.print(output, view, () -> view.info(use));
    return 0;
  }

  @Command(
      name = "resize",
      description = {
        "Makes a volume larger, attached or not. In a playground its devices grow with it; "
            + "elsewhere, run this command with --socket on each host that has the volume"
            + " attached, or attach the volume again.",
        "The size is rounded up to a multiple of 16 MiB. A volume never becomes smaller."
      },
      mixinStandardHelpOptions = true)
  int resize(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--size",
              required = true,
              paramLabel = "SIZE",
              description = "the new size, such as 2GiB; without a unit: bytes",
              converter = SizeConverter.class)
          ByteSize size,
      @Option(
              names = "--socket",
              paramLabel = "PATH",
              description = "outside a playground: the volume host's socket on this machine")
          @Nullable Path socket,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    long bytes = VolumeSizes.rounded(name, size, session.console());
    Optional<VolumeHostService> host =
        Optional.ofNullable(socket).map(path -> volumeHost(cluster, path));
    VolumeUse before = call(volumes(cluster).info(name));
    Volume volume = call(volumes(cluster).resize(name, bytes));
    Optional<Settings> playground = Settings.read(cluster.playgroundDirectory());
    if (host.isPresent()) {
      session.console().progress(call(host.get().resize(name)).device() + " has grown");
    } else {
      playground.ifPresent(_ -> cluster.playground(session).growDevices(name));
    }
    boolean grown = host.isPresent() || playground.isPresent();
    session.print(
        output,
        details(cluster).view(volume, before.attachments()),
        () -> resized(before, volume, grown));
    return 0;
  }

  private static String resized(VolumeUse before, Volume volume, boolean grown) {
    String has = "volume " + volume.name() + " has " + new ByteSize(volume.sizeBytes()).toExact();
    if (before.attachments().isEmpty()) {
      return before.volume().sizeBytes() == volume.sizeBytes() ? has + " already" : has;
    }
    return grown
        ? has + "; grow its file system with resize2fs or xfs_growfs"
        : has
            + "; its devices have not grown yet: repeat this command with --socket on each"
            + " host that has the volume attached";
  }

  @Command(
      name = "limit",
      description = {
        "Limits a volume's requests and bytes a second, for reads and writes together.",
        "The limits apply to each attachment within a few seconds. An omitted option leaves its limit unchanged."
      },
      mixinStandardHelpOptions = true)
  int limit(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin LimitView.Options options,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    RateLimits.Update update = options.toUpdate(name);
    VolumeUse before = call(volumes(cluster).info(name));
    Volume volume = call(volumes(cluster).limit(before.volume().id(), update));
    session.print(
        output,
        details(cluster).view(volume, before.attachments()),
        () -> "limits of volume " + name + ": " + volume.limits().toHuman());
    return 0;
  }

  @Command(
      name = "flatten",
      description = {
        "Copies into a clone all the data that it shares with its origin, and waits until the"
            + " copy is complete. The clone can be in use meanwhile.",
        "If the command is interrupted, the copy continues in the background."
      },
      mixinStandardHelpOptions = true)
  int flatten(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output)
      throws InterruptedException {
    Volume volume = call(volumes(cluster).info(name)).volume();
    boolean hadOrigin =
        new Flattening(session.servers(cluster).snapshots(), session.console()).run(volume);
    Flattening.printResult(session, output, "volume", name, hadOrigin);
    return 0;
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a volume that is not attached.",
        "The volume stays in the recycle bin for the cluster's retention time (24h by"
            + " default; 0 in a playground) and can be restored with undelete. Volumes in the"
            + " recycle bin count against the capacity.",
        "The volume's snapshots and clones remain.",
        "Without --retention, a clone that has no data of its own is destroyed at once while its"
            + " snapshot and source exist; clone the snapshot again to get it back."
      },
      mixinStandardHelpOptions = true)
  int delete(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--retention",
              paramLabel = "TIME",
              description =
                  "override the retention time, such as 30m or 7d; 0 destroys the volume at once",
              converter = TimeSpanConverter.class)
          @Nullable Duration retention,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    bin(cluster).delete(name, Optional.ofNullable(retention), output);
    return 0;
  }

  @Command(
      name = "undelete",
      description = {
        "Restores a volume from the recycle bin, with all its data.",
        "If several deleted volumes had the name, select one with --id. If another volume"
            + " now has the name, give the restored volume a new name with --as."
      },
      mixinStandardHelpOptions = true)
  int undelete(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--id", paramLabel = "N", description = "the volume's id; see list --deleted")
          @Nullable Long id,
      @Option(
              names = "--as",
              paramLabel = "NEWNAME",
              description = "the name of the restored volume")
          @Nullable String newName,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    bin(cluster).undelete(name, id, newName == null ? name : newName, output);
    return 0;
  }

  @Command(
      name = "purge",
      description = {
        "Permanently destroys a deleted volume before its retention time expires.",
        "Its space is reclaimed in the background, once no snapshot or clone needs it."
      },
      mixinStandardHelpOptions = true)
  int purge(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--id", paramLabel = "N", description = "the volume's id; see list --deleted")
          @Nullable Long id,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    bin(cluster).purge(name, id, output);
    return 0;
  }

  @Command(
      name = "attach",
      description = {
        "Attaches a volume to a host as a block device.",
        "In a playground the hosts are host-1, host-2, …",
        "Refuses while the volume is attached to another live host. If that host is dead"
            + " or cut off, its lease expires 10 s after the last renewal, and attach then takes"
            + " the volume over; --take-over does so at once. The previous host is fenced before"
            + " anything is written here: its device returns only I/O errors from then on, and"
            + " its unsynced writes are lost.",
        "A second host of a migratable volume waits until the first host renews its lease, and"
            + " takes the volume over if the lease expires instead."
      },
      mixinStandardHelpOptions = true)
  int attach(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--host", paramLabel = "H", description = "the host (default: host-1)")
          @Nullable String host,
      @Option(
              names = "--socket",
              paramLabel = "PATH",
              description = "outside a playground: the volume host's socket on this machine")
          @Nullable Path socket,
      @Option(
              names = "--take-over",
              description =
                  "take the volume over from its current hosts, alive or not; not for"
                      + " shared volumes, unless they are migratable")
          boolean takeOver,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output)
      throws IOException {
    AttachedDevice device =
        socket != null
            ? attachBy(socket, name, takeOver, cluster)
            : cluster.playground(session).attach(name, host == null ? "host-1" : host, takeOver);
    session.print(
        output,
        Attached.of(device),
        () -> name + " is " + device.device() + ", link " + device.link());
    return 0;
  }

  @Command(
      name = "detach",
      description = {
        "Removes a volume's block device. Refuses while the device is mounted.",
        "With --force, all pending requests first fail with an I/O error, and the device is removed"
            + " once it is no longer in use, so unmount it afterwards. If the volume's host is"
            + " dead, unreachable or unresponsive, --force fences the attachment: if the host still"
            + " runs, its device returns only I/O errors."
      },
      mixinStandardHelpOptions = true)
  int detach(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--force", description = "turn a stall into I/O errors") boolean force,
      @Option(
              names = "--host",
              paramLabel = "H",
              description = "detach only from this host; needs --force outside a playground")
          @Nullable String host,
      @Option(
              names = "--socket",
              paramLabel = "PATH",
              description = "outside a playground: the volume host's socket on this machine")
          @Nullable Path socket,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output)
      throws IOException {
    if (socket != null && host != null) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "--socket and --host both name a host", "give one of them");
    }
    Optional<String> only = Optional.ofNullable(host);
    if (socket != null) {
      Detaching.detach(
          volumeHost(cluster, socket),
          name,
          force,
          "the volume host at " + socket,
          session.console()::progress);
    } else if (force && !isPlayground(cluster)) {
      Predicate<Attachment> chosen = held -> only.map(held.host()::equals).orElse(true);
      if (!Fencing.fence(volumes(cluster), name, chosen, session.console()::progress)) {
        throw Detaching.notHere(volumes(cluster), name, only.orElse("any host"));
      }
    } else {
      cluster.playground(session).detach(name, only, force);
    }
    session.print(
        output,
        Map.of("name", name, "detached", true),
        () -> name + " is detached" + only.map(" from "::concat).orElse(""));
    return 0;
  }

  private AttachedDevice attachBy(
      Path socket, String name, boolean takeOver, ClusterOptions cluster) {
    VolumeHostService host = volumeHost(cluster, socket);
    Function<Set<AttachmentId>, AttachedDevice> attach = losers -> call(host.attach(name, losers));
    return takeOver
        ? TakingOver.attach(
            volumes(cluster), name, all -> true, session.console()::progress, attach)
        : attach.apply(Set.of());
  }

  private VolumeHostService volumeHost(ClusterOptions options, Path socket) {
    return session.servers(options).volumeHost(ClusterOptions.requireSocket(socket));
  }

  private RecycleBin bin(ClusterOptions options) {
    return new RecycleBin(volumes(options), details(options), session.console());
  }

  private Details details(ClusterOptions options) {
    return new Details(session.servers(options), session.console());
  }

  private VolumeAdmin volumes(ClusterOptions options) {
    return session.servers(options).volumes();
  }

  private static boolean isPlayground(ClusterOptions options) {
    return Settings.read(options.playgroundDirectory()).isPresent();
  }

  private static String human(long bytes) {
    return new ByteSize(bytes).toHuman();
  }

  static <T extends @Nullable Object> T call(CompletionStage<T> stage) {
    return Connections.await(stage, LIMIT, "the MDS");
  }
}
