package io.kurve.consensus.wal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kurve.consensus.wal.GroupLog.WalFull;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.log.ReplicatedLogs.LogSpace;
import io.prometheus.client.Histogram;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Group commit without a thread: who finds the disk idle writes, for itself and for all who came
 * meanwhile.
 *
 * <pre>
 *   A  idle: leads --write(A)-------> done
 *   B      queued ..................> leads --write(B, C)--> done
 *   C          queued .....................................> done
 * </pre>
 *
 * <p>A caller alone pays no hand-off. Under load each leader leaves when its own records are
 * durable and wakes the first one in the queue to lead. A write that fails halts the process:
 * nobody is answered.
 *
 * <p>Who waits is deaf to interrupts, because a caller that left would not know what became of its
 * records. All have one deadline, {@link #watch}: a timer for each virtual thread that waits took a
 * tenth of a chunkserver's CPU.
 */
final class GroupCommit {
  private static final int LONE_FRAMES = 16;
  private static final int MOST_YIELDS = 8;

  private final RingWriter writer;
  private final GroupTable table;
  private final SegmentLayout layout;
  private final WalConfig.Bounds bounds;
  private final String diskName;
  private final FaultHandler faults;
  private final WalMetrics metrics;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition spaceInQueue = lock.newCondition();

  @GuardedBy("lock")
  private final SubmissionQueue queue = new SubmissionQueue();

  @GuardedBy("lock")
  private State state = State.IDLE;

  /** Queued or being written, each counted as a frame of its own. */
  @GuardedBy("lock")
  private long outstandingBytes;

  /**
   * The bytes of all reservations. Bytes that are committed within one count as outstanding
   * instead.
   */
  @GuardedBy("lock")
  private long reservedBytes;

  /** Written under the lock. */
  private volatile End end;

  /** Frames in a row of a single caller. After many, nobody else is likely to come. */
  @GuardedBy("lock")
  private long loneFrames;

  /** For how long {@link #watch} has seen the present write under way. */
  @GuardedBy("lock")
  private Duration unanswered = Duration.ZERO;

  GroupCommit(
      RingWriter writer,
      GroupTable table,
      WalConfig config,
      String diskName,
      FaultHandler faults,
      WalMetrics metrics) {
    this.writer = writer;
    this.table = table;
    this.layout = SegmentLayout.of(config);
    this.bounds = config.bounds();
    this.diskName = diskName;
    this.faults = faults;
    this.metrics = metrics;
    this.end = currentEnd();
  }

  /** What of the ring a record may use. */
  enum Urgency {
    /** Entries leave the reserve alone. */
    ENTRIES,
    /** Terms, votes and memberships leave one segment. */
    PROMISES,
    /** What frees the ring may fill it. */
    RELEASES
  }

  private enum State {
    IDLE,
    /** Somebody leads. */
    WRITING,
    FAILED,
    CLOSED
  }

  /** The log's end as of the last frame. */
  private record End(long segment, int position, long oldestSegment, int headBytes) {}

  /**
   * Durable on return. Many records may be split between frames.
   *
   * @throws WalFull before anything is written
   */
  void commit(List<WalRecord> records, Urgency urgency) throws WalFull {
    lock.lock();
    try {
      List<Submission> submissions =
          split(records, Math.min(SubmissionQueue.SUBMISSION_BYTES, bytesInFrame()));
      long needed = submissions.stream().mapToLong(Submission::frameBytes).sum();
      awaitSpaceInQueue(needed);
      if (!fits(needed, urgency)) {
        throw new WalFull(fullText());
      }
      write(submissions, needed);
    } finally {
      lock.unlock();
    }
  }

  /** Room for what is written in several commits; close it. One thread at a time uses it. */
  final class Reservation implements AutoCloseable {
    private long bytes;

    /**
     * Sets more room aside, none of it from the reserve.
     *
     * @throws WalFull when there is not all of it; what was reserved before stays
     */
    void grow(long moreBytes) throws WalFull {
      lock.lock();
      try {
        checkAlive();
        if (!fits(moreBytes, Urgency.ENTRIES)) {
          throw new WalFull(fullText());
        }
        bytes += moreBytes;
        reservedBytes += moreBytes;
      } finally {
        lock.unlock();
      }
    }

    /**
     * As {@link GroupCommit#commit}, in this module as far as it goes.
     *
     * @throws WalFull when it does not go far enough and there is no more
     */
    void commit(List<WalRecord> records) throws WalFull {
      lock.lock();
      try {
        List<Submission> submissions = split(records, bytesInFrame());
        long needed = submissions.stream().mapToLong(Submission::frameBytes).sum();
        awaitSpaceInQueue(needed);
        if (needed > bytes) {
          grow(needed - bytes);
        }
        bytes -= needed;
        reservedBytes -= needed;
        write(submissions, needed);
      } finally {
        lock.unlock();
      }
    }

    @Override
    public void close() {
      lock.lock();
      try {
        reservedBytes -= bytes;
        bytes = 0;
      } finally {
        lock.unlock();
      }
    }
  }

  /** As {@link #commit} for records that have a reserve. */
  void commitFromReserve(WalRecord record, Urgency urgency) {
    try {
      commit(List.of(record), urgency);
    } catch (WalFull e) {
      throw new KurveException(
          ErrorCode.OVERLOAD,
          e.getMessage() + ", and its reserve is used up",
          "wait for checkpoints; the chunkserver's log names the copysets that pin the oldest"
              + " segment",
          e);
    }
  }

  /** The reserve is not part of it: the space is what entries may use. */
  LogSpace space() {
    End now = end;
    long used = (now.segment - now.oldestSegment) * layout.segmentBytes() + now.position;
    long segments = (long) layout.segmentCount() - bounds.reserveSegments();
    return new LogSpace(used, segments * layout.segmentBytes());
  }

  /** The first segment that is still needed. */
  long oldestSegment() {
    return end.oldestSegment;
  }

  /** The segment that is written. */
  long lastSegment() {
    return end.segment;
  }

  /** How many bytes heads may still grow by. */
  int spaceInHead() {
    return layout.segmentBytes() / 4 - end.headBytes;
  }

  /** Refuses what comes from now on; waits for what was begun. */
  void close() {
    lock.lock();
    try {
      while (outstandingBytes > 0 && state != State.FAILED) {
        spaceInQueue.awaitUninterruptibly();
      }
      if (state != State.FAILED) {
        state = State.CLOSED;
      }
    } finally {
      lock.unlock();
    }
  }

  /** How many bytes of records fit in one frame. */
  int bytesInFrame() {
    return bounds.maxFrameBytes() - FrameHeader.BYTES;
  }

  private List<Submission> split(List<WalRecord> records, int mostBytes) {
    int limit = bytesInFrame();
    List<Submission> submissions = new ArrayList<>(1);
    // One for all of them: the caller waits for the last, but may be called to lead at the first.
    Condition wake = lock.newCondition();
    int from = 0;
    int bytes = 0;
    for (int i = 0; i < records.size(); i++) {
      int next = records.get(i).bytes();
      if (next > limit) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "a record of " + next + " bytes is too long for the WAL's frames of " + limit,
            "send shorter requests");
      }
      if (bytes > 0 && bytes + next > mostBytes) {
        submissions.add(new Submission(records.subList(from, i), wake));
        from = i;
        bytes = 0;
      }
      bytes += next;
    }
    submissions.add(new Submission(records.subList(from, records.size()), wake));
    return submissions;
  }

  /** Returns when they are durable. */
  @GuardedBy("lock")
  private void write(List<Submission> submissions, long frameBytes) {
    outstandingBytes += frameBytes;
    queue.add(submissions);
    Submission last = submissions.getLast();
    while (!last.done) {
      checkAlive();
      if (state == State.IDLE) {
        lead(last);
      } else {
        awaitTurn(last);
      }
    }
  }

  @GuardedBy("lock")
  private void awaitSpaceInQueue(long needed) {
    checkAlive();
    while (outstandingBytes > 0 && outstandingBytes + needed > bounds.maxQueuedBytes()) {
      spaceInQueue.awaitUninterruptibly();
      checkAlive();
    }
  }

  /** Whether all that waits or is reserved and this fits, however badly it falls onto segments. */
  @GuardedBy("lock")
  private boolean fits(long needed, Urgency urgency) {
    long free = layout.segmentCount() - (end.segment - end.oldestSegment + 1);
    long usable =
        free
            - switch (urgency) {
              case ENTRIES -> bounds.reserveSegments();
              case PROMISES -> 1;
              case RELEASES -> 0;
            };
    long whole = outstandingBytes + reservedBytes + needed;
    if (usable >= 0 && whole <= layout.segmentBytes() - end.position - RingWriter.RELEASE_BYTES) {
      return true;
    }
    long worthOfSegment =
        (long) layout.segmentBytes()
            - RingWriter.RELEASE_BYTES
            - bounds.maxFrameBytes()
            - FrameHeader.frameBytes(end.headBytes);
    return usable > 0 && usable * worthOfSegment >= whole;
  }

  @GuardedBy("lock")
  private String fullText() {
    return "the WAL of "
        + diskName
        + " is full: segments "
        + end.oldestSegment
        + " to "
        + end.segment
        + " of "
        + layout.segmentCount()
        + " are in use";
  }

  /** Writes until the caller's own records are durable, then passes the lead on. */
  @GuardedBy("lock")
  private void lead(Submission mine) {
    state = State.WRITING;
    // Now and then all the same: on a single carrier nobody can queue beside a write.
    if (loneFrames < LONE_FRAMES || loneFrames % LONE_FRAMES == 0 || queue.size() > 1) {
      letOthersCome();
    }
    while (!mine.done) {
      writeOne();
    }
    state = State.IDLE;
    if (queue.size() > 0) {
      queue.first().wake.signal();
    }
  }

  /**
   * Who is ready to run may queue before the write begins, and shares it: more records for each
   * write that the disk syncs, and no wait where nobody is.
   */
  @SuppressWarnings("ThreadPriorityCheck")
  @GuardedBy("lock")
  private void letOthersCome() {
    int queued = 0;
    for (int yields = 0; yields < MOST_YIELDS && queue.size() > queued; yields++) {
      queued = queue.size();
      lock.unlock();
      try {
        Thread.yield();
      } finally {
        lock.lock();
      }
    }
  }

  /** Writes one frame with as much of the queue as it takes; without the lock while it writes. */
  @GuardedBy("lock")
  private void writeOne() {
    int first = queue.first().recordBytes;
    List<Submission> batch = new ArrayList<>();
    boolean durable = false;
    lock.unlock();
    try {
      writer.makeSpace(first);
      List<WalRecord> records = takeBatch(batch, writer.space());
      Histogram.Timer timer = metrics.startWrite();
      writer.write(records);
      metrics.wrote(timer, records.size(), RingWriter.bytesOf(records));
      durable = true;
    } catch (IOException e) {
      throw faults.halt("the shared WAL of " + diskName + " can't be written", e);
    } finally {
      lock.lock();
      if (durable) {
        publish(batch);
      } else {
        fail(batch);
      }
    }
  }

  private List<WalRecord> takeBatch(List<Submission> batch, int space) {
    lock.lock();
    try {
      batch.addAll(queue.takeFrame(space));
    } finally {
      lock.unlock();
    }
    List<WalRecord> records = new ArrayList<>();
    batch.forEach(submission -> records.addAll(submission.records));
    return records;
  }

  @GuardedBy("lock")
  private void publish(List<Submission> batch) {
    end = currentEnd();
    loneFrames = batch.size() > 1 ? 0 : loneFrames + 1;
    unanswered = Duration.ZERO;
    for (Submission submission : batch) {
      submission.done = true;
      outstandingBytes -= submission.frameBytes();
      submission.wake.signal();
    }
    spaceInQueue.signalAll();
  }

  @GuardedBy("lock")
  private void fail(List<Submission> batch) {
    state = State.FAILED;
    batch.forEach(written -> written.wake.signal());
    queue.wakeAll();
    spaceInQueue.signalAll();
  }

  private End currentEnd() {
    RingWriter.Tail tail = writer.tail();
    return new End(
        tail.segment(),
        tail.position(),
        table.oldestSegment(layout, tail.segment()),
        table.imageBytes());
  }

  /** Until these records are durable, nobody leads, or the WAL failed. */
  @GuardedBy("lock")
  private void awaitTurn(Submission mine) {
    while (!mine.done && state == State.WRITING) {
      mine.wake.awaitUninterruptibly();
    }
  }

  /** See {@link SharedWal#watch}. */
  void watch(Duration passed) {
    lock.lock();
    try {
      if (state != State.WRITING) {
        return;
      }
      unanswered = unanswered.plus(passed);
      if (unanswered.compareTo(bounds.stallLimit()) > 0) {
        throw faults.halt(
            diskName + " has not completed a write of the shared WAL for " + bounds.stallLimit(),
            new TimeoutException());
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void checkAlive() {
    if (state == State.FAILED) {
      throw faults.halt(
          "the shared WAL of " + diskName + " failed earlier",
          new IllegalStateException("a write of the WAL did not succeed"));
    }
    if (state == State.CLOSED) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE, "the WAL of " + diskName + " is closed", "start the store again");
    }
  }
}
