package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kurve.core.disk.Disk;
import io.kurve.testkit.disk.ForwardedDisk;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class WatchedDiskTest {
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");

  private final VolatileDisk raw = new VolatileDisk("disk-1", 1 << 20, new SeededRandom(1));

  private WatchedDisk open() {
    return new WatchedDisk(raw, () -> NOW);
  }

  @Test
  void rule02NothingReachesTheDiskAfterAFailedSync() throws Exception {
    WatchedDisk disk = open();
    List<String> heard = Collections.synchronizedList(new ArrayList<>());
    disk.onFailedWrite(heard::add);
    disk.write(65536, ByteBuffer.allocate(512));
    raw.failSync(1);
    assertThatThrownBy(disk::sync).isInstanceOf(IOException.class);
    assertThat(heard).singleElement().asString().contains("in sync 1");
    long mutations = raw.mutations();
    assertThatThrownBy(disk::sync).hasMessageContaining("an earlier write failed");
    assertThatThrownBy(() -> disk.write(0, ByteBuffer.allocate(1))).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.writeDurably(0, Disk.allocateAligned(4096)))
        .isInstanceOf(IOException.class);
    assertThat(raw.mutations()).isEqualTo(mutations);
    assertThat(disk.failure()).isPresent();
  }

  /** The kernel tells of lost pages once, to one of those who sync. */
  @Test
  void rule02ASyncBesideOneThatFailsFailsToo() throws Exception {
    CompletableFuture<Void> inside = new CompletableFuture<>();
    CompletableFuture<Void> returns = new CompletableFuture<>();
    WatchedDisk disk =
        new WatchedDisk(
            new ForwardedDisk(raw) {
              @Override
              public void sync() throws IOException {
                if (inside.complete(null)) {
                  returns.join();
                  throw new IOException("pages are lost");
                }
              }
            },
            () -> NOW);
    FutureTask<Throwable> first = new FutureTask<>(() -> catchThrowable(disk::sync));
    FutureTask<Throwable> second = new FutureTask<>(() -> catchThrowable(disk::sync));
    Thread.ofPlatform().start(first);
    inside.get();
    Thread beside = Thread.ofPlatform().start(second);
    Conditions.await(
        "the second waits, or is through",
        Duration.ofSeconds(10),
        () -> second.isDone() || beside.getState() == Thread.State.WAITING);
    returns.complete(null);
    assertThat(first.get()).hasMessage("pages are lost");
    assertThat(second.get()).hasMessageContaining("an earlier write failed");
  }

  @Test
  void rule02TwoFailuresOfTwoStartsAreRememberedByTheDisk() {
    for (int start = 0; start < 2; start++) {
      WatchedDisk disk = open();
      assertThat(disk.failure()).isEmpty();
      assertThat(disk.failedWrites()).isEqualTo(start);
      raw.failSync(1);
      assertThatThrownBy(disk::sync).isInstanceOf(IOException.class);
    }
    assertThat(open().failure())
        .contains(
            "2 failed writes since the disk was formatted, the last at 2026-11-01T12:00:00Z:"
                + " input/output error on disk-1 in sync 2");
  }

  @Test
  void aDiskThatCannotEvenNoteItsFailureStillSaysSo() {
    WatchedDisk disk = open();
    List<String> heard = Collections.synchronizedList(new ArrayList<>());
    disk.onFailedWrite(heard::add);
    raw.failSync(1);
    raw.failDurableWrite(1);
    assertThatThrownBy(disk::sync).isInstanceOf(IOException.class);
    assertThat(heard).hasSize(1);
    assertThat(open().failedWrites()).isZero();
  }

  @Test
  void aLostBlockIsNoFailedDiskButManyAre() {
    WatchedDisk disk = open();
    raw.failReads(65536, 16 * 4096);
    for (int n = 0; n < 45; n++) {
      long offset = 65536 + (1 + n % 15) * 4096L;
      assertThatThrownBy(() -> disk.read(offset, ByteBuffer.allocate(1)))
          .isInstanceOf(IOException.class);
    }
    assertThat(disk.failure()).isEmpty();
    assertThatThrownBy(() -> disk.readDirect(65536, Disk.allocateAligned(4096)))
        .isInstanceOf(IOException.class);
    assertThat(disk.failure().orElseThrow()).startsWith("46 reads failed, the last: input/output");
    assertThat(disk.failedReads()).isEqualTo(46);
  }
}
