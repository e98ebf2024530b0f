package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.Inode;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.SeededRandom;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** A cluster and a copy of its disks on one bucket. */
final class OwnershipTest {
  private static final byte[] CONTENT = {1, 2, 3};

  private final FailingPuts bucket = new FailingPuts();
  private final Rig original = Rig.onBucket(bucket);
  private final long file = original.make(Rig.ROOT, "f", Inode.REGULAR);

  /** The original idles for as long as copying disks takes at least. */
  private Rig copy() {
    original.write(file, 0, CONTENT);
    Rig copy = original.restarted(2);
    original.loop.advance(Duration.ofSeconds(31));
    return copy;
  }

  @Test
  void f15ACopyNeitherDeletesNorOverwritesTheOriginalsObjects() {
    Rig copy = copy();
    original.write(file, 3, CONTENT);
    Map<String, ByteBuffer> before = objects();

    copy.mount();
    copy.call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setSession(original.session)));
    copy.write(file, 0, new byte[9]);
    copy.skipADay();
    assertThat(objects()).as("the original's objects").containsAllEntriesOf(before);
    assertThat(copy.read(file)).isEqualTo(new byte[9]);
    assertThat(copy.maintenance.problem().orElseThrow().line()).contains("`kurve fs adopt files`");
    assertThatThrownBy(() -> copy.await(copy.ownership.emptyPrefix()))
        .hasMessageContaining("another copy");
    assertThat(objects()).containsAllEntriesOf(before);

    original.skipADay();
    assertThat(original.maintenance.problem()).isEmpty();
    original.await(original.ownership.emptyPrefix());
    assertThat(objects()).isEmpty();
  }

  @Test
  void f15AfterAnAdoptionOnlyTheCopyDeletes() {
    Rig copy = copy();
    copy.mount();
    long other = copy.make(Rig.ROOT, "g", Inode.REGULAR);
    copy.write(other, 0, CONTENT);
    copy.truncate(other, 0);
    copy.rest();
    assertThat(copy.stored()).hasSize(2);

    copy.call(FileRequest.newBuilder().setAdopt(Empty.getDefaultInstance()));
    original.truncate(file, 0);
    original.rest();
    copy.rest();
    assertThat(copy.stored()).hasSize(1);
    assertThat(copy.read(file)).isEqualTo(CONTENT);
    assertThat(copy.maintenance.problem()).isEmpty();
    assertThat(original.maintenance.problem()).isPresent();
  }

  @Test
  void f15RestartsAndLostOrLatePutsDoNotDisownThePrefix() {
    ByteBuffer early = original.await(bucket.get("fs/owner", 0, 100));
    original.loop.advance(Duration.ofHours(1));
    original.await(bucket.put("fs/owner", early));
    bucket.failing = true;
    Rig life = original;
    for (int seed = 2; seed < 100; seed++) {
      life.loop.advance(Duration.ofSeconds(1));
      life = life.restarted(seed);
    }
    bucket.failing = false;
    Ownership purge =
        new Ownership(
            life.namespace,
            new Ownership.Prefix("files", bucket, "fs/"),
            life.loop,
            new SeededRandom(0));
    life.maintenance.close();
    for (int index = 0; index < 250; index++) {
      life.await(bucket.put("fs/stray-" + index, ByteBuffer.wrap(CONTENT)));
    }
    life.await(bucket.put("fs2/neighbour", ByteBuffer.wrap(CONTENT)));
    life.await(purge.emptyPrefix());
    assertThat(objects()).containsOnlyKeys("fs2/neighbour");
  }

  private Map<String, ByteBuffer> objects() {
    Map<String, ByteBuffer> all = new HashMap<>();
    for (String key : original.await(bucket.list("", "", 1000))) {
      all.put(key, original.await(bucket.get(key, 0, 100)));
    }
    return all;
  }

  private static final class FailingPuts implements ObjectStore {
    private final ObjectStore objects = new InMemoryObjectStore();
    private boolean failing;

    @Override
    public CompletionStage<Void> put(String key, ByteBuffer content) {
      return failing
          ? CompletableFuture.failedStage(new KurveException(ErrorCode.UNAVAILABLE, "503", ""))
          : objects.put(key, content);
    }

    @Override
    public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
      return objects.get(key, offset, length);
    }

    @Override
    public CompletionStage<Void> delete(String key) {
      return objects.delete(key);
    }

    @Override
    public CompletionStage<List<String>> list(String prefix, String after, int limit) {
      return objects.list(prefix, after, limit);
    }
  }
}
