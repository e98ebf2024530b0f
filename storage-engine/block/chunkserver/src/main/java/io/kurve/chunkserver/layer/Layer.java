package io.kurve.chunkserver.layer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One chunk's extents of one epoch. The bytes never change, so checkpoints share them with the
 * running replica. Numbers are big-endian.
 *
 * <pre>
 *   i64 birth, u32 version, then words of 48 bits in order of piece:
 *
 *   piece:6 kind:2
 *           0 run      first:6  count-1:6  place+1:28     a dense extent of adjacent blocks
 *           1 masked   sparse:1 has data mask:1 place+1:38, then the mask, [the data mask]
 *           2 half     zero:8 bits:32                     two make a mask, high half first
 *           3 version  zero:8 version:32                  replaces the layer's for this piece
 * </pre>
 *
 * Without a data mask, the data mask is the mask, or empty if there is no place.
 */
final class Layer {
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
  private static final int WORD_BYTES = 6;
  private static final int MAX_WORDS_PER_EXTENT = 5;
  private static final int RUN = 0;
  private static final int MASKED = 1;
  private static final int HALF = 2;
  private static final int VERSION = 3;
  private static final int KIND_BITS = 2;
  private static final int VALUE_BITS = 40;
  private static final int BLOCK_BITS = 6;
  private static final int RUN_PLACE_BITS = 28;
  private static final int PLACE_BITS = 38;
  private static final long HAS_DATA_MASK = 1L << PLACE_BITS;
  private static final long SPARSE = HAS_DATA_MASK << 1;

  private final byte[] bytes;

  Layer(byte[] bytes) {
    if (bytes.length < HEADER_BYTES || (bytes.length - HEADER_BYTES) % WORD_BYTES != 0) {
      throw new IllegalArgumentException(bytes.length + " bytes are not a layer");
    }
    this.bytes = bytes;
  }

  static Layer empty(long birth, int version) {
    return new Layer(ByteBuffer.allocate(HEADER_BYTES).putLong(birth).putInt(version).array());
  }

  byte[] bytes() {
    return bytes;
  }

  long birth() {
    return number(0, Long.BYTES);
  }

  private int version() {
    return (int) number(Long.BYTES, Integer.BYTES);
  }

  boolean isEmpty() {
    return bytes.length == HEADER_BYTES;
  }

  @Nullable PieceLayer get(int piece) {
    int at = offsetOf(piece);
    return at < bytes.length && pieceAt(at) == piece ? decode(at, endOfPiece(at)) : null;
  }

  /** In ascending order. */
  List<PieceLayer> pieces() {
    List<PieceLayer> pieces = new ArrayList<>();
    int at = HEADER_BYTES;
    while (at < bytes.length) {
      int end = endOfPiece(at);
      pieces.add(decode(at, end));
      at = end;
    }
    return pieces;
  }

  /** Replaces a piece. A piece without extents leaves the layer. */
  Layer with(PieceLayer changed) {
    int piece = changed.piece();
    ByteBuffer words =
        ByteBuffer.allocate((1 + changed.extents().size() * MAX_WORDS_PER_EXTENT) * WORD_BYTES);
    if (!changed.extents().isEmpty() && changed.version() != version()) {
      putWord(words, piece, VERSION, Integer.toUnsignedLong(changed.version()));
    }
    changed.extents().forEach(extent -> putExtent(words, piece, extent));
    int from = offsetOf(piece);
    int to = offsetOf(piece + 1);
    return new Layer(
        ByteBuffer.allocate(from + words.position() + bytes.length - to)
            .put(bytes, 0, from)
            .put(words.flip())
            .put(bytes, to, bytes.length - to)
            .array());
  }

  /** Gives all pieces one new version, which saves a word for each. */
  Layer withVersion(int version) {
    ByteBuffer out = ByteBuffer.allocate(bytes.length).putLong(birth()).putInt(version);
    for (int at = HEADER_BYTES; at < bytes.length; at += WORD_BYTES) {
      if (kindAt(at) != VERSION) {
        out.put(bytes, at, WORD_BYTES);
      }
    }
    return new Layer(Arrays.copyOf(out.array(), out.position()));
  }

