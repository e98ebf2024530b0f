package io.kurve.csi.node;

import io.grpc.stub.StreamObserver;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Driver;
import io.kurve.csi.v1.Introduction;
import io.kurve.csi.v1.Reception;
import io.kurve.csi.v1.RegistrationGrpc;
import io.kurve.csi.v1.Unsaid;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Introduces the plug-in to the kubelet, which calls when it sees the socket. */
public final class KubeletRegistration extends RegistrationGrpc.RegistrationImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(KubeletRegistration.class);

  private final Path driverSocket;
  private volatile Optional<String> notRegistered =
      Optional.of(
          "the kubelet has not called yet — if this lasts, set the chart value csi.kubeletDir to the kubelet's --root-dir");

  public KubeletRegistration(Path driverSocket) {
    this.driverSocket = driverSocket;
  }

  /** Empty when the kubelet has taken it. */
  public Optional<String> notRegistered() {
    return notRegistered;
  }

  @Override
  public void getInfo(Unsaid request, StreamObserver<Introduction> out) {
    Calls.answer(
        out,
        () ->
            Introduction.newBuilder()
                .setKind("CSIPlugin")
                .setName(Driver.NAME)
                .setSocket(driverSocket.toString())
                .addVersions("1.0.0")
                .build());
  }

  /** The kubelet tries again by itself after a refusal. */
  @Override
  public void notifyRegistrationStatus(Reception reception, StreamObserver<Unsaid> out) {
    notRegistered =
        reception.getAccepted()
            ? Optional.empty()
            : Optional.of("the kubelet refused the registration: " + reception.getWhyNot());
    LOG.info("{}", notRegistered.orElse("the kubelet has registered this plug-in"));
    Calls.answer(out, Unsaid::getDefaultInstance);
  }
}
