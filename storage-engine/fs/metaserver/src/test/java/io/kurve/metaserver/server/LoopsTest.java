package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.time.EventLoop;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.time.ManualEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LoopsTest {
  @Test
  void aFileSystemGoesToTheLoopWithTheFewest() {
    Loops loops = Loops.start(64, _ -> new ManualEventLoop());
    List<EventLoop> inUse = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      inUse.add(loops.leastUsed(inUse));
    }
    assertThat(inUse).isEqualTo(loops.all());
    EventLoop freed = inUse.remove(5);
    assertThat(loops.leastUsed(inUse)).isSameAs(freed);
  }

  @Test
  void loopsShareALimitAndRunTheirOwnTasks() {
    HaltingFaultHandler faults = new HaltingFaultHandler();
    try (ThreadEventLoop first = new ThreadEventLoop("first", faults).start();
        ThreadEventLoop second = new ThreadEventLoop("second", faults).start()) {
      TaskLimit limit = new TaskLimit(first);
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      for (int i = 0; i < TaskLimit.MAX_RUNNING; i++) {
        var _ = on(first, () -> limit.run(() -> held, () -> {}));
      }
      TaskLimit shared = limit.usedOn(second);
      CompletableFuture<Boolean> waiting =
          on(
                  second,
                  () ->
                      shared.run(() -> CompletableFuture.completedStage(second.inLoop()), () -> {}))
              .toCompletableFuture();
      // Both loops have handled all that the call has sent them.
      assertThat(on(first, () -> on(second, waiting::isDone))).isFalse();

      held.complete(true);
      assertThat(waiting.join()).as("the task has run on its own loop").isTrue();
    }
    assertThat(faults.halts()).isEmpty();
  }

  private static <T> T on(EventLoop loop, Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, loop).join();
  }
}
