package io.kurve.fsprotocol;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.crypto.Hkdf;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.GetKeys;
import java.util.concurrent.CompletionStage;

/**
 * All the keys that a mount of an encrypted file system gets. Neither opens the file system's
 * volumes (ADR 189).
 *
 * @param slices seals slices in the bucket and in the read cache
 * @param pending seals the write log and the pending slices
 */
public record MountKeys(DataKey slices, DataKey pending) {
  /** Derived from the metadata volume's key, so that its wrapped form suffices for a salvage. */
  public static DataKey pendingKey(DataKey ofMetadataVolume) {
    return new DataKey(Hkdf.derive(ofMetadataVolume.bytes(), "kurve fs 1 pending", DataKey.BYTES));
  }

  /** Completes the namespace's answers to {@code get_keys}, which have only the slice key. */
  public static FileMetadata serve(FileMetadata namespace, DataKey ofMetadataVolume) {
    ByteString pending = ByteString.copyFrom(pendingKey(ofMetadataVolume).bytes());
    return request ->
        request.hasGetKeys()
            ? namespace.call(request).thenApply(reply -> withPendingKey(reply, pending))
            : namespace.call(request);
  }

  private static FileReply withPendingKey(FileReply reply, ByteString key) {
    return reply.hasKeys()
        ? reply.toBuilder().setKeys(reply.getKeys().toBuilder().setPending(key)).build()
        : reply;
  }

  /** Fails with FENCED if the host may not mount the file system. */
  public static CompletionStage<MountKeys> fetch(FileMetadata metaserver, String host) {
    return metaserver
        .call(FileRequest.newBuilder().setGetKeys(GetKeys.newBuilder().setHost(host)).build())
        .thenApply(reply -> of(reply, host));
  }

  private static MountKeys of(FileReply reply, String host) {
    if (reply.getErrno() == Errno.EACCES.number()) {
      throw Publications.notPublishedTo(host);
    }
    ByteString slices = reply.getKeys().getSlices();
    ByteString pending = reply.getKeys().getPending();
    if (slices.size() != DataKey.BYTES || pending.size() != DataKey.BYTES) {
      throw new KurveException(
          ErrorCode.KEY_UNAVAILABLE,
          "the metaserver gave host %s no keys, with errno %d".formatted(host, reply.getErrno()),
          "see the metaserver's log");
    }
    return new MountKeys(new DataKey(slices.toByteArray()), new DataKey(pending.toByteArray()));
  }
}
