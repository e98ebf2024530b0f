package io.kurve.fsclient;

/** When written data leaves the node. */
public enum CacheMode {
  /** {@code close} and {@code fsync} upload and commit. */
  THROUGH,
  /** {@code close} returns at once, and {@code fsync} only syncs the node's disk. */
  BACK
}
