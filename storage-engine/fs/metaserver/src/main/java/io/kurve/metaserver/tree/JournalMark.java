package io.kurve.metaserver.tree;

/**
 * A place between two frames of the journal.
 *
 * @param block the number of the next frame's first block
 * @param checksum of the previous frame
 * @param position the number of transactions before this place
 */
record JournalMark(long block, int checksum, long position) {
  static final JournalMark ORIGIN = new JournalMark(0, 0, 0);
}
