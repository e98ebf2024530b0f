package io.kurve.csi.node;

import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeExpandVolumeResponse;
import io.kurve.csi.v1.NodeGetCapabilitiesRequest;
import io.kurve.csi.v1.NodeGetCapabilitiesResponse;
import io.kurve.csi.v1.NodeGetInfoRequest;
import io.kurve.csi.v1.NodeGetInfoResponse;
import io.kurve.csi.v1.NodeGetVolumeStatsRequest;
import io.kurve.csi.v1.NodeGetVolumeStatsResponse;
import io.kurve.csi.v1.NodeGrpc;
import io.kurve.csi.v1.NodePublishVolumeRequest;
import io.kurve.csi.v1.NodePublishVolumeResponse;
import io.kurve.csi.v1.NodeStageVolumeRequest;
import io.kurve.csi.v1.NodeStageVolumeResponse;
import io.kurve.csi.v1.NodeUnpublishVolumeRequest;
import io.kurve.csi.v1.NodeUnpublishVolumeResponse;
import io.kurve.csi.v1.NodeUnstageVolumeRequest;
import io.kurve.csi.v1.NodeUnstageVolumeResponse;

/** Hands each call to the service of block volumes or of shared file systems, by its handle. */
public final class NodeDispatch extends NodeGrpc.NodeImplBase {

  private final NodeService block;
  private final SharedNode shared;

  public NodeDispatch(NodeService block, SharedNode shared) {
    this.block = block;
    this.shared = shared;
  }

  private NodeGrpc.NodeImplBase of(String handle) {
    return FileSystemHandle.parse(handle).isPresent() ? shared : block;
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> out) {
    block.nodeGetCapabilities(request, out);
  }

  @Override
  public void nodeGetInfo(NodeGetInfoRequest request, StreamObserver<NodeGetInfoResponse> out) {
    block.nodeGetInfo(request, out);
  }

  @Override
  public void nodeStageVolume(
      NodeStageVolumeRequest request, StreamObserver<NodeStageVolumeResponse> out) {
    of(request.getHandle()).nodeStageVolume(request, out);
  }

  @Override
  public void nodeUnstageVolume(
      NodeUnstageVolumeRequest request, StreamObserver<NodeUnstageVolumeResponse> out) {
    of(request.getHandle()).nodeUnstageVolume(request, out);
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> out) {
    of(request.getHandle()).nodePublishVolume(request, out);
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> out) {
    of(request.getHandle()).nodeUnpublishVolume(request, out);
  }

  @Override
  public void nodeExpandVolume(
      NodeExpandVolumeRequest request, StreamObserver<NodeExpandVolumeResponse> out) {
    of(request.getHandle()).nodeExpandVolume(request, out);
  }

  @Override
  public void nodeGetVolumeStats(
      NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> out) {
    of(request.getHandle()).nodeGetVolumeStats(request, out);
  }
}
