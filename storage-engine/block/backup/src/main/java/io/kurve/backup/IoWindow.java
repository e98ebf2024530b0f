package io.kurve.backup;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.KurveException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;

/** One thread's requests to a volume, of which a limited number are in flight. */
final class IoWindow implements AutoCloseable {
  private final BlockVolume volume;
  private final int width;
  private final Deque<CompletionStage<Void>> requests = new ArrayDeque<>();

  IoWindow(BlockVolume volume, int width) {
    this.volume = volume;
    this.width = width;
  }

  /** On return, all requests but the newest {@code width} have succeeded. */
  void add(CompletionStage<Void> request) {
    requests.addLast(request);
    awaitAllBut(width);
  }

  private void awaitAllBut(int newest) {
    try {
      while (requests.size() > newest) {
        TemporaryVolume.awaitIo(volume, requests.removeFirst());
      }
    } catch (KurveException failure) {
      // Closing would throw the same failure again.
      requests.clear();
      throw failure;
    }
  }

  /** Waits for the remaining requests. */
  @Override
  public void close() {
    awaitAllBut(0);
  }
}
