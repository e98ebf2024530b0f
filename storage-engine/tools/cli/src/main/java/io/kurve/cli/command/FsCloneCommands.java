package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kurve fs rollback}, {@code flatten} and {@code upgrade}. */
final class FsCloneCommands {
  private FsCloneCommands() {}

  @Command(
      name = "rollback",
      description = {
        "Replaces a file system's content with that of its snapshot, without asking. Refuses while it is mounted.",
        "It keeps its name, its quota and all of its snapshots, including later ones. To keep the current content, take a snapshot first."
      },
      mixinStandardHelpOptions = true)
  static final class Rollback implements Callable<Integer> {
    private final Session session;

    @Parameters(paramLabel = FsSnapshotCommand.LABEL, description = "the snapshot to return to")
    private String argument = "";

    @Mixin private ClusterOptions cluster = new ClusterOptions();
    @Mixin private OutputOption output = new OutputOption();

    Rollback(Session session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      FileSystems mds = session.servers(cluster).fileSystems();
      FileSystemSnapshot snapshot = FsSnapshotCommand.find(mds, argument, null);
      SharedFileSystem result =
          new FileSystemCreation(mds, session.console())
              .await(
                  snapshot.fileSystemName(),
                  request -> mds.rollbackFileSystem(request, snapshot.id()));
      session.print(
          output,
          FileSystemView.of(result),
          () -> "file system " + result.name() + " is rolled back to " + argument);
      return 0;
    }
  }

  @Command(
      name = "flatten",
      description = {
        "Copies into a clone all the data that it shares with its origin, and waits until the copy is complete. The clone can be in use meanwhile.",
        "In S3, this includes the data of all its snapshots and recovery points, also those from before a rollback.",
        "If the command is interrupted, the copy continues in the background, until any rollback."
      },
      mixinStandardHelpOptions = true)
  static final class Flatten implements Callable<Integer> {
    private static final long POLL_MILLIS = 500;

    private final Session session;

    @Parameters(paramLabel = "NAME")
    private String name = "";

    @Mixin private ClusterOptions cluster = new ClusterOptions();
    @Mixin private OutputOption output = new OutputOption();

    Flatten(Session session) {
      this.session = session;
    }

    @Override
    public Integer call() throws InterruptedException {
      FileSystems mds = session.servers(cluster).fileSystems();
      SharedFileSystem clone = VolumeCommand.call(mds.fileSystemByName(name));
      if (clone.ancestry().cloned()) {
        VolumeCommand.call(mds.flattenFileSystem(clone.id()));
      }
      boolean depends =
          clone.ancestry().origin().isPresent()
              || !clone.ancestry().ancestors().isEmpty()
              || !unfinished(mds, clone).isEmpty();
      if (depends) {
        session.console().progress("flattening " + name + " ...");
        await(mds, clone.id());
      }
      Flattening.printResult(session, output, "file system", name, depends);
      return 0;
    }

    /**
     * The file systems that are still being flattened, among the clone and those that it has
     * replaced.
     */
    private static List<SharedFileSystem> unfinished(FileSystems mds, SharedFileSystem clone) {
      Stream<SharedFileSystem> replaced =
          VolumeCommand.call(mds.listFileSystems()).stream()
              .filter(one ->
                  one.state() == State.RETAINED
                      && one.firstId() == clone.firstId()
                      && !one.ancestry().ancestors().isEmpty());
      return Stream.concat(Stream.of(clone), replaced)
          .filter(one -> one.ancestry().flattening())
          .toList();
    }

    /** Shows each new problem, because the copy waits for as long as one lasts. */
    private void await(FileSystems mds, long id) throws InterruptedException {
      Optional<String> shown = Optional.empty();
      while (true) {
        SharedFileSystem now = VolumeCommand.call(mds.currentFileSystem(id));
        if (now.id() != id) {
          throw new KurveException(
              ErrorCode.NOT_FOUND,
              "file system " + name + " was rolled back before it was flattened",
              "repeat the command");
        }
        List<SharedFileSystem> unfinished = unfinished(mds, now);
        if (unfinished.isEmpty()) {
          return;
        }
        if (now.state() != State.READY) {
          throw new KurveException(
              ErrorCode.NOT_FOUND,
              "file system " + name + " was deleted before it was flattened",
              "see `kurve fs list`");
        }
        Optional<String> problem =
            unfinished.stream()
                .flatMap(one -> one.report().flatMap(Report::problem).stream())
                .findFirst();
        if (!problem.equals(shown)) {
          problem.ifPresent(session.console()::progress);
          shown = problem;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  @Command(
      name = "upgrade",
      description = {
        "Raises a file system to the newest format that the cluster format allows, mounted or not. Snapshots and clones need file system format 2 or higher. Leases need file system format 3, which needs cluster format 4.",
        "This can't be undone: metaservers of earlier releases can't serve the file system afterwards."
      },
      mixinStandardHelpOptions = true)
  static final class Upgrade implements Callable<Integer> {
    private final Session session;

    @Parameters(paramLabel = "NAME")
    private String name = "";

    @Mixin private ClusterOptions cluster = new ClusterOptions();
    @Mixin private OutputOption output = new OutputOption();

    Upgrade(Session session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      FileSystems mds = session.servers(cluster).fileSystems();
      SharedFileSystem result =
          VolumeCommand.call(
              mds.upgradeFileSystem(
                  VolumeCommand.call(mds.fileSystemByName(name)).id(),
                  SharedFileSystem.NEWEST_FORMAT));
      String limit =
          result.format() < SharedFileSystem.NEWEST_FORMAT
              ? ", the newest that the cluster format allows; for a newer one, run `kurve cluster upgrade` and repeat this command"
              : "";
      session.print(
          output,
          FileSystemView.of(result),
          () -> "file system " + name + " has format " + result.format() + limit);
      return 0;
    }
  }
}
