package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.metaserver.records.Inode;
import org.junit.jupiter.api.Test;

final class UnnamedFilesTest {
  private static final byte[] CONTENT = {1, 2, 3};

  private final Rig rig = new Rig();

  private long makeUnnamed() {
    FileRequest.Builder request = rig.making(Rig.ROOT, "", Inode.REGULAR);
    request.getMakeBuilder().setUnnamed(true);
    Attributes file = rig.call(request).getAttributes();
    assertThat(file.getLinks()).isZero();
    rig.write(file.getInode(), 0, CONTENT);
    return file.getInode();
  }

  private int link(long inode) {
    Link.Builder link =
        Link.newBuilder().setInode(inode).setParent(Rig.ROOT).setName(Rig.name("f"));
    return rig.call(rig.request().setLink(link)).getErrno();
  }

  @Test
  void onlyALinkedFileOutlivesItsHandle() {
    Attributes parent = rig.lookup(Rig.ROOT, ".").getAttributes();
    long dropped = makeUnnamed();
    long kept = makeUnnamed();
    assertThat(rig.lookup(Rig.ROOT, ".").getAttributes()).isEqualTo(parent);
    assertThat(rig.check().getProblemsList()).isEmpty();

    assertThat(link(kept)).isZero();
    rig.rest();

    assertThat(rig.read(kept)).isEqualTo(CONTENT);
    assertThat(link(dropped)).isEqualTo(Errno.ESTALE.number());
    assertThat(rig.stored()).hasSize(1);
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void aFileThatHasLostItsNameCannotBeLinkedAgain() {
    long file = makeUnnamed();
    assertThat(link(file)).isZero();
    rig.call(rig.removing(Rig.ROOT, "f", false));
    assertThat(link(file)).isEqualTo(Errno.ENOENT.number());
  }
}
