package io.kurve.fsclient.cache;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A local copy of a slice. */
public interface SliceBytes {
  /**
   * Fills the buffer, or less if the copy ends earlier.
   *
   * @param offset in the slice, at a part's start
   * @param into has position 0, and ends where a part or a write has ended
   */
  void read(int offset, ByteBuffer into) throws IOException;
}
