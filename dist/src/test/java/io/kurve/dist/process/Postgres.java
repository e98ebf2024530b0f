package io.kurve.dist.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Debian's PostgreSQL with all its files in one folder. It listens only on a socket there. */
final class Postgres implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  private final Path folder;
  private final Path programs;

  private Postgres(Path folder) throws IOException {
    this.folder = folder;
    try (Stream<Path> versions = Files.list(VERSIONS)) {
      this.programs =
          versions
              .map(version -> version.resolve("bin"))
              .filter(bin -> Files.exists(bin.resolve("initdb")))
              .max(Comparator.naturalOrder())
              .orElseThrow(() -> new AssertionError("no PostgreSQL server in " + VERSIONS));
    }
  }

  static Postgres create(Path folder) throws Exception {
    Postgres server = new Postgres(folder);
    Shell.run("chown", "postgres", folder.toString()).ok();
    server.run("initdb", "--data-checksums", "--locale=C");
    return start(folder);
  }

  static Postgres start(Path folder) throws Exception {
    Postgres server = new Postgres(folder);
    try {
      server.run(
          "pg_ctl",
          "start",
          "--log=" + folder.resolve("log"),
          "--options=-c listen_addresses= -c unix_socket_directories=" + folder);
    } catch (AssertionError failed) {
      throw new AssertionError("PostgreSQL did not start; its log:\n" + server.log(), failed);
    }
    return server;
  }

  Shell.Running begin(String program, String... arguments) throws IOException {
    Stream<String> command =
        Stream.of(
            "setpriv",
            "--reuid=postgres",
            "--regid=postgres",
            "--clear-groups",
            "env",
            "--ignore-environment",
            "--chdir=" + folder,
            "PGDATA=" + folder.resolve("data"),
            "PGHOST=" + folder,
            "PGCTLTIMEOUT=" + Deadline.HANG.toSeconds(),
            programs.resolve(program).toString());
    return Shell.start(Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
  }

  String run(String program, String... arguments) throws Exception {
    return Shell.await(begin(program, arguments)).ok().out();
  }

  long number(String query) throws Exception {
    return Long.parseLong(run("psql", "--tuples-only", "--command=" + query).strip());
  }

  String log() throws IOException {
    return Files.readString(folder.resolve("log"));
  }

  @Override
  public void close() throws Exception {
    String pid = Files.readAllLines(folder.resolve("data/postmaster.pid")).getFirst();
    run("pg_ctl", "stop", "--mode=immediate");
    // A clone's lock file has this pid too, and its server takes a zombie for a running server.
    Deadline.await("the server is reaped", () -> Files.notExists(Path.of("/proc", pid)));
  }
}
