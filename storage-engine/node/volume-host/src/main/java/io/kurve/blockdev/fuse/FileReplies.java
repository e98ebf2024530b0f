package io.kurve.blockdev.fuse;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations.Opened;
import io.kurve.fsclient.KernelCache;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.Usage;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The bodies of a file system's replies, each named after its structure in linux/fuse.h. */
final class FileReplies {
  static final int READ_LOCK = 0;
  static final int WRITE_LOCK = 1;
  static final int NO_LOCK = 2;

  private static final int DIRENT_BYTES = 24;

  private static final long VALID_SECONDS = KernelCache.LIFETIME.toSeconds();
  private static final int NAME_LIFETIME_AT = 16;

  /** Programs size their buffers by this, and each of their writes is a round trip to the host. */
  private static final int PREFERRED_IO_BYTES = 64 << 10;

  private static final int SECTOR_BYTES = 512;
  private static final int FOPEN_KEEP_CACHE = 2;

  private FileReplies() {}

  static byte[] empty() {
    return new byte[0];
  }

  /** fuse_entry_out */
  static byte[] entry(long node, Attributes file, boolean cacheable) {
    return putEntry(body(FuseWire.ENTRY_OUT_BYTES), node, file, cacheable).array();
  }

  /** fuse_entry_out whose name has a lifetime. Node 0 stands for an absent name. */
  static byte[] leasedEntry(long node, Attributes file, boolean cacheable) {
    return putEntry(body(FuseWire.ENTRY_OUT_BYTES), node, file, cacheable)
        .putLong(NAME_LIFETIME_AT, VALID_SECONDS)
        .array();
  }

  /** fuse_attr_out */
  static byte[] attributes(Attributes file, boolean cacheable) {
    return putAttributes(
            body(FuseWire.ATTR_OUT_BYTES).putLong(cacheable ? VALID_SECONDS : 0).putLong(0), file)
        .array();
  }

  /** fuse_open_out */
  static byte[] opened(Opened file) {
    return putOpened(body(FuseWire.OPEN_OUT_BYTES), file).array();
  }

  /** fuse_open_out without the flag that has the kernel cache listings. */
  static byte[] openedDirectory(long handle) {
    return body(FuseWire.OPEN_OUT_BYTES).putLong(handle).array();
  }

  /** fuse_entry_out and fuse_open_out */
  static byte[] created(Opened file, boolean cacheable) {
    ByteBuffer body = body(FuseWire.ENTRY_OUT_BYTES + FuseWire.OPEN_OUT_BYTES);
    return putOpened(
            putEntry(body, file.attributes().getInode(), file.attributes(), cacheable), file)
        .array();
  }

  /**
   * For GETXATTR and LISTXATTR.
   *
   * @param space 0 asks for the size
   */
  static byte[] sized(ByteString value, int space) {
    if (space == 0) {
      return body(8).putInt(value.size()).array();
    }
    if (value.size() > space) {
      throw new ErrnoException(Errno.ERANGE);
    }
    return value.toByteArray();
  }

  /**
   * As many fuse_direntplus as fit. The kernel must look up a name whose fuse_entry_out stays
   * empty.
   */
  static byte[] directory(
      List<DirectoryEntry> entries, int space, Function<ByteString, Optional<byte[]>> leasedEntry) {
    ByteBuffer body = body(space);
    for (DirectoryEntry entry : entries) {
      int nameBytes = entry.getName().size();
      int end = body.position() + FuseWire.ENTRY_OUT_BYTES + DIRENT_BYTES + ((nameBytes + 7) & ~7);
      if (end > space) {
        break;
      }
      leasedEntry.apply(entry.getName()).ifPresent(out -> body.put(body.position(), out));
      Attributes file = entry.getAttributes();
      body.position(body.position() + FuseWire.ENTRY_OUT_BYTES)
          .putLong(file.getInode())
          .putLong(entry.getCookie())
          .putInt(nameBytes)
          .putInt(file.getMode() >>> 12);
      entry.getName().copyTo(body);
      body.position(end);
    }
    byte[] filled = new byte[body.position()];
    body.get(0, filled);
    return filled;
  }

  /** fuse_statfs_out. An inode takes one page of the quota, so each free page is a free inode. */
  static byte[] statistics(Usage usage) {
    long free = Math.max(0, usage.getQuotaBytes() - usage.getUsedBytes()) / FileLimits.PAGE_BYTES;
    return body(FuseWire.STATFS_OUT_BYTES)
        .putLong(usage.getQuotaBytes() / FileLimits.PAGE_BYTES)
        .putLong(free)
        .putLong(free)
        .putLong(usage.getInodes() + free)
        .putLong(free)
        .putInt(FileLimits.PAGE_BYTES)
        .putInt(FileLimits.NAME_BYTES)
        .putInt(FileLimits.PAGE_BYTES)
        .array();
  }

  /** fuse_lseek_out */
  static byte[] offset(long offset) {
    return body(8).putLong(offset).array();
  }

  /** fuse_lk_out */
  static byte[] conflict(Optional<Lock> conflict) {
    Lock lock = conflict.orElse(Lock.getDefaultInstance());
    int held = lock.getExclusive() ? WRITE_LOCK : READ_LOCK;
    return body(24)
        .putLong(lock.getFirst())
        .putLong(lock.getLast())
        .putInt(conflict.isPresent() ? held : NO_LOCK)
        .putInt(lock.getPid())
        .array();
  }

  /**
   * fuse_notify_inval_inode_out with a negative offset, which leaves the pages alone. Dropping
   * pages can wait uninterruptibly for a request that this process holds: if it were killed then,
   * it would never end (rule F11).
   */
  static byte[] staleAttributes(long inode) {
    return body(24).putLong(inode).putLong(-1).array();
  }

  private static ByteBuffer body(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
  }

  private static ByteBuffer putEntry(
      ByteBuffer body, long node, Attributes file, boolean cacheable) {
    body.putLong(node)
        .putLong(0) // the generation: inode numbers are never reused
        .putLong(0) // the name's lifetime
        .putLong(cacheable ? VALID_SECONDS : 0)
        .putLong(0);
    return putAttributes(body, file);
  }

  private static ByteBuffer putAttributes(ByteBuffer body, Attributes file) {
    return body.putLong(file.getInode())
        .putLong(file.getSize())
        .putLong(Math.ceilDiv(file.getAllocated(), SECTOR_BYTES))
        .putLong(file.getAtime().getSeconds())
        .putLong(file.getMtime().getSeconds())
        .putLong(file.getCtime().getSeconds())
        .putInt(file.getAtime().getNanos())
        .putInt(file.getMtime().getNanos())
        .putInt(file.getCtime().getNanos())
        .putInt(file.getMode())
        .putInt(file.getLinks())
        .putInt(file.getUid())
        .putInt(file.getGid())
        .putInt(file.getDevice())
        .putInt(PREFERRED_IO_BYTES)
        .putInt(0);
  }

  private static ByteBuffer putOpened(ByteBuffer body, Opened file) {
    return body.putLong(file.handle())
        .putInt(
            (file.direct() ? FuseWire.FOPEN_DIRECT_IO : 0)
                | (file.keepPages() ? FOPEN_KEEP_CACHE : 0))
        .putInt(0);
  }
}
