package io.kurve.metaserver.recovery;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.backup.FileSystemPrefix;
import io.kurve.backup.RecoveryPoints;
import io.kurve.backup.Repository;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.object.Bucket;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Watch;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class PointKeeperTest {
  private static final FileSystemPrefix PREFIX =
      new FileSystemPrefix(new ClusterId(new UUID(0, 1)), new UUID(0, 2));
  private final FileRequest.Builder change =
      FileRequest.newBuilder().setCommit(Commit.getDefaultInstance());

  private final InMemoryObjectStore bucket = new InMemoryObjectStore();
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final Instant created = Instant.parse("2030-01-01T00:00:00Z");
  private Instant now = created;
  private boolean owner = true;
  private long made;

  private final PointMaker maker =
      new PointMaker() {
        @Override
        public boolean isHourly() {
          return true;
        }

        @Override
        public <T> T inTurn(Supplier<T> work) {
          return work.get();
        }

        @Override
        public long make(
            RecoveryPoints points, SharedFileSystem fileSystem, List<Ancestry.Ancestor> ancestors) {
          return ++made;
        }
      };

  private final PointKeeper keeper = keeperOf(record(2));

  private PointKeeper keeperOf(SharedFileSystem record) {
    return new PointKeeper(
        maker,
        new RecoveryPoints(
            new Repository(bucket, "", Runnable::run, () -> now, new Random(1)), PREFIX),
        this::confirmOwner,
        record,
        () -> now,
        tasks::add);
  }

  private void confirmOwner() {
    if (!owner) {
      throw new KurveException(ErrorCode.REFUSED, "another copy owns the prefix", "adopt it");
    }
  }

  private SharedFileSystem record(int format) {
    return record(format, Ancestry.NONE);
  }

  private SharedFileSystem record(int format, Ancestry ancestry) {
    return new SharedFileSystem(
        1,
        PREFIX.uuid(),
        "web",
        1 << 20,
        Optional.of(Bucket.parse("http://localhost/bucket")),
        SharedFileSystem.CacheMode.THROUGH,
        new SharedFileSystem.BackingVolume(new VolumeId(1), "metadata", 1 << 20),
        Optional.empty(),
        SharedFileSystem.State.READY,
        created,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Pool.DEFAULT,
        format,
        ancestry);
  }

  private CompletionStage<FileReply> call(FileRequest.Builder request) {
    return keeper
        .before(_ -> CompletableFuture.completedStage(FileReply.getDefaultInstance()))
        .call(request.build());
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.removeFirst().run();
    }
  }

  private <T> T finish(CompletionStage<T> stage) {
    runTasks();
    return await(stage);
  }

  private void heartbeatAfter(int minutes, int format) {
    now = now.plus(Duration.ofMinutes(minutes));
    keeper.update(record(format));
    runTasks();
  }

  @Test
  void anUpgradedFileSystemGetsAPointInEachHourWithAChange() {
    heartbeatAfter(60, 1);
    assertThat(made).isZero();
    heartbeatAfter(0, 2);
    assertThat(made).isEqualTo(1);

    var _ = finish(call(FileRequest.newBuilder().setGetUsage(Empty.getDefaultInstance())));
    var _ = finish(call(FileRequest.newBuilder().setWatch(Watch.getDefaultInstance())));
    heartbeatAfter(180, 2);
    assertThat(made).isEqualTo(1);
    assertThat(keeper.overdue()).isEmpty();

    var _ = finish(call(change));
    heartbeatAfter(0, 2);
    assertThat(made).isEqualTo(2);
  }

  @Test
  void onlyAFileSystemThatBeginsWithFilesGetsAPointAfterFiveMinutes() {
    SharedFileSystem restored =
        record(2, new Ancestry(true, Optional.empty(), List.of(), false, List.of()));
    PointKeeper ofRestored = keeperOf(restored);
    ofRestored.update(restored);
    runTasks();
    heartbeatAfter(5, 2);
    assertThat(made).isZero();

    ofRestored.update(restored);
    assertThat(ofRestored.overdue()).isEmpty();
    runTasks();
    assertThat(made).isEqualTo(1);
  }

  @Test
  void aClusterThatDoesNotOwnThePrefixMakesNoPointAndReportsItOverdue() {
    owner = false;
    heartbeatAfter(60, 2);
    assertThat(keeper.overdue()).isEmpty();
    heartbeatAfter(60, 2);
    assertThat(made).isZero();
    assertThat(keeper.overdue().map(Problem::line).orElseThrow())
        .contains("overdue: another copy owns the prefix");
    assertThatThrownBy(() -> finish(keeper.mayRelease(5))).hasMessageContaining("another copy");

    owner = true;
    heartbeatAfter(5, 2);
    assertThat(keeper.overdue()).isEmpty();
  }

  @Test
  void requestsShareOnlyAPointThatHasNotBegun() {
    FileRequest.Builder request =
        FileRequest.newBuilder().setMakeRecoveryPoint(Empty.getDefaultInstance());
    CompletionStage<FileReply> first = call(request);
    assertThat(finish(call(request)).getRecoveryPoint()).isEqualTo(1);
    assertThat(await(first).getRecoveryPoint()).isEqualTo(1);
    assertThat(finish(call(request)).getRecoveryPoint()).isEqualTo(2);
  }

  @Test
  void aCloneKeepsItsOriginsPinFromItsStartUntilItIsFlattened() {
    UUID origin = new UUID(0, 9);
    String marks = PREFIX.cluster().value() + "/" + origin + "/keep/7.";
    SharedFileSystem clone =
        record(
            2,
            new Ancestry(
                true,
                Optional.of("web@monday"),
                List.of(new Ancestry.Ancestor(PREFIX.cluster(), origin, 7)),
                false,
                List.of()));

    keeper.update(clone);
    runTasks();
    assertThat(made).isZero();
    assertThat(await(bucket.list(marks, "", 10))).hasSize(1);

    finish(keeper.releaseAncestors());
    keeper.update(clone);
    runTasks();
    assertThat(await(bucket.list(marks, "", 10))).isEmpty();
  }

  @Test
  void f29OnlyAPinWithoutAKeepMarkIsReleased() {
    String mark = PREFIX.cluster().value() + "/" + PREFIX.uuid() + "/keep/5.cluster.uuid";
    await(bucket.put(mark, ByteBuffer.allocate(0)));

    await(bucket.put(mark.replace("5.cluster.uuid", "55.DS_Store"), ByteBuffer.allocate(0)));

    assertThat(finish(keeper.mayRelease(5))).isFalse();
    assertThat(finish(keeper.mayRelease(55))).isTrue();
  }
}
