package io.kurve.fsprotocol;

/** The flags of renameat2(2). */
public record RenameFlags(int bits) {
  public static final int NOREPLACE = 1;
  public static final int EXCHANGE = 2;
  public static final int WHITEOUT = 4;

  public boolean areValid() {
    return bits == EXCHANGE || (bits & ~(NOREPLACE | WHITEOUT)) == 0;
  }

  public boolean mayReplace() {
    return (bits & NOREPLACE) == 0;
  }

  public boolean exchanges() {
    return (bits & EXCHANGE) != 0;
  }

  /** A whiteout is the character device 0:0, with which overlayfs hides a lower layer's name. */
  public boolean leavesWhiteout() {
    return (bits & WHITEOUT) != 0;
  }
}
