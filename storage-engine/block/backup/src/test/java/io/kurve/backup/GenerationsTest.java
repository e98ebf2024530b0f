package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Chains of incremental backups: their content, and the bytes that they upload and keep. */
final class GenerationsTest {
  private static final long BLOCK = Geometry.BLOCK_BYTES;
  private static final String INDEX = ".*/000\\.i\\..*";

  private final Rig rig = new Rig();
  private final Random random = new Random(1);

  private static long[] blocks(long count) {
    return LongStream.range(0, count).map(block -> block * BLOCK).toArray();
  }

  /** The test's data compresses very well, so this adds all that was read to what was uploaded. */
  private long cost(String name, long... offsets) {
    rig.cluster.readBytes.set(0);
    long uploaded = rig.backUp(name, offsets).totals().orElseThrow().uploadedBytes();
    return uploaded + rig.cluster.readBytes.get();
  }

  private long[] randomPages(long bytes, long volumeBytes) {
    return random
        .longs(bytes / (2 * BLOCK), 0, volumeBytes / (2 * BLOCK))
        .flatMap(page -> LongStream.of(2 * page * BLOCK, (2 * page + 1) * BLOCK))
        .toArray();
  }

  @Test
  @Tag("long")
  void twentyMibOfScatteredPagesInAGibUploadAtMost22Mib() {
    rig.packing = Packing.STANDARD;
    rig.key = Rig.KEY;
    rig.backUp("full", blocks(GIB / BLOCK));
    int objects = rig.keys(".*").size();

    assertThat(cost("next", randomPages(20 * MIB, GIB))).isBetween(19 * MIB, 22 * MIB);
    assertThat(rig.keys(".*")).hasSizeLessThanOrEqualTo(objects + 12);
    rig.assertRestores("next");
  }

  /** 20 per mille is 20 MiB of each GiB. */
  @ParameterizedTest
  @ValueSource(ints = {1, 20, 50, 200})
  @Tag("long")
  void aHundredBackupsUploadAtMostThreeTimesTheChanges(int perMille) {
    rig.packing = Packing.STANDARD;
    rig.backUp("full", blocks(32 * MIB / BLOCK));
    long changeBytes = 32 * MIB * perMille / 1000;
    long total = 0;
    for (int number = 1; number <= 100; number++) {
      total += cost("n" + number, randomPages(changeBytes, 32 * MIB));
    }

    assertThat(total).isLessThanOrEqualTo(3 * 100 * changeBytes);
    rig.assertRestores("n50", "n100");
  }

  @Test
  void smallChangesUploadEarlierLargeOnesOnlyOnceMore() {
    rig.packing = Packing.STANDARD;
    long written = 0;
    for (int number = 0; number < 40; number++) {
      long count = Map.of(14, 200, 15, 100).getOrDefault(number, 1);
      rig.backUp(
          "n" + number,
          LongStream.range(written, written + count).map(block -> block * BLOCK).toArray());
      written += count;
    }

    assertThat(rig.cluster.readBytes.get()).isLessThanOrEqualTo(2 * written * BLOCK);
    rig.assertRestores("n39");
  }

  @Test
  void d4RandomBackupsRestoreAndStayWithinTheirBounds() {
    runRandomBackups(new Packing(8, 4), 60);
  }

  @Test
  @Tag("long")
  void d4FiveHundredRandomBackupsRestoreAndStayWithinTheirBounds() {
    rig.key = Rig.KEY;
    rig.threads = Thread.ofVirtual()::start;
    runRandomBackups(new Packing(8, Packing.STANDARD.maxGenerations()), 500);
  }

  private void runRandomBackups(Packing packing, int count) {
    rig.packing = packing;
    List<String> kept = new ArrayList<>();
    for (int number = 0; number < count; number++) {
      String name = "n" + number;
      randomBlocks(random.nextInt(15) == 0 ? 200 : 2).forEach(offset -> rig.volume.set(offset, 0));
      Backup backup = rig.backUp(name, randomBlocks(1 << random.nextInt(7)).toArray());
      if (kept.size() == 3) {
        assertThat(rig.delete(rig.bucket, kept.remove(random.nextInt(3))).warnings()).isEmpty();
      }
      kept.add(name);

      rig.assertRestores(kept.getFirst(), name);
      assertWithinBounds();
      assertThat(backup.totals().orElseThrow().dataBytes())
          .isEqualTo(
              MIB * rig.volume.blocks.keySet().stream().map(at -> at / MIB).distinct().count());
    }
    rig.assertSoundAndCollectable();
  }

