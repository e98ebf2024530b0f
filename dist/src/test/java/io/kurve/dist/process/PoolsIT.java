package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.admin.ClusterFile;
import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The how-tos on growth, zones and pools, with real servers. */
@Tag("long")
final class PoolsIT {
  private static final String TEXT = "kurve".repeat(1000).substring(904);

  private static JsonNode pool(TestPlayground playground, String name) throws Exception {
    for (JsonNode pool : playground.json("pool", "list").get("pools")) {
      if (pool.get("name").asText().equals(name)) {
        return pool;
      }
    }
    throw new AssertionError("no pool " + name);
  }

  private static void write(Path folder, String volume, long chunk) throws Exception {
    Path block = Files.writeString(folder.resolve("block"), TEXT);
    Shell.run(
            "dd",
            "if=" + block,
            "of=/dev/kurve/" + volume,
            "bs=4k",
            "seek=" + chunk * 4096,
            "conv=notrunc",
            "oflag=direct")
        .ok();
  }

  private static void assertWritten(String volume) throws Exception {
    assertThat(
            Shell.run("dd", "if=/dev/kurve/" + volume, "bs=4k", "count=1", "iflag=direct")
                .ok()
                .out())
        .isEqualTo(TEXT);
  }

  @Test
  void aClusterWithZonesAndPoolsIsUsedGrownAndShrunk(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--size",
            "64MiB",
            "--disk-size",
            "1GiB",
            "--zones",
            "3",
            "--pools",
            "ssd",
            "--grace",
            "20s")) {
      Deadline.await(
          "pool ssd is ready", () -> pool(playground, "ssd").get("health").asText().equals("ok"));
      assertThat(playground.kurve("disk", "list").ok().out())
          .containsPattern("chunkserver-5 .* ssd +zone-2");
      assertThat(playground.kurve("pool", "list").ok().out())
          .containsPattern("ssd +ok +3 +zone \\(3\\)");
      write(folder, "demo", 0);

      useSsd(playground, folder);
      removeSsd(playground);
      grow(playground, folder);

      assertWritten("demo");
    }
  }

  private static void useSsd(TestPlayground playground, Path folder) throws Exception {
    playground.assertRefused(
        3, "pool hdd does not exist", "volume", "create", "db", "--size", "64MiB", "--pool", "hdd");
    playground.json("volume", "create", "db", "--size", "64MiB", "--pool", "ssd");
    playground.json("volume", "attach", "db");
    write(folder, "db", 0);
    Deadline.await(
        "the data is on the pool's disks",
        () -> playground.disk("chunkserver-4").get("used_bytes").asLong() > 0);
    playground.assertRefused(
        2, "which is in pool ssd", "volume", "create", "copy", "--from", "db", "--pool", "default");
    assertThat(
            playground
                .json("fs", "create", "home", "--size", "16MiB", "--pool", "ssd")
                .get("pool")
                .asText())
        .isEqualTo("ssd");

    playground.json("snapshot", "create", "demo@monday");
    try (S3TestServer s3 = S3TestServer.start(folder)) {
      String url = s3.createBucket("data");
      withS3(playground, "backup", "create", "demo@monday", "--s3", url);
      withS3(playground, "backup", "restore", "demo@monday", "copy", "--s3", url, "--pool", "ssd");
    }
    assertThat(playground.kurve("volume", "list").ok().out()).containsPattern("(?m)^copy .* ssd$");
    playground.json("volume", "attach", "copy");
    assertWritten("copy");
  }

  private static void withS3(TestPlayground playground, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("env"));
    S3TestServer.KEYS.forEach((name, value) -> command.add(name + "=" + value));
    command.add(Shell.ROOT.resolve("kurve").toString());
    command.addAll(List.of(arguments));
    command.addAll(List.of("--dir", playground.directory().toString()));
    Shell.run(command.toArray(String[]::new)).ok();
  }

  private static void removeSsd(TestPlayground playground) throws Exception {
    playground.assertRefused(5, "volumes, such as db", "pool", "remove", "ssd");
    for (String volume : List.of("db", "copy")) {
      playground.json("volume", "detach", volume);
      playground.json("volume", "delete", volume);
    }
    playground.json("fs", "delete", "home");
    for (int disk = 4; disk <= 6; disk++) {
      playground.json("disk", "drain", "chunkserver-" + disk);
    }
    Deadline.await(
        "the volumes are purged and the pool is removed",
        () -> playground.kurve("pool", "remove", "ssd").exit() == 0);
    for (int disk = 4; disk <= 6; disk++) {
      String name = "chunkserver-" + disk;
      Deadline.await(
          name + " has removed its replicas", () -> showsAllRemoved(playground.log(name)));
    }
    playground.awaitHealth("ok");
    assertThat(playground.kurve("disk", "list").ok().out()).doesNotContain("ssd");

    assertThat(playground.json("pool", "create", "hdd", "--replicas", "2").get("replicas").asInt())
        .isEqualTo(2);
    playground.json("pool", "remove", "hdd");
  }

  /** The disk has the zone of chunkserver-1, so only that one's replicas may move to it. */
  private static void grow(TestPlayground playground, Path folder) throws Exception {
    playground.json("pool", "set", "default", "--failure-domain", "server");
    assertThat(
            playground
                .json("pool", "set", "default", "--failure-domain", "zone")
                .get("failure_domains")
                .asInt())
        .isEqualTo(3);
    Shell.Running added = addDisk(playground, folder, "new", "--zone", "zone-1");
    try {
      Deadline.await(
          "the disk has joined", () -> pool(playground, "default").get("disks").asInt() == 4);
      Deadline.await(
          "the disk has a replica", () -> playground.disk("new").get("copysets").asInt() > 0);
      assertThat(playground.disk("chunkserver-2").get("copysets").asInt()).isEqualTo(16);
      assertThat(playground.disk("chunkserver-3").get("copysets").asInt()).isEqualTo(16);
    } finally {
      Shell.end(added);
    }
  }

  private static boolean showsAllRemoved(String log) {
    return log.lines().filter(line -> line.matches(".*the replica of .* is removed")).count() >= 16;
  }

  private static void awaitRemovedReplicas(Shell.Running disk) throws Exception {
    Deadline.await(
        "a disk has removed its replicas",
        () -> showsAllRemoved(Files.readString(disk.out()) + Files.readString(disk.err())));
  }

  /** On a server of the same name. */
  private static Shell.Running addDisk(
      TestPlayground playground, Path folder, String name, String option, String value)
      throws Exception {
    ClusterFile cluster = ClusterFile.read(playground.directory().resolve(ClusterFile.NAME));
    String store = folder.resolve(name).toString();
    Shell.kurve(
            "store",
            "format",
            store,
            "--cluster-id",
            cluster.cluster().toString(),
            "--size",
            "512MiB")
        .ok();
    return Shell.start(
        Shell.ROOT.resolve("kurve").toString(),
        "chunkserver",
        "--store",
        store,
        "--cluster-id",
        cluster.cluster().toString(),
        "--key-file",
        cluster.credentials().key().orElseThrow().toString(),
        "--mds",
        playground.process("mds-1").get("address").asText(),
        "--failure-domain",
        name,
        option,
        value,
        "--disk-name",
        name);
  }

  @Test
  void aPoolWithOneReplicaIsDrainedAndRemoved(@TempDir Path folder) throws Exception {
    List<Shell.Running> disks = new ArrayList<>();
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "512MiB")) {
      playground.json("pool", "create", "one", "--replicas", "1");
      disks.add(addDisk(playground, folder, "old", "--pool", "one"));
      Deadline.await(
          "the pool is ready", () -> pool(playground, "one").get("health").asText().equals("ok"));
      playground.json("volume", "create", "db", "--size", "64MiB", "--pool", "one");
      playground.json("volume", "attach", "db");
      write(folder, "db", 0);
      disks.add(addDisk(playground, folder, "new", "--pool", "one"));

      playground.json("disk", "drain", "old");
      awaitRemovedReplicas(disks.getFirst());
      assertWritten("db");

      playground.json("volume", "detach", "db");
      playground.json("volume", "delete", "db");
      playground.json("disk", "drain", "new");
      Deadline.await(
          "the pool is removed", () -> playground.kurve("pool", "remove", "one").exit() == 0);
      awaitRemovedReplicas(disks.getLast());
    } finally {
      for (Shell.Running disk : disks) {
        Shell.end(disk);
      }
    }
  }

  @Test
  void rule55TheWholeCapacityIsWrittenAlthoughTwoCopysetsCannotHoldIt(@TempDir Path folder)
      throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--size",
            "512MiB",
            "--disk-size",
            "512MiB",
            "--disks",
            "4",
            "--copysets",
            "2")) {
      assertThat(pool(playground, "default").get("available_bytes").asLong()).isZero();

      for (long chunk = 0; chunk < 32; chunk++) {
        write(folder, "demo", chunk);
      }

      assertWritten("demo");
      assertThat(pool(playground, "default").get("copysets").asInt()).isGreaterThan(2);
    }
  }
}
