package io.kurve.metaserver.tree;

import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.volume.LoopVolume;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Appends to the ring. One frame is in flight at a time, so only the last can be torn (F3). The
 * transactions that arrive meanwhile form the next frame.
 *
 * <pre>
 * start             durable         sealed
 *   | written frames   | queued frames | gathering | free ...
 * </pre>
 */
final class Journal {
  private static final int FRAME_BYTES = 1 << 20;
  private static final Duration MAX_GATHER_TIME = Duration.ofMillis(10);

  private final EventLoop loop;
  private final LoopVolume volume;
  private final Layout layout;
  private final Lifetime lifetime;
  private final Answers answers;
  private final Deque<Queued> queue = new ArrayDeque<>();
  private ByteArrayOutputStream gathering = new ByteArrayOutputStream();
  private long start;
  private JournalMark sealed;
  private long position;
  private boolean busy;
  private long flushedPosition;
  private boolean flushIsScheduled;

  /** The transactions that are not durable, oldest first. */
  private final List<byte[]> tail = new ArrayList<>();

  private long tailBytes;

  private record Queued(Frame frame, CompletableFuture<Void> written) {}

  Journal(
      EventLoop loop, LoopVolume volume, Lifetime lifetime, Answers answers, Recovery.Found found) {
    this.loop = loop;
    this.volume = volume;
    this.layout = found.superblock().layout();
    this.lifetime = lifetime;
    this.answers = answers;
    this.start = found.superblock().replayFrom().block();
    this.sealed = found.replay().end();
    this.position = sealed.position();
  }

  long position() {
    return position;
  }

  /** Leaves a block for the frame that closes the journal. */
  boolean hasSpaceFor(int bytes) {
    return usedBlocks() + Frame.blocksFor(bytes) < layout.journalBlocks();
  }

  /** Leaves an eighth of the ring for the frames of later starts. */
  boolean hasSpareSpaceFor(int bytes) {
    return usedBlocks() + Frame.blocksFor(bytes) < layout.journalBlocks() / 8 * 7L;
  }

  boolean needsCheckpoint() {
    return usedBlocks() > layout.journalBlocks() / 3;
  }

  private long usedBlocks() {
    return sealed.block() - start + (gathering.size() == 0 ? 0 : Frame.blocksFor(gathering.size()));
  }

  long durablePosition() {
    return position - tail.size();
  }

  byte[] tailAt(long at) {
    return tail.get(Math.toIntExact(at - durablePosition() - 1));
  }

  long tailBytes() {
    return tailBytes;
  }

  /** A flush must follow. */
  void append(byte[] transaction) {
    gathering.writeBytes(transaction);
    tail.add(transaction);
    tailBytes += transaction.length;
    position++;
    if (gathering.size() >= FRAME_BYTES) {
      sealGathered();
    }
  }

  /** Writes all transactions so far without delay. */
  void flush() {
    if (!tail.isEmpty()) {
      flushedPosition = position;
      wake();
    }
  }

  /** Nobody waits, so later transactions may share the frame. */
  void flushSoon() {
    if (!flushIsScheduled && !tail.isEmpty()) {
      flushIsScheduled = true;
      var _ =
          loop.schedule(
              MAX_GATHER_TIME,
              () -> {
                flushIsScheduled = false;
                flush();
              });
    }
  }

  CompletionStage<Void> append(Frame.Kind kind) {
    sealGathered();
    enqueue(kind, new byte[0]);
    wake();
    return allWritten();
  }

  /** Ends the gathering frame, and returns the mark after all transactions so far. */
  JournalMark seal() {
    sealGathered();
    return sealed;
  }

  /** Ends when the frames that are sealed now are durable. */
  CompletionStage<Void> allWritten() {
    return queue.isEmpty() ? CompletableFuture.completedFuture(null) : queue.getLast().written();
  }

  /** Both superblocks replay from this mark, so the blocks before it may be overwritten. */
  void trim(JournalMark mark) {
    start = mark.block();
    wake();
  }

  private void sealGathered() {
    if (gathering.size() > 0) {
      enqueue(Frame.Kind.WRITES, gathering.toByteArray());
      gathering = new ByteArrayOutputStream();
    }
  }

  private void enqueue(Frame.Kind kind, byte[] payload) {
    Frame frame = Frame.after(sealed, kind, position, payload);
    sealed = frame.header().end();
    queue.add(new Queued(frame, new CompletableFuture<>()));
  }

  /** Writes in a later task, so that the operations that are already waiting share the frame. */
  private void wake() {
    if (!busy) {
      busy = true;
      loop.execute(() -> lifetime.run(this::writeNext));
    }
  }

  private void writeNext() {
    if (queue.isEmpty() && flushedPosition > sealed.position()) {
      sealGathered();
    }
    Queued next = queue.peek();
    // After a crash the ring may be too full even for the frame that opens it.
    if (next == null || next.frame().header().end().block() - start > layout.journalBlocks()) {
      busy = false;
      return;
    }
    long begunNanos = loop.nanoTime();
    lifetime.after(
        write(next.frame()),
        () -> {
          queue.remove();
          dropTailUpTo(next.frame().header().position());
          busy = false;
          wake();
          answers.durable(next.frame().header().position(), begunNanos);
          next.written().complete(null);
        });
  }

  private void dropTailUpTo(long durable) {
    List<byte[]> written = tail.subList(0, Math.toIntExact(durable - durablePosition()));
    tailBytes -= written.stream().mapToLong(transaction -> transaction.length).sum();
    written.clear();
  }

  private CompletionStage<Void> write(Frame frame) {
    byte[] blocks = frame.encode();
    long offset = layout.blockOffset(frame.header().firstBlock());
    int beforeWrap = (int) Math.min(blocks.length, layout.pageOffset(0) - offset);
    CompletionStage<Void> first = volume.write(offset, ByteBuffer.wrap(blocks, 0, beforeWrap));
    if (beforeWrap == blocks.length) {
      return first;
    }
    ByteBuffer rest = ByteBuffer.wrap(blocks, beforeWrap, blocks.length - beforeWrap);
    return LoopVolume.all(List.of(first, volume.write(Layout.JOURNAL_OFFSET, rest)));
  }
}
