package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.disk.DirectIo;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;

/** What a block device must contain. All I/O bypasses the kernel's cache. */
final class DeviceImage {
  private final byte[] content;

  /** All zeros. */
  DeviceImage(int bytes) {
    this(new byte[bytes]);
  }

  private DeviceImage(byte[] content) {
    this.content = content;
  }

  DeviceImage copy() {
    return grownTo(content.length);
  }

  DeviceImage grownTo(int bytes) {
    return new DeviceImage(Arrays.copyOf(content, bytes));
  }

  /** Writes the same random bytes to the device and to this image. */
  void write(Path device, int offset, int length) throws IOException {
    byte[] data = new byte[length];
    ThreadLocalRandom.current().nextBytes(data);
    write(device, offset, data);
    System.arraycopy(data, 0, content, offset, length);
  }

  /** Writes so many pages of 8 KiB at random offsets. */
  void scatter(Path device, int pages) throws IOException {
    int pageBytes = 8192;
    for (int n = 0; n < pages; n++) {
      write(
          device,
          ThreadLocalRandom.current().nextInt(content.length / pageBytes) * pageBytes,
          pageBytes);
    }
  }

  void assertIsOn(Path device) throws IOException {
    assertThat(Arrays.mismatch(read(device, 0, content.length), content))
        .as("the offset of the first wrong byte on %s", device)
        .isEqualTo(-1);
  }

  static void write(Path device, long offset, byte[] data) throws IOException {
    try (Arena arena = Arena.ofConfined();
        FileChannel channel =
            FileChannel.open(device, StandardOpenOption.WRITE, DirectIo.option())) {
      ByteBuffer buffer = arena.allocate(data.length, Geometry.BLOCK_BYTES).asByteBuffer();
      assertThat(channel.write(buffer.put(data).flip(), offset)).isEqualTo(data.length);
    }
  }

  static byte[] read(Path device, long offset, int length) throws IOException {
    try (Arena arena = Arena.ofConfined();
        FileChannel channel =
            FileChannel.open(device, StandardOpenOption.READ, DirectIo.option())) {
      ByteBuffer buffer = arena.allocate(length, Geometry.BLOCK_BYTES).asByteBuffer();
      assertThat(channel.read(buffer, offset)).isEqualTo(length);
      byte[] data = new byte[length];
      buffer.get(0, data);
      return data;
    }
  }
}
