package io.kurve.core.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class LongWritesTest {
  private static final int LONG = LongWrites.LEAST_BYTES;

  @AutoClose private final LongWrites writes = new LongWrites();

  @Test
  void onlyALongWriteLeavesItsVirtualThread() throws Exception {
    assertThat(onVirtualThread(() -> runsOnVirtualThread(LONG - 1))).isTrue();
    assertThat(onVirtualThread(() -> runsOnVirtualThread(LONG))).isFalse();
  }

  @Test
  void theCallerGetsTheErrorOfTheWrite() {
    IOException error = new IOException("input/output error");

    assertThatThrownBy(() ->
            onVirtualThread(() -> {
              writes.run(
                  LONG,
                  () -> {
                    throw error;
                  });
              return true;
            }))
        .isInstanceOf(ExecutionException.class)
        .hasCause(error);
  }

  @Test
  void anInterruptedCallerWaitsForTheEndAndStaysInterrupted() throws Exception {
    AtomicBoolean written = new AtomicBoolean();

    assertThat(
            onVirtualThread(() -> {
              Thread.currentThread().interrupt();
              writes.run(LONG, () -> written.set(true));
              return written.get() && Thread.interrupted();
            }))
        .isTrue();
  }

  private boolean runsOnVirtualThread(int bytes) throws IOException {
    AtomicBoolean virtual = new AtomicBoolean();
    writes.run(bytes, () -> virtual.set(Thread.currentThread().isVirtual()));
    return virtual.get();
  }

  private static boolean onVirtualThread(Callable<Boolean> task) throws Exception {
    FutureTask<Boolean> result = new FutureTask<>(task);
    Thread.startVirtualThread(result);
    return result.get();
  }
}
