package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A store of slices that hold only zeros, and that take one bit each. A listing has the order of
 * {@link BucketSlices}: by the id's last byte, and then by the id.
 */
final class ComputedSlices implements ManagedSlices {
  private static final int FOLDERS = 256;

  private final BitSet stored = new BitSet();

  /** By the first id that has the token. Ids are put in ascending order. */
  private final NavigableMap<Long, Long> tokens = new TreeMap<>();

  int listings;
  int completeListings;

  int count() {
    return stored.cardinality();
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    if (tokens.isEmpty() || tokens.lastEntry().getValue() != slice.getToken()) {
      tokens.put(slice.getId(), slice.getToken());
    }
    stored.set(Math.toIntExact(slice.getId()));
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    return stored.get((int) slice.getId())
        ? CompletableFuture.completedStage(ByteBuffer.allocate(length))
        : CompletableFuture.failedStage(
            new KurveException(ErrorCode.NOT_FOUND, "there is no slice " + slice.getId(), ""));
  }

  @Override
  public CompletionStage<Void> delete(SliceId slice) {
    stored.clear((int) slice.getId());
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
    List<SliceId> page = new ArrayList<>();
    int id = after.map(last -> (int) last.getId() + FOLDERS).orElse(0);
    for (int folder = id % FOLDERS; folder < FOLDERS; id = ++folder) {
      for (; id < stored.length() && page.size() < limit; id += FOLDERS) {
        if (stored.get(id)) {
          long token = Objects.requireNonNull(tokens.floorEntry((long) id)).getValue();
          page.add(SliceId.newBuilder().setId(id).setToken(token).build());
        }
      }
    }
    listings++;
    if (page.isEmpty()) {
      completeListings++;
    }
    return CompletableFuture.completedStage(page);
  }
}
