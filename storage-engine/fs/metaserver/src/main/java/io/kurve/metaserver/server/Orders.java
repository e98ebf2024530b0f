package io.kurve.metaserver.server;

import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.maintenance.SnapshotTasks;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Records;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Carries out what the MDS asks of an open file system: the upgrade, pin orders and flattening.
 * Each heartbeat repeats what is not confirmed, so nothing is queued or retried here. Call the
 * methods on the event loop.
 */
final class Orders {
  private final MetaserverRegistry mds;
  private final Namespace namespace;
  private final Optional<SnapshotTasks> snapshots;
  private final Supplier<CompletionStage<Void>> releaseAncestors;
  private final EventLoop loop;

  /** One at a time, so that an old order never takes effect after a newer one. */
  private final Task pinOrders = new Task("obeying a pin order");

  private final Task upgrade = new Task("the upgrade");
  private final Task flattening = new Task("releasing the origin");
  private int upgradedTo = SharedFileSystem.FIRST_FORMAT;

  /**
   * @param snapshots absent on volumes, where the block layer keeps the snapshots' data
   */
  Orders(
      MetaserverRegistry mds,
      Namespace namespace,
      Optional<SnapshotTasks> snapshots,
      Supplier<CompletionStage<Void>> releaseAncestors,
      EventLoop loop) {
    this.mds = mds;
    this.namespace = namespace;
    this.snapshots = snapshots;
    this.releaseAncestors = releaseAncestors;
    this.loop = loop;
  }

  void follow(Assignment assignment) {
    SharedFileSystem record = assignment.fileSystem();
    upgrade.runIf(
        record.format() > upgradedTo,
        () -> namespace.upgrade(record.format()).thenRun(() -> upgradedTo = record.format()));
    snapshots.ifPresent(tasks -> {
      pinOrders.runIf(!assignment.pinOrders().isEmpty(), () -> obey(tasks, assignment));
      flattening.runIf(
          record.ancestry().flattening() && !record.ancestry().ancestors().isEmpty(),
          () ->
              tasks
                  .flatten()
                  .thenCompose(_ -> releaseAncestors.get())
                  .thenCompose(_ -> mds.flattened(assignment.id())));
    });
  }

  private CompletionStage<Void> obey(SnapshotTasks tasks, Assignment assignment) {
    CompletableFuture<?>[] all = new CompletableFuture<?>[assignment.pinOrders().size()];
    int count = 0;
    // They are for different pins, so their order does not matter.
    for (PinOrder order : assignment.pinOrders()) {
      all[count++] =
          tasks
              .obey(order)
              .thenCompose(_ -> mds.pinOrderDone(assignment.id(), order))
              .toCompletableFuture();
    }
    return CompletableFuture.allOf(all);
  }

  /** Adds the format and the pins, and a problem if the report has none. */
  CompletionStage<Report> complete(Report report) {
    Optional<Problem> problem =
        upgrade
            .problem
            .or(() -> pinOrders.problem)
            .or(() -> flattening.problem)
            .or(() -> snapshots.flatMap(SnapshotTasks::problem))
            .filter(_ -> report.problem().isEmpty());
    return namespace
        .transact(Records::format)
        .thenCombine(
            snapshots
                .map(SnapshotTasks::pins)
                .orElse(CompletableFuture.completedStage(SharedFileSystem.Pins.NONE)),
            problem.map(report::withProblem).orElse(report)::withFormat);
  }

  private final class Task {
    private final String name;
    private boolean running;
    private Optional<Problem> problem = Optional.empty();

    Task(String name) {
      this.name = name;
    }

    void runIf(boolean wanted, Supplier<CompletionStage<Void>> work) {
      if (!wanted) {
        problem = Optional.empty();
      } else if (!running) {
        running = true;
        var _ =
            work.get()
                .whenCompleteAsync(
                    (_, failure) -> {
                      running = false;
                      problem =
                          Optional.ofNullable(failure)
                              .map(why -> Problem.of(Namespace.explained(why)).during(name));
                    },
                    loop);
      }
    }
  }
}
