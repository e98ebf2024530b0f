package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.object.Bucket;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MetaserverRebalancingTest {
  private static final int FILE_SYSTEMS = 5;

  private final TestCluster cluster = TestCluster.started(3, 4);
  private final FakeMetaserver first = new FakeMetaserver(cluster, "m-1");

  @BeforeEach
  void createFileSystems() {
    for (int i = 0; i < FILE_SYSTEMS; i++) {
      NewFileSystem wanted =
          new NewFileSystem(
              "fs" + i,
              1 << 20,
              Optional.of(Bucket.parse("http://s3.example/b")),
              CacheMode.THROUGH,
              Optional.empty());
      CompletableFuture<?> made =
          cluster
              .mds
              .services()
              .fileSystems()
              .createFileSystem("r" + i, wanted)
              .toCompletableFuture();
      cluster.until(made::isDone);
    }
    cluster.run(Duration.ofSeconds(5));
    assertThat(first.open).hasSize(FILE_SYSTEMS);
  }

  @Test
  void aNewMetaserverGetsItsShareAfterAMinuteAndOneAtATime() {
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    cluster.run(Duration.ofSeconds(55));
    assertThat(second.assignments).isEmpty();

    cluster.until(() -> {
      assertThat(first.open.size() + second.open.size()).isGreaterThanOrEqualTo(FILE_SYSTEMS - 1);
      return second.open.size() == 2;
    });
    Set<AssignmentId> moved = Set.copyOf(second.open.keySet());
    cluster.run(Duration.ofMinutes(2));
    assertThat(second.open).containsOnlyKeys(moved);
    assertThat(first.open).hasSize(3);
  }

  @Test
  void aMetaserverThatHasTroubleWithItsFirstFileSystemGetsNoSecond() {
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    second.bucketFailure = Optional.of("403 InvalidAccessKeyId");
    cluster.run(Duration.ofMinutes(2));
    assertThat(second.assignments).hasSize(1);

    second.bucketFailure = Optional.empty();
    cluster.until(() -> second.open.size() == 2);
  }
}
