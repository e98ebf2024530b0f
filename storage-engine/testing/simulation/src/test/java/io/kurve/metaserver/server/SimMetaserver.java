package io.kurve.metaserver.server;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.net.MetaserverEndpoint;
import io.kurve.metaserver.lease.LeaseTerms;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.recovery.ClusterPointMaker;
import io.kurve.metaserver.tree.StoreMemory;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.simulation.SimBucket;
import io.kurve.simulation.SimClient;
import io.kurve.simulation.SimThreads;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/** One life of a metaserver: all that {@link MetaserverMain} wires, on simulated ports. */
public final class SimMetaserver {
  private static final int KEPT_POINTS = 2;

  /** A start reads the whole journal, so a small one saves time. Checkpoints are frequent. */
  private static final TreeStore.Tuning TUNING = new TreeStore.Tuning(128, 40);

  private final Assignments assignments;

  public SimMetaserver(SimClient client, SimBucket bucket, HostAndPort address) {
    EventLoop loop = client.threads().loop();
    ProcessPorts ports = new SimPorts(client.threads(), client.random(), bucket);
    Resources resources =
        new Resources(
            client.id(),
            client.metaservers(),
            client::openExclusively,
            loop,
            StoreMemory.forHeap(loop, 256 << 20),
            LeaseTerms.budgetForHeap(256 << 20),
            TUNING,
            new TaskLimit(loop),
            new TaskLimit(loop),
            new ClusterPointMaker(
                client, client.fileSystems(), client.provisioning(), KEPT_POINTS, Optional.empty()),
            ports);
    assignments = new Assignments(resources, new Loops(List.of(loop)), new CollectorRegistry());
    client
        .threads()
        .execute(
            new Heartbeats(
                    new SharedFileSystem.Metaserver(client.name(), address),
                    Optional.of(address.host()),
                    resources.mds(),
                    assignments,
                    ports)
                ::run);
  }

  public MetaserverEndpoint.Served served() {
    return assignments;
  }

  private record SimPorts(SimThreads process, RandomSource random, SimBucket bucket)
      implements ProcessPorts {
    @Override
    public Executor threads(String name) {
      return process;
    }

    @Override
    public InstantSource clock() {
      return process.clock();
    }

    @Override
    public long nanoTime() {
      return process.loop().nanoTime();
    }

    @Override
    public boolean ends(CompletionStage<?> stage, Duration deadline) {
      return process.ends(stage, deadline);
    }

    @Override
    public RandomGenerator secrets() {
      return random::nextLong;
    }

    @Override
    public BucketClient connect(Bucket url) {
      AtomicBoolean closed = new AtomicBoolean();
      return new BucketClient(
          bucket.connect(process, Duration.ZERO, closed::get),
          UnaryOperator.identity(),
          _ -> CompletableFuture.completedStage(List.of()),
          () -> closed.set(true));
    }
  }
}
