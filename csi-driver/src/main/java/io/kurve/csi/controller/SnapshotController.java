package io.kurve.csi.controller;

import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.SnapshotHandle.Kind;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateSnapshotResponse;
import io.kurve.csi.v1.DeleteSnapshotRequest;
import io.kurve.csi.v1.DeleteSnapshotResponse;
import io.kurve.csi.v1.GetSnapshotRequest;
import io.kurve.csi.v1.GetSnapshotResponse;
import io.kurve.csi.v1.ListSnapshotsRequest;
import io.kurve.csi.v1.ListSnapshotsResponse;
import io.kurve.csi.v1.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The controller's calls for single snapshots. A snapshot is ready as soon as it exists. */
final class SnapshotController {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotController.class);

  private final Clusters clusters;
  private final InFlight inFlight = new InFlight();

  SnapshotController(Clusters clusters) {
    this.clusters = clusters;
  }

  CreateSnapshotResponse create(CreateSnapshotRequest request)
      throws IOException, InterruptedException {
    String name = request.getName();
    CsiException.require(!name.isEmpty(), "name");
    StorageHandle volume = SnapshotCalls.source(request.getVolumeHandle());
    boolean sync = SnapshotCalls.wantsSync(request.getParametersMap());
    Cluster cluster = clusters.of(volume);
    Snapshot snapshot =
        inFlight.alone(
            "snapshot " + name,
            () ->
                SnapshotCalls.take(cluster, name, List.of(volume), Kind.SNAPSHOT, sync).getFirst());
    LOG.info("{} is snapshot {}", name, snapshot.getHandle());
    return CreateSnapshotResponse.newBuilder().setSnapshot(withoutGroup(snapshot)).build();
  }

  DeleteSnapshotResponse delete(DeleteSnapshotRequest request) throws IOException {
    CsiException.require(!request.getHandle().isEmpty(), "snapshot id");
    Optional<SnapshotHandle> handle = Kind.SNAPSHOT.parse(request.getHandle());
    if (handle.isPresent()) {
      new SnapshotCatalog(clusters.of(handle.get())).delete(handle.get().id());
      LOG.info("snapshot {} is deleted", handle.get());
    }
    return DeleteSnapshotResponse.getDefaultInstance();
  }

  GetSnapshotResponse get(GetSnapshotRequest request) throws IOException {
    SnapshotHandle handle = SnapshotCalls.snapshot(request.getHandle());
    Cluster cluster = clusters.of(handle);
    Snapshot snapshot =
        new SnapshotCatalog(cluster)
            .find(handle.id())
            .orElseThrow(() -> SnapshotCalls.noSnapshot(request.getHandle()));
    return GetSnapshotResponse.newBuilder().setSnapshot(withoutGroup(snapshot)).build();
  }

  ListSnapshotsResponse list(ListSnapshotsRequest query) throws IOException {
    Paging paging =
        Paging.of(
            query.getToken(),
            query.getMostEntries(),
            token -> Kind.SNAPSHOT.parse(token).isPresent());
    Paging.Slice<Snapshot> slice = paging.slice(matching(query), Snapshot::getHandle);
    return ListSnapshotsResponse.newBuilder()
        .addAllEntries(slice.entries().stream().map(SnapshotController::entry).toList())
        .setNextToken(slice.nextToken())
        .build();
  }

  private List<Snapshot> matching(ListSnapshotsRequest query) throws IOException {
    String handle = query.getHandle();
    if (query.getVolumeHandle().isEmpty()) {
      return handle.isEmpty() ? all() : withHandle(handle);
    }
    return ofVolume(query.getVolumeHandle()).stream()
        .filter(snapshot -> handle.isEmpty() || handle.equals(snapshot.getHandle()))
        .toList();
  }

  private List<Snapshot> all() throws IOException {
    List<Snapshot> all = new ArrayList<>();
    for (Cluster cluster : clusters.all()) {
      all.addAll(new SnapshotCatalog(cluster).all());
    }
    return all;
  }

  private List<Snapshot> withHandle(String text) throws IOException {
    Optional<SnapshotHandle> handle = Kind.SNAPSHOT.parse(text);
    if (handle.isEmpty()) {
      return List.of();
    }
    return new SnapshotCatalog(clusters.of(handle.get())).find(handle.get().id()).stream().toList();
  }

  private List<Snapshot> ofVolume(String text) throws IOException {
    Optional<StorageHandle> handle = StorageHandle.parse(text);
    if (handle.isEmpty()) {
      return List.of();
    }
    return new SnapshotCatalog(clusters.of(handle.get())).of(handle.get());
  }

  /**
   * Omits the group, because the snapshotter never deletes a snapshot that is listed with one.
   * Velero discards a group's objects, and later imports and deletes each member separately.
   */
  private static Snapshot withoutGroup(Snapshot snapshot) {
    return snapshot.toBuilder().clearGroupHandle().build();
  }

  private static ListSnapshotsResponse.Entry entry(Snapshot snapshot) {
    return ListSnapshotsResponse.Entry.newBuilder().setSnapshot(withoutGroup(snapshot)).build();
  }
}
