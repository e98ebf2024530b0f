package io.kurve.protocol.control;

/** The state that an MDS must be in to serve a method. Every method needs the leader. */
public enum Precondition {
  /** Nothing more: the cluster's status must be available when all else is refused. */
  LEADER,

  /**
   * A chunkserver's report. The leader always processes the report, because reports reveal outdated
   * metadata, but answers only under {@link #CURRENT_METADATA}.
   */
  REPORT,

  /** No chunkserver has reported a newer state than the metadata store holds. */
  CURRENT_METADATA,

  /**
   * {@link #CURRENT_METADATA}, all chunkservers have had time to report, and no recovery of the
   * metadata store is running.
   */
  READY
}
