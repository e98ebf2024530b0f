package io.kurve.cli.command;

import io.kurve.backup.AbandonedRestores;
import io.kurve.core.object.Bucket;
import io.kurve.mds.volume.VolumeRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve backup abandon}. */
@Command(
    name = "abandon",
    description = {
      "Gives up an unfinished restore or import, of a volume or a file system, and removes what it has left.",
      "A complete volume or file system is never touched."
    },
    mixinStandardHelpOptions = true)
final class BackupAbandonCommand implements Callable<Integer> {
  private final Session session;

  @Parameters(paramLabel = "NEW", description = "the name that the result would have had")
  String name = "";

  @Option(
      names = "--standby",
      description =
          "also move the standby of NEW to the recycle bin; its snapshots go when it is purged")
  boolean standby;

  @Option(
      names = "--s3",
      paramLabel = "URL",
      description =
          "for a file system in S3: the bucket of its data, from which the objects and keep marks of all abandoned restores are deleted")
  @Nullable String url;

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  BackupAbandonCommand(Session session) {
    this.session = session;
  }

  record AbandonedView(List<String> volumes, List<String> prefixes) {}

  @Override
  public Integer call() {
    VolumeRules.name("volume or file system", name);
    Optional<Bucket> bucket = Optional.ofNullable(url).map(Bucket::parse);
    try (FileSystemConnection connection = new FileSystemConnection(session, cluster)) {
      AbandonedRestores restores = new AbandonedRestores(connection);
      List<String> volumes = new ArrayList<>(restores.deleteVolumesOf(name));
      if (standby) {
        volumes.addAll(restores.deleteStandby(name));
      }
      List<String> prefixes =
          bucket.map(connection::repository).map(restores::collect).orElse(List.of());
      session.print(
          output,
          new AbandonedView(volumes, prefixes),
          () ->
              Stream.concat(
                      volumes.stream().map("volume "::concat),
                      prefixes.stream().map("prefix "::concat))
                  .map(object -> object + " is deleted\n")
                  .reduce(String::concat)
                  .orElseGet(this::nothingFound));
      return 0;
    }
  }

  private String nothingFound() {
    if (url != null) {
      return "no unfinished restore has left anything; a complete one goes with its file system";
    }
    return "no unfinished restore of "
        + name
        + " was found"
        + (standby ? "" : "; a standby needs --standby");
  }
}
