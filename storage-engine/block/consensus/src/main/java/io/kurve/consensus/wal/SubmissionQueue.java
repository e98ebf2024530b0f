package io.kurve.consensus.wal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * The submissions that wait for the disk, and which of them share the next frame (ADR 115). A small
 * commit goes ahead of large ones, and frames stay short while small commits keep coming. The
 * submissions of one commit keep their order. The lock of {@link GroupCommit} guards the queue.
 */
final class SubmissionQueue {
  /** A submission that does not fit into the rest of a segment leaves that rest unused. */
  static final int SUBMISSION_BYTES = 256 << 10;

  /** The most bytes of large commits in one frame, while small commits keep coming. */
  static final int SHORT_FRAME_BYTES = 512 << 10;

  /** After so many frames without a small commit, long frames save syncs again. */
  static final int SHORT_FRAMES = 64;

  private record Waiting(Submission submission, boolean small) {}

  private final Deque<Waiting> queue = new ArrayDeque<>();
  private int shortFramesLeft;

  void add(List<Submission> commit) {
    boolean small = commit.size() == 1 && commit.getFirst().recordBytes <= SUBMISSION_BYTES;
    if (small) {
      shortFramesLeft = SHORT_FRAMES;
    }
    commit.forEach(submission -> queue.add(new Waiting(submission, small)));
  }

  int size() {
    return queue.size();
  }

  Submission first() {
    return queue.getFirst().submission();
  }

  /** Takes the submissions of the next frame. The first is always among them, so none starves. */
  List<Submission> takeFrame(int spaceBytes) {
    int largeBytes = shortFramesLeft > 0 ? Math.min(spaceBytes, SHORT_FRAME_BYTES) : spaceBytes;
    shortFramesLeft = Math.max(0, shortFramesLeft - 1);
    List<Submission> frame = new ArrayList<>();
    frame.add(queue.removeFirst().submission());
    int bytes = frame.getFirst().recordBytes;
    boolean skipped = false;
    for (Iterator<Waiting> rest = queue.iterator(); rest.hasNext(); ) {
      Waiting next = rest.next();
      int withNext = bytes + next.submission().recordBytes;
      if (next.small() ? withNext <= spaceBytes : !skipped && withNext <= largeBytes) {
        rest.remove();
        frame.add(next.submission());
        bytes = withNext;
      } else {
        skipped = true;
      }
    }
    return frame;
  }

  void wakeAll() {
    queue.forEach(waiting -> waiting.submission().wake.signal());
  }
}
