package io.kurve.blockdev.fuse;

import com.google.protobuf.ByteString;
import io.kurve.blockdev.fuse.DirectoryNodes.Place;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.FileOperations.Opened;
import io.kurve.fsprotocol.RenameFlags;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Time;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Turns the kernel's requests into calls of {@link FileOperations}. The request bodies, with u32
 * fields unless marked:
 *
 * <pre>
 *   MKNOD        mode, rdev, umask, -, name       SYMLINK    name, target
 *   MKDIR        mode, umask, name                LINK       u64 inode, name
 *   CREATE       flags, mode, umask, -, name      RENAME     u64 new parent, name, new name
 *   OPEN         flags                            RENAME2    u64 new parent, flags, -, names
 *   TMPFILE      as CREATE                        LSEEK      u64 fh, offset; whence
 *   FLUSH        u64 fh, -, -, u64 lock owner     RELEASE    u64 fh
 *   FALLOCATE    u64 fh, offset, length; mode     FSYNC      u64 fh
 *   GETATTR      flags, -; u64 fh
 *   READ, WRITE, READDIRPLUS  u64 fh, offset; size, request flags; u64 lock owner; file flags
 *   GETLK, SETLK, SETLKW      u64 fh, owner, first, last; type, pid, flags
 *   SETATTR      valid, -; u64 fh, size, lock owner, atime, mtime, ctime; their nanoseconds,
 *                mode, -, uid, gid
 * </pre>
 */
final class FileCalls {

  private static final int S_IFDIR = 0040000;
  private static final int S_IFLNK = 0120000;
  private static final int PERMISSIONS = 07777;
  private static final int S_ISUID = 04000;
  private static final int S_ISGID = 02000;
  private static final int S_IXGRP = 010;

  private static final int FATTR_MODE = 1;
  private static final int FATTR_UID = 1 << 1;
  private static final int FATTR_GID = 1 << 2;
  private static final int FATTR_ATIME = 1 << 4;
  private static final int FATTR_MTIME = 1 << 5;
  private static final int FATTR_ATIME_NOW = 1 << 7;
  private static final int FATTR_MTIME_NOW = 1 << 8;

  private static final int GETATTR_FH = 1;
  private static final int WRITE_CACHE = 1;
  private static final int WRITE_KILL_SUIDGID = 1 << 2;
  private static final int LK_FLOCK = 1;
  private static final int SEEK_HOLE = 4;
  private static final int O_TMPFILE_BIT = 020000000;
  private static final ByteString DOT = ByteString.copyFromUtf8(".");
  private static final ByteString DOT_DOT = ByteString.copyFromUtf8("..");

  private final FileOperations files;
  private final LongConsumer invalidateAttributes;
  private final KernelAttributes cached;
  private final DirectoryNodes nodes;
  private final Listings listings;
  private final AttributeReplies replies;
  private final XattrCalls xattrs;
  private final OpenFlags openFlags = OpenFlags.ofKernel(System.getProperty("os.version"));

  /**
   * @param invalidateAttributes makes the kernel ask for an inode's attributes before their next
   *     use
   */
  FileCalls(FileOperations files, LongConsumer invalidateAttributes) {
    this.files = files;
    this.xattrs = new XattrCalls(files);
    this.invalidateAttributes = invalidateAttributes;
    this.nodes = new DirectoryNodes(invalidateAttributes);
    this.cached = new KernelAttributes(files.inodesInUse(), invalidateAttributes);
    this.replies = new AttributeReplies(files, cached, nodes);
    this.listings = new Listings(files::readDirectory, cached::ticket, System::nanoTime);
  }

  /** Whether {@link #answer} is known not to wait, so that the request needs no thread. */
  static boolean isImmediate(KernelRequest request) {
    return switch (request.opcode()) {
      case FuseWire.OPENDIR, FuseWire.RELEASEDIR -> true;
      default -> false;
    };
  }

