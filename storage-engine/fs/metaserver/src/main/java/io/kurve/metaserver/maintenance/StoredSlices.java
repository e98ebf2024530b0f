package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Compares slices in the store with their records. */
record StoredSlices(SliceStore slices, Check.Scope scope) {
  private static final int READ_BYTES = 1 << 20;
  private static final Optional<String> MISSING = Optional.of("is missing or too short");

  /** Completes with what is wrong, as the end of a sentence about the slice. */
  CompletionStage<Optional<String>> inspect(Slice slice) {
    CompletionStage<Optional<String>> verdict =
        switch (scope) {
          case METADATA ->
              slices
                  .get(slice.getId(), slice.getLength() - 1, 1)
                  .thenApply(last -> last.hasRemaining() ? Optional.empty() : MISSING);
          case DATA -> verifyFrom(slice, 0);
        };
    return verdict.exceptionallyCompose(failure -> {
      if (Namespace.hasCode(failure, ErrorCode.NOT_FOUND)) {
        return CompletableFuture.completedStage(MISSING);
      }
      return Check.isDamage(failure)
          ? CompletableFuture.completedStage(
              Optional.of("is unreadable: " + Namespace.explained(failure).text()))
          : CompletableFuture.failedStage(failure);
    });
  }

  private CompletionStage<Optional<String>> verifyFrom(Slice slice, int from) {
    int length = Math.min(READ_BYTES, slice.getLength() - from);
    return slices
        .get(slice.getId(), from, length)
        .thenCompose(stored -> {
          Optional<String> problem =
              stored.remaining() < length ? MISSING : mismatch(slice, from, stored.slice());
          return problem.isPresent() || from + length == slice.getLength()
              ? CompletableFuture.completedStage(problem)
              : verifyFrom(slice, from + length);
        });
  }

  private static Optional<String> mismatch(Slice slice, int from, ByteBuffer stored) {
    for (int at = 0; at < stored.limit(); at += CHECKSUM_BYTES) {
      ByteBuffer part = stored.slice(at, Math.min(CHECKSUM_BYTES, stored.limit() - at));
      if (Checksums.of(part) != slice.getChecksums((from + at) / CHECKSUM_BYTES)) {
        return Optional.of("does not match its checksums");
      }
    }
    return Optional.empty();
  }
}
