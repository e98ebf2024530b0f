package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.admin.Unmounting;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.core.metadata.MountService.Warmed;
import io.kurve.core.unit.ByteSize;
import io.kurve.linux.posix.MountPoints;
import io.kurve.playground.PlaygroundMounts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The verbs of {@code kurve fs} that talk to a volume host of this machine. */
final class FsMountCommands {
  private static final String HOST = "the volume host";

  private FsMountCommands() {}

  /** What the three verbs share. */
  abstract static class Verb implements Callable<Integer> {
    final Session session;

    @Option(
        names = "--socket",
        paramLabel = "PATH",
        description = "outside a playground: the volume host's socket on this machine")
    @Nullable Path socket;

    @Mixin ClusterOptions cluster = new ClusterOptions();
    @Mixin OutputOption output = new OutputOption();

    Verb(Session session) {
      this.session = session;
    }

    Optional<MountService> namedHost() {
      return Optional.ofNullable(socket)
          .map(path -> session.servers(cluster).mounts(ClusterOptions.requireSocket(path)));
    }

    PlaygroundMounts playground() {
      return cluster.playground(session).mounts();
    }

    static Path real(Path path) throws IOException {
      return MountPoints.resolve(path.toAbsolutePath().toString());
    }
  }

  /** What {@code fs mount -o json} prints. */
  record MountView(String name, String path, boolean readOnly) {}

  @Command(
      name = "mount",
      description = {
        "Mounts a file system at an empty or new directory.",
        "Any number of hosts can mount it at once. In a playground the hosts are host-1, host-2, …"
      },
      mixinStandardHelpOptions = true)
  static final class Mount extends Verb {
    @Parameters(index = "0", paramLabel = "NAME")
    String name = "";

    @Parameters(index = "1", paramLabel = "PATH")
    Path path = Path.of("");

    @Option(names = "--host", paramLabel = "H", description = "the host (default: host-1)")
    @Nullable String host;

    @Option(names = "--read-only", description = "refuse all changes through this mount")
    boolean readOnly;

    Mount(Session session) {
      super(session);
    }

    @Override
    public Integer call() throws IOException {
      if (host != null && socket != null) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "both --host and --socket are given",
            "give only one of them");
      }
      Optional<MountService> named = namedHost();
      Mounted mounted =
          named.isPresent()
              ? Connections.await(
                  named.get().mount(name, real(path).toString(), readOnly), Unmounting.LIMIT, HOST)
              : playground().mount(name, real(path), host == null ? "host-1" : host, readOnly);
      session.print(
          output,
          new MountView(name, mounted.path(), readOnly),
          () -> name + " is mounted at " + mounted.path());
      return 0;
    }
  }

  @Command(
      name = "unmount",
      description = {
        "Unmounts a file system, and waits until its pending data is committed.",
        "Refuses while a program uses the mount. With --force, that program's calls fail, and data"
            + " that cannot be committed within seconds goes to the folder lost in the host's cache."
      },
      mixinStandardHelpOptions = true)
  static final class Unmount extends Verb {
    @Parameters(paramLabel = "PATH")
    Path path = Path.of("");

    @Option(
        names = "--force",
        description = "unmount although it is in use or cannot upload; its calls then fail")
    boolean force;

    Unmount(Session session) {
      super(session);
    }

    @Override
    public Integer call() throws IOException {
      Path real = real(path);
      Optional<MountService> named = namedHost();
      if (named.isPresent()) {
        Unmounting.unmount(named.get(), HOST, real.toString(), force, session.console()::progress);
      } else {
        playground().unmount(real, force);
      }
      session.print(
          output, Map.of("path", real.toString(), "unmounted", true), () -> real + " is unmounted");
      return 0;
    }
  }

  @Command(
      name = "warmup",
      description =
          "Reads a file, or all files below a directory, into the disk cache of the host that has mounted it.",
      mixinStandardHelpOptions = true)
  static final class Warmup extends Verb {
    @Parameters(paramLabel = "PATH")
    Path path = Path.of("");

    Warmup(Session session) {
      super(session);
    }

    @Override
    public Integer call() throws IOException {
      Path real = real(path);
      MountService host = namedHost().orElseGet(() -> playground().hostOf(real));
      session.console().progress("reading " + real + " ...");
      Warmed warmed;
      do {
        warmed = Connections.await(host.warmup(real.toString()), Unmounting.LIMIT, HOST);
        if (!warmed.done() && warmed.bytes() > 0) {
          session.console().progress("read " + new ByteSize(warmed.bytes()).toHuman() + " so far");
        }
      } while (!warmed.done());
      long bytes = warmed.bytes();
      session.print(
          output,
          Map.of("path", real.toString(), "bytes", bytes),
          () -> "read " + new ByteSize(bytes).toHuman() + " of " + real + " into the cache");
      return 0;
    }
  }
}
