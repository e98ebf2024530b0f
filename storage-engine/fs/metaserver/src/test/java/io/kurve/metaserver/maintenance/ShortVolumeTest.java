package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.store.ReserveUse;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Maintenance on a data volume that has 4 MiB beside the file and compaction's reserve. */
final class ShortVolumeTest {
  private static final int BLOCK = FileLimits.BLOCK_BYTES;
  private static final int BLOCKS = 4;

  private final Rig rig = Rig.onVolume((BLOCKS + 1L + 4) * BLOCK);
  private final long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
  private final byte[] model = new byte[BLOCKS * BLOCK];
  private final Random random = new Random(1);

  ShortVolumeTest() {
    for (int block = 0; block < BLOCKS; block++) {
      write(block * BLOCK, BLOCK);
    }
  }

  /** As a mount does, repeats a put that finds no space. */
  private void write(int offset, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    System.arraycopy(bytes, 0, model, offset, length);
    Slice slice = rig.describe(bytes);
    if (findsNoSpace(slice, bytes)) {
      rig.rest();
      assertThat(findsNoSpace(slice, bytes)).as("no space after maintenance").isFalse();
    }
    assertThat(rig.call(rig.committing(file, offset, slice)).getErrno()).isZero();
  }

  private boolean findsNoSpace(Slice slice, byte[] bytes) {
    return rig.await(
        rig.slices
            .put(slice.getId(), ByteBuffer.wrap(bytes))
            .handle(
                (_, failure) -> failure != null && Namespace.hasCode(failure, ErrorCode.NO_SPACE)));
  }

  @Test
  void f20AFullFileSystemCanBeOverwrittenAndEmptied() {
    // Too little of any block dies for ordinary compaction.
    for (int round = 0; round < 2; round++) {
      for (int block = 0; block < BLOCKS; block++) {
        write(block * BLOCK + round * BLOCK / 2, BLOCK * 3 / 8);
      }
    }
    assertThat(ByteBuffer.wrap(rig.read(file))).isEqualTo(ByteBuffer.wrap(model));
    assertThat(rig.check().getProblemsList()).isEmpty();

    rig.call(rig.removing(Rig.ROOT, "f", false));
    rig.rest();
    assertThat(rig.stored()).isEmpty();
    assertThat(rig.maintenance.problem()).isEmpty();
  }

  @Test
  void f20TheUploadsOfAFencedMountAreFreedOnAFullVolume() {
    rig.upload(new byte[BLOCK]);
    rig.call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setSession(rig.session)));
    rig.mount();
    write(0, BLOCK);
    assertThat(ByteBuffer.wrap(rig.read(file))).isEqualTo(ByteBuffer.wrap(model));
  }

  @Test
  void f20AnAnsweredWriteIsStoredWhileTheMetadataVolumeIsFull() {
    rig.neededReserve = ReserveUse.FOR_WRITES;

    write(0, 100);

    assertThat(ByteBuffer.wrap(rig.read(file))).isEqualTo(ByteBuffer.wrap(model));
  }
}
