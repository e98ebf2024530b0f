package io.kurve.core.metadata;

/** A part of a volume. */
public record ByteRange(long offset, long length) {
  public ByteRange {
    if (offset < 0 || length < 1) {
      throw new IllegalArgumentException(length + " bytes at " + offset + " are not a range");
    }
  }

  public long end() {
    return offset + length;
  }
}
