package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** pjdfstest and fsx on a shared file system; docs/reference/conformance.md has the results. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class FileSystemConformanceIT {
  private static final Duration LIMIT = Duration.ofMinutes(20);
  private static final Path SETTINGS = Shell.ROOT.resolve("dist/src/test/resources/conformance");

  private final TestPlayground playground;

  /** Where a file system has its data. */
  enum Store {
    VOLUME,
    S3
  }

  /** Short, and open to all users: pjdfstest binds sockets there and changes its user. */
  private final Map<Store, Path> mounts = new EnumMap<>(Store.class);

  private S3TestServer server;

  FileSystemConformanceIT(TestPlayground playground) {
    this.playground = playground;
  }

  @BeforeAll
  void mount(@TempDir Path folder) throws Exception {
    playground.upAgain();
    server = S3TestServer.start(folder);
    playground.json("fs", "create", name(Store.VOLUME), "--size", "128MiB");
    playground.json(
        "fs", "create", name(Store.S3), "--size", "128MiB", "--s3", server.createBucket("data"));
    for (Store store : Store.values()) {
      Path mount = Files.createTempDirectory("kurve-fs");
      playground.json("fs", "mount", name(store), mount.toString());
      mounts.put(store, mount);
      Files.setPosixFilePermissions(mount, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  @AfterAll
  void checkUnmountAndDelete() throws Exception {
    try (S3TestServer _ = server) {
      for (Map.Entry<Store, Path> mount : mounts.entrySet()) {
        playground.json("fs", "unmount", mount.getValue().toString());
        Files.delete(mount.getValue());
        playground.json("fs", "check", name(mount.getKey()));
        playground.json("fs", "delete", name(mount.getKey()), "--retention", "0");
      }
      Deadline.await(
          "the bucket is emptied",
          () -> !playground.json("fs", "list").findValuesAsText("name").contains(name(Store.S3)));
    }
  }

  private static String name(Store store) {
    return "conformance-" + store.name().toLowerCase(Locale.ROOT);
  }

  @ParameterizedTest
  @EnumSource
  void pjdfstestPasses(Store store) throws Exception {
    Path mount = Objects.requireNonNull(mounts.get(store));
    Shell.Running run =
        Shell.start(
            crate("pjdfstest", "0.2.2"),
            "--configuration-file=" + SETTINGS.resolve("pjdfstest.toml"),
            "--path=" + mount,
            "--secondary-fs=" + mount.getParent());
    String summary = Shell.await(run, LIMIT).ok().out().strip().lines().toList().getLast();
    assertThat(Files.readString(Shell.ROOT.resolve("docs/reference/conformance.md")))
        .contains(summary);
  }

  @ParameterizedTest
  @EnumSource
  void f10FsxPassesWhileTheVolumeHostIsKilledAndRestarted(Store store) throws Exception {
    Path mount = Objects.requireNonNull(mounts.get(store));
    Shell.Running fsx =
        Shell.start(
            crate("fsx", "0.3.2"),
            "-f" + SETTINGS.resolve("fsx.toml"),
            "-N10000",
            "-S1",
            "-P" + playground.directory().getParent(),
            mount.resolve("fsx").toString());
    String metrics = playground.process("host-1").get("metrics").asText();
    for (String signal : new String[] {"KILL", "TERM", "KILL"}) {
      Path ready = playground.directory().resolve("host-1/ready");
      ProcessHandle host = playground.handle("host-1");
      double before = writes(metrics);
      Deadline.await(
          "fsx writes", () -> writes(metrics) > before + 200 || !fsx.process().isAlive());
      if (!fsx.process().isAlive()) {
        throw new AssertionError(
            "fsx ended before the host got " + signal + ": " + Shell.await(fsx));
      }
      Files.delete(ready);
      TestPlayground.signal(host, signal);
      Deadline.await("the next host serves", () -> !host.isAlive() && Files.exists(ready));
    }
    assertThat(Shell.await(fsx, LIMIT).ok().out()).contains("All operations completed A-OK");
  }

  /** A host has no such series before its first write. */
  private static double writes(String metrics) throws Exception {
    return TestPlayground.metricsAt(metrics)
        .lines()
        .filter(line -> line.startsWith("kurve_fsclient_operation_seconds_count"))
        .filter(line -> line.contains("\"write\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private static String crate(String name, String version) throws Exception {
    Shell.Running build = Shell.start(Shell.ROOT.resolve("build/crate").toString(), name, version);
    return Shell.await(build, LIMIT).ok().out().strip();
  }
}
