package io.kurve.fsprotocol;

import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * The immutable slices of one file system, in a bucket or on a volume behind the metaserver.
 * Nothing blocks, and stages end on any thread. Callers verify the checksums.
 *
 * <p>Stages fail as those of {@link io.kurve.core.object.ObjectStore} do, and a put also with
 * NO_SPACE, which may pass.
 */
public interface SliceStore {
  /** May be repeated with the same content. The buffer's position does not move. */
  CompletionStage<Void> put(SliceId slice, ByteBuffer content);

  /** Returns fewer bytes than asked for only if the stored slice ends earlier. */
  CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length);
}
