package io.kurve.metaserver.server;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.time.RandomSource;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/** A metaserver's threads, time, randomness and buckets, which the simulation replaces. */
interface ProcessPorts {
  /** Starts a thread for each task. The process halts if a task throws. */
  Executor threads(String name);

  InstantSource clock();

  long nanoTime();

  /** Waits, and returns whether the stage has ended by the deadline. */
  boolean ends(CompletionStage<?> stage, Duration deadline);

  RandomSource random();

  RandomGenerator secrets();

  BucketClient connect(Bucket bucket);

  /**
   * @param retrying adds the retries that a long transfer needs
   * @param warnings about the bucket's settings that harm a prefix
   */
  record BucketClient(
      InspectableStore objects,
      UnaryOperator<InspectableStore> retrying,
      Function<String, CompletionStage<List<Reason>>> warnings,
      Runnable closer) {}
}
