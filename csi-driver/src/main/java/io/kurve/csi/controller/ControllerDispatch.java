package io.kurve.csi.controller;

import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.SharedParameters;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerExpandVolumeResponse;
import io.kurve.csi.v1.ControllerGetCapabilitiesRequest;
import io.kurve.csi.v1.ControllerGetCapabilitiesResponse;
import io.kurve.csi.v1.ControllerGetVolumeRequest;
import io.kurve.csi.v1.ControllerGetVolumeResponse;
import io.kurve.csi.v1.ControllerGrpc;
import io.kurve.csi.v1.ControllerModifyVolumeRequest;
import io.kurve.csi.v1.ControllerModifyVolumeResponse;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeResponse;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeResponse;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateSnapshotResponse;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.DeleteSnapshotRequest;
import io.kurve.csi.v1.DeleteSnapshotResponse;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.DeleteVolumeResponse;
import io.kurve.csi.v1.GetCapacityRequest;
import io.kurve.csi.v1.GetCapacityResponse;
import io.kurve.csi.v1.GetSnapshotRequest;
import io.kurve.csi.v1.GetSnapshotResponse;
import io.kurve.csi.v1.ListSnapshotsRequest;
import io.kurve.csi.v1.ListSnapshotsResponse;
import io.kurve.csi.v1.ListVolumesRequest;
import io.kurve.csi.v1.ListVolumesResponse;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesRequest;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesResponse;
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
  public void controllerGetCapabilities(
      ControllerGetCapabilitiesRequest request,
      StreamObserver<ControllerGetCapabilitiesResponse> out) {
    block.controllerGetCapabilities(request, out);
  }

  @Override
  public void createVolume(CreateVolumeRequest request, StreamObserver<CreateVolumeResponse> out) {
    boolean meant =
        SharedParameters.areMeant(request.getParametersMap(), request.getCapabilitiesList());
    (meant ? shared : block).createVolume(request, out);
  }

  @Override
  public void getCapacity(GetCapacityRequest request, StreamObserver<GetCapacityResponse> out) {
    boolean meant = SharedParameters.areMeant(request.getParametersMap(), List.of());
    (meant ? shared : block).getCapacity(request, out);
  }

  @Override
  public void deleteVolume(DeleteVolumeRequest request, StreamObserver<DeleteVolumeResponse> out) {
    of(request.getHandle()).deleteVolume(request, out);
  }

  @Override
  public void controllerPublishVolume(
      ControllerPublishVolumeRequest request, StreamObserver<ControllerPublishVolumeResponse> out) {
    of(request.getHandle()).controllerPublishVolume(request, out);
  }

  @Override
  public void controllerUnpublishVolume(
      ControllerUnpublishVolumeRequest request,
      StreamObserver<ControllerUnpublishVolumeResponse> out) {
    of(request.getHandle()).controllerUnpublishVolume(request, out);
  }

  @Override
  public void validateVolumeCapabilities(
      ValidateVolumeCapabilitiesRequest request,
      StreamObserver<ValidateVolumeCapabilitiesResponse> out) {
    of(request.getHandle()).validateVolumeCapabilities(request, out);
  }

  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> out) {
    of(request.getHandle()).controllerGetVolume(request, out);
  }

  @Override
  public void controllerModifyVolume(
      ControllerModifyVolumeRequest request, StreamObserver<ControllerModifyVolumeResponse> out) {
    of(request.getHandle()).controllerModifyVolume(request, out);
  }

  @Override
  public void controllerExpandVolume(
      ControllerExpandVolumeRequest request, StreamObserver<ControllerExpandVolumeResponse> out) {
    of(request.getHandle()).controllerExpandVolume(request, out);
  }

  @Override
  public void listVolumes(ListVolumesRequest request, StreamObserver<ListVolumesResponse> out) {
    Calls.answer(out, () -> page(request));
  }

  @Override
  public void createSnapshot(
      CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> out) {
    Calls.answer(out, () -> snapshots.create(request));
  }

  @Override
  public void deleteSnapshot(
      DeleteSnapshotRequest request, StreamObserver<DeleteSnapshotResponse> out) {
    Calls.answer(out, () -> snapshots.delete(request));
  }

  @Override
  public void getSnapshot(GetSnapshotRequest request, StreamObserver<GetSnapshotResponse> out) {
    Calls.answer(out, () -> snapshots.get(request));
  }

  @Override
  public void listSnapshots(
      ListSnapshotsRequest request, StreamObserver<ListSnapshotsResponse> out) {
    Calls.answer(out, () -> snapshots.list(request));
  }

  private ListVolumesResponse page(ListVolumesRequest request) throws IOException {
    Paging paging =
        Paging.of(
            request.getToken(),
            request.getMostEntries(),
            token -> StorageHandle.parse(token).isPresent());
    List<ListVolumesResponse.Entry> all = new ArrayList<>();
    for (Cluster cluster : clusters.all()) {
      all.addAll(ControllerService.entries(cluster));
      all.addAll(SharedController.entries(cluster));
    }
    Paging.Slice<ListVolumesResponse.Entry> slice =
        paging.slice(all, entry -> entry.getVolume().getHandle());
    return ListVolumesResponse.newBuilder()
        .addAllEntries(slice.entries())
        .setNextToken(slice.nextToken())
        .build();
  }
}
