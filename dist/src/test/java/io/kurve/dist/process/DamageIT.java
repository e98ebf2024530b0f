package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.dist.process.Shell.Result;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Bits flip on the disks. */
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class DamageIT {
  private static final int BLOCK_BYTES = 4096;
  private static final String MARKER = "a block that is nowhere else 5d1f9c";
  private static final List<String> CHUNKSERVERS =
      List.of("chunkserver-1", "chunkserver-2", "chunkserver-3");

  @TempDir Path folder = Path.of("");

  @Test
  void aFlippedBitIsRepairedAndOnAllReplicasItIsAnErrorNeverWrongBytes(TestPlayground playground)
      throws Exception {
    playground.upAgain();
    playground.awaitWhole();
    playground.json("volume", "create", "damaged", "--size", "16MiB");
    byte[] block = MARKER.repeat(200).getBytes(StandardCharsets.US_ASCII);
    byte[] content = Arrays.copyOf(block, BLOCK_BYTES);
    Path file = Files.write(folder.resolve("block"), content);
    String device = playground.json("volume", "attach", "damaged").get("device").asText();
    Deadline.await(
        "the damaged replica serves a read",
        () -> readsFromDamagedLeader(playground, device, file));

    for (String chunkserver : CHUNKSERVERS) {
      flip(playground, chunkserver, MARKER);
    }
    Result failed =
        Shell.run(
            "dd", "if=" + device, "of=/dev/null", "bs=4k", "skip=5", "count=1", "iflag=direct");
    assertThat(failed.exit()).isNotZero();
    assertThat(failed.err()).contains("Input/output error");
    assertThat(read(device, 4)).isEqualTo(new byte[BLOCK_BYTES]);

    // Later tests check these stores, possibly before the volume's slots are freed.
    Shell.run("dd", "if=/dev/zero", "of=" + device, "bs=4k", "seek=5", "count=1", "oflag=direct")
        .ok();
    playground.json("volume", "detach", "damaged");
    playground.json("volume", "delete", "damaged");
  }

  @Test
  @Tag("long")
  void aScrubRepairsEveryReplicaWithoutAReadAndNamesWhatIsLost(TestPlayground playground)
      throws Exception {
    playground.upAgain();
    playground.awaitWhole();
    playground.json("volume", "create", "scrubbed", "--size", "16MiB");
    String marker = "a block that only the scrub reads 7e20";
    byte[] content =
        Arrays.copyOf(marker.repeat(200).getBytes(StandardCharsets.US_ASCII), BLOCK_BYTES);
    Path file = Files.write(folder.resolve("block"), content);
    String device = playground.json("volume", "attach", "scrubbed").get("device").asText();
    Shell.run("dd", "if=" + file, "of=" + device, "bs=4k", "seek=5", "oflag=direct").ok();
    // The comparisons of this pass also make the followers apply the write.
    assertThat(scrub(playground).get("problems")).isEmpty();

    flip(playground, "chunkserver-1", marker);
    flip(playground, "chunkserver-2", marker);
    JsonNode repaired = scrub(playground);

    assertThat(repaired.get("disks").findValuesAsText("repaired_blocks"))
        .containsExactlyInAnyOrder("1", "1", "0");
    assertThat(repaired.get("disks").findValuesAsText("skipped_comparisons")).containsOnly("0");
    JsonNode status = playground.json("cluster", "status");
    assertThat(status.get("health").asText()).isEqualTo("ok");
    assertThat(status.get("notices").findValuesAsText("code"))
        .containsExactly("BLOCKS_REPAIRED", "BLOCKS_REPAIRED");
    assertThat(playground.metric("mds-1", "kurve_scrub_repaired_blocks", "")).isEqualTo(2);

    for (String chunkserver : CHUNKSERVERS) {
      flip(playground, chunkserver, marker);
    }
    scrub(playground);
    assertThat(playground.kurve("cluster", "status").ok().out())
        .contains(
            "degraded", "BLOCKS_LOST", "scrubbed (in the 16 MiB from offset 0", "from a backup");

    Shell.run("dd", "if=" + file, "of=" + device, "bs=4k", "seek=5", "oflag=direct").ok();
    assertThat(scrub(playground).get("problems")).isEmpty();
    playground.json("volume", "detach", "scrubbed");
    playground.json("volume", "delete", "scrubbed");
  }

  /** Returns false if the balancer has moved the leadership away before the read. */
  private boolean readsFromDamagedLeader(TestPlayground playground, String device, Path file)
      throws Exception {
    String leader = leaderOfWrite(playground, device, file);
    double repairs = repairs(playground, leader);
    flip(playground, leader, MARKER);
    assertThat(read(device, 5)).isEqualTo(Files.readAllBytes(file));
    if (repairs(playground, leader) == repairs
        && !leaderOfWrite(playground, device, file).equals(leader)) {
      return false;
    }
    assertThat(repairs(playground, leader)).isEqualTo(repairs + 1);
    assertThat(playground.log(leader))
        .containsPattern(leader + ": block 5 of .*chunk-[0-9]+.* is repaired from a peer");
    return true;
  }

  /** Writes block 5, which also undoes its damage. */
  private static String leaderOfWrite(TestPlayground playground, String device, Path file)
      throws Exception {
    Map<String, Double> before = new TreeMap<>();
    for (String chunkserver : CHUNKSERVERS) {
      before.put(chunkserver, writes(playground, chunkserver));
    }
    Shell.run("dd", "if=" + file, "of=" + device, "bs=4k", "seek=5", "oflag=direct").ok();

    String leader = "";
    for (Map.Entry<String, Double> chunkserver : before.entrySet()) {
      if (writes(playground, chunkserver.getKey()) > chunkserver.getValue()) {
        leader = chunkserver.getKey();
      }
    }
    return leader;
  }

  private static JsonNode scrub(TestPlayground playground) throws Exception {
    playground.json("scrub", "start");
    Deadline.await(
        "the scrub has ended",
        () -> !playground.json("scrub", "status").get("running").asBoolean());
    return playground.json("scrub", "status");
  }

  private static double repairs(TestPlayground playground, String chunkserver) throws Exception {
    return playground.metric(chunkserver, "kurve_chunkserver_repaired_blocks_total", "disk=\"");
  }

  private static double writes(TestPlayground playground, String chunkserver) throws Exception {
    return playground.metric(
        chunkserver, "kurve_chunkserver_replies_total", "operation=\"write\",outcome=\"done\"");
  }

  private byte[] read(String device, int block) throws Exception {
    Path copy = folder.resolve("copy");
    Shell.run(
            "dd", "if=" + device, "of=" + copy, "bs=4k", "skip=" + block, "count=1", "iflag=direct")
        .ok();
    return Files.readAllBytes(copy);
  }

  /** In the slot: the log, which has the block too, lies before all slots. */
  private static void flip(TestPlayground playground, String chunkserver, String marker)
      throws Exception {
    Path disk = playground.directory().resolve(chunkserver).resolve("disk");
    long offset = lastMarker(disk, marker);
    try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "rw")) {
      file.seek(offset + marker.length() - 1);
      int value = file.readUnsignedByte();
      file.seek(offset + marker.length() - 1);
      file.write(value ^ 4);
    }
  }

  /** Blocks begin with it. */
  private static long lastMarker(Path disk, String marker) throws Exception {
    try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "r")) {
      byte[] begin = new byte[marker.length()];
      for (long offset = file.length() - BLOCK_BYTES; offset >= 0; offset -= BLOCK_BYTES) {
        file.seek(offset);
        file.readFully(begin);
        if (marker.equals(new String(begin, StandardCharsets.US_ASCII))) {
          return offset;
        }
      }
    }
    throw new AssertionError("the block is not in " + disk);
  }
}
