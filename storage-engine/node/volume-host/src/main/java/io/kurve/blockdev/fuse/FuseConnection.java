package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the kernel's requests for one mount and sees to it that each is answered.
 *
 * <pre>
 *   /dev/fuse --read(2)--> reader threads --> BlockVolume --> its threads --write(2)--> /dev/fuse
 *        (one descriptor, shared)   |
 *                                   +--> look-ups, attributes: answered on the spot
 * </pre>
 *
 * A successor first runs the requests that it has inherited. Requests that the kernel resends come
 * before all others, so one reader alone then reads until it meets a new request, or none. After
 * that it knows which of its predecessor's requests were answered.
 */
final class FuseConnection {
  private static final Logger LOG = LoggerFactory.getLogger(FuseConnection.class);

  private final FuseDevice device;
  private final BlockVolume volume;
  private final FuseLimits limits;
  private final BufferPool pool;
  private final FuseReplies replies;
  private final DataRequests data;

  private final CompletableFuture<Void> negotiated = new CompletableFuture<>();
  private final ReaderThreads readers;

  private volatile boolean resends;

  FuseConnection(
      Posix posix,
      OwnedDescriptor descriptor,
      BlockVolume volume,
      FuseLimits limits,
      BufferPool pool,
      FuseReplies replies,
      DataRequests data)
      throws PosixException {
    this.device = new FuseDevice(posix, descriptor);
    this.volume = volume;
    this.limits = limits;
    this.pool = pool;
    this.replies = replies;
    this.data = data;
    this.readers = new ReaderThreads(posix);
  }

  /** The mount must be there: before it is, the kernel refuses reads. */
  void start(FaultHandler faults) {
    for (int i = 0; i < limits.readers(); i++) {
      startReader(i, faults, this::readRequests);
    }
  }

  /**
   * Goes on where another process stopped.
   *
   * @param inherited from {@link FuseDevice#takeOver}
   */
  void resume(FaultHandler faults, List<RequestBuffer> inherited, boolean kernelResends) {
    negotiated.complete(null);
    resends = kernelResends;
    startReader(
        0,
        faults,
        () -> {
          inherited.forEach(this::dispatch);
          // Also after inherited requests: the predecessor may have died while it read resent ones.
          readWhatComesAgain();
          for (int i = 1; i < limits.readers(); i++) {
            startReader(i, faults, this::readRequests);
          }
          readRequests();
        });
  }

  private void startReader(int number, FaultHandler faults, Runnable task) {
    readers.start("fuse-" + volume.attachment() + "-" + number, faults, task);
  }

  /**
   * Reads no more requests, from now on and for good.
   *
   * @return false when readers are still there at the deadline: they wait for a buffer, in a stall
   */
  boolean stopReading(Duration deadline) throws InterruptedException {
    return readers.stop(deadline);
  }

  /** Whether the kernel sends unanswered requests again to a successor. */
  boolean resends() {
    return resends;
  }

  private void readWhatComesAgain() {
    boolean more = true;
    while (more && !readers.isStopping() && device.isReadable()) {
      RequestBuffer buffer = pool.takeForResend();
      if (buffer == null) {
        return;
      }
      long count = device.read(buffer);
      if (count < FuseWire.IN_HEADER_BYTES) {
        pool.giveBack(buffer);
        more = count == -Errno.EINTR.number() || count == -Errno.ENOENT.number();
      } else {
        more = FuseWire.belongsToResend(buffer.request());
        dispatch(shrunk(buffer));
      }
    }
    if (!readers.isStopping()) {
      data.allAskedAgain();
    }
  }

  /** Ends when the kernel and we agree on the protocol. */
  CompletableFuture<Void> negotiated() {
    return negotiated;
  }

  /**
   * @return false when readers are still there at the deadline
   */
  boolean awaitEnd(Duration deadline) throws InterruptedException {
    return readers.awaitEnd(deadline);
  }

  /** Each of them has a buffer in hand for the next request, or waits for one. */
  int aliveReaders() {
    return readers.alive();
  }

  private void readRequests() {
    while (!readers.isStopping()) {
      RequestBuffer buffer = pool.take();
      if (buffer == null) {
        return;
      }
      long count = device.read(buffer);
      if (count >= FuseWire.IN_HEADER_BYTES) {
        dispatch(shrunk(buffer));
        continue;
      }
      pool.giveBack(buffer);
      if (device.hasEnded(count)) {
        String ended = "the kernel ended the FUSE connection of " + volume.attachment();
        negotiated.completeExceptionally(
            new KurveException(ErrorCode.UNAVAILABLE, ended, "attach the volume again"));
        data.refuse(ended);
        return;
      }
    }
  }

