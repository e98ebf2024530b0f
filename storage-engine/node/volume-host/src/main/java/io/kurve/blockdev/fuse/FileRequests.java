package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.FaultHandler;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.KernelCache;
import io.kurve.fsclient.Posix;
import io.kurve.fsclient.SuspendedException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The requests of one mounted file system, from the moment they are read to their answer. */
final class FileRequests {
  private static final Logger LOG = LoggerFactory.getLogger(FileRequests.class);
  private static final int NOTIFY_INVAL_INODE = 2;

  /** Leaves half of the tiny buffers to the requests that end the waits. */
  private static final int MAX_LOCK_WAITS = Size.TINY.slots / 2;

  /** Covers the usual output buffers. Longer writes gain more from running in parallel. */
  private static final int MAX_IMMEDIATE_WRITE_BYTES = 8 << 10;

  /**
   * @param buffer holds the request for a successor until it is answered
   * @param repeated whether a predecessor may have begun the request
   */
  private record Running(
      KernelRequest request,
      RequestBuffer buffer,
      boolean repeated,
      CompletableFuture<@Nullable Void> interrupted,
      CompletableFuture<@Nullable Void> done) {
    Running(RequestBuffer buffer, boolean repeated) {
      this(
          KernelRequest.copyOf(buffer),
          buffer,
          repeated,
          new CompletableFuture<>(),
          new CompletableFuture<>());
    }

    boolean waitsForLock() {
      return is(FuseWire.SETLKW) && request.u32(32) != FileReplies.NO_LOCK;
    }

    boolean appendsWithin(KernelRequest read) {
      return is(FuseWire.WRITE)
          && request.inode() == read.inode()
          && Posix.appends(request.u32(32))
          && request.u64(8) < read.u64(8) + read.u32(16);
    }

    boolean is(int opcode) {
      return request.opcode() == opcode;
    }
  }

  private final FileOperations files;
  private final FileCalls calls;
  private final KernelCache kernelCache;
  private final FuseReplies replies;
  private final BufferPool pool;
  private final ThreadFactory threads;

  /** By request number. */
  private final Map<Long, Running> running = new ConcurrentHashMap<>();

  private volatile boolean lockWaitsEnded;

  FileRequests(FileOperations files, FuseReplies replies, BufferPool pool, FaultHandler faults) {
    this.files = files;
    LongPredicate invalidate =
        inode -> replies.send(0, NOTIFY_INVAL_INODE, FileReplies.staleAttributes(inode));
    this.calls =
        new FileCalls(
            files,
            inode -> {
              var _ = invalidate.test(inode);
            });
    this.kernelCache = files.kernelCache();
    kernelCache.attach(invalidate);
    this.replies = replies;
    this.pool = pool;
    this.threads =
        Thread.ofVirtual()
            .name("file-request")
            .uncaughtExceptionHandler((_, failure) -> {
              throw faults.halt("a request of a file system was left unanswered", failure);
            })
            .factory();
  }

  /**
   * On the reader's thread.
   *
   * @return true if the buffer is empty and still the reader's, false if the request keeps it
   */
  boolean dispatch(RequestBuffer buffer) {
    if (!FuseWire.needsReply(buffer.request())) {
      KernelRequest notice = KernelRequest.copyOf(buffer);
      if (notice.opcode() == FuseWire.INTERRUPT) {
        interrupt(FuseWire.requestNumber(notice.u64(0)));
      } else {
        notice.forgottenInodes().forEach(files::forget);
      }
      buffer.clear();
      return true;
    }
    boolean resent = FuseWire.isResent(FuseWire.unique(buffer.request()));
    RequestBuffer smaller = moveToSmaller(buffer);
    run(new Running(smaller == null ? buffer : smaller, resent));
    return smaller != null;
  }

  /** Runs a request that a predecessor has left unanswered. */
  void inherit(RequestBuffer buffer) {
    run(new Running(buffer, true));
  }

  private @Nullable RequestBuffer moveToSmaller(RequestBuffer buffer) {
    int opcode = FuseWire.opcode(buffer.request());
    if (opcode == FuseWire.WRITE) {
      return pool.move(buffer, Size.SMALL);
    }
    boolean shortRead =
        opcode == FuseWire.READ && Size.SMALL.holdsPayload(FuseWire.size(buffer.request()));
    RequestBuffer moved = pool.move(buffer, shortRead ? Size.SMALL : Size.TINY);
    return moved != null ? moved : pool.move(buffer, shortRead ? Size.TINY : Size.SMALL);
  }

  private void run(Running call) {
    switch (call.request().opcode()) {
      case FuseWire.READ -> startAfterAppends(call);
      case FuseWire.WRITE -> writeOrStart(call);
      case FuseWire.GETLK, FuseWire.SETLK -> startAfterReleases(call);
      default -> {
        if (call.waitsForLock() && !call.repeated() && running.size() >= MAX_LOCK_WAITS) {
          fail(call.request(), Errno.ENOLCK.number());
          pool.giveBack(call.buffer());
        } else {
          answerOrStart(call);
        }
      }
    }
  }

  /** What needs no server is answered on the reader's thread. */
  private void answerOrStart(Running call) {
    KernelRequest request = call.request();
    AtomicBoolean waits = new AtomicBoolean();
    Runnable atOnce =
        () -> {
          if (FileCalls.isImmediate(request)) {
            answer(call);
          } else {
            calls
                .answerAtOnce(request)
                .ifPresentOrElse(
                    answer -> waits.set(!trySend(request, answer)), () -> waits.set(true));
          }
        };
    boolean handled = guarded(request, atOnce);
    if (waits.get()) {
      start(call, () -> answer(call));
    } else if (handled && call.is(FuseWire.OPEN)) {
      replies.release(call.buffer(), () -> files.answered(request.number()));
    } else if (handled) {
      pool.giveBack(call.buffer());
    }
  }

