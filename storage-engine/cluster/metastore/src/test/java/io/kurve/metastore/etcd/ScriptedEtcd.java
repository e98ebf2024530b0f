package io.kurve.metastore.etcd;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.CompactionResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.HostAndPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** An etcd member on loopback that counts requests and fails at the moment a test chooses. */
final class ScriptedEtcd implements AutoCloseable {
  final AtomicInteger transactions = new AtomicInteger();
  final AtomicInteger logins = new AtomicInteger();

  /** The answer to every compaction, and to every read. */
  volatile Status compactions = Status.OK;

  volatile Status reads = Status.OK;

  private final Queue<Consumer<StreamObserver<TxnResponse>>> script = new ConcurrentLinkedQueue<>();
  private final BlockingQueue<WatchStream> watches = new LinkedBlockingQueue<>();
  private final Server server;

  record WatchStream(
      long startRevision,
      StreamObserver<WatchResponse> responses,
      CompletableFuture<Throwable> canceledByClient) {}

  ScriptedEtcd() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new Transactions())
            .addService(new Logins())
            .addService(new Watches())
            .build()
            .start();
  }

  HostAndPort address() {
    return new HostAndPort("127.0.0.1", server.getPort());
  }

  /** A transaction for which nothing is scripted succeeds. */
  void failNextTransaction(Status status) {
    script.add(response -> response.onError(status.asRuntimeException()));
  }

  void ignoreNextTransaction() {
    script.add(_ -> {});
  }

  WatchStream nextWatch() throws InterruptedException {
    WatchStream stream = watches.poll(60, TimeUnit.SECONDS);
    if (stream == null) {
      throw new AssertionError("no watch was opened");
    }
    return stream;
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  @Override
  public void close() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  private final class Transactions extends KVGrpc.KVImplBase {
    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> response) {
      answer(compactions, CompactionResponse.getDefaultInstance(), response);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
      answer(reads, RangeResponse.getDefaultInstance(), response);
    }

    private static <T> void answer(Status status, T value, StreamObserver<T> response) {
      if (status.isOk()) {
        response.onNext(value);
        response.onCompleted();
      } else {
        response.onError(status.asRuntimeException());
      }
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> response) {
      int number = transactions.incrementAndGet();
      Consumer<StreamObserver<TxnResponse>> scripted = script.poll();
      if (scripted != null) {
        scripted.accept(response);
        return;
      }
      response.onNext(
          TxnResponse.newBuilder().setHeader(header(number)).setSucceeded(true).build());
      response.onCompleted();
    }
  }

  private final class Logins extends AuthGrpc.AuthImplBase {
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> response) {
      response.onNext(
          AuthenticateResponse.newBuilder().setToken("token-" + logins.incrementAndGet()).build());
      response.onCompleted();
    }
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      CompletableFuture<Throwable> canceledByClient = new CompletableFuture<>();
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          watches.add(
              new WatchStream(
                  request.getCreateRequest().getStartRevision(), responses, canceledByClient));
        }

        @Override
        public void onError(Throwable cause) {
          canceledByClient.complete(cause);
        }

        @Override
        public void onCompleted() {}
      };
    }
  }
}
