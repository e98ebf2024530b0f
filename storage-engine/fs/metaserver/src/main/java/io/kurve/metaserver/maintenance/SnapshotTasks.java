package io.kurve.metaserver.maintenance;

import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Pins;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The work for a file system's pins and for its flattening. Call the methods on the event loop. */
public final class SnapshotTasks {
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final Namespace namespace;
  private final RepeatingTask releases;
  private final RepeatingTask flattening;
  private final CompletableFuture<Boolean> flat = new CompletableFuture<>();

  private SnapshotTasks(
      Namespace namespace,
      SliceStore slices,
      TaskLimit copies,
      ReleaseGuard guard,
      EventLoop loop) {
    this.namespace = namespace;
    this.releases =
        new RepeatingTask(
            "releasing pins", loop, PAUSE, new PinReleases(namespace, guard, loop)::step);
    Flattener flattener = new Flattener(namespace, slices, copies, loop);
    this.flattening =
        new RepeatingTask(
            "flattening", loop, PAUSE, () -> flattener.step().thenApply(this::noteProgress));
    var _ = flat.thenRunAsync(flattening::stop, loop);
  }

  private boolean noteProgress(boolean more) {
    if (!more) {
      flat.complete(true);
    }
    return more;
  }

  /** May be called on any thread. */
  public static SnapshotTasks start(
      Namespace namespace,
      SliceStore slices,
      TaskLimit copies,
      ReleaseGuard guard,
      EventLoop loop) {
    SnapshotTasks tasks = new SnapshotTasks(namespace, slices, copies, guard, loop);
    loop.execute(tasks.releases::wake);
    return tasks;
  }

  /** Ends when the order's effect is durable. */
  public CompletionStage<Void> obey(PinOrder order) {
    return namespace
        .transact(records -> {
          new Pins(records).obey(order);
          return true;
        })
        .thenRun(releases::wake);
  }

  public CompletionStage<SharedFileSystem.Pins> pins() {
    return namespace.transact(records ->
        new SharedFileSystem.Pins(new Pins(records).kept(), records.header().getHeldBytes()));
  }

  /** Ends once nothing is needed of the ancestors. Failures are tried again without limit. */
  public CompletionStage<Boolean> flatten() {
    flattening.wake();
    return flat.minimalCompletionStage();
  }

  public Optional<Problem> problem() {
    return flattening.problem().or(releases::problem);
  }

  public void stop() {
    releases.stop();
    flattening.stop();
  }
}
