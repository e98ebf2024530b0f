package io.kurve.mds.leadership;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.state.Image;
import io.kurve.mds.state.Table;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** What the services of the leading MDS share, for one term. */
public record LeaderContext(
    MdsTerm term,
    MdsPorts ports,
    WriteGate gate,
    Image image,
    Ids ids,
    Timings timings,
    TurnLimit calls) {

  public EventLoop loop() {
    return ports.loop();
  }

  public RandomSource random() {
    return ports.random();
  }

  /** For people to read; nothing is decided by it. */
  public Instant now() {
    return ports.wallClock().instant();
  }

  public <T extends Table> T table(Class<T> type) {
    return image.table(type);
  }

  /** What every command and heartbeat answer carries. */
  public Authority authority() {
    return new Authority(
        term, image.revision(), table(ClusterTable.class).reservedThrough(IdKind.GENERAL));
  }

  /** What somebody else answers: on the loop, and DEADLINE_EXCEEDED when it takes too long. */
  public <T> CompletionStage<T> soon(CompletionStage<T> answer) {
    return Timeouts.onLoop(loop(), timings.deadline(), answer);
  }

  /** Ends on the loop when the time has passed. */
  public CompletionStage<Void> after(Duration delay) {
    CompletableFuture<Void> passed = new CompletableFuture<>();
    EventLoop.Timer _ =
        loop()
            .schedule(
                delay,
                () -> {
                  boolean _ = passed.complete(null);
                });
    return passed;
  }

  /** Lets work go on that nobody waits for: only a programming error in it is told, and halts. */
  public void background(CompletionStage<?> work) {
    var _ =
        work.whenComplete((_, failure) -> {
          if (failure != null && !(cause(failure) instanceof KurveException)) {
            throw ports.faults().halt("a background task of the MDS failed", failure);
          }
        });
  }

  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
