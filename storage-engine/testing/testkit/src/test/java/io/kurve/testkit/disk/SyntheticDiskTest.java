package io.kurve.testkit.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.disk.Region;
import io.kurve.testkit.disk.SyntheticDisk.Count;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SyntheticDiskTest {
  private static final long SIZE = 16_000_000_000_000L;
  private static final Region UPPER_HALF = new Region(SIZE / 2, SIZE / 2);

  @AutoClose private final SyntheticDisk disk = new SyntheticDisk(SIZE);

  @Test
  void readsWhatWasWrittenAndZerosElsewhere() throws IOException {
    long acrossTwoPieces = (1L << 40) - 3;

    write(acrossTwoPieces, 0x0102030405060708L);

    assertThat(read(acrossTwoPieces)).isEqualTo(0x0102030405060708L);
    assertThat(read(acrossTwoPieces + 8)).isZero();
    write(acrossTwoPieces, 0);
    assertThat(read(acrossTwoPieces)).isZero();
    assertThatThrownBy(() -> read(SIZE - 7)).isInstanceOf(EOFException.class);
  }

  @Test
  void aGeneratedRegionDropsWritesAndIsCounted() throws IOException {
    disk.generate(UPPER_HALF, (offset, target) -> target.putLong(offset));
    SyntheticDisk.Meter upper = disk.meter(UPPER_HALF);
    SyntheticDisk.Meter all = disk.meter();

    write(0, 1);
    write(SIZE - 8, 1);
    disk.sync();

    assertThat(read(SIZE - 8)).isEqualTo(SIZE - 8);
    assertThat(upper.reads()).isEqualTo(new Count(1, 8));
    assertThat(upper.writes()).isEqualTo(new Count(1, 8));
    assertThat(all.writes()).isEqualTo(new Count(2, 16));
    assertThat(all.syncs()).isOne();
    disk.storeNothingIn(UPPER_HALF);
    assertThat(read(SIZE - 8)).isZero();
  }

  private void write(long offset, long value) throws IOException {
    disk.write(offset, ByteBuffer.allocate(8).putLong(0, value));
  }

  private long read(long offset) throws IOException {
    ByteBuffer target = ByteBuffer.allocate(8).putLong(0, -1);
    disk.read(offset, target);
    return target.getLong(0);
  }
}
