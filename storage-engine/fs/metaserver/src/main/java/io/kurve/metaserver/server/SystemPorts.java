package io.kurve.metaserver.server;

import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.Bucket;
import io.kurve.core.time.RandomSource;
import io.kurve.core.time.SystemRandom;
import io.kurve.objectstore.RetryingObjectStore;
import io.kurve.objectstore.S3ObjectStore;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/** The ports of a real process. */
record SystemPorts(FaultHandler faults) implements ProcessPorts {
  /** Six retries from here on last about 13 s. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);

  @Override
  public Executor threads(String name) {
    return Thread.ofVirtual()
            .name(name)
            .uncaughtExceptionHandler((_, failure) -> {
              throw faults.halt(name + " failed", failure);
            })
        ::start;
  }

  @Override
  public InstantSource clock() {
    return InstantSource.system();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public boolean ends(CompletionStage<?> stage, Duration deadline) {
    return Stages.ends(stage, deadline);
  }

  @Override
  public RandomSource random() {
    return new SystemRandom();
  }

  @Override
  public RandomGenerator secrets() {
    return new SecureRandom();
  }

  @Override
  public BucketClient connect(Bucket bucket) {
    S3ObjectStore objects = new S3ObjectStore(bucket);
    return new BucketClient(
        objects,
        store -> new RetryingObjectStore(store, FIRST_PAUSE),
        objects::warnings,
        objects::close);
  }
}