  /** Saves the hand-off to a thread if the answer happens to need no server. */
  Optional<FileAnswer> answerAtOnce(KernelRequest request) {
    return switch (request.opcode()) {
      case FuseWire.LOOKUP -> lookupAtOnce(request);
      case FuseWire.GETATTR -> getAttributesAtOnce(request);
      case FuseWire.OPEN ->
          files
              .openAtOnce(request.number(), request.inode(), openFlags.effective(request.u32(0)))
              .map(this::opened);
      case FuseWire.FLUSH -> doneIf(files.flushAtOnce(request.inode(), request.u64(0)));
      case FuseWire.RELEASE -> doneIf(files.releaseAtOnce(request.inode(), request.u64(0)));
      case FuseWire.READDIRPLUS ->
          listings
              .buffered(request.u64(0), request.u64(8))
              .map(entries -> replies.listed(request, entries));
      case FuseWire.GETXATTR -> {
        Optional<Errno> refusal = xattrs.immediateRefusal(request);
        if (refusal.isPresent()) {
          throw new ErrnoException(refusal.get());
        }
        yield Optional.empty();
      }
      default -> Optional.empty();
    };
  }

  /**
   * For all requests but READ and WRITE.
   *
   * @param interrupted completes when the calling program gets a signal
   * @return the reply's body
   * @throws ErrnoException as the reply
   */
  FileAnswer answer(KernelRequest request, CompletionStage<?> interrupted) {
    long inode = request.inode();
    long number = request.number();
    return switch (request.opcode()) {
      case FuseWire.LOOKUP -> lookup(request);
      case FuseWire.GETATTR -> getAttributes(request);
      case FuseWire.SETATTR ->
          replies.changed(
              replies.ticket(), request.node(), files.setAttributes(number, change(request)));
      case FuseWire.READLINK -> FileAnswer.of(files.readLink(inode).toByteArray());
      case FuseWire.SYMLINK -> symlink(request);
      case FuseWire.MKNOD ->
          make(
              request,
              newFile(request, 16, request.u32(0), request.u32(8)).setDevice(request.u32(4)));
      case FuseWire.MKDIR ->
          make(
              request,
              newFile(request, 8, S_IFDIR | (request.u32(0) & PERMISSIONS), request.u32(4)));
      case FuseWire.LINK -> link(request);
      case FuseWire.UNLINK, FuseWire.RMDIR -> done(() -> remove(request));
      case FuseWire.RENAME -> done(() -> rename(request, 8, 0));
      case FuseWire.RENAME2 -> done(() -> rename(request, 16, request.u32(8)));
      case FuseWire.CREATE, FuseWire.TMPFILE -> create(request);
      case FuseWire.OPEN -> opened(files.open(number, inode, openFlags.effective(request.u32(0))));
      case FuseWire.FLUSH -> done(() -> files.flush(inode, request.u64(0), request.u64(16)));
      case FuseWire.FSYNC -> done(() -> files.fsync(inode, request.u64(0)));
      case FuseWire.RELEASE -> done(() -> files.release(request.u64(0)));
      case FuseWire.FALLOCATE -> done(() -> fallocate(request));
      case FuseWire.LSEEK ->
          FileAnswer.of(
              FileReplies.offset(files.seek(inode, request.u64(8), request.u32(16) == SEEK_HOLE)));
      case FuseWire.OPENDIR -> FileAnswer.of(FileReplies.openedDirectory(number));
      case FuseWire.RELEASEDIR -> done(() -> listings.release(request.u64(0)));
      case FuseWire.READDIRPLUS -> readDirectory(request);
      case FuseWire.FSYNCDIR -> done(files::syncNames);
      case FuseWire.DESTROY -> FileAnswer.of(FileReplies.empty());
      case FuseWire.STATFS -> FileAnswer.of(FileReplies.statistics(files.usage()));
      case FuseWire.GETXATTR -> FileAnswer.of(xattrs.get(request));
      case FuseWire.LISTXATTR ->
          FileAnswer.of(FileReplies.sized(files.listXattrs(inode), request.u32(0)));
      case FuseWire.SETXATTR -> done(() -> xattrs.set(request));
      case FuseWire.REMOVEXATTR -> done(() -> xattrs.remove(request));
      case FuseWire.GETLK -> FileAnswer.of(FileReplies.conflict(files.testLock(lock(request))));
      case FuseWire.SETLK, FuseWire.SETLKW -> done(() -> setLock(request, interrupted));
      // The kernel stops asking, and falls back to its generic code where it has any.
      default -> throw new ErrnoException(Errno.ENOSYS);
    };
  }

