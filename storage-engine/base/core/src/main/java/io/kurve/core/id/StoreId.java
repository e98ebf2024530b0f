package io.kurve.core.id;

import java.util.UUID;

/** Made when a disk is formatted: an emptied disk is another store, whatever its address. */
public record StoreId(UUID value) implements Comparable<StoreId> {
  private static final long VERSION_BITS = 0xf000;

  /** The UUID version for custom layouts. A format draws a UUID of version 4. */
  private static final long SUCCESSOR_VERSION = 0x8000;

  public static StoreId parse(String text) {
    return new StoreId(UUID.fromString(text));
  }

  /**
   * The id that a disk gets when its chunkserver erases this store (ADR 114). The id keeps the
   * first half, so that those who assigned the disk to a store recognise the disk.
   */
  public StoreId successor(long random) {
    return new StoreId(new UUID(successorPrefix(), random));
  }

  public boolean isSuccessor() {
    return value.getMostSignificantBits() == successorPrefix();
  }

  /**
   * Whether this is the given store, or what the store's disk holds after any number of erasures.
   */
  public boolean isOrSucceeds(StoreId assigned) {
    return equals(assigned) || value.getMostSignificantBits() == assigned.successorPrefix();
  }

  private long successorPrefix() {
    return (value.getMostSignificantBits() & ~VERSION_BITS) | SUCCESSOR_VERSION;
  }

  @Override
  public int compareTo(StoreId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value.toString();
  }
}
