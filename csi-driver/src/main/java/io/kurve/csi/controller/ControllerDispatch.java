package io.kurve.csi.controller;

import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.SharedParameters;
import io.kurve.csi.v1.CallFeatures;
import io.kurve.csi.v1.ControllerGrpc;
import io.kurve.csi.v1.Creation;
import io.kurve.csi.v1.Empty;
import io.kurve.csi.v1.Expanded;
import io.kurve.csi.v1.Expansion;
import io.kurve.csi.v1.OneSnapshot;
import io.kurve.csi.v1.OneVolume;
import io.kurve.csi.v1.Page;
import io.kurve.csi.v1.PageWanted;
import io.kurve.csi.v1.Published;
import io.kurve.csi.v1.Publishing;
import io.kurve.csi.v1.Room;
import io.kurve.csi.v1.RoomWanted;
import io.kurve.csi.v1.SnapshotCreation;
import io.kurve.csi.v1.SnapshotEntry;
import io.kurve.csi.v1.SnapshotPage;
import io.kurve.csi.v1.SnapshotQuery;
import io.kurve.csi.v1.Unpublishing;
import io.kurve.csi.v1.Validation;
import io.kurve.csi.v1.Verdict;
import io.kurve.csi.v1.VolumeEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Hands each call to the controller of block volumes, of shared file systems or of snapshots. */
public final class ControllerDispatch extends ControllerGrpc.ControllerImplBase {

  private final Clusters clusters;
  private final ControllerService block;
  private final SharedController shared;
  private final SnapshotController snapshots;

  public ControllerDispatch(Clusters clusters, int volumesPerNode) {
    this.clusters = clusters;
    this.block = new ControllerService(clusters, volumesPerNode);
    this.shared = new SharedController(clusters);
    this.snapshots = new SnapshotController(clusters);
  }

  private ControllerGrpc.ControllerImplBase of(String handle) {
    return FileSystemHandle.parse(handle).isPresent() ? shared : block;
  }

  @Override
  public void controllerGetCapabilities(Empty request, StreamObserver<CallFeatures> out) {
    block.controllerGetCapabilities(request, out);
  }

  @Override
  public void createVolume(Creation request, StreamObserver<VolumeEntry> out) {
    boolean meant =
        SharedParameters.areMeant(request.getParametersMap(), request.getCapabilitiesList());
    (meant ? shared : block).createVolume(request, out);
  }

  @Override
  public void getCapacity(RoomWanted request, StreamObserver<Room> out) {
    boolean meant = SharedParameters.areMeant(request.getParametersMap(), List.of());
    (meant ? shared : block).getCapacity(request, out);
  }

  @Override
  public void deleteVolume(OneVolume request, StreamObserver<Empty> out) {
    of(request.getHandle()).deleteVolume(request, out);
  }

  @Override
  public void controllerPublishVolume(Publishing request, StreamObserver<Published> out) {
    of(request.getHandle()).controllerPublishVolume(request, out);
  }

  @Override
  public void controllerUnpublishVolume(Unpublishing request, StreamObserver<Empty> out) {
    of(request.getHandle()).controllerUnpublishVolume(request, out);
  }

  @Override
  public void validateVolumeCapabilities(Validation request, StreamObserver<Verdict> out) {
    of(request.getHandle()).validateVolumeCapabilities(request, out);
  }

  @Override
  public void controllerGetVolume(OneVolume request, StreamObserver<VolumeEntry> out) {
    of(request.getHandle()).controllerGetVolume(request, out);
  }

  @Override
  public void controllerExpandVolume(Expansion request, StreamObserver<Expanded> out) {
    of(request.getHandle()).controllerExpandVolume(request, out);
  }

  @Override
  public void listVolumes(PageWanted request, StreamObserver<Page> out) {
    Calls.answer(out, () -> page(request));
  }

  @Override
  public void createSnapshot(SnapshotCreation request, StreamObserver<SnapshotEntry> out) {
    Calls.answer(out, () -> snapshots.create(request));
  }

  @Override
  public void deleteSnapshot(OneSnapshot request, StreamObserver<Empty> out) {
    Calls.answer(out, () -> snapshots.delete(request));
  }

  @Override
  public void getSnapshot(OneSnapshot request, StreamObserver<SnapshotEntry> out) {
    Calls.answer(out, () -> snapshots.get(request));
  }

  @Override
  public void listSnapshots(SnapshotQuery request, StreamObserver<SnapshotPage> out) {
    Calls.answer(out, () -> snapshots.list(request));
  }

  private Page page(PageWanted request) throws IOException {
    Paging paging =
        Paging.of(
            request.getToken(),
            request.getMostEntries(),
            token ->
                VolumeHandle.parse(token).isPresent() || FileSystemHandle.parse(token).isPresent());
    List<VolumeEntry> all = new ArrayList<>();
    for (Cluster cluster : clusters.all()) {
      all.addAll(ControllerService.entries(cluster));
      all.addAll(SharedController.entries(cluster));
    }
    Paging.Slice<VolumeEntry> slice = paging.slice(all, entry -> entry.getVolume().getHandle());
    return Page.newBuilder().addAllEntries(slice.entries()).setNextToken(slice.nextToken()).build();
  }
}
