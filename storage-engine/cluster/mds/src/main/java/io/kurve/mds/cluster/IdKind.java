package io.kurve.mds.cluster;

/** The sequences that ids are taken from. */
public enum IdKind {
  /** Volumes, chunks, chunkservers and copysets share one. */
  GENERAL,
  ATTACHMENT
}
