package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The image that {@code docker build .} makes of a fresh clone, run by Docker. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class ImageIT {
  /** The first build also makes the base images and etcd. */
  private static final Duration BUILD_HANG = Duration.ofMinutes(50);

  private static final String IMAGE = "kurve:test";
  private static final List<String> ROLES =
      List.of("keeper", "volume-host", "chunkserver", "operator", "backup", "volume");

  private String archive = "";

  @BeforeAll
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void build(@TempDir Path folder) throws Exception {
    archive = folder.resolve("image.tar").toString();
    Shell.await(
            Shell.start(Shell.ROOT + "/build/image", IMAGE, archive, "--from-source"), BUILD_HANG)
        .ok();
  }

  @Test
  void theEntryPointIsTheCommandLine() throws Exception {
    assertThat(dockerRun(IMAGE, "--version")).startsWith("kurve ");
  }

  @Test
  void theProgramsRunAsTheImagesUserOnAReadOnlyRoot() throws Exception {
    // With -Xshare:on, a JVM that can't use the class archive does not start.
    String script =
        """
        echo "user $(id -u)"
        etcd --version; etcd-3.5 --version; etcdctl version
        mkfs.xfs -V; perl -c /usr/local/bin/kurve-listen 2>&1
        ls /opt/kurve/lib
        for role; do
          KURVE_JAVA_FLAGS='-Xshare:on -Xlog:class+load' kurve $role --help >/tmp/classes
          grep -q 'io.kurve.dist.Kurve source: shared objects file' /tmp/classes && echo "$role shares"
        done
        """;
    Stream<String> options =
        Stream.of("--read-only", "--tmpfs=/tmp", "--entrypoint=sh", IMAGE, "-ec", script, "test");

    assertThat(dockerRun(Stream.concat(options, ROLES.stream()).toArray(String[]::new)))
        .startsWith("user 65532")
        .containsSubsequence("etcd Version: 3.6.", "etcd Version: 3.5.", "etcdctl version: 3.6.")
        .contains("mkfs.xfs version", "kurve-listen syntax OK")
        .contains("linux-x86_64.jar", "linux-aarch_64.jar", "zstd-jni-")
        .contains(ROLES.stream().map(role -> role + " shares").toList());
  }

  @Test
  void aFileOnAVolumeIsReadBackAfterARestart(@TempDir Path data) throws Exception {
    String script =
        """
        cd /data
        trap 'if mountpoint -q /mnt; then umount /mnt; fi; kurve playground destroy --yes' EXIT
        kurve playground up --size 64MiB --disk-size 512MiB
        mkfs.ext4 -q /dev/kurve/demo
        mount /dev/kurve/demo /mnt
        head -c 8M /dev/urandom >expected
        cp expected /mnt/file
        umount /mnt
        kurve playground down
        kurve playground up
        mount /dev/kurve/demo /mnt
        cmp expected /mnt/file
        echo "the file is equal"
        """;

    // Not --privileged, for which Docker 20.10 also demands capabilities that the machine may lack.
    assertThat(
            dockerRun(
                "--cap-add=SYS_ADMIN",
                "--security-opt=seccomp=unconfined",
                "--security-opt=apparmor=unconfined",
                "--device=/dev/fuse",
                "--device=/dev/loop-control",
                "--device-cgroup-rule=b 7:* rmw",
                "--user=0",
                "--volume=" + data + ":/data",
                "--entrypoint=sh",
                IMAGE,
                "-ec",
                script))
        .contains("the file is equal");
  }

  /** Runs a container in a new daemon that has only the image, and returns its output. */
  private String dockerRun(String... arguments) throws Exception {
    Stream<String> docker =
        Stream.of(
            Shell.ROOT + "/build/with-docker",
            "sh",
            "-ec",
            "docker load --input \"$0\" >&2; docker run --rm --network host \"$@\"",
            archive);
    return Shell.run(Stream.concat(docker, Stream.of(arguments)).toArray(String[]::new)).ok().out();
  }
}
