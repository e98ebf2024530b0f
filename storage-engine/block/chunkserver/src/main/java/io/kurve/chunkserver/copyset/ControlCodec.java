package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.WrappedKey;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Control state as bytes in a checkpoint. Without the last changes, it is the same on every replica
 * at one log position. All numbers are big-endian.
 *
 * <pre>
 *  0 magic "KCTL"  4 version u8  5 zero u8 x 3  8 MDS term i64
 * 16 chunks: count i32, digest of their addresses in order of chunk id 2 x i64
 *    volumes: count i32, each
 *      volume i64, revision i64, shared u8, sequence i64, highest admitted i64
 *      admitted: count i32, each: attachment i64, answered below i64, known: count i32, key i64 ...
 *    deleted: count i32, each: volume i64, transaction i64
 *    forgotten up to i64
 *    from version 3: the layers, see {@link LayerCodec}
 *      last changes: count i32 (0 or that of the chunks), a log index i64 in order of chunk id
 *    version 5: keys: count i32, each: volume i64, {@link WrappedKey}
 *    CRC32C of all before it
 * </pre>
 *
 * Version 5 is written only while a volume has a key; its byte 5 is 1 with dense extents. Version 4
 * says that the copyset uses dense extents. Version 3 is written only once the store has format 2
 * or the copyset has layers, so that older software can read the state of a cluster of format 1.
 * Version 1 had a list of fenced attachments before the admitted ones (count i32, attachment i64
 * ...), and did not have the last number.
 */
final class ControlCodec {
  private static final int MAGIC = 0x4b43544c;
  private static final byte VERSION = 5;
  private static final byte WITH_DENSE_EXTENTS = 4;
  private static final byte WITH_SPARSE_EXTENTS = 3;
  private static final byte WITHOUT_LAYERS = 2;
  private static final byte WITH_FENCED_LISTS = 1;
  private static final int FIXED_BYTES = 16 + 4 + 16 + 4 + 4 + 8 + 4;
  private static final int LEAST_BYTES = 16 + 4 + 16 + 4 + 4 + 4;
  private static final int VOLUME_BYTES = 4 * 8 + 1 + 4;
  private static final int ADDRESS_BYTES = 3 * 8;

  private ControlCodec() {}

  /** What a checkpoint says of the chunks: enough to see that a list of them is the right one. */
  record ChunkListSeal(int count, Digest128 digest) {
    /** Seals the addresses, which must be ordered by chunk id. */
    static ChunkListSeal of(Collection<ChunkAddress> chunks) {
      MessageDigest hash = Digest128.newHash();
      ByteBuffer content = ByteBuffer.allocate(ADDRESS_BYTES);
      for (ChunkAddress chunk : chunks) {
        content
            .clear()
            .putLong(chunk.volume().value())
            .putLong(chunk.index())
            .putLong(chunk.chunk().value());
        hash.update(content.array());
      }
      return new ChunkListSeal(chunks.size(), Digest128.from(hash));
    }
  }

  /**
   * @param lastChanges for each chunk, a log index after which no entry touched its slot; or empty
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Decoded(ControlState control, ChunkListSeal chunks, long[] lastChanges) {}

  /**
   * @param lastChanges as in {@link Decoded}
   */
  static Bytes encode(ControlState control, ChunkListSeal chunks, long[] lastChanges) {
    Layers layers = control.layers();
    Map<VolumeId, byte[]> keys = new TreeMap<>();
    control
        .volumes()
        .forEach((id, volume) -> volume.key().ifPresent(key -> keys.put(id, key.toBytes())));
    boolean inFormat1 = layers.isUnused() && lastChanges.length == 0 && keys.isEmpty();
    byte withLayers = layers.isDense() ? WITH_DENSE_EXTENTS : WITH_SPARSE_EXTENTS;
    int versionAndFlags =
        keys.isEmpty()
            ? (inFormat1 ? WITHOUT_LAYERS : withLayers) << 24
            : (VERSION << 24) | (layers.isDense() ? 1 << 16 : 0);
    long mostBytes =
        sizeOf(control)
            + LayerCodec.mostBytes(layers)
            + Integer.BYTES
            + (long) lastChanges.length * Long.BYTES
            + Integer.BYTES
            + keys.values().stream().mapToLong(key -> Long.BYTES + key.length).sum();
    ByteBuffer out =
        ByteBuffer.allocate(Math.toIntExact(mostBytes))
            .putInt(MAGIC)
            .putInt(versionAndFlags)
            .putLong(control.term().value())
            .putInt(chunks.count())
            .putLong(chunks.digest().high())
            .putLong(chunks.digest().low())
            .putInt(control.volumes().size());
    control.volumes().forEach((id, volume) -> putVolume(out, id, volume));
    out.putInt(control.deleted().size());
    control.deleted().forEach((id, transaction) -> out.putLong(id.value()).putLong(transaction));
    out.putLong(control.forgottenUpTo());
    if (!inFormat1) {
      LayerCodec.write(out, layers);
      out.putInt(lastChanges.length);
      Arrays.stream(lastChanges).forEach(out::putLong);
    }
    if (!keys.isEmpty()) {
      out.putInt(keys.size());
      keys.forEach((id, key) -> out.putLong(id.value()).put(key));
    }
    out.putInt(BlockChecksum.of(out.slice(0, out.position())));
    return Bytes.copyOf(out.flip());
  }

