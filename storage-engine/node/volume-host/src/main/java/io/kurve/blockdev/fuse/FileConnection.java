package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.fsclient.FileOperations;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The FUSE connection of a mounted file system.
 *
 * <pre>
 *   /dev/fuse --read(2)--> one reader --> a virtual thread for each request --write(2)--> /dev/fuse
 * </pre>
 *
 * The reader itself answers requests that need no server, such as leased lookups and short writes.
 * With one reader, an INTERRUPT always finds its request, and a successor knows where the resent
 * requests end. Only long transfers keep a large buffer while they wait.
 */
public final class FileConnection {

  /** For a new connection. An inherited one keeps those that the kernel was told. */
  public static final FuseLimits LIMITS = new FuseLimits(1, 32, 1 << 20);

  private static final String PURPOSE = "mount a file system";

  private static final long POSIX_LOCKS = 1 << 1;
  private static final long EXPORT_SUPPORT = 1 << 4;
  private static final long FLOCK_LOCKS = 1 << 10;
  private static final long AUTO_INVAL_DATA = 1 << 12;
  private static final long DO_READDIRPLUS = 1 << 13;
  private static final long CACHE_SYMLINKS = 1 << 23;
  private static final long DIRECT_IO_ALLOW_MMAP = 1L << 36;
  private static final long ALLOW_IDMAP = 1L << 40;
  private static final long FEATURES =
      POSIX_LOCKS
          | EXPORT_SUPPORT
          | FLOCK_LOCKS
          | AUTO_INVAL_DATA
          | DO_READDIRPLUS
          | CACHE_SYMLINKS
          | DIRECT_IO_ALLOW_MMAP
          | ALLOW_IDMAP;

  private static final long DONT_MASK = 1 << 6;
  private static final long POSIX_ACL = 1 << 20;
  private static final long SETXATTR_EXT = 1 << 29;

  /** Earlier releases cannot serve a connection that has these. */
  private static final long ACL_FEATURES = DONT_MASK | POSIX_ACL | SETXATTR_EXT;

  private static final Duration STOP_DEADLINE = Duration.ofSeconds(5);

  /** A mount that completes no long transfer for this time is stalled, not busy. */
  private static final Duration STALL = Duration.ofSeconds(1);

  /**
   * What a connection works with.
   *
   * @param device /dev/fuse
   * @param memoryFile empty, or as the previous host left it
   */
  public record Resources(
      Posix posix,
      OwnedDescriptor device,
      OwnedDescriptor memoryFile,
      SharedBuffers buffers,
      FaultHandler faults) {
    private RequestFile requestFile() throws PosixException {
      return new RequestFile(posix, memoryFile, RequestFile.MOUNT_MARKER_AT);
    }
  }

  private final FuseDevice device;
  private final FuseLimits limits;
  private final long features;
  private final BufferPool pool;
  private final FuseReplies replies;
  private final FileRequests requests;
  private final ReaderThreads reader;
  private final FaultHandler faults;
  private final CompletableFuture<Boolean> negotiated = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /** The empty buffer that the reader keeps between requests. Only the reader uses this field. */
  private @Nullable RequestBuffer spare;

  private FileConnection(
      Resources resources,
      FuseLimits limits,
      FileOperations files,
      RequestFile file,
      List<RequestBuffer> inherited)
      throws PosixException {
    this.device = new FuseDevice(resources.posix(), resources.device());
    this.limits = limits;
    this.features = FEATURES | (files.enforcesAcls() ? ACL_FEATURES : 0);
    this.faults = resources.faults();
    this.reader = new ReaderThreads(resources.posix());
    this.pool = new BufferPool(resources.buffers(), file, inherited, Size.TINY.slots);
    this.replies = new FuseReplies(resources.posix(), resources.device(), pool);
    this.requests = new FileRequests(files, replies, pool, faults);
  }

  /** A new connection; {@link #mount} must follow. */
  public static FileConnection create(Resources resources, FileOperations files)
      throws PosixException {
    RequestFile file = resources.requestFile();
    file.format();
    return new FileConnection(resources, LIMITS, files, file, List.of());
  }

  /**
   * Serves a connection that another process has mounted.
   *
   * @throws KurveException UNSUPPORTED if its unanswered requests cannot be found
   */
  public static FileConnection resume(
      Resources resources, FuseLimits limits, FileOperations files, boolean kernelResends)
      throws PosixException {
    RequestFile file = resources.requestFile();
    List<RequestBuffer> inherited =
        new FuseDevice(resources.posix(), resources.device()).takeOver(file, kernelResends);
    FileConnection connection = new FileConnection(resources, limits, files, file, inherited);
    connection.startReader(() -> {
      inherited.forEach(connection.requests::inherit);
      connection.readResent();
      connection.readRequests();
    });
    return connection;
  }

