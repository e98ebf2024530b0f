package io.kurve.chunkserver.layer;

import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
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
 *
 * <p>With dense extents, a chunk ends with the u32 count of its layers instead of its extents. Each
 * {@link Layer} is stored beside these bytes, see {@link #stored}.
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
              + (long) volume.sparseExtents() * MOST_EXTENT_BYTES;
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
      volume.chunks.values().forEach(chunk -> write(out, chunk, layers.dense));
    }
  }

  /** The layers that a checkpoint holds beside its state, by chunk id. Copies no layer. */
  public static List<StoredLayers> stored(Layers layers) {
    return layers.volumes.values().stream()
        .filter(volume -> volume.isDense() && volume.storedBytes() > 0)
        .flatMap(volume -> volume.chunks.values().stream())
        .map(chunk -> chunk.stored)
        .filter(stored -> stored.count() > 0)
        .sorted(Comparator.comparingLong(StoredLayers::chunk))
        .toList();
  }

  private static void write(ByteBuffer out, ChunkLayers chunk, boolean dense) {
    out.putLong(chunk.address.index()).putLong(chunk.address.chunk().value()).putLong(chunk.birth);
    chunk.base.write(out);
    if (dense || chunk.layers() == 0) {
      out.putInt(chunk.layers());
      return;
    }
    List<PieceLayer> pieces = chunk.piecesInOrderOfFormat2();
    out.putInt(pieces.size());
    for (PieceLayer layer : pieces) {
      Extent extent = layer.extents().getFirst();
      boolean hasDataMask = extent.data() != 0 && extent.data() != extent.mask();
      out.put((byte) (hasDataMask ? layer.piece() + HAS_DATA_MASK : layer.piece()))
          .putLong(layer.birth())
          .putInt(layer.version())
          .putInt(extent.placeInPieces())
          .putLong(extent.mask());
      if (hasDataMask) {
        out.putLong(extent.data());
      }
    }
  }

  /**
   * @param shared returns an equal address that is in memory anyway, or its argument
   * @throws IllegalArgumentException if the bytes contradict each other
   */
  public static Layers readLayers(
      ByteBuffer in, boolean dense, List<StoredLayers> stored, UnaryOperator<ChunkAddress> shared) {
    Map<Long, StoredLayers> byChunk = StoredLayers.byChunk(stored);
    Layers layers = new Layers();
    layers.dense = dense;
    layers.nextSerial = in.getLong();
    for (int left = in.getInt(); left > 0; left--) {
      VolumeLayers volume = readVolume(in, dense);
      for (int chunks = in.getInt(); chunks > 0; chunks--) {
        readChunk(in, volume, byChunk, shared);
      }
      layers.volumes.put(volume.id, volume);
    }
    return layers;
  }

  private static VolumeLayers readVolume(ByteBuffer in, boolean dense) {
    Lineage lineage = readLineage(in);
    VolumeLayers volume = new VolumeLayers(lineage.volume(), lineage.origin().orElse(null), dense);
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
    return volume;
  }

  private static void readChunk(
      ByteBuffer in,
      VolumeLayers volume,
      Map<Long, StoredLayers> stored,
      UnaryOperator<ChunkAddress> shared) {
    ChunkAddress address =
        shared.apply(new ChunkAddress(volume.id, in.getLong(), new ChunkId(in.getLong())));
    ChunkLayers chunk = new ChunkLayers(address, in.getLong(), BaseMasks.read(in));
    volume.add(chunk);
    int count = in.getInt();
    if (volume.isDense()) {
      volume.setLayers(chunk, stored.getOrDefault(address.chunk().value(), chunk.stored));
      if (chunk.layers() != count) {
        throw new IllegalArgumentException(
            address + " has " + chunk.layers() + " layers, not " + count);
      }
    } else {
      for (int n = 0; n < count; n++) {
        volume.put(chunk, readSparseExtent(in, address));
      }
    }
    volume.takePlaces(chunk);
  }

  private static PieceLayer readSparseExtent(ByteBuffer in, ChunkAddress address) {
    int flagged = Byte.toUnsignedInt(in.get());
    int piece = flagged % HAS_DATA_MASK;
    if (piece >= Pieces.PER_CHUNK) {
      throw new IllegalArgumentException(address + " has no piece " + piece);
    }
    long birth = in.getLong();
    int version = in.getInt();
    long place = in.getInt();
    long mask = in.getLong();
    long data = flagged >= HAS_DATA_MASK ? in.getLong() : mask;
    return new PieceLayer(
        piece,
        birth,
        version,
        SparsePlacement.extent(mask, place == Extent.NO_PLACE ? 0 : data, place * Pieces.BLOCKS));
  }
}
