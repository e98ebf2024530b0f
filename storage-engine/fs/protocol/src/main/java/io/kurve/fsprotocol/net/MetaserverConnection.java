package io.kurve.fsprotocol.net;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.GetSlice;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.protocol.data.DataClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One file system, wherever it is served. A call is repeated until a metaserver answers it, the MDS
 * no longer knows the file system, or the connection is closed.
 */
public final class MetaserverConnection implements FileMetadata, SliceStore, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MetaserverConnection.class);

  /** Ends the wait for a metaserver that answers pings but has lost its volumes. */
  private static final Duration ATTEMPT_TIME = Duration.ofSeconds(15);

  /** A check reads the whole file system, and would start again with each attempt. */
  private static final Duration CHECK_TIME = Duration.ofDays(1);

  /** An MDS that is down takes much longer to fail, and the last address is usually still right. */
  private static final long MAX_RELOCATION_MILLIS = 1000;

  private static final long FIRST_BACK_OFF_MILLIS = 10;
  private static final long LONGEST_BACK_OFF_MILLIS = 500;

  private final long fileSystem;
  private final Sender metadata;
  private final Sender slices;
  private final Supplier<CompletionStage<HostAndPort>> locate;
  private final Consumer<MetaserverConnection> onClose;
  private final Set<CompletableFuture<MetaserverReply>> waiting = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean reachable = new AtomicBoolean(true);
  private volatile boolean closed;
  private @Nullable CompletableFuture<HostAndPort> location;
  private @Nullable HostAndPort lastAddress;

  MetaserverConnection(
      long fileSystem,
      DataClient metadata,
      DataClient slices,
      Supplier<CompletionStage<HostAndPort>> locate,
      Consumer<MetaserverConnection> onClose) {
    this.fileSystem = fileSystem;
    this.metadata = metadata::call;
    this.slices = slices::transfer;
    this.locate = locate;
    this.onClose = onClose;
  }

  @Override
  public CompletionStage<FileReply> call(FileRequest request) {
    return send(metadata, MetaserverRequest.newBuilder().setFile(request), attemptTime(request))
        .thenApply(MetaserverReply::getFile);
  }

  private static Duration attemptTime(FileRequest request) {
    return switch (request.getOperationCase()) {
      case CHECK, CHECK_DATA -> CHECK_TIME;
      // So that the mount finds a successor, which waits only 5 s for its tail.
      case WATCH, REPORT_TAIL -> FileLimits.LEASE_TIME;
      default -> ATTEMPT_TIME;
    };
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    ByteString request =
        SliceMessages.encode(
            fileSystem, slice, UnsafeByteOperations.unsafeWrap(content.duplicate()));
    return send(slices, request, ATTEMPT_TIME).thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    GetSlice.Builder get =
        GetSlice.newBuilder().setSlice(slice).setOffset(offset).setLength(length);
    return send(slices, MetaserverRequest.newBuilder().setGetSlice(get), ATTEMPT_TIME)
        .thenApply(reply -> reply.getContent().asReadOnlyByteBuffer().slice());
  }

  /**
   * Fails the waiting calls and all later ones with UNAVAILABLE. FENCED would tell a mount that its
   * pending data can never be committed.
   */
  @Override
  public void close() {
    closed = true;
    waiting.forEach(this::abandon);
    onClose.accept(this);
  }

  private void abandon(CompletableFuture<MetaserverReply> result) {
    result.completeExceptionally(
        new KurveException(
            ErrorCode.UNAVAILABLE,
            "the connection to file system " + fileSystem + " is closed",
            "mount the file system again"));
  }

  private CompletionStage<MetaserverReply> send(
      Sender sender, MetaserverRequest.Builder request, Duration attemptTime) {
    return send(sender, request.setFileSystem(fileSystem).build().toByteString(), attemptTime);
  }

  private CompletionStage<MetaserverReply> send(
      Sender sender, ByteString request, Duration attemptTime) {
    CompletableFuture<MetaserverReply> result = new CompletableFuture<>();
    waiting.add(result);
    if (closed) {
      abandon(result);
    }
    attempt(new Pending(sender, request, attemptTime, result), FIRST_BACK_OFF_MILLIS);
    return result.whenComplete((_, _) -> waiting.remove(result));
  }

  private interface Sender {
    CompletionStage<ByteBuffer> send(
        HostAndPort address, List<ByteBuffer> request, Duration timeout);
  }

  private record Pending(
      Sender sender,
      ByteString request,
      Duration attemptTime,
      CompletableFuture<MetaserverReply> result) {}

  private void attempt(Pending call, long backOffMillis) {
    if (call.result().isDone()) {
      return;
    }
    CompletableFuture<HostAndPort> used = location();
    var _ =
        used.thenCompose(address ->
                call.sender()
                    .send(address, call.request().asReadOnlyByteBufferList(), call.attemptTime()))
            .thenApply(MetaserverConnection::parse)
            .thenAccept(reply -> {
              if (reply.hasFailure()) {
                KurveException failure = CallFailures.exception(reply.getFailure());
                if (mayPass(failure)) {
                  throw failure;
                }
                call.result().completeExceptionally(failure);
                return;
              }
              if (!reachable.getAndSet(true)) {
                log.info("file system {} answers again", fileSystem);
              }
              call.result().complete(reply);
            })
            .exceptionally(thrown -> {
              retry(call, used, CallFailures.of(thrown), backOffMillis);
              return null;
            });
  }

  private static boolean mayPass(KurveException failure) {
    return EnumSet.of(
            ErrorCode.NOT_LEADER,
            ErrorCode.OVERLOAD,
            ErrorCode.UNAVAILABLE,
            ErrorCode.UNKNOWN_OUTCOME)
        .contains(failure.code());
  }

  /** A failure of the MDS or of the network; even REFUSED may only mean an outdated address. */
  private void retry(
      Pending call,
      CompletableFuture<HostAndPort> used,
      KurveException failure,
      long backOffMillis) {
    if (failure.code() != ErrorCode.OVERLOAD || used.isCompletedExceptionally()) {
      forget(used);
    }
    if (failure.code() == ErrorCode.NOT_FOUND) {
      call.result().completeExceptionally(failure);
      return;
    }
    if (failure.code() != ErrorCode.OVERLOAD && !closed && reachable.getAndSet(false)) {
      log.warn("waiting for the metaserver of file system {}: {}", fileSystem, failure.oneLine());
    }
    long jittered = backOffMillis / 2 + ThreadLocalRandom.current().nextLong(backOffMillis);
    CompletableFuture.delayedExecutor(jittered, TimeUnit.MILLISECONDS)
        .execute(() -> attempt(call, Math.min(2 * backOffMillis, LONGEST_BACK_OFF_MILLIS)));
  }

  /** All waiting calls share one question to the MDS. */
  private synchronized CompletableFuture<HostAndPort> location() {
    if (location == null) {
      location = locate.get().handle(this::located).toCompletableFuture();
      if (lastAddress != null) {
        // On a copy, so that a late answer still corrects the last address.
        location =
            location
                .copy()
                .completeOnTimeout(lastAddress, MAX_RELOCATION_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
    return location;
  }

  /** While the MDS is down, the metaserver that it named last is the one to try. */
  private synchronized HostAndPort located(
      @Nullable HostAndPort address, @Nullable Throwable thrown) {
    if (thrown == null) {
      lastAddress = address;
    } else if (lastAddress == null || CallFailures.of(thrown).code() == ErrorCode.NOT_FOUND) {
      throw CallFailures.of(thrown);
    }
    return Objects.requireNonNull(lastAddress);
  }

  @SuppressWarnings("ReferenceEquality") // Another call may have replaced the location already.
  private synchronized void forget(CompletableFuture<HostAndPort> used) {
    if (location == used) {
      location = null;
    }
  }

  /**
   * A slice's content shares the reply's buffer, which is never reused. Metadata is copied, because
   * one cached name would keep a whole listing on the heap.
   */
  static MetaserverReply parse(ByteBuffer reply) {
    try {
      ByteString bytes = UnsafeByteOperations.unsafeWrap(reply);
      int field = WireFormat.getTagFieldNumber(bytes.newCodedInput().readTag());
      CodedInputStream input = bytes.newCodedInput();
      input.enableAliasing(field == MetaserverReply.CONTENT_FIELD_NUMBER);
      return MetaserverReply.parseFrom(input);
    } catch (IOException unreadable) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "a metaserver's reply is unreadable",
          "run the same release of Kurve on both sides",
          unreadable);
    }
  }
}
