package io.kurve.protocol.control;

import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.kurve.core.Release;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.VersionList;
import io.kurve.protocol.v1.VersionsGrpc;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists this server's version and those of the servers that report to it. A report names its
 * sender, and a header has the version.
 */
final class VersionService {
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of("kurve-version", Metadata.ASCII_STRING_MARSHALLER);

  /** The version of all releases that lack the header and this service. */
  static final String UNREPORTED = "0.1.0";

  private static final Rpc<VersionService, Nothing, VersionList> LIST =
      Rpc.of(
          VersionsGrpc.getListVersionsMethod(),
          (service, _) -> CompletableFuture.completedStage(service.list()),
          list -> list,
          list -> list);

  private final CallerTable<Connection> callers = new CallerTable<>(Connection::new);

  ServerServiceDefinition bind() {
    return Rpc.bind(VersionsGrpc.getServiceDescriptor(), this, List.of(LIST));
  }

  private VersionList list() {
    return VersionList.newBuilder()
        .setVersion(Release.VERSION)
        .setSupportsBatches(true)
        .addAllCallers(callers.entries().stream().flatMap(open -> open.caller.stream()).toList())
        .build();
  }

  CallerTable<?> callers() {
    return callers;
  }

  private static final class Connection implements CallerTable.Entry {
    private volatile Optional<VersionList.Server> caller = Optional.empty();

    @Override
    public void record(Reporter reporter, Metadata headers) {
      if (reporter.isServer()) {
        identify(
            reporter.role(),
            reporter.name(),
            Objects.requireNonNullElse(headers.get(HEADER), UNREPORTED));
      }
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