  /**
   * @return the number of bytes read
   */
  int read(KernelRequest request, ByteBuffer into) {
    files.read(request.inode(), request.u64(8), into);
    files.accessed(request.inode(), request.u32(32));
    return into.position();
  }

  /**
   * @return the number of bytes written
   */
  int write(KernelRequest request, ByteBuffer data) {
    if (dropsSetId(request)) {
      dropSetId(request);
    }
    return files.write(
        request.number(),
        request.inode(),
        request.u64(0),
        request.u64(8),
        data,
        fileFlags(request));
  }

  /** Writes all bytes if that needs no server. Otherwise it writes none, and returns false. */
  boolean writeAtOnce(KernelRequest request, ByteBuffer data) {
    boolean keepsMode =
        !dropsSetId(request)
            || files
                .getAttributesAtOnce(request.inode())
                .filter(file -> (file.getMode() & (S_ISUID | S_ISGID)) == 0)
                .isPresent();
    return keepsMode
        && files.writeAtOnce(
            request.number(),
            request.inode(),
            request.u64(0),
            request.u64(8),
            data,
            fileFlags(request));
  }

  private static boolean dropsSetId(KernelRequest write) {
    return (write.u32(20) & WRITE_KILL_SUIDGID) != 0;
  }

  private static int fileFlags(KernelRequest write) {
    return (write.u32(20) & WRITE_CACHE) == 0 ? write.u32(32) : 0;
  }

  /** The kernel does this itself before a buffered write, but not before a direct one. */
  private void dropSetId(KernelRequest request) {
    int mode = files.getAttributes(request.inode()).getMode() & PERMISSIONS;
    int dropped = mode & ~S_ISUID & ((mode & S_IXGRP) == 0 ? PERMISSIONS : ~S_ISGID);
    if (dropped != mode) {
      long unusedNumber = request.number() + 1;
      try {
        var _ =
            files.setAttributes(
                unusedNumber,
                SetAttributes.newBuilder().setInode(request.inode()).setMode(dropped).build());
      } finally {
        files.answered(unusedNumber);
      }
      invalidateAttributes.accept(request.inode());
    }
  }

  /** The kernel asks for the dots only to resolve a file handle whose inode it has forgotten. */
  private FileAnswer lookup(KernelRequest request) {
    ByteString name = request.name(0);
    if (name.equals(DOT)) {
      return FileAnswer.of(
          FileReplies.entry(request.node(), files.lookupInode(request.inode()), false));
    }
    if (name.equals(DOT_DOT)) {
      Attributes parent = files.lookupParent(request.inode());
      return FileAnswer.of(FileReplies.entry(nodes.latestNode(parent.getInode()), parent, false));
    }
    return lookedUp(request, () -> Optional.of(files.lookup(request.inode(), name))).orElseThrow();
  }

  private Optional<FileAnswer> lookupAtOnce(KernelRequest request) {
    return lookedUp(request, () -> files.lookupAtOnce(request.inode(), request.name(0)));
  }

  private Optional<FileAnswer> lookedUp(
      KernelRequest request, Supplier<Optional<Attributes>> call) {
    AttributeReplies.Ticket ticket = replies.ticket();
    Place place = new Place(request.node(), request.name(0));
    try {
      return call.get().map(file -> replies.lookedUp(ticket, place, file));
    } catch (ErrnoException e) {
      if (e.errno() != Errno.ENOENT.number()) {
        throw e;
      }
      return Optional.of(replies.lookedUp(ticket, place, Attributes.getDefaultInstance()));
    }
  }

