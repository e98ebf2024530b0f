package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.Geometry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The snapshots and clones in one copyset, as {@link Lineage} and {@link SnapshotStep} specify
 * them. A chunk holds one text for each epoch in which it was written.
 */
final class FakeLayers {
  static final String ZEROS = "zeros";

  /** What a read returns if it needs a snapshot that the copyset does not have. */
  static final String GARBAGE = "garbage";

  private final Map<VolumeId, Layers> volumes = new TreeMap<>();

  private static final class Layers {
    long epoch = 1;
    final TreeSet<Long> snapshots = new TreeSet<>();
    Optional<Origin> origin = Optional.empty();
    final Map<Long, TreeMap<Long, String>> chunks = new TreeMap<>();
    long heldSnapshot;
    long heldUntilNanos;
    long releasedSnapshot;
  }

  FakeLayers copy() {
    FakeLayers copy = new FakeLayers();
    volumes.forEach((id, layers) -> {
      Layers same = copy.learn(lineage(id).orElseThrow());
      layers.chunks.forEach((index, texts) -> same.chunks.put(index, new TreeMap<>(texts)));
    });
    return copy;
  }

  void tell(Lineage lineage) {
    Layers _ = learn(lineage);
  }

  private Layers learn(Lineage lineage) {
    Layers layers =
        volumes.computeIfAbsent(
            lineage.volume(),
            _ -> {
              Layers first = new Layers();
              first.origin = lineage.origin();
              return first;
            });
    lineage.snapshots().stream()
        .filter(snapshot -> snapshot >= layers.epoch)
        .forEach(layers.snapshots::add);
    layers.epoch = Math.max(layers.epoch, lineage.epoch());
    return layers;
  }

  boolean apply(Lineage lineage, SnapshotStep step, long nowNanos) {
    long epochBefore = lineage(lineage.volume()).map(Lineage::epoch).orElse(1L);
    Layers layers = learn(lineage);
    switch (step) {
      case SnapshotStep.Cut(long snapshot) -> {
        assertThat(lineage.snapshots()).contains(snapshot);
        assertThat(lineage.epoch()).isEqualTo(snapshot + 1);
        if (epochBefore <= snapshot) {
          layers.heldSnapshot = snapshot;
          layers.heldUntilNanos = nowNanos + SnapshotStep.LONGEST_HOLD.toNanos();
        }
      }
      case SnapshotStep.Release(long snapshot) -> {
        if (layers.heldSnapshot == snapshot && isHeld(lineage.volume(), nowNanos)) {
          layers.heldSnapshot = 0;
          layers.releasedSnapshot = snapshot;
        }
        return layers.releasedSnapshot == snapshot;
      }
      case SnapshotStep.Drop(long snapshot) -> {
        assertThat(lineage.snapshots()).doesNotContain(snapshot);
        assertThat(lineage.epoch()).isGreaterThan(snapshot);
        layers.snapshots.remove(snapshot);
        if (layers.heldSnapshot == snapshot) {
          layers.heldSnapshot = 0;
        }
      }
      case SnapshotStep.Flatten(ChunkAddress chunk) -> {
        String inherited = inherited(layers, chunk.index());
        if (!inherited.equals(ZEROS)) {
          layers.chunks.computeIfAbsent(chunk.index(), _ -> new TreeMap<>()).put(0L, inherited);
        }
      }
      case SnapshotStep.DropOrigin _ -> {
        if (!layers
            .chunks
            .keySet()
            .containsAll(layers.origin.map(this::written).orElse(List.of()))) {
          return false;
        }
        layers.origin = Optional.empty();
      }
    }
    return true;
  }

  boolean isHeld(VolumeId volume, long nowNanos) {
    Layers layers = volumes.get(volume);
    return layers != null && layers.heldSnapshot != 0 && nowNanos < layers.heldUntilNanos;
  }

  void endHolds() {
    volumes.values().forEach(layers -> layers.heldSnapshot = 0);
  }

  void write(VolumeId volume, long chunk, String text) {
    Layers layers = Objects.requireNonNull(volumes.get(volume));
    layers.chunks.computeIfAbsent(chunk, _ -> new TreeMap<>()).put(layers.epoch, text);
  }

  String read(VolumeId volume, long chunk) {
    return read(Objects.requireNonNull(volumes.get(volume)), chunk, Long.MAX_VALUE);
  }

  private String read(Origin snapshot, long chunk) {
    Layers layers = volumes.get(snapshot.volume());
    if (layers == null) {
      return ZEROS;
    }
    return layers.snapshots.contains(snapshot.epoch())
        ? read(layers, chunk, snapshot.epoch())
        : GARBAGE;
  }

  private String read(Layers layers, long chunk, long epoch) {
    Map.Entry<Long, String> own =
        layers.chunks.getOrDefault(chunk, new TreeMap<>()).floorEntry(epoch);
    return own == null ? inherited(layers, chunk) : own.getValue();
  }

  private String inherited(Layers layers, long chunk) {
    return layers.origin.map(origin -> read(origin, chunk)).orElse(ZEROS);
  }

  private List<Long> written(Origin snapshot) {
    return allChunks().filter(chunk -> !read(snapshot, chunk).equals(ZEROS)).toList();
  }

  private Stream<Long> allChunks() {
    return volumes.values().stream()
        .flatMap(layers -> layers.chunks.keySet().stream())
        .distinct()
        .sorted();
  }

  List<ByteRange> changed(Origin snapshot, Optional<Origin> since, long segment) {
    return allChunks()
        .filter(chunk -> chunk / Geometry.CHUNKS_PER_SEGMENT == segment)
        .filter(chunk ->
            !read(snapshot, chunk).equals(since.map(earlier -> read(earlier, chunk)).orElse(ZEROS)))
        .map(chunk -> new ByteRange(chunk * Geometry.CHUNK_BYTES, Geometry.CHUNK_BYTES))
        .toList();
  }

  boolean holds(ChunkAddress chunk) {
    Layers layers = volumes.get(chunk.volume());
    return layers != null && layers.chunks.containsKey(chunk.index());
  }

  void purge(VolumeId volume) {
    volumes.remove(volume);
  }

  Optional<Lineage> lineage(VolumeId volume) {
    return Optional.ofNullable(volumes.get(volume))
        .map(layers ->
            new Lineage(volume, layers.epoch, List.copyOf(layers.snapshots), layers.origin));
  }

  List<Lineage> lineages() {
    return volumes.keySet().stream().flatMap(volume -> lineage(volume).stream()).toList();
  }
}
