package io.kurve.protocol.control;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.kurve.core.Release;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.VersionList;
import io.kurve.protocol.v1.VersionsGrpc;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists this server's version and those of the servers that report to it. A report names its
 * sender, and a header has the version. An entry ends with its connection, so a replaced process
 * disappears at once (ADR 148).
 */
final class VersionService extends ServerTransportFilter implements ServerInterceptor {
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of("kurve-version", Metadata.ASCII_STRING_MARSHALLER);

  /** The version of all releases that lack the header and this service. */
  static final String UNREPORTED = "0.1.0";

  private static final Attributes.Key<Connection> CONNECTION =
      Attributes.Key.create("kurve-caller");

  private static final Rpc<VersionService, Nothing, VersionList> LIST =
      Rpc.of(
          VersionsGrpc.getListVersionsMethod(),
          (service, _) -> CompletableFuture.completedStage(service.list()),
          list -> list,
          list -> list);

  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  ServerServiceDefinition bind() {
    return Rpc.bind(VersionsGrpc.getServiceDescriptor(), this, List.of(LIST));
  }

  private VersionList list() {
    return VersionList.newBuilder()
        .setVersion(Release.VERSION)
        .addAllCallers(connections.stream().flatMap(open -> open.caller.stream()).toList())
        .build();
  }

  @Override
  public Attributes transportReady(Attributes attributes) {
    Connection connection = new Connection();
    connections.add(connection);
    return attributes.toBuilder().set(CONNECTION, connection).build();
  }

  @Override
  public void transportTerminated(@Nullable Attributes attributes) {
    Connection connection = attributes == null ? null : attributes.get(CONNECTION);
    if (connection != null) {
      connections.remove(connection);
    }
  }

  @Override
  public <A, B> ServerCall.Listener<A> interceptCall(
      ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
    Connection connection = Objects.requireNonNull(call.getAttributes().get(CONNECTION));
    String version = Optional.ofNullable(headers.get(HEADER)).orElse(UNREPORTED);
    return new SimpleForwardingServerCallListener<A>(next.startCall(call, headers)) {
      @Override
      public void onMessage(A request) {
        connection.observe(request, version);
        super.onMessage(request);
      }
    };
  }

  private static final class Connection {
    private volatile Optional<VersionList.Server> caller = Optional.empty();

    void observe(Object request, String version) {
      Reporter.of(request)
          .filter(Reporter::isServer)
          .ifPresent(server -> identify(server.role(), server.name(), version));
    }

    private void identify(String role, String name, String version) {
      caller =
          Optional.of(
              VersionList.Server.newBuilder()
                  .setRole(role)
                  .setName(name)
                  .setVersion(version)
                  .build());
    }
  }
}
