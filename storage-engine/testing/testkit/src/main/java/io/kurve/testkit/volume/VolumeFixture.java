package io.kurve.testkit.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.security.MasterKeyName;
import java.time.Instant;
import java.util.Optional;

/** Builds the volumes of tests, so that a new field of a volume changes no test but this file. */
public final class VolumeFixture {
  private VolumeId id = new VolumeId(1);
  private String name = "demo";
  private long sizeBytes = 1L << 30;
  private int logicalBlockBytes = 512;
  private boolean shared;
  private long sequence = 1;
  private Volume.State state = Volume.State.ACTIVE;
  private Instant created = Instant.EPOCH;
  private Optional<Volume.Formatted> formatted = Optional.empty();
  private long mappedBytes;
  private RateLimits limits = RateLimits.NONE;
  private String pool = Pool.DEFAULT;
  private Optional<MasterKeyName> masterKey = Optional.empty();

  private VolumeFixture() {}

  /** An active, exclusive, unformatted volume, until a method says otherwise. */
  public static VolumeFixture builder() {
    return new VolumeFixture();
  }

  public static VolumeFixture from(Volume volume) {
    return builder()
        .id(volume.id())
        .name(volume.name())
        .sizeBytes(volume.sizeBytes())
        .logicalBlockBytes(volume.logicalBlockBytes())
        .shared(volume.shared())
        .sequence(volume.sequence())
        .state(volume.state())
        .created(volume.created())
        .formatted(volume.formatted())
        .mappedBytes(volume.mappedBytes())
        .pool(volume.pool())
        .limits(volume.limits())
        .masterKey(volume.masterKey());
  }

  /** The volume that the request creates. */
  public static VolumeFixture from(NewVolume request) {
    return builder()
        .name(request.name())
        .sizeBytes(request.sizeBytes())
        .logicalBlockBytes(request.logicalBlockBytes())
        .shared(request.shared())
        .pool(request.pool())
        .masterKey(request.masterKey());
  }

  /** A request for an exclusive volume with 4 KiB blocks. */
  public static NewVolume request(String name, long sizeBytes) {
    return new NewVolume(name, sizeBytes, 4096, false);
  }

  public VolumeFixture id(VolumeId value) {
    id = value;
    return this;
  }

  public VolumeFixture name(String value) {
    name = value;
    return this;
  }

  public VolumeFixture sizeBytes(long value) {
    sizeBytes = value;
    return this;
  }

  public VolumeFixture logicalBlockBytes(int value) {
    logicalBlockBytes = value;
    return this;
  }

  public VolumeFixture shared(boolean value) {
    shared = value;
    return this;
  }

  public VolumeFixture sequence(long value) {
    sequence = value;
    return this;
  }

  public VolumeFixture state(Volume.State value) {
    state = value;
    return this;
  }

  public VolumeFixture created(Instant value) {
    created = value;
    return this;
  }

  public VolumeFixture formatted(Optional<Volume.Formatted> value) {
    formatted = value;
    return this;
  }

  public VolumeFixture mappedBytes(long value) {
    mappedBytes = value;
    return this;
  }

  public VolumeFixture pool(String value) {
    pool = value;
    return this;
  }

  public VolumeFixture limits(RateLimits value) {
    limits = value;
    return this;
  }

  public VolumeFixture masterKey(Optional<MasterKeyName> value) {
    masterKey = value;
    return this;
  }

  public Volume build() {
    return new Volume(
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
        masterKey);
  }
}
