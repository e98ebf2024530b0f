package io.kurve.csi.call;

import io.grpc.stub.StreamObserver;
import io.kurve.core.Release;
import io.kurve.csi.v1.BoolValue;
import io.kurve.csi.v1.GetPluginCapabilitiesRequest;
import io.kurve.csi.v1.GetPluginCapabilitiesResponse;
import io.kurve.csi.v1.GetPluginInfoRequest;
import io.kurve.csi.v1.GetPluginInfoResponse;
import io.kurve.csi.v1.IdentityGrpc;
import io.kurve.csi.v1.ProbeRequest;
import io.kurve.csi.v1.ProbeResponse;

/** Who this driver is. */
public final class IdentityService extends IdentityGrpc.IdentityImplBase {

  private static final int CONTROLLER_SERVICE = 1;
  private static final int VOLUME_ACCESSIBILITY_CONSTRAINTS = 2;
  private static final int GROUP_CONTROLLER_SERVICE = 3;
  private static final int ONLINE_EXPANSION = 1;

  @Override
  public void getPluginInfo(
      GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> out) {
    Calls.answer(
        out,
        () ->
            GetPluginInfoResponse.newBuilder()
                .setName(Driver.NAME)
                .setVersion(Release.VERSION)
                .build());
  }

  @Override
  public void getPluginCapabilities(
      GetPluginCapabilitiesRequest request, StreamObserver<GetPluginCapabilitiesResponse> out) {
    GetPluginCapabilitiesResponse.Builder all = GetPluginCapabilitiesResponse.newBuilder();
    all.addFeaturesBuilder().getServiceBuilder().setNumber(CONTROLLER_SERVICE);
    all.addFeaturesBuilder().getServiceBuilder().setNumber(VOLUME_ACCESSIBILITY_CONSTRAINTS);
    all.addFeaturesBuilder().getServiceBuilder().setNumber(GROUP_CONTROLLER_SERVICE);
    all.addFeaturesBuilder().getExpansionBuilder().setNumber(ONLINE_EXPANSION);
    Calls.answer(out, all::build);
  }

  /** Ready whatever the clusters do: starting it anew would help none of them. */
  @Override
  public void probe(ProbeRequest request, StreamObserver<ProbeResponse> out) {
    Calls.answer(
        out,
        () -> ProbeResponse.newBuilder().setReady(BoolValue.newBuilder().setValue(true)).build());
  }
}