  private static void putExtent(ByteBuffer out, int piece, Extent extent) {
    long mask = extent.mask();
    long place = extent.place() + 1;
    if (!extent.sparse() && Pieces.isRun(mask) && place < (1L << RUN_PLACE_BITS)) {
      long run = ((long) Long.numberOfTrailingZeros(mask) << BLOCK_BITS) + Long.bitCount(mask) - 1;
      putWord(out, piece, RUN, (run << RUN_PLACE_BITS) | place);
      return;
    }
    boolean hasDataMask = extent.data() != 0 && extent.data() != mask;
    putWord(
        out,
        piece,
        MASKED,
        (extent.sparse() ? SPARSE : 0) | (hasDataMask ? HAS_DATA_MASK : 0) | place);
    putMask(out, piece, mask);
    if (hasDataMask) {
      putMask(out, piece, extent.data());
    }
  }

  private static void putMask(ByteBuffer out, int piece, long mask) {
    putWord(out, piece, HALF, mask >>> Integer.SIZE);
    putWord(out, piece, HALF, low(mask, Integer.SIZE));
  }

  private static void putWord(ByteBuffer out, int piece, int kind, long value) {
    out.put((byte) ((piece << KIND_BITS) | kind))
        .put((byte) (value >>> Integer.SIZE))
        .putInt((int) value);
  }

  private PieceLayer decode(int from, int to) {
    int version = version();
    List<Extent> extents = new ArrayList<>((to - from) / WORD_BYTES);
    for (int at = from; at < to; at += WORD_BYTES) {
      int kind = kindAt(at);
      if (kind == VERSION) {
        version = (int) valueAt(at);
      } else if (kind != HALF) {
        extents.add(kind == RUN ? runAt(at) : maskedAt(at));
      }
    }
    return new PieceLayer(pieceAt(from), birth(), version, extents);
  }

  private Extent runAt(int at) {
    long value = valueAt(at);
    long run = value >>> RUN_PLACE_BITS;
    long mask = Pieces.mask((int) (run >>> BLOCK_BITS), (int) low(run, BLOCK_BITS) + 1);
    long place = low(value, RUN_PLACE_BITS) - 1;
    return place == Extent.NO_PLACE ? Extent.zeros(mask) : Extent.dense(mask, place);
  }

  private Extent maskedAt(int at) {
    long value = valueAt(at);
    long place = low(value, PLACE_BITS) - 1;
    long mask = maskAt(at + WORD_BYTES);
    long data = (value & HAS_DATA_MASK) == 0 ? mask : maskAt(at + 3 * WORD_BYTES);
    return new Extent(mask, place == Extent.NO_PLACE ? 0 : data, place, (value & SPARSE) != 0);
  }

  private long maskAt(int at) {
    if (at + 2 * WORD_BYTES > bytes.length) {
      throw new IllegalArgumentException("a layer ends inside a mask");
    }
    return (valueAt(at) << Integer.SIZE) | valueAt(at + WORD_BYTES);
  }

  /** The offset of the first word that belongs to this piece or a later one. */
  private int offsetOf(int piece) {
    int first = 0;
    int end = (bytes.length - HEADER_BYTES) / WORD_BYTES;
    while (first < end) {
      int middle = (first + end) >>> 1;
      if (pieceAt(HEADER_BYTES + middle * WORD_BYTES) < piece) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    return HEADER_BYTES + first * WORD_BYTES;
  }

  private int endOfPiece(int at) {
    int end = at + WORD_BYTES;
    while (end < bytes.length && pieceAt(end) == pieceAt(at)) {
      end += WORD_BYTES;
    }
    return end;
  }

  private int pieceAt(int at) {
    return Byte.toUnsignedInt(bytes[at]) >>> KIND_BITS;
  }

  private int kindAt(int at) {
    return (int) low(bytes[at], KIND_BITS);
  }

  private long valueAt(int at) {
    return number(at + 1, VALUE_BITS / Byte.SIZE);
  }

  private long number(int at, int length) {
    long number = 0;
    for (int n = 0; n < length; n++) {
      number = (number << Byte.SIZE) | Byte.toUnsignedLong(bytes[at + n]);
    }
    return number;
  }

  private static long low(long value, int bits) {
    return value & ((1L << bits) - 1);
  }
}
