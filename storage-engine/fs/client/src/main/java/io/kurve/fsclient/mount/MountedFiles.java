package io.kurve.fsclient.mount;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.telemetry.Span;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.FileSystemMetrics;
import io.kurve.fsclient.KernelCache;
import io.kurve.fsclient.Posix;
import io.kurve.fsclient.lease.LeaseCache;
import io.kurve.fsclient.read.Reads;
import io.kurve.fsclient.read.Seeks;
import io.kurve.fsclient.session.AccessTimes;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Handles;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.v1.Handle;
import io.kurve.fsclient.write.Uploads;
import io.kurve.fsclient.write.Writes;
import io.kurve.fsprotocol.FallocateModes;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.RenameFlags;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.Usage;
import io.kurve.fsprotocol.v1.XattrRef;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file operations of one mount of a shared file system. This class routes each request of the
 * kernel to the part of the mount that serves it, and records the request's metrics and trace.
 *
 * <p>Written data is <em>pending</em> until the mount has committed it to the metaserver. Changes
 * that must not overtake that data, such as a rename, a truncation or a punched hole, wait for it
 * here. To <em>drain</em> a file is to wait until its pending data is committed.
 *
 * <p>The methods whose names end in {@code AtOnce} are fast paths. They decline a request that
 * would have to wait for the metaserver, and the caller then uses the ordinary method.
 */
final class MountedFiles implements FileOperations {
  private static final Logger LOG = LoggerFactory.getLogger(MountedFiles.class);

  private final MountContext mount;
  private final Inodes inodes;
  private final Handles handles;
  private final Reads reads;
  private final Writes writes;
  private final Uploads uploads;
  private final Locks locks;
  private final LeaseCache leases;
  private final XattrReads xattrs;
  private final AccessTimes accessTimes;
  private final FileSystemMetrics.OfMount meter;

  MountedFiles(
      MountContext mount,
      Inodes inodes,
      Handles handles,
      Reads reads,
      Writes writes,
      Uploads uploads,
      AccessTimes accessTimes,
      FileSystemMetrics.OfMount meter) {
    this.mount = mount;
    this.meter = meter;
    this.inodes = inodes;
    this.handles = handles;
    this.reads = reads;
    this.writes = writes;
    this.uploads = uploads;
    this.accessTimes = accessTimes;
    this.locks = new Locks(mount, inodes, uploads);
    this.leases = mount.session().leases().cache();
    this.xattrs = new XattrReads(inodes);
  }

  @Override
  public Attributes lookup(long parent, ByteString name) {
    return call("lookup", () -> attributesOf(staleAsMissing(find(parent, name))));
  }

  @Override
  public Optional<Attributes> lookupAtOnce(long parent, ByteString name) {
    return findLeased(parent, name).map(found -> call("lookup", () -> attributesOf(found)));
  }

  /**
   * Looks up a name under a lease, or else at the metaserver. The caller checks the reply's errno.
   */
  private FileReply find(long parent, ByteString name) {
    Lookup.Builder lookup = Lookup.newBuilder().setParent(parent).setName(name);
    return findLeased(parent, name)
        .orElseGet(() -> inodes.learnFrom(() -> mount.session().call(request().setLookup(lookup))));
  }

  private Optional<FileReply> findLeased(long parent, ByteString name) {
    FileReply.Builder reply = FileReply.newBuilder();
    return leases
        .find(parent, name)
        .flatMap(inode ->
            inode == 0
                ? Optional.of(reply.setErrno(Errno.ENOENT.number()))
                : leases.attributes(inode).map(reply::setAttributes))
        .map(FileReply.Builder::build);
  }

  @Override
  public KernelCache kernelCache() {
    return new LeasedKernelCache(mount.session().leases(), inodes, accessTimes);
  }

  @Override
  public Attributes lookupInode(long inode) {
    InodeRef.Builder file = InodeRef.newBuilder().setInode(inode);
    return call("lookup", () -> attributesOf(inodes.ask(request().setOpen(file))));
  }

  @Override
  public Attributes lookupParent(long directory) {
    Lookup.Builder parent =
        Lookup.newBuilder().setParent(directory).setName(ByteString.copyFromUtf8(".."));
    return call("lookup", () -> attributesOf(inodes.ask(request().setLookup(parent))));
  }

