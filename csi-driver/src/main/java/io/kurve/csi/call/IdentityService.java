package io.kurve.csi.call;

import io.grpc.stub.StreamObserver;
import io.kurve.core.Release;
import io.kurve.csi.v1.DriverFeatures;
import io.kurve.csi.v1.DriverName;
import io.kurve.csi.v1.Empty;
import io.kurve.csi.v1.Flag;
import io.kurve.csi.v1.IdentityGrpc;
import io.kurve.csi.v1.Readiness;

/** Who this driver is. */
public final class IdentityService extends IdentityGrpc.IdentityImplBase {

  private static final int CONTROLLER_SERVICE = 1;
  private static final int VOLUME_ACCESSIBILITY_CONSTRAINTS = 2;
  private static final int GROUP_CONTROLLER_SERVICE = 3;
  private static final int ONLINE_EXPANSION = 1;

  @Override
  public void getPluginInfo(Empty request, StreamObserver<DriverName> out) {
    Calls.answer(
        out,
        () -> DriverName.newBuilder().setName(Driver.NAME).setVersion(Release.VERSION).build());
  }

  @Override
  public void getPluginCapabilities(Empty request, StreamObserver<DriverFeatures> out) {
    DriverFeatures.Builder all = DriverFeatures.newBuilder();
    all.addFeaturesBuilder().getServiceBuilder().setNumber(CONTROLLER_SERVICE);
    all.addFeaturesBuilder().getServiceBuilder().setNumber(VOLUME_ACCESSIBILITY_CONSTRAINTS);
    all.addFeaturesBuilder().getServiceBuilder().setNumber(GROUP_CONTROLLER_SERVICE);
    all.addFeaturesBuilder().getExpansionBuilder().setNumber(ONLINE_EXPANSION);
    Calls.answer(out, all::build);
  }

  /** Ready whatever the clusters do: starting it anew would help none of them. */
  @Override
  public void probe(Empty request, StreamObserver<Readiness> out) {
    Calls.answer(
        out, () -> Readiness.newBuilder().setReady(Flag.newBuilder().setValue(true)).build());
  }
}
