package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.block.HostFixture;
import io.kurve.blockdev.fuse.RequestBuffer.Size;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BufferPoolTest {
  private static final int SURPLUS = 8;
  private static final int GUARANTEED = SharedBuffers.GUARANTEED;
  private static final long LARGE_BYTES = Size.LARGE.bytes();

  @AutoClose private final MemoryFiles files = new MemoryFiles();
  private final SharedBuffers shared = new SharedBuffers(SURPLUS);
  private final List<BufferPool> pools = new ArrayList<>();

  @AfterEach
  void endTheReaders() {
    pools.forEach(BufferPool::close);
  }

  @Test
  void eachStalledConnectionGetsHalfOfWhatIsLeftAndAllKeepTheirGuarantee() throws Exception {
    List<Integer> borrowed = new ArrayList<>();
    for (int connection = 0; connection < 6; connection++) {
      borrowed.add(stall(pool()).size() - GUARANTEED);
    }

    assertThat(borrowed).containsExactly(4, 2, 1, 1, 0, 0);
    assertThat(shared.bytes()).isEqualTo((6 * GUARANTEED + SURPLUS) * LARGE_BYTES);
  }

  @Test
  void aReturnedLoanGoesToAConnectionThatWaitsForOne() throws Exception {
    BufferPool first = pool();
    List<RequestBuffer> ofFirst = List.copyOf(stall(first));
    exhaustTheSurplus();
    BlockingQueue<RequestBuffer> ofLast = stall(pool());
    ofLast.clear();

    first.close();
    ofFirst.forEach(first::giveBack);

    assertThat(ofLast.take()).isNotNull();
  }

  @Test
  void shortRequestsKeepTheirDepthWithoutAnySurplus() throws Exception {
    exhaustTheSurplus();
    BufferPool pool = pool();
    int requestBytes = RequestBuffer.HEAD_BYTES + Size.SMALL.payloadBytes;
    List<RequestBuffer> inFlight = new ArrayList<>();

    for (int n = 0; n < FuseLimits.standard().buffers(); n++) {
      RequestBuffer buffer = Objects.requireNonNull(pool.take());
      inFlight.add(pool.shrink(MemoryFiles.receive(buffer, FuseWire.WRITE, n, requestBytes)));
    }

    for (int n = 0; n < inFlight.size(); n++) {
      assertThat(inFlight.get(n).payload().toArray(ValueLayout.JAVA_BYTE)).containsOnly(n);
    }
    inFlight.forEach(pool::giveBack);
    RequestBuffer large = Objects.requireNonNull(pool.take());
    MemoryFiles.receive(large, FuseWire.WRITE, 2, requestBytes + 1);
    assertThat(pool.shrink(large)).isSameAs(large);
  }

  @Test
  void resentRequestsExceedTheSurplusOnlyUntilTheyAreAnswered() throws Exception {
    exhaustTheSurplus();
    BufferPool pool = pool();
    long bound = shared.bytes() + GUARANTEED * LARGE_BYTES;
    List<RequestBuffer> resent = new ArrayList<>();

    for (int n = 0; n < 64; n++) {
      resent.add(Objects.requireNonNull(pool.takeForResend()));
    }
    resent.forEach(pool::giveBack);

    assertThat(shared.bytes()).isEqualTo(bound);
  }

  @Test
  void stalledMountsKeepReadingUntilTheSurplusIsExceededByHalf() throws Exception {
    exhaustTheSurplus();
    BufferPool pool = pool();
    for (int n = 0; n < GUARANTEED + SURPLUS / 2; n++) {
      assertThat(pool.takeDespiteStall(Duration.ofMillis(1))).isNotNull();
    }

    assertThat(shared.open(files.map(files.create()), 0).mayOverdraw()).isFalse();
  }

  @Test
  void memoryMovesBetweenConnectionsAndIsFreedWhenTheyClose() throws Exception {
    int connections = 5;
    for (int connection = 0; connection < connections; connection++) {
      BufferPool pool = pool();
      Stream.generate(() -> Objects.requireNonNull(pool.take()))
          .limit(GUARANTEED + SURPLUS / 2)
          .toList()
          .forEach(pool::giveBack);
    }
    assertThat(files.allocatedBytes() / LARGE_BYTES).isEqualTo(connections * GUARANTEED + SURPLUS);

    pools.forEach(BufferPool::close);

    assertThat(files.allocatedBytes()).isLessThan(LARGE_BYTES);
    assertThat(shared.bytes()).isZero();
  }

  private BufferPool pool() throws IOException {
    pools.add(
        new BufferPool(
            shared, files.map(files.create()), List.of(), FuseLimits.standard().buffers()));
    return pools.getLast();
  }

  private void exhaustTheSurplus() throws IOException {
    for (int connection = 0; connection < 4; connection++) {
      stall(pool());
    }
  }

  /** Starts a reader that keeps every buffer, and returns when that reader has to wait. */
  private static BlockingQueue<RequestBuffer> stall(BufferPool pool) {
    BlockingQueue<RequestBuffer> taken = new LinkedBlockingQueue<>();
    Thread reader =
        Thread.startVirtualThread(() -> {
          for (RequestBuffer buffer = pool.take(); buffer != null; buffer = pool.take()) {
            taken.add(buffer);
          }
        });
    HostFixture.awaitTrue(
        "a wait for a loan", () -> reader.getState() == Thread.State.TIMED_WAITING);
    return taken;
  }
}