  @Override
  public Attributes getAttributes(long inode) {
    return call("getattr", () -> accessTimes.complete(inodes.attributes(inode)));
  }

  @Override
  public Optional<Attributes> getAttributesAtOnce(long inode) {
    return inodes
        .cached(inode)
        .map(found -> {
          mount.metrics().attributeLookup(true);
          return call("getattr", () -> accessTimes.complete(inodes.complete(found)));
        });
  }

  @Override
  public void forget(long inode) {
    inodes.forgetPages(inode);
  }

  @Override
  public List<Long> inodesInUse() {
    return Stream.concat(Stream.of(FileLimits.ROOT_INODE), inodes.pinned().stream()).toList();
  }

  @Override
  public boolean awaitsRead(Attributes attributes) {
    return inodes.test(
        attributes.getInode(),
        file ->
            (file.handles > 0 && file.pages.mayBeStale())
                || (file.readers > 0 && accessTimes.isDue(attributes)));
  }

  @Override
  public Optional<Attributes> beforeCachedRead(long inode, long handle) {
    return onFile(
        "revalidate",
        inode,
        file -> {
          Attributes attributes = inodes.attributes(inode);
          if (handles.find(handle).filter(Handle::getUpdatesAccessTime).isPresent()) {
            accessTimes.note(attributes);
          }
          synchronized (mount.ledger()) {
            return file.pages.attributesForRead(attributes);
          }
        });
  }

  @Override
  public void accessed(long inode, int flags) {
    if (Posix.updatesAccessTime(flags)) {
      accessTimes.note(inodes.attributes(inode));
    }
  }

  @Override
  public ByteString readLink(long inode) {
    InodeRef.Builder link = InodeRef.newBuilder().setInode(inode);
    return call("readlink", () -> inodes.ask(request().setReadLink(link)).getValue());
  }

  @Override
  public DirectoryPage readDirectory(ReadDirectory page) {
    DirectoryPage listed = call("readdir", () -> leases.list(page).orElseGet(() -> fetch(page)));
    reads.noteListing(listed);
    return listed;
  }

  private DirectoryPage fetch(ReadDirectory page) {
    FileReply reply = mount.session().call(request().setReadDirectory(page));
    return ErrnoException.check(staleAsMissing(reply)).getDirectory();
  }

  @Override
  public boolean enforcesAcls() {
    return mount.settings().enforcesAcls();
  }

  @Override
  public boolean isKnownAbsent(XattrRef xattr) {
    return xattrs.isKnownAbsent(xattr);
  }

  @Override
  public ByteString getXattr(XattrRef xattr) {
    return call("getxattr", () -> xattrs.get(xattr));
  }

  @Override
  public ByteString listXattrs(long inode) {
    return call("listxattr", () -> xattrs.list(inode));
  }

  @Override
  public Usage usage() {
    return call(
        "statfs", () -> inodes.ask(request().setGetUsage(Empty.getDefaultInstance())).getUsage());
  }

  @Override
  public Attributes make(long request, Make make) {
    return call("make", () -> attributesOf(changeNames(request, request().setMake(make))));
  }

  @Override
  public Attributes link(long request, Link link) {
    return call(
        "link",
        () -> {
          drain(link.getInode());
          return attributesOf(changeNames(request, request().setLink(link)));
        });
  }

  @Override
  public void remove(long request, Remove remove) {
    call("remove", () -> ErrnoException.check(changeNames(request, request().setRemove(remove))));
  }

  @Override
  public void rename(long request, Rename rename) {
    call(
        "rename",
        () -> {
          drain(rename.getParent(), rename.getName());
          if (new RenameFlags(rename.getFlags()).exchanges()) {
            drain(rename.getNewParent(), rename.getNewName());
          }
          return ErrnoException.check(changeNames(request, request().setRename(rename)));
        });
  }

  @Override
  public Attributes setAttributes(long request, SetAttributes change) {
    showTrueMtime(change.getInode());
    if (change.hasAtime() || change.getAtimeNow()) {
      accessTimes.cancel(change.getInode());
    }
    return onFile("setattr", change.getInode(), file -> changeAttributes(request, file, change));
  }

