package io.kurve.chunkserver.copyset;

/** Told how a replica that fell behind gets its bytes back. Safe for several threads. */
public interface CatchUp {
  enum Kind {
    /** Entries applied from the log. */
    LOG,
    /** Blocks that differ from its last checkpoint, fetched by a replica that was there before. */
    DELTA,
    /** Blocks fetched by a replica that had nothing. */
    FULL
  }

  void received(Kind kind, long bytes);
}
