package io.kurve.backup;

import java.util.List;

/** A segment's generations, oldest first. */
record GenerationTable(List<Generation> generations) implements SegmentTable {
  byte[] encode() {
    Encoder out = new Encoder(ObjectKind.GENERATIONS);
    return out.list(generations, generation -> generation.write(out)).toBytes();
  }

  static GenerationTable read(Decoder in, Place segment) {
    List<Generation> generations = in.list(() -> Generation.read(in, segment));
    in.require(generations.size() <= Packing.STANDARD.maxGenerations(), "has too many generations");
    return new GenerationTable(generations);
  }
}