  @Override
  public void fallocate(long request, Fallocate change) {
    boolean punches = change.getMode() == FallocateModes.PUNCH_HOLE;
    // Only punching a hole is supported. A mount must not rely on a feature that the metaserver may
    // lack (rule F21), and an older metaserver accepts every mode. So other modes are sent as
    // KEEP_SIZE, which only tests the quota.
    Fallocate sent =
        punches ? change : change.toBuilder().setMode(FallocateModes.KEEP_SIZE).build();
    onFile(
        "fallocate",
        change.getInode(),
        file -> changeAfterWrites(request, file, request().setFallocate(sent)));
    if (!punches) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }
  }

  @Override
  public void setXattr(long request, SetXattr change) {
    run(
        "setxattr",
        () ->
            changeXattr(
                request, change.getInode(), change.getName(), request().setSetXattr(change)));
  }

  @Override
  public void removeXattr(long request, XattrRef xattr) {
    run(
        "removexattr",
        () ->
            changeXattr(
                request, xattr.getInode(), xattr.getName(), request().setRemoveXattr(xattr)));
  }

  @Override
  public Opened create(long request, Make make, int flags) {
    return call(
        "create", () -> handles.create(request, make, flags, () -> makeFile(request, make)));
  }

  private FileReply makeFile(long request, Make make) {
    FileReply reply = changeNames(request, request().setMake(make));
    // A metaserver without unnamed files answers ENOENT. The mount must then fall back (rule F21):
    // EOPNOTSUPP makes programs create a named file instead.
    if (make.getUnnamed() && reply.getErrno() == Errno.ENOENT.number()) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }
    return reply;
  }

  @Override
  public Opened open(long request, long inode, int flags) {
    return onFile("open", inode, file -> handles.open(request, file, flags));
  }

  @Override
  public Optional<Opened> openAtOnce(long request, long inode, int flags) {
    return inodes
        .leased(inode)
        .flatMap(_ -> onFile("open", inode, file -> handles.openAtOnce(request, file, flags)));
  }

  @Override
  public void read(long inode, long offset, ByteBuffer into) {
    int start = into.position();
    runOnFile("read", inode, file -> reads.read(file, offset, into));
    meter.read(into.position() - start);
  }

  @Override
  public long seek(long inode, long offset, boolean hole) {
    Seeks seeks = new Seeks(mount, inodes);
    return onFile(
        "lseek", inode, file -> hole ? seeks.nextHole(file, offset) : seeks.nextData(file, offset));
  }

  @Override
  public int write(long request, long inode, long handle, long offset, ByteBuffer data, int flags) {
    return onFile(
        "write",
        inode,
        file -> {
          int written = writes.write(request, file, handle, offset, data, Posix.appends(flags));
          meter.written(written);
          // An append that may continue needs no sync yet: the kernel sends FSYNC after the last
          // part of a cached write.
          if (Posix.syncs(flags)
              && !(Posix.appends(flags) && writes.mayContinue(handle, offset, written))) {
            sync(file, handle);
          }
          return written;
        });
  }

  @Override
  public boolean writeAtOnce(
      long request, long inode, long handle, long offset, ByteBuffer data, int flags) {
    if (Posix.syncs(flags)) {
      return false;
    }
    return inodes.with(
        inode,
        file -> {
          if (!file.writer.tryLock()) {
            return false;
          }
          try {
            boolean written =
                writes
                    .prepareAtOnce(request, file, handle, offset, data, Posix.appends(flags))
                    .filter(write -> call("write", write::getAsBoolean))
                    .isPresent();
            meter.written(written ? data.remaining() : 0);
            return written;
          } finally {
            file.writer.unlock();
          }
        });
  }

  @Override
  public void flush(long inode, long handle, long lockOwner) {
    showTrueMtime(inode);
    runOnFile(
        "flush",
        inode,
        file -> {
          locks.releaseOwner(file, lockOwner);
          if (handles.find(handle).filter(Handle::getWritable).isPresent()) {
            if (mount.settings().mode() == CacheMode.THROUGH) {
              uploads.drain(file);
            }
            checkEarlierWrites(handle);
          }
        });
  }

  @Override
  public boolean flushAtOnce(long inode, long handle) {
    synchronized (mount.ledger()) {
      if (closingMayWait(inode)) {
        return false;
      }
      flush(inode, handle, 0);
      return true;
    }
  }

  @Override
  public boolean releaseAtOnce(long inode, long handle) {
    synchronized (mount.ledger()) {
      if (closingMayWait(inode)) {
        return false;
      }
      release(handle);
      return true;
    }
  }

  /**
   * Whether the file has pending data or locks, which a close may wait for. The caller holds the
   * ledger's monitor.
   */
  private boolean closingMayWait(long inode) {
    return inodes.test(inode, file -> !file.pending.isEmpty())
        || !mount.ledger().state().lockOwners(inode).isEmpty();
  }

  @Override
  public void fsync(long inode, long handle) {
    runOnFile("fsync", inode, file -> sync(file, handle));
  }

  @Override
  public void syncNames() {
    run("fsync", mount.session()::sync);
  }

  @Override
  public void release(long handle) {
    handles
        .find(handle)
        .ifPresent(open -> runOnFile("release", open.getInode(), file -> release(open, file)));
  }

  private void release(Handle handle, FileState file) {
    if (handle.getWritable()) {
      uploads.seal(file);
    }
    locks.releaseHandle(file, handle.getHandle());
    handles.release(handle.getHandle(), file);
  }

  @Override
  public Optional<Lock> testLock(Lock lock) {
    return call("getlk", () -> locks.test(lock));
  }

  @Override
  public void lock(long handle, Lock lock) {
    if (!onFile("setlk", lock.getInode(), file -> locks.tryLock(handle, file, lock))) {
      throw new ErrnoException(Errno.EAGAIN);
    }
  }

  @Override
  public void awaitLock(long handle, Lock lock, CompletionStage<?> interrupted) {
    runOnFile("setlkw", lock.getInode(), file -> locks.await(handle, file, lock, interrupted));
  }

  @Override
  public void unlock(Lock lock) {
    runOnFile("unlock", lock.getInode(), file -> locks.unlock(file, lock));
  }

  @Override
  public void answered(long request) {
    mount.session().answered(request);
  }

  @Override
  public void resendEnded() {
    mount.session().forgetInheritedRequests();
  }

  /** Ends the delay with which the mount shows the kernel a new mtime of a file that it writes. */
  private void showTrueMtime(long inode) {
    synchronized (mount.ledger()) {
      FileState file = inodes.pin(inode);
      file.pages.mtime.release();
      inodes.unpin(file);
    }
  }

  private void sync(FileState file, long handle) {
    // The kernel sends no FSYNC between the parts of a write, so no further part will arrive.
    uploads.stopAwaitingRest(file);
    switch (mount.settings().mode()) {
      case THROUGH -> uploads.drain(file);
      case BACK -> writes.syncLocally(file);
    }
    mount.session().sync();
    checkEarlierWrites(handle);
  }

  /**
   * Throws if a commit has failed in the background. Such a failure must fail every later sync of
   * the handles that were open (rule F9).
   */
  private void checkEarlierWrites(long handle) {
    handles.find(handle).ifPresent(open -> ErrnoException.check(open.getErrno()));
  }

  private void drain(long inode) {
    inodes.with(
        inode,
        file -> {
          uploads.drain(file);
          return true;
        });
  }

  /**
   * Drains the file with this name. A missing name is no error here: the kernel may have resent a
   * rename that is already done, and the rename itself reports the outcome.
   */
  private void drain(long parent, ByteString name) {
    if (!uploads.isIdle()) {
      FileReply found = find(parent, name);
      if (found.getErrno() == 0) {
        drain(found.getAttributes().getInode());
      }
    }
  }

  private Attributes changeAttributes(long request, FileState file, SetAttributes change) {
    file.writer.lock();
    try {
      return writes
          .order(file, change)
          .map(rest -> request().setSetAttributes(rest))
          .map(rest -> attributesOf(inodes.learnFrom(() -> mount.session().change(request, rest))))
          .orElseGet(() -> accessTimes.complete(inodes.attributes(file.inode)));
    } finally {
      file.writer.unlock();
    }
  }

  /**
   * Drains the file, and then sends the change. Otherwise an earlier write could be committed into
   * a punched hole, whose old bytes must never return (rule F13).
   */
  private Attributes changeAfterWrites(long request, FileState file, FileRequest.Builder change) {
    file.writer.lock();
    try {
      uploads.drain(file);
      return attributesOf(inodes.learnFrom(() -> mount.session().change(request, change)));
    } finally {
      file.writer.unlock();
    }
  }

  /**
   * Sends a make, link, remove or rename. If the reply does not list the changed inodes, any cached
   * attributes may be stale.
   */
  private FileReply changeNames(long request, FileRequest.Builder change) {
    return inodes.learnFrom(() -> {
      FileReply reply = handles.holdingPosition(() -> mount.session().change(request, change));
      if (reply.getErrno() == 0 && reply.getChangedCount() == 0) {
        inodes.forgetAllAttributes();
      }
      return staleAsMissing(reply);
    });
  }

  /**
   * Turns ESTALE from a directory into ENOENT. A removed directory has no names, whether or not the
   * metaserver has deleted its inode yet.
   */
  private static FileReply staleAsMissing(FileReply reply) {
    return reply.getErrno() == Errno.ESTALE.number()
        ? reply.toBuilder().setErrno(Errno.ENOENT.number()).build()
        : reply;
  }

  private void changeXattr(long request, long inode, ByteString name, FileRequest.Builder change) {
    if (name.equals(PosixAcl.ACCESS)) {
      inodes.with(inode, this::orderLikeChmod);
    }
    ErrnoException.check(inodes.learnFrom(() -> mount.session().change(request, change)));
  }

  /** Waits for the pending data that a change of permissions must follow. */
  private boolean orderLikeChmod(FileState file) {
    file.writer.lock();
    try {
      var _ =
          writes.order(file, SetAttributes.newBuilder().setInode(file.inode).setMode(0).build());
      return true;
    } finally {
      file.writer.unlock();
    }
  }

  private Attributes attributesOf(FileReply reply) {
    return accessTimes.complete(inodes.complete(ErrnoException.check(reply).getAttributes()));
  }

  private static FileRequest.Builder request() {
    return FileRequest.newBuilder();
  }

  private <T> T onFile(String operation, long inode, Function<FileState, T> work) {
    return call(operation, () -> inodes.with(inode, work));
  }

  private void runOnFile(String operation, long inode, Consumer<FileState> work) {
    onFile(
        operation,
        inode,
        file -> {
          work.accept(file);
          return true;
        });
  }

  private void run(String operation, Runnable work) {
    call(
        operation,
        () -> {
          work.run();
          return true;
        });
  }

  private <T> T call(String operation, Supplier<T> work) {
    long since = mount.lifetime().nanoTime();
    try {
      mount.lifetime().check();
      return mount.tracer().isOn() ? traced(operation, work) : work.get();
    } catch (UncheckedIOException e) {
      mount.lifetime().check();
      LOG.error("{} has failed in the cache folder {}", operation, mount.folder().path(), e);
      mount.metrics().ioError(operation);
      throw new ErrnoException(Errno.EIO);
    } catch (ErrnoException e) {
      if (e.errno() == Errno.EIO.number()) {
        mount.metrics().ioError(operation);
      }
      throw e;
    } finally {
      long nanos = mount.lifetime().nanoTime() - since;
      mount.metrics().operation(operation, nanos);
      meter.operation(operation, nanos);
    }
  }

  private <T> T traced(String operation, Supplier<T> work) {
    Span span = mount.tracer().operation("file " + operation);
    span.tag("kurve.file_system", mount.settings().fileSystem());
    Optional<String> failure = Optional.empty();
    try {
      return span.within(work::get);
    } catch (RuntimeException e) {
      // Only EIO and unexpected exceptions are failures. An errno such as ENOENT is a normal
      // answer.
      if (!(e instanceof ErrnoException refusal) || refusal.errno() == Errno.EIO.number()) {
        failure = Optional.of(e.toString());
      }
      throw e;
    } finally {
      span.end(failure);
    }
  }
}
