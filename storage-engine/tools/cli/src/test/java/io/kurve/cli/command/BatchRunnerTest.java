package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BatchTask;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class BatchRunnerTest {
  private static final Duration NO_DEADLINE = Duration.ofMinutes(5);

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger most = new AtomicInteger();
  private final BatchRunner runner =
      new BatchRunner(
          new Console(
              new PrintStream(out, false, StandardCharsets.UTF_8),
              new PrintStream(err, false, StandardCharsets.UTF_8)),
          this::run);

  @AfterEach
  void release() {
    released.complete(true);
  }

  private int run(Console console, String[] words) {
    switch (words[0]) {
      case "warn" -> console.warn("versioned");
      case "gather" -> {
        if (most.accumulateAndGet(running.incrementAndGet(), Math::max) == 4) {
          release();
        }
        var _ = released.join();
        running.decrementAndGet();
      }
      case "stall" -> {
        var _ = released.join();
      }
      case "ok" -> console.result(false, "", () -> "done");
      default -> {
        return console.failure(
            false, new KurveException(ErrorCode.valueOf(words[0]), "cause", "remedy"));
      }
    }
    return 0;
  }

  private static BatchTask task(String id, String... commands) {
    return new BatchTask(id, Arrays.stream(commands).map(List::of).toList());
  }

  private static List<BatchTask> many(String command) {
    return IntStream.range(0, 50).mapToObj(number -> task("t" + number, command)).toList();
  }

  private List<String> lines() {
    return out.toString(StandardCharsets.UTF_8).replace('"', '\'').lines().toList();
  }

  @Test
  void aFailureEndsOnlyItsOwnTask() {
    runner.runTogether(
        List.of(task("a", "ok", "NO_SPACE", "ok"), task("b", "warn", "ok")), NO_DEADLINE);

    assertThat(lines())
        .containsExactlyInAnyOrder(
            "{'task':'a','succeeded':1,'error':'cause — remedy','warnings':[]}",
            "{'task':'b','succeeded':2,'error':null,'warnings':['versioned']}");
    assertThat(err.size()).isZero();
  }

  @Test
  void fourTasksRunAtATime() {
    runner.runTogether(many("gather"), NO_DEADLINE);

    assertThat(most).hasValue(4);
    assertThat(lines()).hasSize(50);
  }

  @Test
  void overdueTasksGetNoLineAndNoSuccessors() {
    runner.runTogether(many("stall"), Duration.ofMillis(1));

    assertThat(lines()).isEmpty();
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("deadline").hasLineCount(4);
  }

  @Test
  void anOutageIsNotAwaitedForEveryTask() {
    runner.runTogether(many("UNAVAILABLE"), NO_DEADLINE);

    assertThat(lines()).hasSize(4);
  }

  @Test
  void aSingleTaskShowsItsOutputAndHasItsCommandsExitCode() {
    assertThat(runner.runInTurn(List.of(task("a", "ok", "NO_SPACE")))).isEqualTo(6);

    assertThat(lines()).hasSize(1);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("done", "kurve: cause");
  }
}
