package io.kurve.simulation;

import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.testkit.history.SnapshotWorkload;
import io.kurve.testkit.world.Fiber;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Runs a {@link SnapshotWorkload} on a host of its own, which no nemesis kills. */
final class SnapshotUser implements SnapshotWorkload.Host {
  private static final int STEPS = 14;
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final SimCluster cluster;
  private final SimHost host;
  private final RemoteMds mds;
  private int stepsLeft = STEPS;
  private boolean done;

  SnapshotUser(SimCluster cluster) {
    this.cluster = cluster;
    this.host = new SimHost(cluster, "snapshot-host");
    this.mds = new RemoteMds(cluster, host.process());
  }

  void begin() {
    host.start();
    SnapshotWorkload workload = new SnapshotWorkload(this, "layered", cluster.world().fork());
    host.process()
        .fiber(
            life().loop(),
            "snapshots",
            () -> {
              try {
                cluster
                    .world()
                    .trace(workload.run(() -> --stepsLeft > 0) + " snapshots were taken");
              } catch (InterruptedException e) {
                throw new AssertionError("a simulation was interrupted", e);
              }
              done = true;
            });
  }

  /** No further step is started. */
  void end() {
    stepsLeft = 0;
  }

  boolean isDone() {
    return done;
  }

  void kill() {
    host.process().kill("the run ends");
  }

  private SimHost.Life life() {
    return host.life().orElseThrow();
  }

  @Override
  public Snapshots snapshots() {
    return new RemoteSnapshots(mds);
  }

  @Override
  public VolumeAdmin volumes() {
    return mds;
  }

  @Override
  public CompletionStage<SnapshotWorkload.Device> open(String name) {
    return life()
        .opener()
        .open(name, "open-" + name, TakeOver.FROM_NOBODY)
        .thenApply(open ->
            new SnapshotWorkload.Device(open::read, open::write, open::discard, open::close));
  }

  @Override
  public void waitFor(CompletionStage<?> stage) {
    var _ = Fiber.awaited(stage);
  }

  @Override
  public void pause() {
    CompletableFuture<Void> over = new CompletableFuture<>();
    var _ = life().loop().schedule(PAUSE, () -> over.complete(null));
    waitFor(over);
  }
}
