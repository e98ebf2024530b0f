package io.kurve.fsclient;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.Usage;
import io.kurve.fsprotocol.v1.XattrRef;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * What the kernel asks of a mount. Every call may block for long, so give each a virtual thread,
 * and never interrupt it. A call fails with {@link ErrnoException} or {@link SuspendedException}.
 *
 * <p>{@code request} is the kernel's request number without the resend bit, and is never 0. A
 * request that is repeated at a successor is applied once. Each call with a request number must be
 * followed by {@link #answered}, also if it fails.
 *
 * <p>The kernel checks permissions and truncates with SETATTR.
 */
public interface FileOperations {
  /** An open flag beside those of open(2): the handle must use the kernel's pages. */
  int NEEDS_PAGES = 1 << 30;

  /**
   * An open file.
   *
   * @param keepPages whether the kernel's cached pages are still valid
   * @param direct whether the handle must bypass the kernel's pages
   */
  record Opened(long handle, Attributes attributes, boolean keepPages, boolean direct) {}

  KernelCache kernelCache();

  Attributes lookup(long parent, ByteString name);

  /** Never waits for a server. If it is empty, call {@link #lookup}. */
  Optional<Attributes> lookupAtOnce(long parent, ByteString name);

  /** For open_by_handle_at(2). Fails with ESTALE if the file has been removed. */
  Attributes lookupInode(long inode);

  Attributes lookupParent(long directory);

  /** Size and times include the writes that are not committed yet. */
  Attributes getAttributes(long inode);

  /** Never waits for a server. If it is empty, call {@link #getAttributes}. */
  Optional<Attributes> getAttributesAtOnce(long inode);

  /** FORGET. Never waits for a server, and never fails. */
  void forget(long inode);

  /** The root and the files that are open. */
  List<Long> inodesInUse();

  /**
   * Whether the file's next read must call {@link #beforeCachedRead}. If so, the kernel must not
   * cache the attributes.
   */
  boolean awaitsRead(Attributes file);

  /**
   * The kernel is about to read from its pages. If those may be stale, this returns attributes with
   * a false mtime, which make the kernel drop them. The kernel must not cache these attributes.
   */
  Optional<Attributes> beforeCachedRead(long inode, long handle);

  /**
   * Updates the access time of a file or directory that has been read.
   *
   * @param flags those of open(2)
   */
  void accessed(long inode, int flags);

  ByteString readLink(long inode);

  /** The entries' attributes lack the writes that are not committed yet. */
  DirectoryPage readDirectory(ReadDirectory page);

  /** Whether the kernel must enforce ACLs. This never changes for a mount. */
  boolean enforcesAcls();

  /** Whether {@link #getXattr} is known to fail with ENODATA. Never waits. */
  boolean isKnownAbsent(XattrRef xattr);

  ByteString getXattr(XattrRef xattr);

  /** Each name is followed by a zero byte. */
  ByteString listXattrs(long inode);

  Usage usage();

  /** MKNOD, MKDIR and SYMLINK. */
  Attributes make(long request, Make make);

  Attributes link(long request, Link link);

  void remove(long request, Remove remove);

  void rename(long request, Rename rename);

  Attributes setAttributes(long request, SetAttributes change);

  void setXattr(long request, SetXattr change);

  void removeXattr(long request, XattrRef xattr);

  /** Punches a hole. Other modes fail with EOPNOTSUPP, or with ENOSPC if the range cannot fit. */
  void fallocate(long request, Fallocate change);

  /**
   * Without O_EXCL this opens a file that another node has just made. If that needs the kernel's
   * judgement, it fails with ESTALE, upon which the kernel looks the name up again. Also makes the
   * unnamed files of O_TMPFILE.
   *
   * @param flags those of open(2)
   */
  Opened create(long request, Make make, int flags);

  Opened open(long request, long inode, int flags);

  /** Never waits for a server. If it is empty, call {@link #open}. */
  Optional<Opened> openAtOnce(long request, long inode, int flags);

  /** Fills the buffer up to its limit or the end of the file, and moves its position. */
  void read(long inode, long offset, ByteBuffer into);

  /** SEEK_DATA or SEEK_HOLE. Fails with ENXIO at the file's end, or if no data follows. */
  long seek(long inode, long offset, boolean hole);

  /**
   * Writes the remaining bytes. The buffer is free when the call returns.
   *
   * @param flags the file's flags as in the WRITE request, or 0 for a write from the page cache;
   *     O_APPEND, O_SYNC and O_DSYNC count
   * @return the number of bytes written, which is less than asked only if the quota ran out
   */
  int write(long request, long inode, long handle, long offset, ByteBuffer data, int flags);

  /**
   * Writes all bytes or none, and never waits for a server. If it returns false, call {@link
   * #write}.
   */
  boolean writeAtOnce(
      long request, long inode, long handle, long offset, ByteBuffer data, int flags);

  /** FLUSH, which the kernel sends for each close(2). Releases the owner's fcntl locks. */
  void flush(long inode, long handle, long lockOwner);

  /** Never waits for a server. If it returns false, call {@link #flush}. */
  boolean flushAtOnce(long inode, long handle);

  void fsync(long inode, long handle);

  /** Makes all changes of names durable, in every directory. */
  void syncNames();

  /** Releases the locks that were taken through the handle. Harmless for an unknown handle. */
  void release(long handle);

  /** Never waits for a server. If it returns false, call {@link #release}. */
  boolean releaseAtOnce(long inode, long handle);

  /** Returns a lock that conflicts. */
  Optional<Lock> testLock(Lock lock);

  /** Fails with EAGAIN on a conflict. */
  void lock(long handle, Lock lock);

  /** Waits for the lock. Fails with EINTR if {@code interrupted} completes first. */
  void awaitLock(long handle, Lock lock, CompletionStage<?> interrupted);

  void unlock(Lock lock);

  /**
   * The kernel has the answer to this request. Never fails, and is harmless for any other request.
   */
  void answered(long request);

  /**
   * Call this once after a resume, when all requests that the kernel has resent are answered, lock
   * waits aside. The mount then forgets the requests of its predecessor.
   */
  void resendEnded();
}
