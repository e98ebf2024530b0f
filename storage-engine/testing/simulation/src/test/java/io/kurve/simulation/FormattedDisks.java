package io.kurve.simulation;

import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.FormatRequest.ExistingData;
import io.kurve.chunkserver.store.StoreFormatter;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;

/** Disks as they come from formatting, made once for many runs. */
final class FormattedDisks {
  /** With room for 26 chunks, and for 10. */
  enum Size {
    LARGE(420L << 20),
    SMALL(164L << 20);

    private final long bytes;

    Size(long bytes) {
      this.bytes = bytes;
    }
  }

  /** With one to spare, which not every run has. */
  private static final int DISKS = 4;

  /** The store of a disk that was emptied and formatted again. */
  static final StoreId WIPED = new StoreId(new UUID(0, 101));

  private final Map<Size, List<VolatileDisk.Image>> images = new EnumMap<>(Size.class);
  private final Map<Size, VolatileDisk.Image> wiped = new EnumMap<>(Size.class);

  private final ClusterId cluster;
  private final int scale;

  FormattedDisks() {
    this(SimCluster.CLUSTER, 1);
  }

  /**
   * @param scale multiplies the sizes
   */
  FormattedDisks(ClusterId cluster, int scale) {
    this.cluster = cluster;
    this.scale = scale;
    for (Size size : Size.values()) {
      images.put(
          size,
          IntStream.rangeClosed(1, DISKS)
              .mapToObj(number -> formatted(size, storeId(number)))
              .toList());
      wiped.put(size, formatted(size, WIPED));
    }
  }

  ClusterId cluster() {
    return cluster;
  }

  private VolatileDisk.Image formatted(Size size, StoreId store) {
    VolatileDisk disk =
        new VolatileDisk(
            "disk", size.bytes * scale, new SeededRandom(store.value().getLeastSignificantBits()));
    try {
      var _ =
          StoreFormatter.format(
              disk,
              new FormatRequest(
                  new StoreIdentity(cluster, store, SimCluster.BIRTH),
                  OptionalLong.of(4096),
                  OptionalLong.of((128L << 10) * scale),
                  ExistingData.DESTROY));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return disk.image();
  }

  /** A new store in the place of one that is gone. */
  VolatileDisk.Image wiped(Size size) {
    return Objects.requireNonNull(wiped.get(size));
  }

  static StoreId storeId(int number) {
    return new StoreId(new UUID(0, number));
  }

  VolatileDisk copy(int number, Size size, SeededRandom random) {
    VolatileDisk disk = new VolatileDisk("disk-" + number, size.bytes * scale, random);
    disk.restore(Objects.requireNonNull(images.get(size)).get(number - 1));
    return disk;
  }
}
