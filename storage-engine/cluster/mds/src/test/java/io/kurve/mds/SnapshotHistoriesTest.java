package io.kurve.mds;

import static io.kurve.mds.FakeLayers.ZEROS;
import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.backup.MetadataCopy;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random writes, snapshots, clones, rollbacks, flattens and deletes, compared with a model. In the
 * end the cluster is recovered from metadata that was exported on the way.
 */
@Tag("slow")
class SnapshotHistoriesTest {
  private static final long[] CHUNKS = {0, 1, 2, 64, 65};
  private static final long SIZE = GIB + 32 * MIB;
  private static final int OPERATIONS = 80;

  private final TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);
  private final Map<Volume, Map<Long, String>> volumes = new LinkedHashMap<>();
  private final Map<Snapshot, Map<Long, String>> snapshots = new LinkedHashMap<>();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void rule48EveryVolumeAndSnapshotSurvivesARecoveryFromAnyEarlierCopy(long seed) {
    cluster.resizeDisks(40_000);
    Random random = new Random(seed);
    int exportAt = random.nextInt(OPERATIONS - 10);
    IntStream.range(0, exportAt).forEach(step -> act(random, "n" + step));
    MetadataCopy copy = cluster.exportMetadata();
    IntStream.range(exportAt, OPERATIONS).forEach(step -> act(random, "n" + step));
    volumes.forEach(
        (volume, texts) -> assertThat(content(volume)).as(volume.name()).isEqualTo(texts));
    snapshots.forEach((snapshot, texts) ->
        assertThat(content(snapshot)).as(snapshot.fullName()).isEqualTo(texts));

    cluster.run(Duration.ofSeconds(1));
    cluster.importMetadata(copy);
    cluster.recoverMetadata();
    cluster.run(Duration.ofSeconds(10));
    Map<VolumeId, Volume> found =
        cluster.await(user.volumes().list()).stream()
            .map(VolumeUse::volume)
            .collect(Collectors.toMap(Volume::id, volume -> volume));
    volumes.forEach((volume, texts) ->
        assertThat(Optional.ofNullable(found.get(volume.id())).map(this::content).orElse(Map.of()))
            .as(volume.name())
            .isEqualTo(texts));
    List<Snapshot> foundSnapshots = cluster.await(user.service().listSnapshots(Optional.empty()));
    assertThat(foundSnapshots.stream().map(this::content).toList())
        .containsAll(snapshots.values().stream().filter(texts -> !texts.isEmpty()).toList());

    foundSnapshots.forEach(user::delete);
    found.values().forEach(user::destroy);
    user.awaitEmptyCluster();
  }

  private void act(Random random, String name) {
    if (volumes.isEmpty()) {
      volumes.put(cluster.create("new-" + name, SIZE), new TreeMap<>());
    }
    Volume volume = pick(random, volumes);
    Map<Long, String> texts = Objects.requireNonNull(volumes.get(volume));
    switch (random.nextInt(snapshots.isEmpty() ? 9 : 14)) {
      case 0, 1, 2, 3 -> {
        long chunk = CHUNKS[random.nextInt(CHUNKS.length)];
        user.write(volume.name(), name, chunk);
        texts.put(chunk, name);
      }
      case 4, 5 -> snapshots.put(user.snapshot(volume, name), new TreeMap<>(texts));
      case 6 -> volumes.put(user.clone(volume, name), new TreeMap<>(texts));
      case 7 -> cluster.await(user.service().flatten(volume.id()));
      case 8 -> {
        user.destroy(volume);
        volumes.remove(volume);
      }
      default -> actOnSnapshot(random, pick(random, snapshots), name);
    }
    cluster.run(Duration.ofMillis(random.nextInt(500)));
  }

  private void actOnSnapshot(Random random, Snapshot snapshot, String name) {
    Map<Long, String> texts = new TreeMap<>(Objects.requireNonNull(snapshots.get(snapshot)));
    switch (random.nextInt(3)) {
      case 0 -> volumes.put(user.clone(snapshot, name), texts);
      case 1 -> {
        if (volumes.keySet().removeIf(volume -> volume.name().equals(snapshot.volumeName()))) {
          volumes.put(user.rollBack(snapshot), texts);
        }
      }
      default -> {
        user.delete(snapshot);
        snapshots.remove(snapshot);
      }
    }
  }

  private static <T> T pick(Random random, Map<T, ?> from) {
    return List.copyOf(from.keySet()).get(random.nextInt(from.size()));
  }

  private Map<Long, String> content(Snapshot snapshot) {
    Volume reader = user.reader(snapshot);
    Map<Long, String> texts = content(reader);
    user.destroy(reader);
    return texts;
  }

  /** The chunks that are not zeros. A recovered volume ends at its last chunk. */
  private Map<Long, String> content(Volume volume) {
    long[] chunks =
        Arrays.stream(CHUNKS)
            .filter(chunk -> chunk * Geometry.CHUNK_BYTES < volume.sizeBytes())
            .toArray();
    List<String> read = user.read(volume.name(), chunks);
    return IntStream.range(0, chunks.length)
        .filter(i -> !read.get(i).equals(ZEROS))
        .boxed()
        .collect(Collectors.toMap(i -> chunks[i], read::get));
  }
}
