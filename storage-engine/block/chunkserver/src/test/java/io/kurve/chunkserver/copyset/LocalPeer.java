package io.kurve.chunkserver.copyset;

import io.kurve.core.checksum.Digest128;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reaches one other replica by method call; fails at a chosen call, and runs what a test puts
 * between.
 */
final class LocalPeer implements ReplicaPeer {
  @Nullable Supplier<ChunkBlocks> source;
  Runnable beforeEachCall = () -> {};
  int callsUntilFailure = Integer.MAX_VALUE;
  int calls;
  int digestsAsked;
  final List<Long> tablesAsked = new ArrayList<>();

  /** Block numbers of which the source finds no good copy, if they are damaged there. */
  final BitSet lost = new BitSet();

  /** Its list of chunks is not the one that its control state seals. */
  boolean forgetsChunks;

  private ChunkBlocks source() throws IOException {
    beforeEachCall.run();
    if (source == null || ++calls > callsUntilFailure) {
      throw new IOException("the source is gone");
    }
    return source.get();
  }

  @Override
  public Manifest manifest(ReplicaId from, CopysetKey copyset, Optional<Manifest> previous)
      throws IOException {
    Manifest whole = source().manifest();
    return forgetsChunks
        ? new Manifest(whole.at(), whole.membership(), whole.state(), List.of())
        : whole;
  }

  @Override
  public Optional<BlockTable> table(ReplicaId from, CopysetKey copyset, ChunkId chunk)
      throws IOException {
    tablesAsked.add(chunk.value());
    return source().table(chunk, lost);
  }

  @Override
  public Optional<Digest128> contentDigest(ReplicaId from, CopysetKey copyset, ChunkId chunk)
      throws IOException {
    return source().contentDigest(chunk);
  }

  @Override
  public Optional<BlockDigests> blockDigests(
      ReplicaId from, CopysetKey copyset, ChunkId chunk, int[] numbers) throws IOException {
    digestsAsked += numbers.length;
    return source().blockDigests(chunk, numbers);
  }

  @Override
  public Optional<Blocks> blocks(ReplicaId from, CopysetKey copyset, ChunkId chunk, int[] numbers)
      throws IOException {
    return source().blocks(chunk, numbers, lost);
  }
}
