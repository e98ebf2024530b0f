package io.kurve.cli.command;

import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.text.Table;
import io.kurve.fsprotocol.BucketSlices;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kurve fs prefixes}. */
@Command(
    name = "prefixes",
    description = {
      "Shows the prefixes in S3 that this cluster's file systems, snapshots and recovery points need.",
      "With PREFIX, fails if anything in this cluster needs that prefix."
    },
    mixinStandardHelpOptions = true)
final class FsPrefixesCommand implements Callable<Integer> {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private final Session session;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "CLUSTER/UUID, either of the two ids, or a URL with them")
  @Nullable String prefix;

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  FsPrefixesCommand(Session session) {
    this.session = session;
  }

  /**
   * @param inherited the prefix belongs to an origin of the file system
   */
  record PrefixUse(String s3, String prefix, String fileSystem, String state, boolean inherited) {
    String user() {
      return fileSystem + " (" + state + ")";
    }
  }

  @Override
  public Integer call() {
    Optional<String> wanted = Optional.ofNullable(prefix).map(FsPrefixesCommand::lastId);
    ClusterFile file = cluster.cluster();
    List<PrefixUse> uses =
        VolumeCommand.call(session.connections().cluster(file).fileSystems().listFileSystems())
            .stream()
            .flatMap(one -> usesOf(file.cluster(), one))
            .filter(use ->
                wanted
                    .map((use.s3().toLowerCase(Locale.ROOT) + " " + use.prefix())::contains)
                    .orElse(true))
            .sorted(Comparator.comparing(PrefixUse::prefix))
            .toList();
    if (wanted.isPresent() && !uses.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "the prefix with "
              + wanted.get()
              + " is needed by "
              + uses.stream().map(PrefixUse::user).distinct().collect(Collectors.joining(", ")),
          uses.stream().allMatch(PrefixUse::inherited)
              ? "run `kurve fs flatten` on each; restore or purge a deleted file system first, and delete the snapshots of a purged one"
              : "keep the prefix; Kurve empties it when its file system is purged");
    }
    session.print(
        output,
        Map.of("prefixes", uses),
        () ->
            wanted
                .map("nothing in this cluster needs a prefix with "::concat)
                .orElseGet(() -> table(uses)));
    return 0;
  }

  private static String lastId(String text) {
    return ID.matcher(text.toLowerCase(Locale.ROOT))
        .results()
        .map(match -> match.group())
        .reduce((_, later) -> later)
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                "PREFIX contains neither a cluster's id nor a file system's UUID",
                "give CLUSTER/UUID, or omit PREFIX to list all"));
  }

  private static Stream<PrefixUse> usesOf(ClusterId cluster, SharedFileSystem fileSystem) {
    String own = BucketSlices.folder(cluster, fileSystem.uuid());

    Stream<String> inherited =
        fileSystem.ancestry().ancestors().stream()
            .map(one -> BucketSlices.folder(one.cluster(), one.uuid()));
    return fileSystem.bucket().stream()
        .flatMap(bucket ->
            Stream.concat(Stream.of(own), inherited)
                .map(folder ->
                    new PrefixUse(
                        bucket.url(),
                        folder,
                        fileSystem.name(),
                        fileSystem.state().name().toLowerCase(Locale.ROOT),
                        !folder.equals(own))));
  }

  private static String table(List<PrefixUse> uses) {
    Table table = new Table("S3", "PREFIX", "NEEDED BY", "AS");
    uses.forEach(
        use -> table.row(use.s3(), use.prefix(), use.user(), use.inherited() ? "origin" : "own"));
    return table.toString();
  }
}
