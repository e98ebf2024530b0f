package io.kurve.fsprotocol;

/** The modes of fallocate(2). */
public final class FallocateModes {
  /** Reserves a range, and changes neither the size nor the content. */
  public static final int KEEP_SIZE = 0x01;

  /** Linux accepts FALLOC_FL_PUNCH_HOLE only together with FALLOC_FL_KEEP_SIZE. */
  public static final int PUNCH_HOLE = 0x02 | KEEP_SIZE;

  private FallocateModes() {}
}
