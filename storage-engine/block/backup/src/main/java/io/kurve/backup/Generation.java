package io.kurve.backup;

import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * What one backup has stored of a segment.
 *
 * @param merges the most times that a merge has uploaded one of these blocks again
 * @param packs in the order of their blocks; without packs of zeros and wholly hidden packs
 */
record Generation(int merges, Part index, List<Generation.Pack> packs) {
  /** Holds the index's stored blocks within the span, one after the other. */
  record Pack(BlockSpan span, Part part) {}

  Stream<Part> parts() {
    return Stream.concat(Stream.of(index), packs.stream().map(Pack::part));
  }

  /** Without the packs that hold none of the blocks. */
  Generation reducedTo(BitSet blocks) {
    return new Generation(
        merges, index, packs.stream().filter(pack -> pack.span().hasAny(blocks)).toList());
  }

  void write(Encoder out) {
    out.int32(merges)
        .id(index.id().owner())
        .hex(index.hash())
        .list(
            packs,
            pack ->
                out.int32(pack.span().first())
                    .int32(pack.span().end())
                    .id(pack.part().id().owner())
                    .hex(pack.part().id().digest())
                    .hex(pack.part().hash()));
  }

  static Generation read(Decoder in, Place segment) {
    Generation generation =
        new Generation(
            in.int32(),
            new Part(Part.Id.ofIndex(segment, in.id()), in.hex(Sha256.BYTES)),
            in.list(() -> readPack(in, segment)));
    int end = 0;
    for (Pack pack : generation.packs()) {
      BlockSpan span = pack.span();
      in.require(
          end <= span.first() && span.first() < span.end() && span.end() <= Place.SEGMENT_BLOCKS,
          "has packs that overlap or leave their segment");
      end = span.end();
    }
    return generation;
  }

  private static Pack readPack(Decoder in, Place segment) {
    BlockSpan span = new BlockSpan(in.int32(), in.int32());
    Part.Id id = Part.Id.ofPack(segment, span, in.id(), in.hex(Part.DIGEST_BYTES));
    return new Pack(span, new Part(id, in.hex(Sha256.BYTES)));
  }
}
