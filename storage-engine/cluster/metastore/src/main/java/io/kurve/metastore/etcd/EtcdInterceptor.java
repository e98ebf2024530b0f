package io.kurve.metastore.etcd;

import io.etcd.jetcd.Constants;
import io.etcd.jetcd.api.WatchGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Sets what jetcd has no option for: a deadline on every call but a watch, the threads that
 * callbacks run on, and no automatic resumption of a watch.
 */
final class EtcdInterceptor implements ClientInterceptor {
  private final Duration callTimeout;
  private final Executor callbacks;

  EtcdInterceptor(Duration callTimeout, Executor callbacks) {
    this.callTimeout = callTimeout;
    this.callbacks = callbacks;
  }

  @Override
  public <A, B> ClientCall<A, B> interceptCall(
      MethodDescriptor<A, B> method, CallOptions given, Channel next) {
    CallOptions options = given.withExecutor(callbacks);
    if (WatchGrpc.SERVICE_NAME.equals(method.getServiceName())) {
      return new UnresumedWatch<>(next.newCall(method, options));
    }
    return new WaitingForLeader<>(next.newCall(method, options.withDeadlineAfter(callTimeout)));
  }

  /**
   * jetcd asks etcd to refuse a keep-alive while etcd has no leader. Without that header the call
   * waits out a short election, so the election does not cost the MDS its lease.
   */
  private static final class WaitingForLeader<A, B> extends SimpleForwardingClientCall<A, B> {
    WaitingForLeader(ClientCall<A, B> call) {
      super(call);
    }

    @Override
    public void start(Listener<B> listener, Metadata headers) {
      headers.discardAll(Constants.REQUIRE_LEADER_KEY);
      super.start(listener, headers);
    }
  }

  /**
   * Reports every end of a watch stream as ABORTED, with the real status as the cause. jetcd does
   * not resume after that code. It would resume from the revision at which etcd confirmed the
   * watch, and so skip older events that had not arrived yet.
   */
  private static final class UnresumedWatch<A, B> extends SimpleForwardingClientCall<A, B> {
    UnresumedWatch(ClientCall<A, B> call) {
      super(call);
    }

    @Override
    public void start(Listener<B> listener, Metadata headers) {
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
              Exception cause = status.asRuntimeException();
              super.onClose(
                  Status.ABORTED.withDescription(cause.getMessage()).withCause(cause), trailers);
            }
          },
          headers);
    }

    /**
     * jetcd only half-closes the stream of a watch that etcd has canceled, and then forgets the
     * stream. etcd keeps a half-closed stream open.
     */
    @Override
    public void halfClose() {
      cancel("the watch has ended", null);
    }
  }
}
