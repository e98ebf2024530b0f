package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ReadAheadMemoryTest {
  private final AtomicLong nanos = new AtomicLong();

  /** Has space for two slices. */
  private final ReadAheadMemory memory = new ReadAheadMemory(16L * CHECKSUM_BYTES, nanos::get);

  private final List<Integer> fetched = new ArrayList<>();

  @Test
  void onlyAConsumedOrAbandonedSliceMakesSpace() {
    load(1, 1, 2, 3);
    assertThat(fetched).containsExactly(1, 2);

    assertThat(memory.read(SliceParts.all(slice(2)))).isPresent();
    load(4, 5);
    assertThat(fetched).containsExactly(1, 2, 4);

    nanos.addAndGet(Duration.ofSeconds(5).toNanos());
    load(6, 7, 8);
    assertThat(fetched).containsExactly(1, 2, 4, 6, 7);
  }

  @Test
  void failedFetchesAndDroppedSlicesReturnTheirSpace() {
    memory.load(slice(1), Optional::empty);
    assertThatThrownBy(() ->
            memory.load(
                slice(1),
                () -> {
                  throw new ErrnoException(Errno.EIO);
                }))
        .isInstanceOf(ErrnoException.class);
    load(1, 2);
    memory.dropUnusedFor(Duration.ZERO);
    load(1, 2, 3);
    assertThat(fetched).containsExactly(1, 2, 1, 2);
  }

  private void load(int... ids) {
    for (int id : ids) {
      memory.load(
          slice(id),
          () -> {
            fetched.add(id);
            return Optional.of(ByteBuffer.allocate(CHECKSUM_BYTES));
          });
    }
  }

  private static Slice slice(int id) {
    return Slice.newBuilder()
        .setId(SliceId.newBuilder().setId(id))
        .setLength(CHECKSUM_BYTES)
        .build();
  }
}