  /** On both sides of a segment's end. */
  private LongStream randomBlocks(int count) {
    return random.longs(count, -80, 80).map(step -> GIB + step * 5 * BLOCK);
  }

  private void assertWithinBounds() {
    Repository repository = rig.repository(rig.bucket);
    Catalog catalog = new Catalog(repository);
    VolumeObjects objects = new VolumeObjects(repository, "db");
    Place upper = Place.ROOT.child(0);
    Reference newest =
        catalog.readManifest(catalog.entries().getLast()).root().get(0).orElseThrow();
    objects
        .readTable(upper, newest)
        .slots()
        .forEach((slot, reference) -> {
          Place segment = upper.child(slot);
          GenerationTable table = (GenerationTable) objects.readSegment(segment, reference);
          List<Overlay> overlays =
              Overlay.read(objects, new Payload(rig.key), repository.workers(), table);
          long dataBytes =
              BLOCK * rig.volume.blocks.subMap(segment.offset(), segment.offset() + GIB).size();

          assertThat(table.generations())
              .as("the generations")
              .hasSizeLessThanOrEqualTo(rig.packing.maxGenerations());
          assertThat(overlays.stream().map(Overlay::generation).toList())
              .isEqualTo(table.generations());
          assertThat(overlays.stream().mapToLong(Overlay::packedBytes).sum())
              .as("the packed bytes")
              .isLessThanOrEqualTo(2 * dataBytes);
        });
  }

  @Test
  void discardsAndPacksOfZerosHideOlderDataAlsoAfterAMerge() {
    rig.packing = new Packing(8, 2);
    rig.backUp("a", blocks(8));
    rig.volume.set(0, 0);
    rig.volume.blocks.put(BLOCK, 0L);
    rig.backUp("b");
    assertThat(rig.keys(DATA)).hasSize(1);
    rig.backUp("c", 2 * BLOCK);

    for (String name : List.of("b", "c")) {
      assertThat(rig.restore(Rig.named(name)).blocks).hasSize(6).doesNotContainKeys(0L, BLOCK);
    }
  }

  @Test
  void d3ASweepKeepsTheSharedPacksAndIndexesOfDeletedBackups() {
    rig.backUp("a", 0, BLOCK);
    rig.backUp("b", BLOCK);
    rig.backUp("c", BLOCK);

    rig.delete(rig.bucket, "a");
    rig.delete(rig.bucket, "b");

    assertThat(rig.keys(DATA)).as("the shared packs").hasSize(2);
    assertThat(rig.keys(INDEX)).hasSize(2);
    rig.assertRestores("c");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void d3NoGenerationBuildsOnAMissingOrAlteredIndex(boolean missing) {
    rig.backUp("a", 0, BLOCK);
    String index = rig.keys(INDEX).getFirst();
    if (missing) {
      await(rig.bucket.delete(index));
    } else {
      rig.put(index, new byte[9]);
    }

    rig.backUp("b", missing ? GIB : MIB);

    assertThat(rig.warnings).singleElement().asString().contains(index);
    rig.assertRestores("b");
  }

  @Test
  void d5ARunWithAnotherParentAdoptsOnlyPacksOfTheSameBlocks() {
    int request = 0;
    for (boolean killed = true; killed; request++) {
      Rig run = new Rig();
      run.packing = new Packing(2, 16);
      run.backUp("a", blocks(6));
      run.snapshot("b", 0, 2 * BLOCK, 4 * BLOCK, 5 * BLOCK);
      FaultyBucket dying = run.view().killedAt(request);
      killed = Rig.isKilled(() -> run.create(dying, "b"));
      run.cluster.drop("a");
      FaultyBucket resuming = run.view();

      run.create(resuming, "b");

      if (dying.requests("PUT" + DATA).size() == 2) {
        assertThat(resuming.requests("PUT" + DATA)).hasSizeLessThanOrEqualTo(2);
      }
      run.assertSoundAndCollectable();
    }
    assertThat(request).isGreaterThan(10);
  }

  @Test
  void bothSnapshotsMayBeDeletedDuringTheUpload() {
    rig.backUp("a", 0, GIB);
    rig.snapshot("b", BLOCK, GIB + BLOCK);

    rig.create(
        rig.view().at("PUT" + DATA, () -> List.of("a", "b").forEach(rig.cluster::drop)), "b");

    rig.assertRestores("b");
  }
}