  private FileAnswer entry(KernelRequest request, ByteString name, Supplier<Attributes> call) {
    FileAnswer made = replies.made(replies.ticket(), new Place(request.node(), name), call.get());
    namesChanged(request.node());
    return made;
  }

  /** The kernel applies its own change of names only to the node through which it was made. */
  private void namesChanged(long directoryNode) {
    if (nodes.hasSeveralNodes(directoryNode)) {
      files.kernelCache().awaitNames(DirectoryNodes.inodeOf(directoryNode));
    }
  }

  /** The kernel names a handle when it asks on behalf of read(2) or lseek(2), never of stat(2). */
  private FileAnswer getAttributes(KernelRequest request) {
    if ((request.u32(0) & GETATTR_FH) != 0) {
      Optional<Attributes> altered = files.beforeCachedRead(request.inode(), request.u64(8));
      if (altered.isPresent()) {
        return FileAnswer.of(FileReplies.attributes(altered.get(), false));
      }
    }
    return replies.read(replies.ticket(), request.node(), files.getAttributes(request.inode()));
  }

  private Optional<FileAnswer> getAttributesAtOnce(KernelRequest request) {
    if ((request.u32(0) & GETATTR_FH) != 0) {
      return Optional.empty();
    }
    AttributeReplies.Ticket ticket = replies.ticket();
    return files
        .getAttributesAtOnce(request.inode())
        .map(file -> replies.read(ticket, request.node(), file));
  }

  private static Optional<FileAnswer> doneIf(boolean done) {
    return done ? Optional.of(FileAnswer.of(FileReplies.empty())) : Optional.empty();
  }

  private static FileAnswer done(Runnable call) {
    call.run();
    return FileAnswer.of(FileReplies.empty());
  }

  /** The kernel has applied the umask already, unless it enforces ACLs. */
  private static Make.Builder newFile(KernelRequest request, int nameOffset, int mode, int umask) {
    return Make.newBuilder()
        .setParent(request.inode())
        .setName(request.name(nameOffset))
        .setMode(mode & ~umask)
        .setUnmaskedMode(mode & PERMISSIONS)
        .setUid(request.uid())
        .setGid(request.gid());
  }

  private FileAnswer make(KernelRequest request, Make.Builder file) {
    return entry(request, file.getName(), () -> files.make(request.number(), file.build()));
  }

  private FileAnswer symlink(KernelRequest request) {
    Make.Builder link = newFile(request, 0, S_IFLNK | 0777, 0);
    return make(request, link.setSymlinkTarget(request.name(link.getName().size() + 1)));
  }

  private FileAnswer link(KernelRequest request) {
    Link.Builder link =
        Link.newBuilder()
            .setInode(request.u64(0))
            .setParent(request.inode())
            .setName(request.name(8));
    return entry(request, link.getName(), () -> files.link(request.number(), link.build()));
  }

  private void remove(KernelRequest request) {
    files.remove(
        request.number(),
        Remove.newBuilder()
            .setParent(request.inode())
            .setName(request.name(0))
            .setDirectory(request.opcode() == FuseWire.RMDIR)
            .build());
    namesChanged(request.node());
  }

  private void rename(KernelRequest request, int namesOffset, int flags) {
    ByteString name = request.name(namesOffset);
    Place to = new Place(request.u64(0), request.name(namesOffset + name.size() + 1));
    Rename rename =
        Rename.newBuilder()
            .setParent(request.inode())
            .setName(name)
            .setNewParent(DirectoryNodes.inodeOf(to.parentNode()))
            .setNewName(to.name())
            .setFlags(flags)
            .setUid(request.uid())
            .setGid(request.gid())
            .build();
    nodes.rename(
        new Place(request.node(), name),
        to,
        new RenameFlags(flags).exchanges(),
        () -> files.rename(request.number(), rename));
    namesChanged(request.node());
    namesChanged(to.parentNode());
  }

