package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Dockerfile needs nothing that a build on the host makes. buildah stands in for Docker. */
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class ImageIT {
  /** The first build also makes the base images and etcd. */
  private static final Duration BUILD_HANG = Duration.ofMinutes(50);

  @TempDir Path folder = Path.of("");

  @Test
  void theMavenStageBuildsAnImageWhoseProgramsRun() throws Exception {
    String archive = folder.resolve("image.tar").toString();
    String script = Shell.ROOT.resolve("build/image").toString();
    Shell.await(Shell.start(script, "kurve:test", archive, "--from-source"), BUILD_HANG).ok();

    Shell.run(
            "sh",
            "-ec",
            """
            cd "$0"; tar -xf image.tar; mkdir root
            for layer in $(grep -o '[0-9a-f]*[.]tar' manifest.json); do tar -C root -xf "$layer"; done
            """,
            folder.toString())
        .ok();

    assertThat(inImage("kurve --version")).startsWith("kurve ");
    // With this flag, a JVM that can't use the archive does not start.
    for (String role :
        List.of("keeper", "volume-host", "chunkserver", "operator", "backup", "volume")) {
      assertThat(
              inImage("KURVE_JAVA_FLAGS='-Xshare:on -Xlog:class+load' kurve " + role + " --help"))
          .contains("io.kurve.dist.Kurve source: shared objects file");
    }
    assertThat(inImage("etcd --version; etcd-3.5 --version; etcdctl version"))
        .containsSubsequence("etcd Version: 3.6.", "etcd Version: 3.5.", "etcdctl version: 3.6.");
    assertThat(inImage("ls /opt/kurve/lib"))
        .contains("linux-x86_64.jar", "linux-aarch_64.jar", "zstd-jni-");
  }

  private String inImage(String command) throws Exception {
    return Shell.run(
            "unshare",
            "--root=" + folder.resolve("root"),
            "--mount-proc",
            "env",
            "PATH=/usr/local/bin:/opt/java/bin:/usr/bin:/bin",
            "sh",
            "-ec",
            command)
        .ok()
        .out();
  }
}
