package io.kurve.protocol.control;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.kurve.protocol.convert.TlsMessages;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.TlsInspectionGrpc;
import io.kurve.protocol.v1.TlsList;
import io.kurve.protocol.v1.TlsReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists this server's TLS state and those of its {@link Reporter}s, which send theirs in a header.
 * An entry ends with its connection, as in {@link VersionService}.
 */
final class TlsReports extends ServerTransportFilter implements ServerInterceptor {
  static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("kurve-tls-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final Logger LOG = LoggerFactory.getLogger(TlsReports.class);

  /** A program may open volumes under several host names. The others count as plain clients. */
  private static final int MAX_NAMES_PER_CONNECTION = 64;

  private static final int MAX_NAME_LENGTH = 1024;

  private static final Attributes.Key<Connection> CONNECTION = Attributes.Key.create("kurve-tls");
  private static final Rpc<TlsReports, Nothing, TlsList> LIST =
      Rpc.of(
          TlsInspectionGrpc.getListTlsMethod(),
          (service, _) -> CompletableFuture.completedStage(service.list()),
          list -> list,
          list -> list);

  private record Received(TlsList.Caller caller, long atNanos) {}

  private final Identity self;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  TlsReports(Identity self) {
    this.self = self;
  }

  ServerServiceDefinition bind() {
    return Rpc.bind(TlsInspectionGrpc.getServiceDescriptor(), this, List.of(LIST));
  }

  private TlsList list() {
    TlsList.Builder list = TlsList.newBuilder();
    self.tlsState().map(TlsMessages::report).ifPresent(list::setReport);
    long now = System.nanoTime();
    for (Connection connection : connections) {
      for (Received received : connection.latest.values()) {
        long ageMillis = TimeUnit.NANOSECONDS.toMillis(Math.max(0, now - received.atNanos()));
        list.addCallers(received.caller().toBuilder().setAgeMillis(ageMillis));
      }
    }
    return list.build();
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
    byte[] report = headers.get(HEADER);
    return new SimpleForwardingServerCallListener<A>(next.startCall(call, headers)) {
      @Override
      public void onMessage(A request) {
        Reporter.of(request).ifPresent(reporter -> connection.record(reporter, report));
        super.onMessage(request);
      }
    };
  }

  private static final class Connection {
    private final Map<Reporter, Received> latest = new ConcurrentHashMap<>();

    synchronized void record(Reporter reporter, byte @Nullable [] report) {
      if (reporter.name().length() > MAX_NAME_LENGTH
          || (latest.size() >= MAX_NAMES_PER_CONNECTION && !latest.containsKey(reporter))) {
        return;
      }
      TlsList.Caller.Builder caller =
          TlsList.Caller.newBuilder()
              .setRole(reporter.role())
              .setName(reporter.name())
              .setEncrypted(ServerSession.certificateOfCaller().isPresent());
      try {
        if (report != null) {
          caller.setReport(TlsReport.parseFrom(report));
        }
      } catch (InvalidProtocolBufferException unreadable) {
        LOG.warn("ignoring the unreadable TLS report of {}: {}", reporter, unreadable.toString());
      }
      latest.put(reporter, new Received(caller.build(), System.nanoTime()));
    }
  }
}
