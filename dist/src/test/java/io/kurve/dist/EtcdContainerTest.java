package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The script that starts a member of etcd in its container, with stand-ins for what it runs. */
final class EtcdContainerTest {
  @TempDir Path programs = Path.of("");
  @TempDir Path volume = Path.of("");

  private String peers = "e-0=https://127.0.0.1:2380,e-1=https://127.0.0.2:2380";

  private String etcdctl = "exit 1";
  private String epoch = "";
  private String etcdVersion = "";

  private record Ended(int exit, String output) {}

  @ParameterizedTest
  @ValueSource(strings = {"overlay", "fuse.fuse-overlayfs", "tmpfs", "ramfs"})
  void aVolumeThatARebootWouldEraseIsRefused(String type) throws Exception {
    Ended ended = startOn(type);

    assertThat(ended.exit()).isEqualTo(4);
    assertThat(ended.output()).contains(type, "spec.etcd.dataDir").doesNotContain("started");
  }

  @Test
  void dataOnSuchAVolumeIsReportedAndKept() throws Exception {
    Path log = Files.createFile(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"));

    assertThat(startOn("overlay").exit()).isEqualTo(5);
    assertThat(log).exists();
  }

  @Test
  void aSingleMemberWithDataStartsSoThatItCanBeBackedUp() throws Exception {
    Files.createFile(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"));
    peers = "e-0=https://127.0.0.1:2380";

    assertThat(startOn("overlay").output()).contains("spec.etcd.dataDir", "started");
  }

  @Test
  void rule60OnlyDataOfALowerEpochIsMovedAside() throws Exception {
    Path log =
        Files.writeString(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"), "old");
    epoch = "20";
    assertThat(startOn("xfs").output()).contains("--initial-cluster-state new");
    assertThat(log).doesNotExist();
    try (Stream<Path> files = Files.find(volume, 2, (file, _) -> file.endsWith("0.wal"))) {
      assertThat(files.findFirst().orElseThrow()).hasContent("old");
    }

    Files.writeString(log, "new");
    for (String sameOrRestored : List.of("20", "9", "")) {
      epoch = sameOrRestored;
      assertThat(startOn("xfs").output()).contains("--initial-cluster-state existing");
      assertThat(log).hasContent("new");
    }
  }

  @Test
  void aDiskIsAccepted() throws Exception {
    Ended ended = startOn("xfs");

    assertThat(ended.exit()).isZero();
    assertThat(ended.output()).startsWith("started").contains("--initial-cluster-state new");
  }

  @Test
  void aMemberWithTheOrderToBeginJoinsOthersThatHaveBegunWithoutIt() throws Exception {
    etcdctl = "echo \"$*\" >&2";

    assertThat(startOn("xfs").output())
        .containsSubsequence("member add e-0", "started", "--initial-cluster-state existing");
  }

  @Test
  void rule64AMemberIsReadyOnlyAfterItsPromotionAndNeverOpensTheDataOfARemovedMember()
      throws Exception {
    Path log = Files.createFile(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"));
    Files.writeString(log.resolveSibling("id"), "a1");
    IntFunction<String> majority =
        promotion ->
            """
            case "$*" in
              *"member add e-0 --learner"*) echo "Member   b2 added to cluster c" ;;
              *"member list") echo "b2, started, e-0, peer, client, true" ;;
              *"member promote b2") exit %d ;;
            esac
            """
                .formatted(promotion);
    assertThat(startOn("xfs").output()).as("without a majority").contains("--listen-metrics-urls");
    assertThat(log).exists();

    etcdctl = majority.apply(1);
    assertThat(startOn("xfs").output()).contains("started").doesNotContain("--listen-metrics-urls");
    assertThat(log).doesNotExist();

    Files.createFile(log);
    etcdctl = majority.apply(0);
    assertThat(startOn("xfs").output()).contains("--listen-metrics-urls");
    assertThat(log).exists();
  }

  @Test
  void aMemberRunsTheNewEtcdOnlyWhenToldAndThenForEver() throws Exception {
    Files.createFile(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"));
    assertThat(startOn("xfs").output()).startsWith("started 3.5");
    for (String toldOrRestored : List.of("3.6", "")) {
      etcdVersion = toldOrRestored;
      assertThat(startOn("xfs").output()).startsWith("started 3.6");
    }
  }

  @Test
  void aLogOfEtcd34IsOpenedBy36OnlyAfterASnapshot() throws Exception {
    Files.writeString(Files.createDirectory(volume.resolve("e-0")).resolve("0.wal"), "QGET");
    Files.writeString(volume.resolve("e-0/id"), "a1");
    etcdVersion = "3.6";
    assertThat(startOn("xfs").output())
        .as("while 3.5 does not answer")
        .containsSubsequence("started 3.5", "--snapshot-count 1")
        .doesNotContain("started 3.6");
    assertThat(volume.resolve("e-0/version")).doesNotExist();

    etcdctl = "echo \"$*\" | grep 'endpoint status'";
    assertThat(startOn("xfs").output()).contains("started 3.6");
    assertThat(startOn("xfs").output())
        .startsWith("started 3.6")
        .doesNotContain("--snapshot-count");
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.5", "3.6"})
  void aLearnerCatchesUpWithTheVersionOfItsOldestPeer(String version) throws Exception {
    etcdVersion = "3.6";
    etcdctl =
        """
        case "$*" in
          *"endpoint status") echo "address, a1, %s.9, 3.5.0" ;;
          *"member promote"*) exit 1 ;;
        esac
        """
            .formatted(version);

    assertThat(startOn("xfs").output()).startsWith("started " + version);
  }

  @ParameterizedTest
  @ValueSource(strings = {"etcd", "etcd-3.5"})
  void theTestsBuildTheVersionThatTheImageShips(String module) throws IOException {
    String version =
        Files.readString(Path.of("../build", module, "go.mod"))
            .replaceFirst("(?s).*go.etcd.io/etcd/server/v3 (v[0-9.]+).*", "$1");

    assertThat(Path.of("../Dockerfile")).content().contains("/etcd:" + version + "\n");
  }

  private Ended startOn(String fileSystem) throws IOException, InterruptedException {
    standIn("findmnt", "echo " + fileSystem);
    standIn("etcd-3.5", "echo started 3.5 \"$@\"");
    standIn("etcd", "echo started 3.6 \"$@\"");
    standIn("etcdctl", etcdctl);
    ProcessBuilder builder = new ProcessBuilder("src/image/kurve-etcd").redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "PATH",
                programs + ":" + System.getenv("PATH"),
                "POD_NAME",
                "e-0",
                "KURVE_NEW_ETCD",
                "true",
                "KURVE_ETCD_EPOCH",
                epoch,
                "KURVE_ETCD_VERSION",
                etcdVersion,
                "KURVE_ETCD_PEERS",
                peers,
                "KURVE_ETCD_VOLUME",
                volume.toString()));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Ended(process.waitFor(), output);
  }

  private void standIn(String program, String script) throws IOException {
    Path file = Files.writeString(programs.resolve(program), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }
}
