package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.text.Table;
import io.kurve.playground.Layout;
import io.kurve.playground.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve master-key …}. */
@Command(
    name = "master-key",
    description = "Creates, rotates and lists the master keys of encrypted volumes.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class MasterKeyCommand {
  private static final String NAME_HELP = "lower-case letters, digits and '-'";
  private static final String FOLDER_HELP =
      "the MDS's folder of master keys (default: the playground's)";

  private final Session session;

  public MasterKeyCommand(Session session) {
    this.session = session;
  }

  record WrittenView(String name, int version, String file) {}

  record VersionView(int version, int volumes) {}

  record KeyView(
      String name,
      Optional<Integer> newestVersion,
      List<VersionView> inUse,
      int rewrapping,
      Optional<String> problem) {
    static KeyView of(MasterKeyUse use) {
      return new KeyView(
          use.name().value(),
          use.newestVersion(),
          use.volumesByVersion().entrySet().stream()
              .map(one -> new VersionView(one.getKey(), one.getValue()))
              .toList(),
          use.rewrapping(),
          use.problem());
    }

    String inUseText() {
      return inUse.isEmpty()
          ? "-"
          : inUse.stream()
              .map(one -> "%d (version %d)".formatted(one.volumes(), one.version()))
              .collect(Collectors.joining(", "));
    }

    String state() {
      if (problem.isPresent()) {
        return "unavailable";
      }
      return rewrapping > 0 ? "rewrapping, " + rewrapping + " left" : "ok";
    }
  }

  @Command(
      name = "create",
      description = {
        "Writes a new random master key into the file NAME.1.",
        "Keep a copy outside the cluster: without it, the volumes that it encrypts can't be read."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = "NAME", description = NAME_HELP) String name,
      @Option(names = "--master-keys", paramLabel = "DIR", description = FOLDER_HELP)
          @Nullable Path directory,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    MasterKeyName key = MasterKeyName.parse(name);
    MasterKeyFolder folder = folder(directory, cluster);
    try {
      folder.create(key);
    } catch (IOException failure) {
      throw unwritable(folder, failure);
    }
    return written(folder, key, 1, output);
  }

  @Command(
      name = "rotate",
      description = {
        "Adds a version to a master key. The MDS then rewraps the data keys; no data is rewritten.",
        "The old versions stay, because older exports of the metadata and recovery points need them.",
        "The leading MDS uses a new version within 10 s. Run this on a copy of the folder, save the new file, and give it to the standbys first."
      },
      mixinStandardHelpOptions = true)
  int rotate(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--master-keys", paramLabel = "DIR", description = FOLDER_HELP)
          @Nullable Path directory,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    MasterKeyName key = MasterKeyName.parse(name);
    MasterKeyFolder folder = folder(directory, cluster);
    try {
      return written(folder, key, folder.rotate(key), output);
    } catch (IOException failure) {
      throw unwritable(folder, failure);
    }
  }

  @Command(
      name = "list",
      description = {
        "Has the MDS try its master keys, and shows the versions that volumes use.",
        "Deleted volumes and those of shared file systems count too."
      },
      mixinStandardHelpOptions = true)
  int list(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    List<KeyView> keys =
        VolumeCommand.call(session.servers(cluster).volumes().masterKeys()).stream()
            .map(KeyView::of)
            .toList();
    session.print(output, Map.of("master_keys", keys), () -> table(keys));
    return 0;
  }

  private static String table(List<KeyView> keys) {
    Table table = new Table("NAME", "NEWEST VERSION", "VOLUMES", "STATE");
    for (KeyView key : keys) {
      table.row(
          key.name(),
          key.newestVersion().map(String::valueOf).orElse("unknown"),
          key.inUseText(),
          key.state());
    }
    return table
        + keys.stream()
            .flatMap(key -> key.problem().stream())
            .map(problem -> "\n" + problem)
            .collect(Collectors.joining());
  }

  private int written(MasterKeyFolder folder, MasterKeyName key, int version, OutputOption output) {
    WrittenView view = new WrittenView(key.value(), version, folder.file(key, version).toString());
    session.print(
        output,
        view,
        () ->
            "version %d of master key %s is in %s\nkeep a copy outside the cluster: without it, the data is lost\nthen copy this file to every MDS, the standbys first"
                .formatted(version, key, view.file()));
    return 0;
  }

  private static MasterKeyFolder folder(@Nullable Path directory, ClusterOptions cluster) {
    if (directory != null) {
      return new MasterKeyFolder(directory);
    }
    if (!Files.exists(cluster.file()) || Settings.read(cluster.playgroundDirectory()).isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "no folder of master keys is given, and there is no playground",
          "name the MDS's folder with --master-keys; on Kubernetes, keys are in the Secrets of `spec.masterKeys`");
    }
    return new MasterKeyFolder(new Layout(cluster.playgroundDirectory()).masterKeys());
  }

  private static KurveException unwritable(MasterKeyFolder folder, IOException cause) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "no master key can be written to " + folder.path() + ": " + cause,
        "name a folder that you can write to",
        cause);
  }
}