  private FileAnswer create(KernelRequest request) {
    Make.Builder make = newFile(request, 16, request.u32(4), request.u32(8));
    if (request.opcode() == FuseWire.TMPFILE) {
      // Only overlayfs asks without the flag. It would go on using the file under no name, which
      // many kernels then look up and report as stale.
      // After this refusal it uses named files (ADR 201).
      if ((request.u32(0) & O_TMPFILE_BIT) == 0) {
        throw new ErrnoException(Errno.EOPNOTSUPP);
      }
      make.clearName().setUnnamed(true);
    }
    AttributeReplies.Ticket ticket = replies.ticket();
    Opened file = files.create(request.number(), make.build(), openFlags.effective(request.u32(0)));
    namesChanged(request.node());
    return replies.created(ticket, file);
  }

  /** The kernel drops the pages of a file that has changed, but would keep its size (rule F12). */
  private FileAnswer opened(Opened file) {
    if (!file.keepPages() || files.awaitsRead(file.attributes())) {
      invalidateAttributes.accept(file.attributes().getInode());
    }
    return FileAnswer.of(FileReplies.opened(file));
  }

  private void fallocate(KernelRequest request) {
    files.fallocate(
        request.number(),
        Fallocate.newBuilder()
            .setInode(request.inode())
            .setOffset(request.u64(8))
            .setLength(request.u64(16))
            .setMode(request.u32(24))
            .build());
  }

  private FileAnswer readDirectory(KernelRequest request) {
    long afterCookie = request.u64(8);
    if (afterCookie == 0) {
      files.accessed(request.inode(), request.u32(32));
    }
    return replies.listed(request, listings.read(request.inode(), request.u64(0), afterCookie));
  }

  private static SetAttributes change(KernelRequest request) {
    int valid = request.u32(0);
    SetAttributes.Builder change = SetAttributes.newBuilder().setInode(request.inode());
    if ((valid & FuseWire.FATTR_SIZE) != 0) {
      change.setSize(request.u64(16));
    }
    if ((valid & FATTR_MODE) != 0) {
      change.setMode(request.u32(68) & PERMISSIONS);
    }
    if ((valid & FATTR_UID) != 0) {
      change.setUid(request.u32(76));
    }
    if ((valid & FATTR_GID) != 0) {
      change.setGid(request.u32(80));
    }
    if ((valid & FATTR_ATIME_NOW) != 0) {
      change.setAtimeNow(true);
    } else if ((valid & FATTR_ATIME) != 0) {
      change.setAtime(Time.newBuilder().setSeconds(request.u64(32)).setNanos(request.u32(56)));
    }
    if ((valid & FATTR_MTIME_NOW) != 0) {
      change.setMtimeNow(true);
    } else if ((valid & FATTR_MTIME) != 0) {
      change.setMtime(Time.newBuilder().setSeconds(request.u64(40)).setNanos(request.u32(60)));
    }
    return change.build();
  }

  private static Lock lock(KernelRequest request) {
    return Lock.newBuilder()
        .setInode(request.inode())
        .setOwner(request.u64(8))
        .setFirst(request.u64(16))
        .setLast(request.u64(24))
        .setExclusive(request.u32(32) == FileReplies.WRITE_LOCK)
        .setPid(request.u32(36))
        .setFlock((request.u32(40) & LK_FLOCK) != 0)
        .build();
  }

  /** With new attributes the kernel notices what the lock's last holder wrote (rule F12). */
  private void setLock(KernelRequest request, CompletionStage<?> interrupted) {
    if (request.u32(32) == FileReplies.NO_LOCK) {
      files.unlock(lock(request));
      return;
    }
    if (request.opcode() == FuseWire.SETLKW) {
      files.awaitLock(request.u64(0), lock(request), interrupted);
    } else {
      files.lock(request.u64(0), lock(request));
    }
    cached.lockGranted();
  }
}
