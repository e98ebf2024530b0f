package io.kurve.dist.harness;

import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.testkit.history.SnapshotWorkload;
import io.kurve.testkit.time.SeededRandom;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;

/** Runs a {@link SnapshotWorkload} until a round is over. */
record SnapshotUser(Host host) implements SnapshotWorkload.Host {
  private static final Duration PAUSE = Duration.ofMillis(200);

  /** Returns how many snapshots were taken and compared. */
  static int run(Cluster cluster, Round round, SeededRandom random) throws InterruptedException {
    String name = "layered-" + random.nextInt(Integer.MAX_VALUE);
    try (Host host = new Host(cluster, name)) {
      return new SnapshotWorkload(new SnapshotUser(host), name, random).run(() -> !round.isOver());
    }
  }

  @Override
  public Snapshots snapshots() {
    return host.mds().snapshots();
  }

  @Override
  public VolumeAdmin volumes() {
    return host.mds().volumes();
  }

  @Override
  public CompletionStage<SnapshotWorkload.Device> open(String name) {
    return host.client()
        .open(name, "open-" + name, TakeOver.FROM_NOBODY)
        .thenApply(open ->
            new SnapshotWorkload.Device(open::read, open::write, open::discard, open::close));
  }

  @Override
  public void waitFor(CompletionStage<?> stage) throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    var _ = stage.whenComplete((_, _) -> ended.countDown());
    ended.await();
  }

  @Override
  public void pause() throws InterruptedException {
    var _ = new Round().awaitEnd(PAUSE);
  }
}
