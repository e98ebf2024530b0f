package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;

/** Three MDS on an etcd: the leader dies, stops, hangs; etcd goes away; each test begins whole. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class MdsIT {
  private static final long SMALLEST = 16L << 20;

  private TestPlayground playground;
  private ClusterFile cluster;
  private MdsClient mds;

  @BeforeAll
  void make(@TempDir Path folder) throws Exception {
    playground =
        TestPlayground.up(folder, "--size", "2GiB", "--disk-size", "4GiB", "--mds", "3", "--etcd");
    cluster = ClusterFile.read(playground.directory().resolve("kurve.yaml"));
    mds = client(cluster.mds(), Duration.ofMinutes(1));
  }

  private MdsClient client(List<HostAndPort> addresses, Duration timeout) {
    Identity self =
        Identity.of(cluster.cluster(), cluster.credentials().load(cluster.cluster()), Role.CLI);
    return new MdsClient(
        addresses,
        self,
        new MdsClientConfig(
            timeout,
            Duration.ofSeconds(4),
            timeout,
            Duration.ofMillis(20),
            Duration.ofMillis(100),
            "start it"));
  }

  @BeforeEach
  void awaitWhole() throws Exception {
    playground.upAgain();
    playground.awaitWhole();
  }

  @AfterAll
  void remove() throws Exception {
    mds.close();
    playground.close();
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private JsonNode leader() throws Exception {
    List<JsonNode> leaders = new ArrayList<>();
    for (JsonNode process : playground.status().get("processes")) {
      assertThat(process.has("leader")).isEqualTo(process.get("role").asText().equals("mds"));
      if (process.path("leader").asBoolean()) {
        leaders.add(process);
      }
    }
    assertThat(leaders).hasSize(1);
    return leaders.getFirst();
  }

  private static ProcessHandle handle(JsonNode process) {
    return ProcessHandle.of(process.get("pid").asLong()).orElseThrow();
  }

  private Volume create(String name) {
    return get(
        mds.volumes()
            .create(UUID.randomUUID().toString(), new NewVolume(name, SMALLEST, 4096, false)));
  }

  /** From when it was asked to end until a change is made by the next leader. */
  private Duration timeToNextLeader(JsonNode leader, String volume, Runnable end) throws Exception {
    HostAndPort old = HostAndPort.parse(leader.get("address").asText());
    long begin = System.nanoTime();
    end.run();
    // A signal takes its time: until then the old one would make the change.
    Deadline.await(
        "another one leads", () -> !get(mds.inspection().leader()).address().equals(old));
    create(volume);
    return Deadline.since(begin);
  }

  @Test
  void whenTheLeaderIsKilledUnderLoadTheNextOneServes() throws Exception {
    JsonNode leader = leader();
    ProcessHandle process = handle(leader);
    try (SteadyFio _ = SteadyFio.start(playground.device(), "64m")) {
      Written written = new Written(playground.device());
      written.awaitProgress();
      Duration took =
          timeToNextLeader(leader, "killed", () -> assertThat(process.destroyForcibly()).isTrue());
      System.out.println("leader killed: the next one serves after " + took.toMillis() + " ms");
      written.awaitProgress();
    }
  }

  @Test
  void whenTheLeaderIsStoppedTheNextOneServes() throws Exception {
    JsonNode leader = leader();
    ProcessHandle process = handle(leader);
    Duration took =
        timeToNextLeader(leader, "stopped", () -> assertThat(process.destroy()).isTrue());
    System.out.println("leader stopped: the next one serves after " + took.toMillis() + " ms");
  }

  @Test
  void rule24And25ALeaderThatWasPausedPastItsLeaseAnswersAndChangesNothing() throws Exception {
    JsonNode leader = leader();
    ProcessHandle process = handle(leader);
    Volume deleted = create("deleted-meanwhile");
    HostAndPort address = HostAndPort.parse(leader.get("address").asText());
    try (MdsClient old = client(List.of(address), Duration.ofSeconds(20))) {
      Duration untilPaused = Duration.ZERO;
      assertThat(get(old.inspection().leader()).address()).isEqualTo(address);
      TestPlayground.signal(process, "STOP");
      List<CompletionStage<?>> stale = new ArrayList<>();
      try {
        stale.add(old.volumes().info("demo"));
        stale.add(old.volumes().create("stale", new NewVolume("stale", SMALLEST, 4096, false)));
        stale.add(old.volumes().resize("deleted-meanwhile", 2 * SMALLEST));
        untilPaused = timeToNextLeader(leader, "paused", () -> {});
        get(mds.volumes().delete(deleted.id(), Optional.of(Duration.ZERO)));
        // Longer than its lease, whatever the others did.
        awaitTime(Instant.now().plusSeconds(4));
      } finally {
        TestPlayground.signal(process, "CONT");
      }
      System.out.println(
          "leader paused: the next one serves after " + untilPaused.toMillis() + " ms");
      for (CompletionStage<?> answer : stale) {
        assertThatThrownBy(() -> get(answer))
            .isInstanceOf(CompletionException.class)
            .cause()
            .isInstanceOfSatisfying(
                KurveException.class,
                refused ->
                    assertThat(refused.code())
                        .isIn(ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME));
      }
    }
    assertThat(get(mds.volumes().list()))
        .filteredOn(use -> use.volume().state() == Volume.State.ACTIVE)
        .extracting(use -> use.volume().name())
        .contains("demo", "paused")
        .doesNotContain("stale", "deleted-meanwhile");
    assertThat(process.isAlive()).isTrue();
    playground.awaitHealth("ok");
  }

  @Test
  void withoutEtcdWhatIsMappedIsServedAndTheRestWaits() throws Exception {
    writeAnew();
    playground.kill9("etcd-1");
    Instant begin = Instant.now();
    writeAnew();
    Shell.Running elsewhere =
        Shell.start(
            "dd",
            "if=/dev/zero",
            "of=" + playground.device(),
            "bs=1M",
            "seek=1500",
            "count=1",
            "oflag=direct",
            "conv=notrunc");
    awaitTime(begin.plusSeconds(6));
    assertThat(elsewhere.process().isAlive()).isTrue();
    writeAnew();
    playground.upAgain();
    Shell.await(elsewhere).ok();
    create("after-etcd");
    writeAnew();
  }

  @Test
  void whatWasAcknowledgedIsThereAfterAllWereKilled() throws Exception {
    create("before");
    writeAnew();
    for (ProcessHandle process : playground.handles()) {
      TestPlayground.kill9(process);
    }
    playground.upAgain();
    playground.awaitHealth("ok");
    verifyWritten();
    assertThat(get(mds.volumes().info("before")).volume().sizeBytes()).isEqualTo(SMALLEST);
    playground.kurve("playground", "down").ok();
    playground.upAgain("--mds", "3", "--etcd");
    assertThat(leader()).isNotNull();
    assertThat(playground.kurve("playground", "up", "--yes", "--mds", "1").err())
        .contains("--mds 3, not 1");
  }

  private void stopAllMds() throws Exception {
    for (JsonNode process : playground.status().get("processes")) {
      if (process.get("role").asText().equals("mds")) {
        var _ = handle(process).destroy();
        var _ = handle(process).onExit().get(Deadline.HANG.toSeconds(), TimeUnit.SECONDS);
      }
    }
  }

  private void loseEtcdAndImport(String copy) throws Exception {
    playground.kill9("etcd-1");
    Shell.run("rm", "-r", playground.directory().resolve("etcd-1/data").toString()).ok();
    assertThat(playground.kurve("playground", "up", "--yes").err()).contains("has no cluster");
    playground.kurve("metadata", "import", copy).ok();
    assertThat(playground.kurve("metadata", "import", copy).err()).contains("not empty");
  }

  @Test
  void aClusterWhoseEtcdWasEmptiedGoesOnFromACopyOfItsMetadata(@TempDir Path folder)
      throws Exception {
    Volume before = create("before-the-loss");
    writeAnew();
    stopAllMds();
    String copy = folder.resolve("metadata").toString();
    playground.kurve("metadata", "export", copy).ok();
    loseEtcdAndImport(copy);
    playground.upAgain();
    playground.awaitHealth("ok");
    verifyWritten();
    assertThat(create("after-the-loss").id().value()).isGreaterThan(before.id().value());
    writeAnew();
  }

  @Test
  void rule23WhatWasWrittenAfterTheCopyIsThereAfterARecovery(@TempDir Path folder)
      throws Exception {
    Volume doomed = create("doomed");
    writeAnew();
    String copy = folder.resolve("metadata").toString();
    playground.kurve("metadata", "export", copy).ok();

    Shell.run(Fio.verify(playground.device(), "16m", "--offset=1500m", "--end_fsync=1")).ok();
    get(mds.volumes().delete(doomed.id(), Optional.of(Duration.ZERO)));
    Volume later = create("later");
    playground.kurve("volume", "attach", "later").ok();
    Shell.run(Fio.verify("/dev/kurve/later", "8m", "--end_fsync=1")).ok();
    playground.kurve("volume", "detach", "later").ok();

    String found = "recovered-" + later.id().value();
    assertThat(recoverFrom(copy)).contains("demo").contains(found);

    String device = playground.device();
    verifyWritten();
    Shell.run(Fio.verify(device, "16m", "--offset=1500m", "--verify_only")).ok();
    playground.kurve("volume", "attach", found).ok();
    Shell.run(Fio.verify("/dev/kurve/" + found, "8m", "--verify_only")).ok();
    playground.kurve("volume", "detach", found).ok();
    assertThat(playground.kurve("fs", "recover", found).err())
        .contains("is not a file system's metadata volume");
    assertThat(create("fresh").id().value()).isGreaterThan(later.id().value());
  }

  @Test
  void aFileSystemThatIsNewerThanTheCopyIsRecoveredWithItsFiles(@TempDir Path folder)
      throws Exception {
    String copy = folder.resolve("metadata").toString();
    playground.kurve("metadata", "export", copy).ok();
    Path mount = folder.resolve("mount");
    playground.kurve("fs", "create", "files", "--size", "16MiB").ok();
    playground.kurve("fs", "mount", "files", mount.toString()).ok();
    Files.writeString(mount.resolve("kept"), "content");
    // A small file stays inline for a while, and a recovery finds only volumes that were written.
    String large = "x".repeat(32 * FileLimits.INLINE_BYTES);
    Files.writeString(mount.resolve("large"), large);
    playground.kurve("fs", "unmount", mount.toString()).ok();

    List<String> found =
        Pattern.compile("recovered-\\d+")
            .matcher(recoverFrom(copy))
            .results()
            .map(MatchResult::group)
            .toList();
    assertThat(found).as("the metadata volume, then the data volume").hasSize(2);
    assertThat(playground.kurve("fs", "recover", found.getLast()).err())
        .contains("is not a file system's metadata volume");
    playground.kurve("fs", "recover", found.getFirst()).ok();

    playground.kurve("fs", "check", "files", "--data").ok();
    playground.kurve("fs", "mount", "files", mount.toString()).ok();
    assertThat(mount.resolve("kept")).hasContent("content");
    assertThat(mount.resolve("large")).hasContent(large);
    Files.writeString(mount.resolve("new"), "more");
    playground.kurve("fs", "unmount", mount.toString()).ok();
    playground.kurve("fs", "check", "files").ok();
    playground.kurve("fs", "delete", "files", "--retention", "0").ok();
  }

  /** Restores an outdated copy of the metadata, and returns the findings of the recovery. */
  private String recoverFrom(String copy) throws Exception {
    stopAllMds();
    loseEtcdAndImport(copy);
    Shell.Running up = playground.start("playground", "up", "--yes");
    Deadline.await(
        "the MDS to see that its store is old",
        () -> playground.kurve("cluster", "status").out().contains("METASTORE_BEHIND"));
    String findings = playground.kurve("recover", "--accept-loss").ok().out();
    Shell.await(up).ok();
    // Its host may not have heard yet that it lost it.
    var _ = playground.kurve("volume", "detach", "demo", "--force");
    playground.kurve("volume", "attach", "demo").ok();
    return findings;
  }

  private static void awaitTime(Instant end) throws Exception {
    Deadline.await("its time", () -> Instant.now().isAfter(end));
  }

  /** Over two chunks; what an earlier run wrote would pass for a write that was lost. */
  private void writeAnew() throws Exception {
    Shell.run(Fio.wipe(playground.device(), "32m")).ok();
    Shell.run(Fio.verify(playground.device(), "32m", "--bs=16k")).ok();
  }

  private void verifyWritten() throws Exception {
    Shell.run(Fio.verify(playground.device(), "32m", "--bs=16k", "--verify_only")).ok();
  }
}
