package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve snapshot …}. */
@Command(
    name = "snapshot",
    description = "Takes, shows, compares and deletes snapshots, and rolls volumes back.",
    footer = {"", "To read a snapshot, clone it: `kurve volume create NEW --from VOLUME@NAME`."},
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class SnapshotCommand {
  static final String ID_HELP =
      "the snapshot's id; needed only if a deleted volume has a snapshot of the same name";

  private final Session session;

  public SnapshotCommand(Session session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = {
        "Takes a snapshot of a volume, attached or not.",
        "The volume's host syncs it first, so the snapshot holds the files that were closed before. If that fails or takes more than 15 s, the command says so, and the snapshot holds what a power failure would have left. Writes pause briefly while it is taken.",
        "Several arguments with the same NAME form a group: all of its snapshots show the same"
            + " instant."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(
              paramLabel = SnapshotName.LABEL,
              arity = "1..*",
              description = "NAME has lower-case letters, digits, '-', '_' and '.'")
          List<String> arguments,
      @Mixin SyncOption sync,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    List<SnapshotName> names = arguments.stream().map(SnapshotName::parse).toList();
    String name = commonName(names);
    Connections.Cluster servers = session.servers(cluster);
    SourceLookup lookup = new SourceLookup(servers);
    List<VolumeId> volumes = names.stream().map(one -> lookup.volume(one.volume())).toList();
    String requestId = UUID.randomUUID().toString();
    List<String> warnings = sync.run(servers.snapshots(), requestId, volumes);
    List<Snapshot> taken =
        call(servers.snapshots().createSnapshots(requestId, volumes, name, volumes.size() > 1));
    warnings.forEach(session.console()::progress);
    session.print(
        output,
        Map.of(
            "snapshots",
            taken.stream().map(one -> SnapshotView.of(one, false, Optional.empty())).toList()),
        () ->
            taken.stream()
                .map(one -> "snapshot " + one.fullName() + " created")
                .collect(Collectors.joining("\n")));
    return 0;
  }

  static String commonName(List<SnapshotName> names) {
    SnapshotName first = names.getFirst();
    for (SnapshotName other : names) {
      if (!other.name().equals(first.name())) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            first + " and " + other + " can't form a group, because their names differ",
            "use one name after every @, or take the snapshots separately");
      }
    }
    return first.name();
  }

  @Command(
      name = "list",
      description = {
        "Shows the snapshots of one volume or of all volumes, including deleted volumes.",
        "USED is the data that only this snapshot needs. Data that several snapshots share is"
            + " not counted until one of them is left."
      },
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "VOLUME", arity = "0..1") @Nullable String volume,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Connections.Cluster servers = session.servers(cluster);
    // Selected by name, because a deleted volume can't be looked up.
    List<Snapshot> found =
        call(servers.snapshots().listSnapshots(Optional.empty())).stream()
            .filter(one -> volume == null || one.volumeName().equals(volume))
            .toList();
    if (volume != null && found.isEmpty()) {
      // A mistyped name must not look like a volume without snapshots.
      VolumeId _ = new SourceLookup(servers).volume(volume);
    }
    List<SnapshotView> views = views(servers, found);
    session.print(output, Map.of("snapshots", views), () -> SnapshotView.table(views));
    return 0;
  }

  @Command(name = "info", description = "Shows one snapshot.", mixinStandardHelpOptions = true)
  int info(
      @Parameters(paramLabel = SnapshotName.LABEL) String argument,
      @Option(names = "--id", paramLabel = "N", description = ID_HELP) @Nullable Long id,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SnapshotName name = SnapshotName.parse(argument);
    Connections.Cluster servers = session.servers(cluster);
    Snapshot snapshot = new SourceLookup(servers).snapshot(name, id);
    SnapshotView view = views(servers, List.of(snapshot)).getFirst();
    session.print(output, view, view::info);
    return 0;
  }

  @Command(
      name = "delete",
      description = {
        "Permanently deletes a snapshot. Snapshots can be deleted in any order.",
        "Its clones keep their data. Its space is reclaimed in the background, once no clone"
            + " needs the snapshot."
      },
      mixinStandardHelpOptions = true)
  int delete(
      @Parameters(paramLabel = SnapshotName.LABEL) String argument,
      @Option(names = "--id", paramLabel = "N", description = ID_HELP) @Nullable Long id,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SnapshotName name = SnapshotName.parse(argument);
    Connections.Cluster servers = session.servers(cluster);
    call(servers.snapshots().deleteSnapshot(new SourceLookup(servers).snapshot(name, id).id()));
    session.print(
        output,
        Map.of("volume", name.volume(), "name", name.name(), "deleted", true),
        () -> "snapshot " + name + " deleted");
    return 0;
  }

  @Command(
      name = "rollback",
      description = {
        "Replaces a volume's content with that of its snapshot, without asking. Refuses while"
            + " the volume is attached.",
        "The volume keeps its name, its size and all of its snapshots, including later ones."
            + " To keep the current content, take a snapshot first."
      },
      mixinStandardHelpOptions = true)
  int rollback(
      @Parameters(paramLabel = SnapshotName.LABEL, description = "the snapshot to return to")
          String argument,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SnapshotName name = SnapshotName.parse(argument);
    Connections.Cluster servers = session.servers(cluster);
    Snapshot snapshot = new SourceLookup(servers).snapshot(name);
    Volume volume = call(servers.snapshots().rollback(UUID.randomUUID().toString(), snapshot.id()));
    session.print(
        output,
        new Details(servers, session.console()).view(volume, List.of()),
        () -> "volume " + volume.name() + " is rolled back to " + name);
    return 0;
  }

  @Command(
      name = "diff",
      description = {
        "Lists the ranges that may differ between two snapshots of a volume, in bytes."
            + " Everything else is equal.",
        "With one snapshot, lists its allocated ranges. Everything else is zeros."
      },
      mixinStandardHelpOptions = true)
  int diff(
      @Parameters(paramLabel = SnapshotName.LABEL, description = "a snapshot") String one,
      @Parameters(
              paramLabel = SnapshotName.LABEL,
              arity = "0..1",
              description = "an earlier or a later snapshot")
          @Nullable String other,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    List<SnapshotName> names =
        Stream.concat(Stream.of(one), Stream.ofNullable(other)).map(SnapshotName::parse).toList();
    Connections.Cluster servers = session.servers(cluster);
    SourceLookup lookup = new SourceLookup(servers);
    SnapshotDiff diff =
        SnapshotDiff.of(servers.snapshots(), names.stream().map(lookup::snapshot).toList());
    session.print(output, diff, diff::table);
    session.console().progress(diff.summary());
    return 0;
  }

  private List<SnapshotView> views(Connections.Cluster servers, List<Snapshot> snapshots) {
    if (snapshots.isEmpty()) {
      return List.of();
    }
    Set<VolumeId> active =
        call(servers.volumes().list()).stream()
            .map(VolumeUse::volume)
            .filter(volume -> volume.state() == Volume.State.ACTIVE)
            .map(Volume::id)
            .collect(Collectors.toSet());
    SpaceUsage.Report usage = new Details(servers, session.console()).usage();
    return snapshots.stream()
        .map(one ->
            SnapshotView.of(
                one,
                !active.contains(one.volume()),
                Optional.ofNullable(usage.snapshotBytes().get(one.id()))))
        .toList();
  }
}
