package io.kurve.fsprotocol;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The slices of an encrypted file system in a bucket; see {@link SliceCipher}. Offsets and lengths
 * are those of the plaintext. A get fails with DATA_LOST if a part that it needs is not authentic.
 */
public final class SealedSlices implements SliceStore {
  private final SliceStore stored;
  private final DataKey sliceKey;

  public SealedSlices(SliceStore stored, DataKey sliceKey) {
    this.stored = stored;
    this.sliceKey = sliceKey;
  }

  /** The same for a metaserver, which also lists and deletes. */
  public static ManagedSlices managed(ManagedSlices stored, DataKey sliceKey) {
    return new Managed(stored, new SealedSlices(stored, sliceKey));
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    return stored.put(slice, new SliceCipher(sliceKey, slice).seal(0, content));
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    int from = offset - offset % CHECKSUM_BYTES;
    int to = Math.ceilDiv(offset + length, CHECKSUM_BYTES) * CHECKSUM_BYTES;
    return stored
        .get(slice, SliceCipher.sealedBytes(from), SliceCipher.sealedBytes(to - from))
        .thenApply(sealed -> {
          ByteBuffer plain = ByteBuffer.allocate(sealed.remaining());
          if (!new SliceCipher(sliceKey, slice).open(from, sealed, plain)) {
            throw altered(slice);
          }
          int start = Math.min(offset - from, plain.position());
          return plain.slice(start, Math.min(length, plain.position() - start));
        });
  }

  private static KurveException altered(SliceId slice) {
    return new KurveException(
        ErrorCode.DATA_LOST,
        "object %016x-%016x in the bucket is damaged or was altered"
            .formatted(slice.getId(), slice.getToken()),
        "`kurve fs check --data` names the files; restore them from a backup");
  }

  private record Managed(ManagedSlices stored, SliceStore sealed) implements ManagedSlices {
    @Override
    public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
      return sealed.put(slice, content);
    }

    @Override
    public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
      return sealed.get(slice, offset, length);
    }

    @Override
    public CompletionStage<Void> delete(SliceId slice) {
      return stored.delete(slice);
    }

    @Override
    public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
      return stored.list(after, limit);
    }
  }
}
