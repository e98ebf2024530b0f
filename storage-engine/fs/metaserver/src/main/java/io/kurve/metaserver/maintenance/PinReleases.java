package io.kurve.metaserver.maintenance;

import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Pins;
import io.kurve.metaserver.records.v1.PinRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Releases the retiring pins that the guard lets go, and hands their slices to the collector. */
record PinReleases(Namespace namespace, ReleaseGuard guard, EventLoop loop) {
  CompletionStage<Boolean> step() {
    return namespace
        .transact(records -> new Pins(records).doomReleased())
        .thenCompose(worked ->
            worked
                ? CompletableFuture.completedStage(true)
                : namespace
                    .transact(records -> new Pins(records).retiring())
                    .thenCompose(this::releaseOne));
  }

  private CompletionStage<Boolean> releaseOne(List<PinRecord> retiring) {
    if (retiring.isEmpty()) {
      return CompletableFuture.completedStage(false);
    }
    PinRecord pin = retiring.getFirst();
    return guard
        .mayRelease(pin.getId())
        .thenComposeAsync(
            agreed ->
                agreed
                    ? namespace.transact(records -> {
                      new Pins(records).release(pin);
                      return true;
                    })
                    : releaseOne(retiring.subList(1, retiring.size())),
            loop);
  }
}
