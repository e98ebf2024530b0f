package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Inode;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class DataCheckTest {
  private final Rig rig = new Rig();

  @Test
  void onlyTheCheckOfDataFindsAFlippedBitAndBothNameTheFiles() {
    long folder = rig.make(Rig.ROOT, "d", Inode.DIRECTORY);
    byte[] content = new byte[(2 << 20) + 100];
    Slice flipped = rig.describe(content);
    content[content.length - 50] = 1;
    rig.await(rig.slices.put(flipped.getId(), ByteBuffer.wrap(content)));
    rig.call(rig.committing(rig.make(folder, "flipped", Inode.REGULAR), 0, flipped));
    rig.write(rig.make(folder, "intact", Inode.REGULAR), 0, content);
    SliceId lost = rig.write(rig.make(Rig.ROOT, "two\nlines", Inode.REGULAR), 0, new byte[9]);
    rig.await(rig.slices.delete(lost));
    String missing = "/two?lines: slice %d is missing or too short".formatted(lost.getId());

    assertThat(rig.check().getProblemsList()).containsExactly(missing);
    assertThat(
            rig.call(FileRequest.newBuilder().setCheckData(Empty.getDefaultInstance()))
                .getCheck()
                .getProblemsList())
        .containsExactlyInAnyOrder(
            missing,
            "/d/flipped: slice %d does not match its checksums".formatted(flipped.getId().getId()));
  }
}
