package io.kurve.protocol.observability;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kurve.core.telemetry.Span;
import io.kurve.core.telemetry.Tracer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** Gives each served gRPC call a span and a DEBUG line, and its log lines the call's volume. */
public final class CallObserver implements ServerInterceptor {
  /** The header of W3C Trace Context. Servers without traces ignore it. */
  public static final Metadata.Key<String> TRACE_PARENT =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

  private static final Logger LOG = LoggerFactory.getLogger(CallObserver.class);

  private final Tracer tracer;
  private final Predicate<String> startsTrace;
  private final Function<Object, Optional<String>> volumeOf;

  /**
   * @param startsTrace given a method's full name, whether it is traced although its caller is not
   * @param volumeOf given a request, the name or the handle of its volume
   */
  public CallObserver(
      Tracer tracer, Predicate<String> startsTrace, Function<Object, Optional<String>> volumeOf) {
    this.tracer = tracer;
    this.startsTrace = startsTrace;
    this.volumeOf = volumeOf;
  }

  @Override
  public <A, B> ServerCall.Listener<A> interceptCall(
      ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    ObservedCall<A, B> observed = new ObservedCall<>(call, method, spanOf(method, headers));
    return new SimpleForwardingServerCallListener<>(next.startCall(observed, headers)) {
      @Override
      public void onMessage(A request) {
        observed.volume = volumeOf.apply(request);
        observed.volume.ifPresent(volume -> observed.span.tag("kurve.volume", volume));
        super.onMessage(request);
      }

      // gRPC runs a unary method here.
      @Override
      public void onHalfClose() {
        try {
          observed.inContext(super::onHalfClose);
        } catch (RuntimeException e) {
          observed.ended(Status.fromThrowable(e).withDescription(e.toString()));
          throw e;
        }
      }

      @Override
      public void onCancel() {
        observed.ended(Status.CANCELLED);
        super.onCancel();
      }
    };
  }

  private Span spanOf(String method, Metadata headers) {
    if (!tracer.isOn()) {
      return Span.NONE;
    }
    Optional<String> parent = Optional.ofNullable(headers.get(TRACE_PARENT));
    return parent.isPresent() || startsTrace.test(method)
        ? tracer.serve(method, parent)
        : Span.NONE;
  }

  private static final class ObservedCall<A, B> extends SimpleForwardingServerCall<A, B> {
    private final String method;
    private final Span span;
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile Optional<String> volume = Optional.empty();

    ObservedCall(ServerCall<A, B> call, String method, Span span) {
      super(call);
      this.method = method;
      this.span = span;
    }

    void inContext(Runnable work) {
      Runnable traced = span.wrap(work);
      if (volume.isEmpty()) {
        traced.run();
        return;
      }
      try (var _ = MDC.putCloseable("volume", volume.get())) {
        traced.run();
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      ended(status);
      super.close(status, trailers);
    }

    void ended(Status status) {
      if (ended.getAndSet(true)) {
        return;
      }
      if (LOG.isDebugEnabled()) {
        long millis = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
        span.wrap(() -> LOG.debug("{} took {} ms: {}", method, millis, describe(status))).run();
      }
      span.end(status.isOk() ? Optional.empty() : Optional.of(describe(status)));
    }

    private static String describe(Status status) {
      String description = status.getDescription();
      return status.getCode() + (description == null ? "" : ": " + description);
    }
  }
}
