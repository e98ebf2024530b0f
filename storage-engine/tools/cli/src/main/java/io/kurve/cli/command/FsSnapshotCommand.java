package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

/** {@code kurve fs snapshot …}. */
@Command(
    name = "snapshot",
    description = "Takes, lists and deletes snapshots of file systems.",
    footer = {"", "To read a snapshot, clone it: `kurve fs create NEW --from NAME@SNAPSHOT`."},
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
final class FsSnapshotCommand {
  static final String LABEL = "NAME@SNAPSHOT";
  static final String ID_HELP =
      "the snapshot's id; needed only if a deleted file system has a snapshot of the same name";

  private final Session session;

  FsSnapshotCommand(Session session) {
    this.session = session;
  }

  static SnapshotName parse(String text) {
    return SnapshotName.parse(text, LABEL);
  }

  /**
   * @throws KurveException NOT_FOUND, also if the id is another snapshot's
   */
  static FileSystemSnapshot find(FileSystems mds, String text, @Nullable Long id) {
    SnapshotName name = parse(text);
    if (id == null) {
      return call(mds.fileSystemSnapshotByName(name.volume(), name.name()));
    }
    return call(mds.listFileSystemSnapshots(Optional.empty())).stream()
        .filter(one -> one.id().value() == id && one.fullName().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "no snapshot " + name + " has the id " + id,
                "list the snapshots with `kurve fs snapshot list`"));
  }

  @Command(
      name = "create",
      description = {
        "Takes a snapshot of a file system, mounted or not.",
        "It holds everything that was closed or synced before; in cache mode back, only what was also uploaded. With early replies, the latest names and attributes need `sync FOLDER` first.",
        "Several arguments with the same SNAPSHOT form a group: all of its snapshots show the same instant."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(
              paramLabel = LABEL,
              arity = "1..*",
              description = "SNAPSHOT has lower-case letters, digits, '-', '_' and '.'")
          List<String> arguments,
      @Option(
              names = "--volume",
              paramLabel = "VOLUME",
              description = "add a block volume to the group; can be repeated")
          @Nullable List<String> volumeNames,
      @Mixin SyncOption sync,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    List<SnapshotName> names = arguments.stream().map(FsSnapshotCommand::parse).toList();
    String name = SnapshotCommand.commonName(names);
    Connections.Cluster servers = session.servers(cluster);
    List<Long> fileSystems =
        names.stream()
            .map(one -> call(servers.fileSystems().fileSystemByName(one.volume())).id())
            .toList();
    List<VolumeId> volumes =
        Objects.requireNonNullElse(volumeNames, List.<String>of()).stream()
            .map(new SourceLookup(servers)::volume)
            .toList();
    String requestId = UUID.randomUUID().toString();
    List<String> warnings =
        volumes.isEmpty() ? List.of() : sync.run(servers.snapshots(), requestId, volumes);
    Taken taken =
        call(
            servers
                .fileSystems()
                .createFileSystemSnapshots(
                    requestId,
                    new NewSnapshots(
                        name,
                        fileSystems,
                        volumes,
                        fileSystems.size() + volumes.size() > 1,
                        Kind.USER)));
    warnings.forEach(session.console()::progress);
    session.print(
        output,
        Map.of(
            "snapshots",
                taken.fileSystems().stream()
                    .map(one -> FileSystemSnapshotView.of(one, false))
                    .toList(),
            "volume_snapshots",
                taken.volumes().stream()
                    .map(one -> SnapshotView.of(one, false, Optional.empty()))
                    .toList()),
        () ->
            Stream.concat(
                    taken.fileSystems().stream().map(FileSystemSnapshot::fullName),
                    taken.volumes().stream().map(Snapshot::fullName))
                .map(one -> "snapshot " + one + " created")
                .collect(Collectors.joining("\n")));
    return 0;
  }

  @Command(
      name = "list",
      description = "Shows the snapshots of one file system or of all, including deleted ones.",
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "NAME", arity = "0..1") @Nullable String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    FileSystems mds = session.servers(cluster).fileSystems();
    Set<Long> active =
        call(mds.listFileSystems()).stream()
            .filter(one -> one.state() == State.READY || one.state() == State.CREATING)
            .map(SharedFileSystem::id)
            .collect(Collectors.toSet());
    // Selected by name, because a deleted file system can't be looked up.
    List<FileSystemSnapshotView> found =
        call(mds.listFileSystemSnapshots(Optional.empty())).stream()
            .filter(one ->
                one.kind() == Kind.USER && (name == null || one.fileSystemName().equals(name)))
            .map(one -> FileSystemSnapshotView.of(one, !active.contains(one.fileSystem())))
            .toList();
    if (name != null && found.isEmpty()) {
      // A mistyped name must not look like a file system without snapshots.
      SharedFileSystem _ = call(mds.fileSystemByName(name));
    }
    session.print(output, Map.of("snapshots", found), () -> FileSystemSnapshotView.table(found));
    return 0;
  }

  @Command(
      name = "delete",
      description = {
        "Permanently deletes a snapshot. Snapshots can be deleted in any order.",
        "Its clones keep their data. Its space is reclaimed in the background, once no clone needs the snapshot."
      },
      mixinStandardHelpOptions = true)
  int delete(
      @Parameters(paramLabel = LABEL) String argument,
      @Option(names = "--id", paramLabel = "N", description = ID_HELP) @Nullable Long id,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    FileSystems mds = session.servers(cluster).fileSystems();
    FileSystemSnapshot snapshot = find(mds, argument, id);
    if (snapshot.kind() != Kind.USER) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          argument + " is a recovery point, and the bucket's copy of it needs its objects",
          "no action is needed: the metaserver retires old recovery points");
    }
    call(mds.deleteFileSystemSnapshot(snapshot.id()));
    session.print(
        output,
        Map.of("file_system", snapshot.fileSystemName(), "name", snapshot.name(), "deleted", true),
        () -> "snapshot " + argument + " deleted");
    return 0;
  }

  @Command(
      name = "release-pin",
      description = {
        "Frees the objects of a snapshot that a restored MDS has forgotten. `kurve cluster status` names such pins.",
        "Recover the clones of that snapshot first, or they lose data."
      },
      mixinStandardHelpOptions = true)
  int releasePin(
      @Parameters(paramLabel = "NAME") String name,
      @Parameters(paramLabel = "PIN") long pin,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    FileSystems mds = session.servers(cluster).fileSystems();
    SharedFileSystem fileSystem = call(mds.fileSystemByName(name));
    if (fileSystem.report().filter(report -> report.pins().ids().contains(pin)).isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the metaserver of " + name + " reports no pin " + pin,
          "`kurve cluster status` lists the pins that no snapshot owns");
    }
    call(mds.releasePin(fileSystem.id(), pin));
    session.print(
        output,
        Map.of("name", name, "pin", pin, "released", true),
        () -> "pin " + pin + " of file system " + name + " is being released");
    return 0;
  }
}
