package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.Writers;
import io.kurve.fsprotocol.v1.Append;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Writer;
import io.kurve.metaserver.records.Inode;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AppendPlacementTest {
  private static final int EXDEV = 18;
  private static final byte[] CONTENT = {1, 2, 3};

  private final Rig rig = new Rig();
  private final long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);

  private Append.Builder append(long session) {
    return Append.newBuilder()
        .setInode(file)
        .setSlice(rig.upload(CONTENT))
        .setWriter(Writer.newBuilder().setSession(session).setEntry(1));
  }

  private FileReply send(Append.Builder append) {
    return rig.call(rig.request().setAppend(append));
  }

  @Test
  void eachBlockOfAnAppendOwnsOneSlice() {
    rig.truncate(file, FileLimits.BLOCK_BYTES - 1);
    Append.Builder append = append(1);
    assertThat(send(append).getErrno()).isEqualTo(EXDEV);
    assertThat(send(append.setCopy(rig.upload(CONTENT).getId())).getErrno()).isZero();
    assertThat(rig.read(file)).hasSize(FileLimits.BLOCK_BYTES + 2).endsWith(CONTENT);
    assertThat(rig.check().getProblemsList()).isEmpty();

    rig.truncate(file, FileLimits.BLOCK_BYTES);
    rig.rest();
    assertThat(rig.stored()).containsExactly(append.getSlice().getId());
  }

  @Test
  void aNeedlessCopyIsCollectedAndARepetitionChangesNothing() {
    Append.Builder append = append(1).setCopy(rig.upload(CONTENT).getId());
    send(append);
    assertThat(send(append).getErrno()).isZero();
    rig.rest();
    assertThat(rig.read(file)).isEqualTo(CONTENT);
    assertThat(rig.stored()).containsExactly(append.getSlice().getId());
  }

  @Test
  void aFileKnowsWhichAppendersItMayHaveForgotten() {
    for (long session = 1; session <= 101; session++) {
      send(append(session));
    }
    Attributes attributes = rig.map(file).getAttributes();
    assertThat(List.of(1L, 2L, 101L, 102L))
        .filteredOn(session -> Writers.mayBeForgotten(attributes, session))
        .containsExactly(1L);
  }
}
