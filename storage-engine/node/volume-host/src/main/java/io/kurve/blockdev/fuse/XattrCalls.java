package io.kurve.blockdev.fuse;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.XattrRef;
import java.util.Optional;

/**
 * The kernel's requests about one extended attribute. Their bodies, with u32 fields:
 *
 * <pre>
 *   GETXATTR      size, -, name
 *   REMOVEXATTR   name
 *   SETXATTR      size, flags, name, value
 *   SETXATTR      size, flags, FUSE flags, -, name, value      with SETXATTR_EXT
 * </pre>
 */
record XattrCalls(FileOperations files) {
  private static final int NAME_AT = 8;
  private static final int EXTENDED_NAME_AT = 16;
  private static final int ACL_KILL_SGID = 1;
  private static final ByteString CAPABILITY = ByteString.copyFromUtf8("security.capability");
  private static final ByteString SYSTEM_PREFIX = ByteString.copyFromUtf8("system.");

  /** The error for a GETXATTR, if it is known without waiting. */
  Optional<Errno> immediateRefusal(KernelRequest request) {
    XattrRef xattr = reference(request, NAME_AT);
    return refusal(request, xattr.getName())
        .or(() -> Optional.of(Errno.ENODATA).filter(_ -> files.isKnownAbsent(xattr)));
  }

  byte[] get(KernelRequest request) {
    return FileReplies.sized(files.getXattr(supported(request, NAME_AT)), request.u32(0));
  }

  void remove(KernelRequest request) {
    files.removeXattr(request.number(), supported(request, 0));
  }

  /** The length tells the two layouts apart, because a successor never sees what INIT offered. */
  void set(KernelRequest request) {
    int size = request.u32(0);
    boolean extended = NAME_AT + request.name(NAME_AT).size() + 1 + size != request.bodyBytes();
    ByteString name = supported(request, extended ? EXTENDED_NAME_AT : NAME_AT).getName();
    files.setXattr(
        request.number(),
        SetXattr.newBuilder()
            .setInode(request.inode())
            .setName(name)
            .setValue(request.value(request.bodyBytes() - size, size))
            .setFlags(request.u32(4))
            .setClearsSetGroupId(
                name.equals(PosixAcl.ACCESS)
                    && (extended ? (request.u32(8) & ACL_KILL_SGID) != 0 : mayBeOutsider(request)))
            .build());
  }

  /** Before Linux 5.13, the caller's further groups and capabilities are unknown here. */
  private boolean mayBeOutsider(KernelRequest request) {
    return request.uid() != 0 && request.gid() != files.getAttributes(request.inode()).getGid();
  }

  private XattrRef supported(KernelRequest request, int nameOffset) {
    XattrRef xattr = reference(request, nameOffset);
    Optional<Errno> refusal = refusal(request, xattr.getName());
    if (refusal.isPresent()) {
      throw new ErrnoException(refusal.get());
    }
    return xattr;
  }

  /** File capabilities have no effect on a nosuid mount, yet the kernel asks before every write. */
  private Optional<Errno> refusal(KernelRequest request, ByteString name) {
    if (name.equals(CAPABILITY)) {
      return Optional.of(request.opcode() == FuseWire.SETXATTR ? Errno.EOPNOTSUPP : Errno.ENODATA);
    }
    return name.startsWith(SYSTEM_PREFIX) && !(PosixAcl.isName(name) && files.enforcesAcls())
        ? Optional.of(Errno.EOPNOTSUPP)
        : Optional.empty();
  }

  private static XattrRef reference(KernelRequest request, int nameOffset) {
    return XattrRef.newBuilder()
        .setInode(request.inode())
        .setName(request.name(nameOffset))
        .build();
  }
}
