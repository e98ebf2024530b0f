package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Layers and lineages as bytes. The enclosing control state or command has the version and the
 * checksum. Numbers are big-endian and 8 bytes wide, unless another width is given.
 *
 * <pre>
 *   lineage  volume, epoch, origin volume (0: none), origin epoch, u32 snapshots, each: epoch
 *   layers   next serial of a slot for extents, u32 volumes, each:
 *              lineage, u8 hold (0 none, 1 held, 2 released)
 *              u32 slots for extents, each: u32 number, serial
 *              u32 chunks, each:
 *                index, chunk id, birth, used pieces, partly used pieces, a mask for each of these
 *                u32 extents, by piece and from the top down, each:
 *                  u8 piece (+128 if the data mask follows), birth, u32 version,
 *                  i32 place (-1: none), mask, [data mask]
 * </pre>
 *
 * Without a data mask, the data mask is the mask, or empty if there is no place.
 */
public final class LayerCodec {
  public static final int CHUNK_BYTES = 5 * Long.BYTES + Integer.BYTES;
  public static final int MOST_EXTENT_BYTES = 1 + 3 * Long.BYTES + 2 * Integer.BYTES;
  private static final int SLOT_BYTES = Integer.BYTES + Long.BYTES;
  private static final int HAS_DATA_MASK = 128;

  private LayerCodec() {}

  public static int bytes(Lineage lineage) {
    return lineageBytes(lineage.snapshots().size());
  }

  private static int lineageBytes(int snapshots) {
    return (4 + snapshots) * Long.BYTES + Integer.BYTES;
  }

  public static void write(ByteBuffer out, Lineage lineage) {
    out.putLong(lineage.volume().value())
        .putLong(lineage.epoch())
        .putLong(lineage.origin().map(origin -> origin.volume().value()).orElse(0L))
        .putLong(lineage.origin().map(Lineage.Origin::epoch).orElse(0L))
        .putInt(lineage.snapshots().size());
    lineage.snapshots().forEach(out::putLong);
  }

  public static Lineage readLineage(ByteBuffer in) {
    VolumeId volume = new VolumeId(in.getLong());
    long epoch = in.getLong();
    long originVolume = in.getLong();
    long originEpoch = in.getLong();
    List<Long> snapshots = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      snapshots.add(in.getLong());
    }
    return new Lineage(
        volume,
        epoch,
        snapshots,
        originVolume == 0
            ? Optional.empty()
            : Optional.of(new Lineage.Origin(new VolumeId(originVolume), originEpoch)));
  }

  /** An upper bound that takes no walk over chunks or extents. */
  public static long mostBytes(Layers layers) {
    long bytes = Long.BYTES + Integer.BYTES;
    for (VolumeLayers volume : layers.volumes.values()) {
      bytes +=
          lineageBytes(volume.snapshots.size())
              + 1
              + 2L * Integer.BYTES
              + (long) volume.slots.all().size() * SLOT_BYTES
              + (long) volume.chunks.size() * CHUNK_BYTES
              + (long) volume.partialPieces() * Long.BYTES
              + (long) volume.extents() * MOST_EXTENT_BYTES;
    }
    return bytes;
  }

  /** The part of {@link #mostBytes} that is not the fixed entry of each chunk. */
  public static long mostBytesBeyondChunks(Layers layers) {
    long chunks = layers.volumes.values().stream().mapToLong(volume -> volume.chunks.size()).sum();
    return mostBytes(layers) - chunks * CHUNK_BYTES;
  }

  public static void write(ByteBuffer out, Layers layers) {
    out.putLong(layers.nextSerial).putInt(layers.volumes.size());
    for (VolumeLayers volume : layers.volumes.values()) {
      write(out, volume.lineage());
      out.put((byte) volume.hold.ordinal()).putInt(volume.slots.all().size());
      volume.slots.all().forEach((n, slot) -> out.putInt(n).putLong(ExtentSlots.serialOf(slot)));
      out.putInt(volume.chunks.size());
      volume.chunks.values().forEach(chunk -> write(out, chunk));
    }
  }

  private static void write(ByteBuffer out, ChunkLayers chunk) {
    out.putLong(chunk.address.index()).putLong(chunk.address.chunk().value()).putLong(chunk.birth);
    chunk.base.write(out);
    out.putInt(chunk.extents());
    chunk.forEachExtent((piece, extent) -> {
      boolean hasDataMask = extent.data != 0 && extent.data != extent.mask;
      out.put((byte) (hasDataMask ? piece + HAS_DATA_MASK : piece))
          .putLong(extent.birth)
          .putInt(extent.version)
          .putInt(extent.place)
          .putLong(extent.mask);
      if (hasDataMask) {
        out.putLong(extent.data);
      }
    });
  }

  /**
   * @param shared returns an equal address that is in memory anyway, or its argument
   * @throws IllegalArgumentException if the bytes contradict each other
   */
  public static Layers readLayers(ByteBuffer in, UnaryOperator<ChunkAddress> shared) {
    Layers layers = new Layers();
    layers.nextSerial = in.getLong();
    for (int left = in.getInt(); left > 0; left--) {
      VolumeLayers volume = readVolume(in, shared);
      layers.volumes.put(volume.id, volume);
    }
    return layers;
  }

  private static VolumeLayers readVolume(ByteBuffer in, UnaryOperator<ChunkAddress> shared) {
    Lineage lineage = readLineage(in);
    VolumeLayers volume = new VolumeLayers(lineage.volume(), lineage.origin().orElse(null));
    volume.learn(lineage);
    volume.hold =
        switch (in.get()) {
          case 0 -> VolumeLayers.Hold.NONE;
          case 1 -> VolumeLayers.Hold.HELD;
          case 2 -> VolumeLayers.Hold.RELEASED;
          default -> throw new IllegalArgumentException("the hold of " + volume.id + " is unknown");
        };
    for (int left = in.getInt(); left > 0; left--) {
      volume.slots.add(volume.slots.address(in.getInt(), in.getLong()));
    }
    for (int left = in.getInt(); left > 0; left--) {
      volume.add(readChunk(in, volume, shared));
    }
    return volume;
  }

  private static ChunkLayers readChunk(
      ByteBuffer in, VolumeLayers volume, UnaryOperator<ChunkAddress> shared) {
    ChunkAddress address =
        shared.apply(new ChunkAddress(volume.id, in.getLong(), new ChunkId(in.getLong())));
    ChunkLayers chunk = new ChunkLayers(address, in.getLong(), BaseMasks.read(in));
    List<Map.Entry<Integer, Extent>> topDown = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      int flagged = Byte.toUnsignedInt(in.get());
      int piece = flagged % HAS_DATA_MASK;
      if (piece >= Pieces.PER_CHUNK) {
        throw new IllegalArgumentException(address + " has no piece " + piece);
      }
      Extent extent = new Extent(in.getLong());
      extent.version = in.getInt();
      extent.place = in.getInt();
      extent.mask = in.getLong();
      if (extent.place != Extent.NO_PLACE) {
        volume.slots.take(extent.place);
        extent.data = flagged >= HAS_DATA_MASK ? in.getLong() : extent.mask;
      }
      topDown.add(Map.entry(piece, extent));
    }
    topDown.reversed().forEach(entry -> chunk.push(entry.getKey(), entry.getValue()));
    return chunk;
  }
}
