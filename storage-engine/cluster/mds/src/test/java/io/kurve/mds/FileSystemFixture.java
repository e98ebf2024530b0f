package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.object.Bucket;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A cluster with one metaserver, and the calls that a client makes for its file systems. */
abstract class FileSystemFixture {
  private static final Set<ErrorCode> ASK_AGAIN =
      Set.of(ErrorCode.UNAVAILABLE, ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME);

  TestCluster cluster = TestCluster.started(3, 4);
  FakeMetaserver server = new FakeMetaserver(cluster, "m-1");

  void assertNothingIsLeft() {
    eventually(() ->
        records(VolumeRecord.class).isEmpty() && records(FileSystemSnapshotRecord.class).isEmpty());
    assertThat(all()).isEmpty();
    assertThat(records(SnapshotRecord.class)).isEmpty();
  }

  SharedFileSystem create(String name, Optional<Bucket> bucket) {
    return persist(() -> files().createFileSystem(name, wanted(name, bucket)));
  }

  static NewFileSystem wanted(String name, Optional<Bucket> bucket) {
    return new NewFileSystem(name, 64 * MIB, bucket, CacheMode.THROUGH, Optional.empty());
  }

  CompletionStage<Taken> startSnapshot(String requestId, SharedFileSystem of, String name) {
    return files().createFileSystemSnapshots(requestId, NewSnapshots.of(of.id(), name, Kind.USER));
  }

  FileSystemSnapshot snapshot(SharedFileSystem of, String name) {
    return persist(() -> startSnapshot(of.id() + name, of, name)).fileSystems().getFirst();
  }

  SharedFileSystem cloneOf(FileSystemSnapshot snapshot, String name) {
    return cloneOf(new Source.OfSnapshot(snapshot.id()), name);
  }

  SharedFileSystem cloneOf(Source source, String name) {
    return persist(() -> files().cloneFileSystem("clone-" + name, newClone(source, name)));
  }

  static NewClone newClone(Source source, String name) {
    return new NewClone(name, source, Optional.empty(), Optional.empty(), Optional.empty());
  }

  void delete(SharedFileSystem fileSystem) {
    persist(() -> files().deleteFileSystem(fileSystem.id(), Optional.of(Duration.ZERO), false));
  }

  List<SharedFileSystem> all() {
    return persist(() -> files().listFileSystems());
  }

  <R> List<R> records(Class<R> type) {
    return cluster.exportMetadata().records().stream()
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  void eventually(BooleanSupplier condition) {
    for (int seconds = 0; seconds < 120 && !condition.getAsBoolean(); seconds++) {
      cluster.run(Duration.ofSeconds(1));
    }
    assertThat(condition.getAsBoolean()).as(() -> "with " + all()).isTrue();
  }

  /** Repeats a call as a client does. */
  <T extends @Nullable Object> T persist(Supplier<CompletionStage<T>> call) {
    for (int attempt = 0; ; attempt++) {
      CompletableFuture<T> result = call.get().toCompletableFuture();
      for (int waits = 0; waits < 200 && !result.isDone(); waits++) {
        cluster.run(Duration.ofMillis(50));
      }
      boolean again =
          !result.isDone()
              || (result.isCompletedExceptionally()
                  && TestCluster.code(result.exceptionNow())
                      .filter(ASK_AGAIN::contains)
                      .isPresent());
      if (!again || attempt == 100) {
        assertThat(result).isDone();
        return result.join();
      }
      cluster.run(Duration.ofMillis(500));
    }
  }

  ErrorCode code(CompletionStage<?> refused) {
    return cluster.refusal(refused).code();
  }

  FileSystems files() {
    return cluster.mds.services().fileSystems();
  }
}