  /** For a short write, the hand-off to a thread would take longer than the write itself. */
  private void writeOrStart(Running call) {
    KernelRequest request = call.request();
    int length = request.u32(16);
    AtomicBoolean waits = new AtomicBoolean();
    Runnable atOnce =
        () -> {
          if (length <= MAX_IMMEDIATE_WRITE_BYTES
              && calls.writeAtOnce(request, call.buffer().payload(length))) {
            sendWritten(call, length);
          } else {
            waits.set(true);
          }
        };
    boolean handled = guarded(request, atOnce);
    if (waits.get()) {
      start(call, () -> sendWritten(call, calls.write(request, call.buffer().payload(length))));
    } else if (handled) {
      replies.release(call.buffer(), () -> files.answered(request.number()));
    }
  }

  /** Only a wait for a lock ends early: programs do not expect EINTR from other calls on files. */
  private void interrupt(long number) {
    Running call = running.get(number);
    if (call != null) {
      call.interrupted().complete(null);
    }
  }

  /** close(2) does not wait for RELEASE, yet the locks that it frees must be gone afterwards. */
  private void startAfterReleases(Running call) {
    long inode = call.request().inode();
    CompletableFuture<Void> released =
        answers(other -> other.is(FuseWire.RELEASE) && other.request().inode() == inode);
    start(
        call,
        () -> {
          released.join();
          answer(call);
        });
  }

  /**
   * The kernel may have dropped the page of a cached append. A read must not refill the page too
   * early.
   */
  private void startAfterAppends(Running call) {
    CompletableFuture<Void> appended = answers(other -> other.appendsWithin(call.request()));
    start(
        call,
        () -> {
          appended.join();
          read(call);
        });
  }

  private void start(Running call, Runnable work) {
    long number = call.request().number();
    running.put(number, call);
    threads
        .newThread(() -> {
          if (guarded(call.request(), work)) {
            replies.release(call.buffer(), () -> files.answered(number));
          }
          running.remove(number);
          call.done().complete(null);
        })
        .start();
  }

  private void answer(Running call) {
    FileAnswer answer = calls.answer(call.request(), call.interrupted());
    while (!trySend(call.request(), answer)) {
      kernelCache.awaitReplies();
    }
  }

  private boolean trySend(KernelRequest request, FileAnswer answer) {
    return switch (answer) {
      case FileAnswer.Plain plain -> {
        replies.send(request.unique(), 0, plain.body().get());
        yield true;
      }
      case FileAnswer.WithAttributes leased ->
          kernelCache.tryReply(
              grants -> replies.send(request.unique(), 0, leased.body().apply(grants)));
    };
  }

  /** A long read waits here for its reply's buffer, so stalled reads never hold up the reader. */
  private void read(Running call) {
    if (call.buffer().size().holdsPayload(call.request().u32(16))) {
      readInto(call.buffer(), call.request());
      return;
    }
    RequestBuffer large = pool.take();
    if (large == null) {
      throw new ErrnoException(Errno.ENOTCONN);
    }
    try {
      readInto(large, call.request());
    } finally {
      pool.giveBack(large);
    }
  }

  private void readInto(RequestBuffer buffer, KernelRequest request) {
    int bytes = calls.read(request, buffer.payload(request.u32(16)));
    replies.send(buffer, request.unique(), 0, buffer.payload().asSlice(0, bytes));
  }

  private void sendWritten(Running call, int written) {
    RequestBuffer buffer = call.buffer();
    MemorySegment body = buffer.body();
    replies.send(
        buffer, call.request().unique(), 0, body.asSlice(0, FuseWire.putWritten(body, written)));
  }

  /**
   * @param work sends the answer, or throws without having sent one
   * @return whether the kernel has an answer
   */
  private boolean guarded(KernelRequest request, Runnable work) {
    try {
      work.run();
    } catch (ErrnoException e) {
      fail(request, e.errno());
    } catch (SuspendedException e) {
      return false; // the request stays in its buffer, for the successor
    } catch (RuntimeException e) {
      LOG.error(
          "FUSE operation {} on inode {} failed and returns EIO",
          request.opcode(),
          request.inode(),
          e);
      fail(request, Errno.EIO.number());
    }
    return true;
  }

  private void fail(KernelRequest request, int errno) {
    // Without a signal, the kernel would pass EINTR on to the program as its internal ERESTARTSYS.
    int answer = lockWaitsEnded && errno == Errno.EINTR.number() ? Errno.ENOLCK.number() : errno;
    replies.send(request.unique(), -answer, FileReplies.empty());
  }

  /** All inherited and resent requests have been dispatched. */
  void resendEnded() {
    var _ =
        answers(call -> call.repeated() && !call.is(FuseWire.SETLKW))
            .thenRunAsync(files::resendEnded, task -> threads.newThread(task).start());
  }

  void endLockWaits() {
    lockWaitsEnded = true;
    running.values().forEach(call -> call.interrupted().complete(null));
  }

  void awaitAll() {
    answers(_ -> true).join();
  }

  private CompletableFuture<Void> answers(Predicate<Running> which) {
    return CompletableFuture.allOf(
        running.values().stream()
            .filter(which)
            .map(Running::done)
            .toArray(CompletableFuture<?>[]::new));
  }
}
