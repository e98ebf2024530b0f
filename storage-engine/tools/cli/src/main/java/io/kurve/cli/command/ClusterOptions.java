package io.kurve.cli.command;

import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.playground.Layout;
import io.kurve.playground.Playground;
import io.kurve.playground.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which cluster a command is for. */
public final class ClusterOptions {
  public static final String DEFAULT_PLAYGROUND = "playground";

  @Option(
      names = "--dir",
      paramLabel = "D",
      description = "the folder of a playground (default: ./playground if it exists)")
  @Nullable Path directory;

  @Option(
      names = "--cluster",
      paramLabel = "FILE",
      description = "the cluster's kurve.yaml (default: ./kurve.yaml if it exists)")
  @Nullable Path clusterFile;

  ClusterFile cluster() {
    Path file = file();
    if (clusterFile == null && !Files.exists(file)) {
      throw directory == null ? noneHere() : noPlayground(directory);
    }
    return ClusterFile.read(file);
  }

  private static KurveException noneHere() {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "no cluster found: there is no ./%s and no playground in ./%s"
            .formatted(ClusterFile.NAME, DEFAULT_PLAYGROUND),
        "create one with `kurve playground`, or name a playground's folder with --dir D"
            + " or a cluster's file with --cluster FILE");
  }

  static KurveException noPlayground(Path directory) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        directory.toAbsolutePath().normalize() + " has no playground",
        "create one with `kurve playground up`, or name its folder with --dir");
  }

  Path file() {
    if (clusterFile != null && directory != null) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "both --cluster and --dir are given",
          "give only one of them");
    }
    if (clusterFile != null) {
      return clusterFile;
    }
    if (directory != null) {
      return directory.resolve(ClusterFile.NAME);
    }
    Path here = Path.of(ClusterFile.NAME);
    Path playground = Path.of(DEFAULT_PLAYGROUND).resolve(ClusterFile.NAME);
    return !Files.exists(here) && Files.exists(playground) ? playground : here;
  }

  /**
   * Where the cluster's key is: if the cluster is a playground, this is its folder, wherever the
   * file that names it is.
   */
  Path playgroundDirectory() {
    return cluster().credentialsFolder();
  }

  /** For commands that need a volume host and were given no socket. */
  Playground playground(Session session) {
    Settings settings =
        Settings.read(playgroundDirectory())
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.NOT_FOUND,
                    "no volume host is named, and the cluster of "
                        + file()
                        + " is not a playground",
                    "add --socket with the api.sock in the volume host's --run-dir, or name a playground's folder with --dir"));
    return new Playground(
        new Layout(playgroundDirectory().toAbsolutePath().normalize()),
        settings,
        session.connections(),
        session.console()::progress);
  }

  static Path requireSocket(Path socket) {
    if (!Files.exists(socket)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no socket " + socket,
          "name the socket of a volume host that runs on this machine: api.sock in its --run-dir");
    }
    return socket;
  }
}
