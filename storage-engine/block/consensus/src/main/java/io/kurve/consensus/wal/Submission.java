package io.kurve.consensus.wal;

import java.util.List;
import java.util.concurrent.locks.Condition;

/** Records that are written in one frame. The lock of {@link GroupCommit} guards it. */
final class Submission {
  final List<WalRecord> records;
  final int recordBytes;
  final Condition wake;
  boolean done;

  Submission(List<WalRecord> records, Condition wake) {
    this.records = records;
    this.recordBytes = RingWriter.bytesOf(records);
    this.wake = wake;
  }

  int frameBytes() {
    return FrameHeader.frameBytes(recordBytes);
  }
}
