package io.kurve.core.metadata;

import io.kurve.core.id.VolumeId;
import io.kurve.core.security.MasterKeyName;
import java.time.Instant;
import java.util.Optional;

/**
 * A volume's record.
 *
 * @param logicalBlockBytes 512 or 4096, for ever; shared volumes have 4096, unless they are
 *     migratable
 * @param sequence raised by each snapshot; 1 at first
 * @param mappedBytes in segments that have been allocated
 * @param masterKey wraps the data key of an encrypted volume; empty for a plain one
 */
public record Volume(
    VolumeId id,
    String name,
    long sizeBytes,
    int logicalBlockBytes,
    boolean shared,
    long sequence,
    State state,
    Instant created,
    Optional<Formatted> formatted,
    long mappedBytes,
    String pool,
    RateLimits limits,
    Optional<MasterKeyName> masterKey) {
  /** Not encrypted. */
  public Volume(
      VolumeId id,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      long sequence,
      State state,
      Instant created,
      Optional<Formatted> formatted,
      long mappedBytes,
      String pool,
      RateLimits limits) {
    this(
        id,
        name,
        sizeBytes,
        logicalBlockBytes,
        shared,
        sequence,
        state,
        created,
        formatted,
        mappedBytes,
        pool,
        limits,
        Optional.empty());
  }

  /** Without rate limits. */
  public Volume(
      VolumeId id,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      long sequence,
      State state,
      Instant created,
      Optional<Formatted> formatted,
      long mappedBytes,
      String pool) {
    this(
        id,
        name,
        sizeBytes,
        logicalBlockBytes,
        shared,
        sequence,
        state,
        created,
        formatted,
        mappedBytes,
        pool,
        RateLimits.NONE);
  }

  /** In the default pool. */
  public Volume(
      VolumeId id,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      boolean shared,
      long sequence,
      State state,
      Instant created,
      Optional<Formatted> formatted,
      long mappedBytes) {
    this(
        id,
        name,
        sizeBytes,
        logicalBlockBytes,
        shared,
        sequence,
        state,
        created,
        formatted,
        mappedBytes,
        Pool.DEFAULT);
  }

  /** The logical block size of a migratable volume. */
  public static final int SECTOR_BYTES = 512;

  /** The source and the target of a live migration. */
  public static final int MAX_MIGRATION_HOSTS = 2;

  /** Whether this is a virtual machine's disk, which at most two hosts attach (ADR 210). */
  public static boolean isMigratable(boolean shared, int logicalBlockBytes) {
    return shared && logicalBlockBytes == SECTOR_BYTES;
  }

  public boolean isMigratable() {
    return isMigratable(shared, logicalBlockBytes);
  }

  public enum State {
    ACTIVE,
    /** In the recycle bin: its data is kept, nobody can open it, it can be had back. */
    DELETED,
    /** Its tombstone is durable: the space comes back, the volume never does. */
    DELETING
  }

  /** The file system that was first made on it; then nobody makes another. */
  public record Formatted(String fileSystem, String uuid) {}
}
