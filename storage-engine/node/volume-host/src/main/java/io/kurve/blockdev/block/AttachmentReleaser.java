package io.kurve.blockdev.block;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.RandomSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the attachments that this host no longer needs, and retries with backoff. While the
 * cluster counts an attachment, no other host can attach the volume and nobody can delete it.
 */
public final class AttachmentReleaser {
  private static final Logger LOG = LoggerFactory.getLogger(AttachmentReleaser.class);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /** About half an hour. After that, an administrator must fence the attachment. */
  private static final int ATTEMPTS = 60;

  private final RandomSource random;

  public AttachmentReleaser(RandomSource random) {
    this.random = random;
  }

  /**
   * @param close repeated until it succeeds or reports that the attachment is gone
   * @return completes when the attachment is released, and fails if the last attempt has failed
   */
  public CompletableFuture<Void> start(String attachment, Supplier<CompletionStage<Void>> close) {
    return attempt(attachment, close, 1);
  }

  private CompletableFuture<Void> attempt(
      String attachment, Supplier<CompletionStage<Void>> close, int number) {
    return close
        .get()
        .exceptionallyCompose(thrown -> again(attachment, close, number, thrown))
        .toCompletableFuture();
  }

  private CompletionStage<Void> again(
      String attachment, Supplier<CompletionStage<Void>> close, int number, Throwable thrown) {
    Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    if (isGone(cause)) {
      return CompletableFuture.completedFuture(null);
    }
    if (number == ATTEMPTS) {
      LOG.error(
          "could not release {}: fence the attachment manually with `kurve volume detach --force`",
          attachment,
          cause);
      return CompletableFuture.failedFuture(thrown);
    }
    if (number == 1) {
      LOG.warn("could not release {} yet, retrying: {}", attachment, String.valueOf(cause));
    }
    // Not on the host's own threads: a bounded executor that is full would drop the next attempt.
    Executor later = CompletableFuture.delayedExecutor(pauseMillis(number), TimeUnit.MILLISECONDS);
    return CompletableFuture.supplyAsync(() -> number + 1, later)
        .thenCompose(next -> attempt(attachment, close, next));
  }

  private static boolean isGone(@Nullable Throwable cause) {
    return cause instanceof KurveException known
        && (known.code() == ErrorCode.FENCED || known.code() == ErrorCode.NOT_FOUND);
  }

  /** The pause doubles up to its limit, and its second half is random. */
  private long pauseMillis(int number) {
    long pause =
        Math.min(LONGEST_PAUSE.toMillis(), FIRST_PAUSE.toMillis() << Math.min(number - 1, 10));
    return pause / 2 + random.nextLong(pause / 2 + 1);
  }
}
