package io.kurve.backup;

import java.util.BitSet;

/** The blocks of a segment for which a generation hides all older generations. */
record BlockIndex(BitSet stored, BitSet zeroed) {
  static BlockIndex covering(BitSet blocks, BitSet allocated) {
    return new BlockIndex(
        Bitmaps.intersection(blocks, allocated), Bitmaps.difference(blocks, allocated));
  }

  BitSet covered() {
    return Bitmaps.union(stored, zeroed);
  }

  byte[] encode() {
    return Bitmaps.encodePair(stored, zeroed);
  }

  static BlockIndex decode(byte[] pair) {
    return new BlockIndex(Bitmaps.decode(pair, 0), Bitmaps.decode(pair, 1));
  }
}