  /** Returns the descriptor for a new connection. */
  public static int openDevice(Posix posix) throws PosixException {
    return FuseDevice.open(posix, PURPOSE);
  }

  /**
   * Mounts the connection and serves it.
   *
   * @return completes when the protocol is agreed, with whether the kernel can resend requests
   */
  public CompletableFuture<Boolean> mount(String source, String path, boolean readOnly) {
    String options =
        "fd=%s,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions,max_read=%s"
            .formatted(device.descriptor().number(), limits.maxWriteBytes());
    long flags = Posix.MS_NOSUID | Posix.MS_NODEV | (readOnly ? Posix.MS_RDONLY : 0);
    try {
      device.posix().mount(source, path, MountTable.SHARED_TYPE, flags, options);
    } catch (PosixException e) {
      pool.close();
      throw FuseDevice.refused(PURPOSE, e);
    }
    startReader(this::readRequests);
    return negotiated;
  }

  /** Completes when the kernel has ended the connection, by the last unmount or by an abort. */
  public CompletableFuture<@Nullable Void> ended() {
    return ended;
  }

  /** Reads no more requests. The successor inherits those that are unanswered at the deadline. */
  public void handOver(Duration deadline) throws InterruptedException {
    long end = System.nanoTime() + deadline.toNanos();
    if (reader.stop(deadline)) {
      var _ = pool.handOver(Duration.ofNanos(end - System.nanoTime()));
    }
  }

  /**
   * Stops reading and ends the waits for locks. The kernel aborts the connection once its last
   * descriptor is closed.
   */
  public void stop() throws InterruptedException {
    pool.close();
    if (!reader.stop(STOP_DEADLINE)) {
      throw new IllegalStateException("the FUSE reader of a file system did not stop");
    }
    requests.endLockWaits();
  }

  /** After {@link #stop}: waits for the calls that still run. */
  public void awaitCalls() {
    requests.awaitAll();
  }

  private void startReader(Runnable task) {
    reader.start("fuse-" + device.descriptor().attachment(), faults, task);
  }

  private void readResent() {
    Read last = Read.RESENT;
    while (last == Read.RESENT && device.isReadable()) {
      last = readOne(pool::takeForResend);
    }
    if (last != Read.END) {
      requests.resendEnded();
    }
  }

  private void readRequests() {
    Read last;
    do {
      last = readOne(() -> pool.takeDespiteStall(STALL));
    } while (last != Read.END);
    if (spare != null) {
      pool.giveBack(spare);
    }
  }

  private enum Read {
    /** Or anything else that does not show that the resent requests have ended. */
    RESENT,
    NEW,
    END
  }

  private Read readOne(Supplier<@Nullable RequestBuffer> take) {
    if (reader.isStopping()) {
      return Read.END;
    }
    RequestBuffer buffer = spare == null ? take.get() : spare;
    spare = null;
    if (buffer == null) {
      return Read.END;
    }
    long length = device.read(buffer);
    if (length >= FuseWire.IN_HEADER_BYTES) {
      boolean resent = FuseWire.belongsToResend(buffer.request());
      if (FuseWire.opcode(buffer.request()) == FuseWire.INIT) {
        negotiate(buffer);
      } else if (requests.dispatch(buffer)) {
        spare = buffer;
      }
      return resent ? Read.RESENT : Read.NEW;
    }
    spare = buffer;
    if (!device.hasEnded(length)) {
      return Read.RESENT;
    }
    pool.close();
    negotiated.completeExceptionally(
        new KurveException(
            ErrorCode.UNAVAILABLE, "the kernel ended the new FUSE connection", "see dmesg"));
    ended.complete(null);
    return Read.END;
  }

  private void negotiate(RequestBuffer buffer) {
    MemorySegment request = buffer.request();
    long unique = FuseWire.unique(request);
    if (!FuseWire.kernelIsNewEnough(request)) {
      replies.failed(buffer, unique, Errno.ENODEV);
      negotiated.completeExceptionally(
          new KurveException(
              ErrorCode.UNSUPPORTED,
              "this kernel's FUSE lacks features that file systems need",
              "run Linux 5.8 or newer"));
      return;
    }
    boolean resends = FuseWire.kernelResends(request);
    replies.done(buffer, unique, FuseWire.putInit(buffer.body(), request, limits, features));
    negotiated.complete(resends);
  }
}