  /** Only the requests that wait for the volume keep their buffer long enough to matter. */
  private RequestBuffer shrunk(RequestBuffer buffer) {
    MemorySegment request = buffer.request();
    return switch (FuseWire.opcode(request)) {
      case FuseWire.READ ->
          Size.SMALL.holdsPayload(FuseWire.size(request)) ? pool.shrink(buffer) : buffer;
      case FuseWire.WRITE, FuseWire.FSYNC, FuseWire.FALLOCATE -> pool.shrink(buffer);
      default -> buffer;
    };
  }

  private void dispatch(RequestBuffer buffer) {
    switch (FuseWire.opcode(buffer.request())) {
      case FuseWire.READ -> data.read(buffer);
      case FuseWire.WRITE -> data.write(buffer);
      case FuseWire.FSYNC -> data.sync(buffer);
      case FuseWire.FALLOCATE -> data.allocate(buffer);
      case FuseWire.FORGET, FuseWire.BATCH_FORGET, FuseWire.INTERRUPT ->
          // A request that is interrupted ends as it would have: half a write helps nobody.
          replies.unanswered(buffer);
      default -> answerAtOnce(buffer);
    }
  }

  private void answerAtOnce(RequestBuffer buffer) {
    MemorySegment request = buffer.request();
    MemorySegment body = buffer.body();
    long unique = FuseWire.unique(request);
    long inode = volume.attachment().value();
    long sizeBytes = volume.volume().sizeBytes();
    boolean isFile = FuseWire.node(request) == FuseWire.FILE_NODE;
    switch (FuseWire.opcode(request)) {
      case FuseWire.INIT -> negotiate(buffer, unique);
      case FuseWire.LOOKUP -> {
        if (FuseWire.lookupName(request).equals(volume.attachment().toString())) {
          replies.done(buffer, unique, FuseWire.putFileEntry(body, inode, sizeBytes));
        } else {
          replies.failed(buffer, unique, Errno.ENOENT);
        }
      }
      case FuseWire.GETATTR ->
          replies.done(
              buffer,
              unique,
              isFile
                  ? FuseWire.putFileAttributesReply(body, inode, sizeBytes)
                  : FuseWire.putDirectoryAttributesReply(body));
      case FuseWire.SETATTR -> {
        if (!isFile || (FuseWire.setsSize(request) && FuseWire.newSize(request) != sizeBytes)) {
          replies.failed(buffer, unique, Errno.EPERM);
        } else {
          replies.done(buffer, unique, FuseWire.putFileAttributesReply(body, inode, sizeBytes));
        }
      }
      case FuseWire.OPEN -> replies.done(buffer, unique, FuseWire.putOpenFile(body));
      case FuseWire.OPENDIR -> replies.done(buffer, unique, FuseWire.putOpenDirectory(body));
      case FuseWire.READDIR ->
          replies.done(
              buffer,
              unique,
              FuseWire.putDirectory(
                  body,
                  FuseWire.offset(request),
                  FuseWire.size(request),
                  volume.attachment().toString(),
                  inode));
      case FuseWire.STATFS -> replies.done(buffer, unique, FuseWire.putStatistics(body, sizeBytes));
      case FuseWire.RELEASE,
          FuseWire.RELEASEDIR,
          FuseWire.FLUSH,
          FuseWire.FSYNCDIR,
          FuseWire.ACCESS,
          FuseWire.DESTROY ->
          replies.done(buffer, unique, 0);
      default -> replies.failed(buffer, unique, Errno.ENOSYS);
    }
  }

  private void negotiate(RequestBuffer buffer, long unique) {
    MemorySegment request = buffer.request();
    int major = FuseWire.kernelMajor(request);
    int minor = FuseWire.kernelMinor(request);
    if (!FuseWire.kernelIsNewEnough(request)) {
      replies.failed(buffer, unique, Errno.ENODEV);
      negotiated.completeExceptionally(
          new KurveException(
              ErrorCode.UNSUPPORTED,
              "this kernel speaks FUSE "
                  + major
                  + "."
                  + minor
                  + " and lacks features that block devices need",
              "run Linux 5.8 or newer"));
      return;
    }
    resends = FuseWire.kernelResends(request);
    replies.done(buffer, unique, FuseWire.putInit(buffer.body(), request, limits));
    LOG.debug("{}: FUSE {}.{} agreed", volume.attachment(), major, minor);
    negotiated.complete(null);
  }
}
