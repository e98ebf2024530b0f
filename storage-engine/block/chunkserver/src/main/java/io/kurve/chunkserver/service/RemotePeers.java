package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.ReplicaPeer;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ReplicaMessages;
import io.kurve.core.data.ReplicaMessages.BlockDigestsQuery;
import io.kurve.core.data.ReplicaMessages.ChunkSums;
import io.kurve.core.data.ReplicaMessages.ChunkSumsQuery;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.data.ReplicaMessages.FetchedBlocks;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Other replicas by their services, for an install that waits for each answer. */
final class RemotePeers implements ReplicaPeer {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final Function<ReplicaId, ReplicaService> services;
  private final DigestRateLimit rateLimit;

  RemotePeers(Function<ReplicaId, ReplicaService> services, DigestRateLimit rateLimit) {
    this.rateLimit = rateLimit;
    this.services = services;
  }

  @Override
  public Manifest manifest(ReplicaId source, CopysetKey copyset, Optional<Manifest> previous)
      throws IOException, InterruptedException {
    return CheckpointCodec.fetch(
        previous,
        query ->
            await(source, services.apply(source).checkpoint(copyset, query))
                .orElseThrow(() -> noReplica(source, copyset)));
  }

  @Override
  public Optional<BlockTable> table(ReplicaId source, CopysetKey copyset, ChunkId chunk)
      throws IOException, InterruptedException {
    ChunkSums found = sums(source, copyset, new ChunkSumsQuery(chunk, false));
    return found
        .address()
        .map(address -> new BlockTable(address, found.written(), found.checksums()));
  }

  @Override
  public Optional<Digest128> contentDigest(ReplicaId source, CopysetKey copyset, ChunkId chunk)
      throws IOException, InterruptedException {
    rateLimit.await(Geometry.CHUNK_BYTES);
    return sums(source, copyset, new ChunkSumsQuery(chunk, true))
        .contentDigest()
        .map(RemotePeers::digest);
  }

  @Override
  public Optional<BlockDigests> blockDigests(
      ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] numbers)
      throws IOException, InterruptedException {
    rateLimit.await((long) numbers.length * Geometry.BLOCK_BYTES);
    return awaitOfChunk(
            source,
            copyset,
            chunk,
            services.apply(source).blockDigests(copyset, new BlockDigestsQuery(chunk, numbers)))
        .map(found ->
            new BlockDigests(
                found.digests().stream().map(RemotePeers::digest).toList(), found.unreadable()));
  }

  private static Digest128 digest(ReplicaMessages.Digest digest) {
    return new Digest128(digest.high(), digest.low());
  }

  @Override
  public Optional<Blocks> blocks(ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] numbers)
      throws IOException, InterruptedException {
    Optional<FetchedBlocks> fetched =
        awaitOfChunk(
            source,
            copyset,
            chunk,
            services.apply(source).fetchBlocks(copyset, new FetchBlocks(chunk, numbers)));
    return fetched.map(
        found -> new Blocks(found.data(), found.checksums(), found.written(), found.lost()));
  }

  /**
   * An install skips a chunk that is gone, because a later entry drops it. So a source whose whole
   * replica was removed, or replaced by an empty one, must end the install.
   */
  private ChunkSums sums(ReplicaId source, CopysetKey copyset, ChunkSumsQuery query)
      throws IOException, InterruptedException {
    return await(source, services.apply(source).chunkSums(copyset, query))
        .filter(found -> found.appliedIndex() > 0)
        .orElseThrow(() -> noReplica(source, copyset));
  }

  /**
   * Empty when the chunk is gone. NOT_FOUND may also mean the replica; then {@link #sums} throws.
   */
  private <T> Optional<T> awaitOfChunk(
      ReplicaId source, CopysetKey copyset, ChunkId chunk, CompletionStage<T> stage)
      throws IOException, InterruptedException {
    Optional<T> answer = await(source, stage);
    if (answer.isEmpty()) {
      ChunkSums _ = sums(source, copyset, new ChunkSumsQuery(chunk, false));
    }
    return answer;
  }

  private static IOException noReplica(ReplicaId source, CopysetKey copyset) {
    return new IOException(source + " has no replica of " + copyset);
  }

  /** Empty when the other side said NOT_FOUND. */
  private static <T> Optional<T> await(ReplicaId source, CompletionStage<T> stage)
      throws IOException, InterruptedException {
    try {
      return Optional.of(
          stage.toCompletableFuture().get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof KurveException kurve && kurve.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw new IOException(source + " did not answer: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new IOException(source + " did not answer in " + DEADLINE.toSeconds() + " s", e);
    }
  }
}
