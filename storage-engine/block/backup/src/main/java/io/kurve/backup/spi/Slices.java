package io.kurve.backup.spi;

import io.kurve.client.BlockVolume;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * The objects of one file system in S3. Offsets, lengths and content are those of the plaintext.
 */
public interface Slices {
  /** One object. No two objects with different content have the same id and token. */
  record Slice(long id, long token, int length) {}

  /** The slices that the files of this metadata volume use. Includes {@link #useKeyOf}. */
  List<Slice> usedBy(BlockVolume metadata);

  /** Must precede gets and puts for an encrypted file system. Writes nothing. */
  void useKeyOf(BlockVolume metadata);

  /**
   * For a slice from {@link #usedBy}. Fails with DATA_LOST if any part of its object is damaged.
   */
  CompletionStage<ByteBuffer> get(Slice slice, int offset, int length);

  CompletionStage<Void> put(Slice slice, ByteBuffer content);

  /** Tells the slices that are in the file system's own prefix at the time of this call. */
  Predicate<Slice> stored();
}
