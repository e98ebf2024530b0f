package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A user of a {@link TestCluster} who writes texts to chunks, takes snapshots and reads them. */
final class SnapshotUser {
  private final TestCluster cluster;

  SnapshotUser(TestCluster cluster) {
    this.cluster = cluster;
  }

  Snapshots service() {
    return cluster.mds.services().snapshots();
  }

  VolumeAdmin volumes() {
    return cluster.mds.services().volumes();
  }

  String requestId() {
    return "request-" + ++cluster.requests;
  }

  CompletionStage<List<Snapshot>> startSnapshot(Volume volume, String name) {
    return service().createSnapshots(requestId(), List.of(volume.id()), name, false);
  }

  Snapshot snapshot(Volume volume, String name) {
    return cluster.await(startSnapshot(volume, name)).getFirst();
  }

  List<String> snapshotNames() {
    return cluster.await(service().listSnapshots(Optional.empty())).stream()
        .map(Snapshot::fullName)
        .toList();
  }

  static NewClone cloneOf(Snapshot snapshot, String name) {
    return cloneOf(new Source.OfSnapshot(snapshot.id()), name);
  }

  static NewClone cloneOf(Source source, String name) {
    return new NewClone(name, source, Optional.empty(), Optional.empty(), Optional.empty());
  }

  Volume clone(Snapshot snapshot, String name) {
    return cluster.await(service().cloneVolume(requestId(), cloneOf(snapshot, name)));
  }

  Volume clone(Volume volume, String name) {
    return cluster.await(
        service().cloneVolume(requestId(), cloneOf(new Source.OfVolume(volume.id()), name)));
  }

  Volume rollBack(Snapshot snapshot) {
    return cluster.await(service().rollback(requestId(), snapshot.id()));
  }

  Volume reader(Snapshot snapshot) {
    return cluster.await(service().createReader(requestId(), snapshot.id()));
  }

  Optional<CloneOrigin> originOf(Volume volume) {
    return cluster.await(service().originOf(volume.id()));
  }

  void delete(Snapshot snapshot) {
    cluster.await(service().deleteSnapshot(snapshot.id()));
  }

  void destroy(Volume volume) {
    cluster.await(volumes().delete(volume.id(), Optional.of(Duration.ZERO)));
  }

  List<String> volumeNames() {
    return cluster.await(volumes().list()).stream().map(use -> use.volume().name()).toList();
  }

  /** Creates a volume and writes the text to each of the chunks. */
  Volume volume(String name, long bytes, String text, long... chunks) {
    Volume volume = cluster.create(name, bytes);
    write(name, text, chunks);
    return volume;
  }

  void write(String volume, String text, long... chunks) {
    Opened opened = cluster.open(volume, "writer");
    for (long chunk : chunks) {
      assertThat(write(opened, chunk, text)).as("the write is not held").isTrue();
    }
    cluster.await(cluster.mds.services().metadata().close("writer", opened.attachment()));
  }

  /** False if the copyset holds the volume's writes. */
  boolean write(Opened opened, long chunk, String text) {
    SegmentMap map = segment(opened, chunk, true).orElseThrow();
    FakeCopyset copyset = copyset(map, chunk);
    assertThat(copyset.admits(map.volume(), opened.attachment())).isTrue();
    if (copyset.layers.isHeld(map.volume(), cluster.loop.nanoTime())) {
      return false;
    }
    copyset.layers.write(map.volume(), chunk, text);
    copyset.chunks.add(
        new ChunkAddress(
            map.volume(), chunk, map.chunk((int) (chunk % Geometry.CHUNKS_PER_SEGMENT))));
    return true;
  }

  List<String> read(String volume, long... chunks) {
    Opened opened = cluster.open(volume, "reader");
    List<String> texts =
        Arrays.stream(chunks)
            .mapToObj(chunk ->
                segment(opened, chunk, false)
                    .map(map -> copyset(map, chunk).layers.read(map.volume(), chunk))
                    .orElse(FakeLayers.ZEROS))
            .toList();
    cluster.await(cluster.mds.services().metadata().close("reader", opened.attachment()));
    return texts;
  }

  List<String> read(Snapshot snapshot, long... chunks) {
    Volume reader = reader(snapshot);
    List<String> texts = read(reader.name(), chunks);
    destroy(reader);
    return texts;
  }

  Optional<SegmentMap> segment(Opened opened, long chunk, boolean allocate) {
    return cluster
        .await(
            cluster
                .mds
                .services()
                .metadata()
                .segment(
                    opened.volume().id(),
                    opened.attachment(),
                    chunk / Geometry.CHUNKS_PER_SEGMENT,
                    allocate))
        .segment();
  }

  FakeCopyset copyset(SegmentMap map, long chunk) {
    return cluster.chunkservers.copyset(
        map.copysets().get((int) (chunk % Geometry.CHUNKS_PER_SEGMENT)));
  }

  /** What the copysets know of the volume; one element if they agree. */
  Set<Lineage> lineages(VolumeId volume) {
    return cluster.chunkservers.copysets.values().stream()
        .flatMap(copyset -> copyset.layers.lineage(volume).stream())
        .collect(Collectors.toSet());
  }

  /** How many records the metadata store has under {@code kurve/KIND/}. */
  long records(String kind) {
    return cluster.store.contents().stream()
        .filter(entry -> entry.key().startsWith("kurve/" + kind + "/"))
        .count();
  }

  /** Waits until neither the metadata store nor a copyset has anything of any volume. */
  void awaitEmptyCluster() {
    cluster.until(() ->
        Stream.of("volume", "segment", "attachments", "provision", "snapshot", "clone", "rollbacks")
            .allMatch(kind -> records(kind) == 0));
    assertThat(cluster.chunkservers.copysets.values())
        .allSatisfy(copyset -> assertThat(copyset.layers.lineages()).isEmpty());
  }
}