  /**
   * @param shared returns an equal address that is in memory anyway, or its argument
   * @throws KurveException BAD_STORE when the bytes are damaged or of a newer version
   */
  static Decoded decode(
      Bytes bytes, List<StoredLayers> stored, UnaryOperator<ChunkAddress> shared) {
    ByteBuffer in = bytes.view();
    if (bytes.size() < LEAST_BYTES || in.getInt() != MAGIC) {
      throw bad(bytes.size() + " bytes without a control state header", "");
    }
    byte version = in.get();
    if (version < WITH_FENCED_LISTS || version > VERSION) {
      throw bad(
          "its version is " + version + ", not " + VERSION,
          "run the newer version of Kurve that wrote it");
    }
    int body = bytes.size() - Integer.BYTES;
    if (in.getInt(body) != BlockChecksum.of(in.slice(0, body))) {
      throw bad("it does not match its checksum", KurveException.GO_ON_WITHOUT_IT);
    }
    boolean dense = version == VERSION ? in.get() != 0 : version == WITH_DENSE_EXTENTS;
    in.position(8).limit(body);
    try {
      MdsTerm term = new MdsTerm(in.getLong());
      ChunkListSeal chunks =
          new ChunkListSeal(in.getInt(), new Digest128(in.getLong(), in.getLong()));
      TreeMap<VolumeId, VolumeControl> volumes = new TreeMap<>();
      for (int left = in.getInt(); left > 0; left--) {
        volumes.put(new VolumeId(in.getLong()), getVolume(in, version));
      }
      TreeMap<VolumeId, Long> deleted = new TreeMap<>();
      for (int left = in.getInt(); left > 0; left--) {
        deleted.put(new VolumeId(in.getLong()), in.getLong());
      }
      long forgottenUpTo = version == WITH_FENCED_LISTS ? 0 : in.getLong();
      Layers layers =
          version <= WITHOUT_LAYERS
              ? new Layers()
              : LayerCodec.readLayers(in, dense, stored, shared);
      long[] lastChanges = version <= WITHOUT_LAYERS ? new long[0] : getLongs(in);
      if (lastChanges.length != 0 && lastChanges.length != chunks.count()) {
        throw new IllegalArgumentException(
            lastChanges.length + " last changes for " + chunks.count() + " chunks");
      }
      if (version == VERSION) {
        getKeys(in, volumes);
      }
      return new Decoded(
          new ControlState(term, volumes, deleted, forgottenUpTo, layers), chunks, lastChanges);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw bad("it is malformed: " + e, KurveException.GO_ON_WITHOUT_IT);
    }
  }

  private static void putVolume(ByteBuffer out, VolumeId id, VolumeControl volume) {
    VolumeControl.Parts parts = volume.parts();
    out.putLong(id.value())
        .putLong(parts.revision())
        .put((byte) (parts.shared() ? 1 : 0))
        .putLong(parts.sequence())
        .putLong(parts.highestAdmitted())
        .putInt(volume.admitted().size());
    for (Map.Entry<AttachmentId, RequestWindow> entry : volume.admitted().entrySet()) {
      RequestWindow window = entry.getValue();
      out.putLong(entry.getKey().value()).putLong(window.answeredBelow()).putInt(window.size());
      window.keys().forEach(out::putLong);
    }
  }

  private static VolumeControl getVolume(ByteBuffer in, byte version) {
    long revision = in.getLong();
    boolean shared = in.get() != 0;
    long sequence = in.getLong();
    long highest = in.getLong();
    if (version == WITH_FENCED_LISTS) {
      for (int left = in.getInt(); left > 0; left--) {
        highest = Math.max(highest, in.getLong());
      }
    }
    TreeMap<AttachmentId, RequestWindow> admitted = new TreeMap<>();
    for (int left = in.getInt(); left > 0; left--) {
      AttachmentId attachment = new AttachmentId(in.getLong());
      long answeredBelow = in.getLong();
      admitted.put(attachment, RequestWindow.of(answeredBelow, getLongs(in)));
    }
    if (!admitted.isEmpty()) {
      highest = Math.max(highest, admitted.lastKey().value());
    }
    return VolumeControl.restore(
        new VolumeControl.Parts(revision, shared, sequence, highest), admitted);
  }

  private static void getKeys(ByteBuffer in, Map<VolumeId, VolumeControl> volumes) {
    for (int left = in.getInt(); left > 0; left--) {
      VolumeId id = new VolumeId(in.getLong());
      VolumeControl volume = volumes.get(id);
      if (volume == null) {
        throw new IllegalArgumentException(id + " has a key but no grant");
      }
      volume.keep(WrappedKey.read(in));
    }
  }

  private static long[] getLongs(ByteBuffer in) {
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / Long.BYTES) {
      throw new IllegalArgumentException(count + " numbers in " + in.remaining() + " bytes");
    }
    long[] numbers = new long[count];
    Arrays.setAll(numbers, _ -> in.getLong());
    return numbers;
  }

  private static int sizeOf(ControlState control) {
    int size = FIXED_BYTES + control.deleted().size() * 2 * Long.BYTES;
    for (VolumeControl volume : control.volumes().values()) {
      size += VOLUME_BYTES;
      for (RequestWindow window : volume.admitted().values()) {
        size += 2 * Long.BYTES + Integer.BYTES + window.size() * Long.BYTES;
      }
    }
    return size;
  }

  private static KurveException bad(String why, String cure) {
    return new KurveException(
        ErrorCode.BAD_STORE, "a copyset's control state is invalid: " + why, cure);
  }
}
