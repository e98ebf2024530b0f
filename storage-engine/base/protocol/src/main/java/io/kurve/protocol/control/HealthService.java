package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.protocol.v1.health.HealthCheckRequest;
import io.kurve.protocol.v1.health.HealthCheckResponse;
import io.kurve.protocol.v1.health.HealthCheckResponse.ServingStatus;
import io.kurve.protocol.v1.health.HealthGrpc;
import java.util.List;
import java.util.function.BooleanSupplier;

/** gRPC's standard health check. It needs no key, and reveals no more than {@code /readyz}. */
final class HealthService extends HealthGrpc.HealthImplBase {
  private final List<String> services;
  private final BooleanSupplier ready;

  HealthService(List<ServerServiceDefinition> served, BooleanSupplier ready) {
    this.services = served.stream().map(one -> one.getServiceDescriptor().getName()).toList();
    this.ready = ready;
  }

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
    if (!request.getService().isEmpty() && !services.contains(request.getService())) {
      out.onError(
          Status.NOT_FOUND
              .withDescription(
                  "this server has no such service — omit the name, or use one of " + services)
              .asRuntimeException());
      return;
    }
    ServingStatus status = ready.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    out.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
    out.onCompleted();
  }
}
