package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.metaserver.maintenance.SnapshotTasks;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class OrdersTest {
  private final ManualEventLoop loop = new ManualEventLoop();
  private final Namespace namespace =
      new Namespace(
          new MemoryStore(loop),
          loop,
          InstantSource.fixed(Instant.EPOCH),
          new SeededRandom(1),
          1 << 30,
          CacheMode.THROUGH,
          new LeaseBudget(10_000));
  private final List<String> calls = new ArrayList<>();
  private CompletableFuture<Void> answer = CompletableFuture.allOf();
  private final MetaserverRegistry mds =
      (MetaserverRegistry)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {MetaserverRegistry.class},
              (_, method, _) -> {
                calls.add(method.getName());
                return answer;
              });
  private final Orders orders =
      new Orders(
          mds,
          namespace,
          Optional.of(
              SnapshotTasks.start(
                  namespace,
                  new BucketSlices(new InMemoryObjectStore(), "fs/"),
                  new TaskLimit(loop),
                  _ -> CompletableFuture.completedStage(true),
                  loop)),
          () -> {
            calls.add("release the keep marks");
            return CompletableFuture.allOf();
          },
          loop);

  private Report follow(int format, Ancestry ancestry, PinOrder... pinOrders) {
    SharedFileSystem record =
        new SharedFileSystem(
            7,
            new UUID(1, 2),
            "files",
            1 << 30,
            Optional.empty(),
            CacheMode.THROUGH,
            new BackingVolume(new VolumeId(8), "fs/7/metadata", 64 << 20),
            Optional.empty(),
            SharedFileSystem.State.READY,
            Instant.EPOCH,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            "default",
            format,
            ancestry);
    orders.follow(new Assignment(1, record, List.of(pinOrders)));
    loop.runUntilIdle();
    CompletableFuture<Report> report =
        orders.complete(Report.notServing(Optional.empty())).toCompletableFuture();
    loop.runUntilIdle();
    return report.resultNow();
  }

  @Test
  void theRecordsKeepTheirFormatUntilTheMdsRaisesIt() {
    assertThat(follow(1, Ancestry.NONE).format()).isEqualTo(1);
    assertThat(follow(2, Ancestry.NONE).format()).isEqualTo(2);
    assertThat(follow(1, Ancestry.NONE).format()).isEqualTo(2);
    assertThat(follow(3, Ancestry.NONE).format()).isEqualTo(3);
  }

  @Test
  void aPinOrderWaitsForTheOneBeforeItAndAFailureIsReported() {
    answer = new CompletableFuture<>();
    PinOrder release = new PinOrder(5, Step.RELEASE);
    assertThat(follow(2, Ancestry.NONE, new PinOrder(5, Step.OPEN)).pins().ids()).contains(5L);
    assertThat(follow(2, Ancestry.NONE, release).pins().ids()).contains(5L);

    answer.completeExceptionally(new KurveException(ErrorCode.UNAVAILABLE, "no leader", ""));
    loop.runUntilIdle();
    assertThat(follow(2, Ancestry.NONE, release).problem().orElseThrow()).contains("no leader");

    Report last = follow(2, Ancestry.NONE);
    assertThat(last.pins().ids()).isEmpty();
    assertThat(last.problem()).isEmpty();
    assertThat(calls).containsExactly("pinOrderDone", "pinOrderDone");
  }

  @Test
  void flatteningIsConfirmedUntilTheMdsHasRecordedIt() {
    List<Ancestry.Ancestor> parent =
        List.of(new Ancestry.Ancestor(new ClusterId(new UUID(5, 6)), new UUID(3, 4), 1));
    Ancestry flattening = new Ancestry(true, Optional.of("a@b"), parent, true, List.of());

    follow(2, new Ancestry(true, Optional.of("a@b"), parent, false, List.of()));
    assertThat(calls).isEmpty();
    follow(2, flattening);
    follow(2, flattening);
    follow(2, Ancestry.NONE);

    assertThat(calls)
        .containsExactly(
            "release the keep marks", "flattened", "release the keep marks", "flattened");
  }
}
