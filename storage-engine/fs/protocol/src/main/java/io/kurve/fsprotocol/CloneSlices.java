package io.kurve.fsprotocol;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.v1.Ancestor;
import io.kurve.fsprotocol.v1.Ancestors;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The slices of a clone in S3. It writes, lists and deletes only in its own prefix (F26). It reads
 * an inherited slice from the ancestor that wrote it, and else from the younger prefixes, into one
 * of which flattening has copied it.
 */
public final class CloneSlices implements ManagedSlices {
  private final ObjectStore objects;
  private final BucketSlices own;
  private final String root;
  private final Supplier<CompletionStage<Ancestors>> source;

  /** As the source last listed them. The list only shrinks, so an old one is merely slower. */
  private @Nullable CompletableFuture<List<Ancestor>> ancestors;

  /**
   * @param prefix see {@link BucketSlices#prefix}
   */
  public CloneSlices(
      ObjectStore objects, String prefix, Supplier<CompletionStage<Ancestors>> source) {
    this.objects = objects;
    this.own = new BucketSlices(objects, prefix);
    this.root = prefix.replaceFirst("[^/]+/[^/]+/$", "");
    this.source = source;
  }

  /** Asks the metaserver for the ancestors. */
  public static CloneSlices servedBy(ObjectStore objects, String prefix, FileMetadata metadata) {
    FileRequest list =
        FileRequest.newBuilder().setListAncestors(Empty.getDefaultInstance()).build();
    return new CloneSlices(
        objects, prefix, () -> metadata.call(list).thenApply(CloneSlices::listed));
  }

  private static Ancestors listed(FileReply reply) {
    if (!reply.hasAncestors()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "the metaserver did not list the clone's ancestors: errno " + reply.getErrno(),
          "see the metaserver's log");
    }
    return reply.getAncestors();
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    return ancestors()
        .thenCompose(all ->
            get(
                all.stream().filter(one -> slice.getId() < one.getIdsBelow()).toList(),
                slice,
                offset,
                length));
  }

  private CompletionStage<ByteBuffer> get(
      List<Ancestor> places, SliceId slice, int offset, int length) {
    if (places.isEmpty()) {
      return own.get(slice, offset, length);
    }
    return new BucketSlices(objects, root + places.getFirst().getFolder())
        .get(slice, offset, length)
        .exceptionallyCompose(failure -> {
          if (!isMiss(failure)) {
            return CompletableFuture.failedStage(failure);
          }
          forgetAncestors();
          // If all miss, the error names the object that should exist.
          return get(places.subList(1, places.size()), slice, offset, length)
              .exceptionallyCompose(
                  later -> CompletableFuture.failedStage(isMiss(later) ? failure : later));
        });
  }

  private static boolean isMiss(Throwable failure) {
    return Stages.cause(failure) instanceof KurveException known
        && known.code() == ErrorCode.NOT_FOUND;
  }

  private synchronized CompletionStage<List<Ancestor>> ancestors() {
    if (ancestors == null || ancestors.isCompletedExceptionally()) {
      ancestors = source.get().thenApply(Ancestors::getAncestorsList).toCompletableFuture();
    }
    return ancestors;
  }

  private synchronized void forgetAncestors() {
    if (ancestors != null && ancestors.isDone()) {
      ancestors = null;
    }
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    return own.put(slice, content);
  }

  @Override
  public CompletionStage<Void> delete(SliceId slice) {
    return own.delete(slice);
  }

  @Override
  public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
    return own.list(after, limit);
  }
}
