package io.kurve.fsprotocol.net;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.CertificateRole;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.GetSlice;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.fsprotocol.v1.PutSlice;
import io.kurve.protocol.data.CallHandler;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Rights;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes the calls that reach a metaserver, and bounds those in progress. */
public final class MetaserverEndpoint implements CallHandler {
  private static final Logger log = LoggerFactory.getLogger(MetaserverEndpoint.class);

  /** The file systems of a metaserver. Methods throw NOT_LEADER for any other file system. */
  public interface Served {
    FileMetadata metadata(long fileSystem);

    SliceStore slices(long fileSystem);
  }

  private final Served served;
  private final Optional<PublishedFileSystems> forNodes;

  // Each kind has a budget of its own, so that puts that wait for space never stop a deletion.
  private final CallBudget fileCalls = new CallBudget();
  private final CallBudget watches = new CallBudget();
  private final CallBudget puts = new CallBudget();
  private final CallBudget gets = new CallBudget();

  public MetaserverEndpoint(Served served) {
    this(served, Optional.empty());
  }

  private MetaserverEndpoint(Served served, Optional<PublishedFileSystems> forNodes) {
    this.served = served;
    this.forNodes = forNodes;
  }

  /** An endpoint that serves node certificates only the file systems that are published. */
  public static MetaserverEndpoint publishedOnly(Served served, LongSupplier nanoTime) {
    return new MetaserverEndpoint(served, Optional.of(new PublishedFileSystems(served, nanoTime)));
  }

  @Override
  public CompletionStage<List<ByteBuffer>> handle(Peer caller, ByteBuffer message) {
    return CompletableFuture.completedStage(message)
        .thenApply(MetaserverEndpoint::parse)
        .thenCompose(request -> dispatch(caller, request))
        .exceptionally(MetaserverEndpoint::failed)
        .thenApply(reply -> SliceMessages.encode(reply).asReadOnlyByteBufferList());
  }

  private CompletionStage<MetaserverReply> dispatch(Peer caller, MetaserverRequest request) {
    requireRight(caller, request);
    long fileSystem = request.getFileSystem();
    return switch (request.getRequestCase()) {
      case FILE ->
          (request.getFile().hasWatch() ? watches : fileCalls)
              .run(
                  fileSystem,
                  request.getSerializedSize(),
                  () ->
                      admit(caller, request)
                          .thenCompose(_ -> served.metadata(fileSystem).call(request.getFile()))
                          .thenApply(reply -> MetaserverReply.newBuilder().setFile(reply).build()));
      case PUT_SLICE -> {
        PutSlice put = request.getPutSlice();
        requireInSlice(0, put.getContent().size());
        yield puts.run(
            fileSystem,
            put.getContent().size(),
            () ->
                admit(caller, request)
                    .thenCompose(_ ->
                        served
                            .slices(fileSystem)
                            .put(put.getSlice(), put.getContent().asReadOnlyByteBuffer()))
                    .thenApply(_ -> MetaserverReply.getDefaultInstance()));
      }
      case GET_SLICE -> {
        GetSlice get = request.getGetSlice();
        requireInSlice(get.getOffset(), get.getLength());
        yield gets.run(
            fileSystem,
            get.getLength(),
            () ->
                admit(caller, request)
                    .thenCompose(_ ->
                        served
                            .slices(fileSystem)
                            .get(get.getSlice(), get.getOffset(), get.getLength()))
                    .thenApply(content ->
                        MetaserverReply.newBuilder()
                            .setContent(UnsafeByteOperations.unsafeWrap(content))
                            .build()));
      }
      case REQUEST_NOT_SET ->
          throw new KurveException(
              ErrorCode.UNSUPPORTED,
              "the metaserver does not know this request",
              "upgrade the metaserver");
    };
  }

  /** An operation that this release does not know passes, and is answered as unsupported. */
  private static void requireRight(Peer caller, MetaserverRequest request) {
    FieldDescriptor operation =
        request.hasFile()
            ? FileRequest.getDescriptor()
                .findFieldByNumber(request.getFile().getOperationCase().getNumber())
            : MetaserverRequest.getDescriptor()
                .findFieldByNumber(request.getRequestCase().getNumber());
    if (operation == null) {
      return;
    }
    String call = Rights.metaserverCall(operation.getName());
    if (!Rights.allows(caller, call)) {
      throw Rights.refusal(caller, call);
    }
  }

  /** A node may always list the publications, so that it can say why a mount fails. */
  private CompletionStage<Void> admit(Peer caller, MetaserverRequest request) {
    return forNodes
        .filter(_ -> caller.certificate().equals(Optional.of(CertificateRole.NODE)))
        .filter(_ -> !request.getFile().hasListSessions())
        .map(published -> published.require(request.getFileSystem()))
        .orElseGet(() -> CompletableFuture.completedStage(null));
  }

  private static void requireInSlice(int offset, int length) {
    if (offset < 0 || length < 0 || length > FileLimits.BLOCK_BYTES - offset) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          length + " bytes at offset " + offset + " do not fit into a slice",
          "run the same release of Kurve on both sides");
    }
  }

  private static MetaserverReply failed(Throwable thrown) {
    KurveException failure = CallFailures.of(thrown);
    if (failure.code() == ErrorCode.INTERNAL) {
      log.error("a call has failed", thrown);
    }
    return CallFailures.reply(failure);
  }

  private static MetaserverRequest parse(ByteBuffer message) {
    try {
      // The message belongs to this handler, so a slice's bytes need no copy.
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(message).newCodedInput();
      in.enableAliasing(true);
      return MetaserverRequest.parser().parseFrom(in);
    } catch (InvalidProtocolBufferException unreadable) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the request is unreadable",
          "run the same release of Kurve on both sides",
          unreadable);
    }
  }
}
