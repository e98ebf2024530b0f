package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.FILE_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Seek;
import io.kurve.fsprotocol.v1.SeekResult;
import io.kurve.metaserver.records.Inode;
import org.junit.jupiter.api.Test;

final class SeeksTest {
  private final Rig rig = new Rig();
  private final long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);

  private SeekResult seek(long offset, boolean hole) {
    Seek.Builder seek = Seek.newBuilder().setInode(file).setOffset(offset).setHole(hole);
    return rig.call(rig.request().setSeek(seek)).getSeek();
  }

  @Test
  void oneCallCrossesTheLargestHole() {
    long far = FILE_BYTES / 2;
    rig.write(file, 5000, new byte[1]);
    rig.write(file, far + 1, new byte[1]);
    rig.write(file, far + 9L * BLOCK_BYTES, new byte[1]);
    rig.truncate(file, FILE_BYTES);

    assertThat(seek(0, false).getOffset()).isEqualTo(PAGE_BYTES);
    assertThat(seek(6000, false).getOffset()).isEqualTo(6000);
    assertThat(seek(6000, true).getOffset()).isEqualTo(2 * PAGE_BYTES);
    assertThat(seek(2 * PAGE_BYTES, false).getOffset()).isEqualTo(far);
    assertThat(seek(far + 10L * BLOCK_BYTES, false).getOffset()).isEqualTo(Long.MAX_VALUE);
    assertThat(seek(FILE_BYTES, false).getOffset()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aLongRunOfDataTakesSeveralCallsUnlessTheFileHasNoHole() {
    long end = 65L * BLOCK_BYTES;
    for (long offset = 0; offset < end; offset += BLOCK_BYTES) {
      rig.call(rig.committing(file, offset, rig.describe(new byte[BLOCK_BYTES])));
    }
    assertThat(seek(0, true).getOffset()).isEqualTo(end);

    rig.truncate(file, 2 * end);
    SeekResult first = seek(0, true);
    assertThat(first.getUnfinished()).isTrue();
    SeekResult second = seek(first.getOffset(), true);
    assertThat(second.getUnfinished()).isFalse();
    assertThat(second.getOffset()).isEqualTo(end);
  }
}
