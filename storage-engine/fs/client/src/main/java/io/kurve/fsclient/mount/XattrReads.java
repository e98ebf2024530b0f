package io.kurve.fsclient.mount;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.XattrRef;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Reads extended attributes, mostly without a call: an inode's attributes say whether it has any,
 * and which version its ACLs have. The kernel forgets ACLs at each lookup, so they are cached here.
 */
final class XattrReads {
  private static final int MAX_CACHED_BYTES = 1 << 20;

  /** What an entry takes in the heap beside its value. */
  private static final int ENTRY_BYTES = 200;

  private record AclKey(XattrRef xattr, long version) {}

  private final Inodes inodes;

  /** An empty value means that the inode has only the other kind of ACL. */
  private final SequencedMap<AclKey, ByteString> acls = new LinkedHashMap<>(16, 0.75f, true);

  private int cachedBytes;

  XattrReads(Inodes inodes) {
    this.inodes = inodes;
  }

  /** Never waits. */
  boolean isKnownAbsent(XattrRef xattr) {
    return inodes
        .cached(xattr.getInode())
        .filter(file -> PosixAcl.isName(xattr.getName()) ? !hasAcl(file) : file.getNoXattrs())
        .isPresent();
  }

  ByteString get(XattrRef xattr) {
    if (PosixAcl.isName(xattr.getName())) {
      return acl(xattr);
    }
    if (isKnownAbsent(xattr)) {
      throw new ErrnoException(Errno.ENODATA);
    }
    return ask(xattr);
  }

  ByteString list(long inode) {
    if (inodes.cached(inode).filter(Attributes::getNoXattrs).isPresent()) {
      return ByteString.EMPTY;
    }
    InodeRef.Builder file = InodeRef.newBuilder().setInode(inode);
    return inodes.ask(FileRequest.newBuilder().setListXattrs(file)).getValue();
  }

  private static boolean hasAcl(Attributes file) {
    return file.getAclVersion() != 0;
  }

  private ByteString acl(XattrRef xattr) {
    Attributes file = inodes.attributes(xattr.getInode());
    AclKey key = new AclKey(xattr, file.getAclVersion());
    ByteString value = hasAcl(file) ? cached(key).orElseGet(() -> fetch(key)) : ByteString.EMPTY;
    if (value.isEmpty()) {
      throw new ErrnoException(Errno.ENODATA);
    }
    return xattr.getName().equals(PosixAcl.ACCESS)
        ? PosixAcl.parse(value).orElseThrow().withMode(file.getMode())
        : value;
  }

  private ByteString fetch(AclKey key) {
    ByteString value = ByteString.EMPTY;
    try {
      value = ask(key.xattr());
    } catch (ErrnoException e) {
      if (e.errno() != Errno.ENODATA.number()) {
        throw e;
      }
    }
    remember(key, value);
    return value;
  }

  private ByteString ask(XattrRef xattr) {
    return inodes.ask(FileRequest.newBuilder().setGetXattr(xattr)).getValue();
  }

  private synchronized Optional<ByteString> cached(AclKey key) {
    return Optional.ofNullable(acls.get(key));
  }

  private synchronized void remember(AclKey key, ByteString value) {
    if (acls.putIfAbsent(key, value) == null) {
      cachedBytes += ENTRY_BYTES + value.size();
    }
    while (cachedBytes > MAX_CACHED_BYTES) {
      cachedBytes -= ENTRY_BYTES + acls.pollFirstEntry().getValue().size();
    }
  }
}
