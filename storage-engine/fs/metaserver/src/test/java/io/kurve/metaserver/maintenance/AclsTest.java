package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.XattrRef;
import io.kurve.metaserver.records.Inode;
import org.junit.jupiter.api.Test;

final class AclsTest {
  private final Rig rig = new Rig();

  /** Grants user 1001 everything and the group nothing, within the mode's mask. */
  private static ByteString extended(int mode) {
    return ByteString.fromHex(
        "0200000001000%d00ffffffff02000700e903000004000000ffffffff10000%d00ffffffff20000%d00ffffffff"
            .formatted(mode >> 6, mode >> 3 & 7, mode & 7));
  }

  private static ByteString minimal(int mode) {
    return ByteString.fromHex(
        "0200000001000%d00ffffffff04000%d00ffffffff20000%d00ffffffff"
            .formatted(mode >> 6, mode >> 3 & 7, mode & 7));
  }

  private FileReply set(long inode, ByteString name, ByteString value) {
    return rig.call(
        rig.request()
            .setSetXattr(SetXattr.newBuilder().setInode(inode).setName(name).setValue(value)));
  }

  private FileReply get(long inode, ByteString name) {
    return rig.call(rig.request().setGetXattr(XattrRef.newBuilder().setInode(inode).setName(name)));
  }

  private FileReply remove(long inode, ByteString name) {
    return rig.call(
        rig.request().setRemoveXattr(XattrRef.newBuilder().setInode(inode).setName(name)));
  }

  private Attributes makeWithUmask077(String name, int mode) {
    FileRequest.Builder request = rig.making(Rig.ROOT, name, mode & ~077);
    request.getMakeBuilder().setUnmaskedMode(mode & 07777).setSymlinkTarget(Rig.name("target"));
    return rig.call(request).getAttributes();
  }

  @Test
  void f30ModeAndAclChangeTogether() {
    rig.upgrade(Feature.ACLS);
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR | 02600);
    assertThat(set(file, PosixAcl.ACCESS, extended(0664)).getAttributes().getMode())
        .isEqualTo(Inode.REGULAR | 02664);

    rig.call(
        rig.request().setSetAttributes(SetAttributes.newBuilder().setInode(file).setMode(0710)));
    assertThat(get(file, PosixAcl.ACCESS).getValue()).as("after chmod").isEqualTo(extended(0710));

    Attributes plain = set(file, PosixAcl.ACCESS, minimal(0640)).getAttributes();
    assertThat(plain.getMode()).isEqualTo(Inode.REGULAR | 0640);
    assertThat(plain.getAclVersion()).isZero();
    assertThat(get(file, PosixAcl.ACCESS).getErrno()).isEqualTo(Errno.ENODATA.number());
    assertThat(remove(file, PosixAcl.ACCESS).getErrno()).isZero();
  }

  @Test
  void aDefaultAclReplacesTheUmaskAndPassesToDirectories() {
    rig.upgrade(Feature.ACLS);
    assertThat(makeWithUmask077("before", Inode.REGULAR | 0666).getMode() & 0777).isEqualTo(0600);
    set(Rig.ROOT, PosixAcl.DEFAULT, extended(0774));

    Attributes file = makeWithUmask077("f", Inode.REGULAR | 0666);
    assertThat(get(file.getInode(), PosixAcl.ACCESS).getValue()).isEqualTo(extended(0664));
    assertThat(get(file.getInode(), PosixAcl.DEFAULT).getErrno()).isEqualTo(Errno.ENODATA.number());
    Attributes directory = makeWithUmask077("d", Inode.DIRECTORY | 0777);
    assertThat(directory.getMode()).isEqualTo(Inode.DIRECTORY | 0774);
    assertThat(get(directory.getInode(), PosixAcl.DEFAULT).getValue()).isEqualTo(extended(0774));
    assertThat(makeWithUmask077("s", Inode.SYMLINK | 0777).getAclVersion()).isZero();
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void aRefusedAclChangesNothing() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR | 0600);
    Attributes before = rig.lookup(Rig.ROOT, "f").getAttributes();
    assertThat(set(file, PosixAcl.ACCESS, extended(0777)).getErrno())
        .as("in format 1")
        .isEqualTo(Errno.EOPNOTSUPP.number());
    rig.upgrade(Feature.ACLS);
    assertThat(set(file, PosixAcl.DEFAULT, extended(0777)).getErrno())
        .isEqualTo(Errno.EACCES.number());
    assertThat(set(file, PosixAcl.ACCESS, extended(0777).substring(0, 28)).getErrno())
        .isEqualTo(Errno.EINVAL.number());
    assertThat(rig.lookup(Rig.ROOT, "f").getAttributes()).isEqualTo(before);
  }

  @Test
  void onlyFormat2SaysThatAnInodeHasNoExtendedAttributes() {
    assertThat(makeWithUmask077("old", Inode.REGULAR).getNoXattrs()).isFalse();
    rig.upgrade(Feature.ACLS);
    Attributes file = makeWithUmask077("new", Inode.REGULAR);
    ByteString name = Rig.name("user.a");
    assertThat(file.getNoXattrs()).isTrue();
    assertThat(set(file.getInode(), name, name).getAttributes().getNoXattrs()).isFalse();
    assertThat(remove(file.getInode(), name).getAttributes().getNoXattrs()).isTrue();
  }
}
