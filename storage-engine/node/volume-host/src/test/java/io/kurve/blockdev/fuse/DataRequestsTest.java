package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.block.MemoryVolume;
import io.kurve.core.failure.Errno;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.OwnedDescriptor.Role;
import io.kurve.linux.posix.Posix;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With a file in the place of /dev/fuse: a kernel with 4 KiB pages sends no such request. */
class DataRequestsTest {
  @AutoClose private final MemoryFiles files = new MemoryFiles();

  @ParameterizedTest
  @CsvSource({"true, 1310720", "true, -1", "false, 1310720"})
  void anOversizedRequestIsAnsweredWithAnError(boolean read, int bytes, @TempDir Path folder)
      throws IOException {
    Posix posix = new Posix();
    DescriptorOwner descriptors = new DescriptorOwner(posix);
    MemoryVolume volume = new MemoryVolume("demo", 7, 2 << 20, 512);
    Path kernel = Files.createFile(folder.resolve("replies"));
    RequestFile file = files.map(files.create());
    BufferPool pool = new BufferPool(new SharedBuffers(0), file, List.of(), 1);
    DataRequests data =
        new DataRequests(
            volume,
            new FuseReplies(
                posix,
                descriptors.own(
                    volume.attachment(),
                    Role.FUSE_CONNECTION,
                    posix.open(kernel.toString(), Posix.O_RDWR)),
                pool),
            FlightTable.fresh(file.firstPage()),
            new FuseMetrics(new CollectorRegistry()),
            _ -> {});
    RequestBuffer buffer = Objects.requireNonNull(pool.take());
    buffer.request().set(JAVA_INT_UNALIGNED, FuseWire.IN_HEADER_BYTES + 16, bytes);

    if (read) {
      data.read(buffer);
    } else {
      data.write(buffer);
    }
    descriptors.close(volume.attachment(), Role.FUSE_CONNECTION);

    assertThat(MemorySegment.ofArray(Files.readAllBytes(kernel)).get(JAVA_INT_UNALIGNED, 4))
        .isEqualTo(-Errno.EIO.number());
    assertThat(pool.demand()).isZero();
  }
}
