package io.kurve.backup;

import java.util.List;

/** A segment's generations, oldest first. */
record GenerationTable(List<Generation> generations) implements SegmentTable {
  byte[] encode() {
    Encoder out = new Encoder(ObjectKind.GENERATIONS);
    return out.list(generations, generation -> generation.write(out)).toBytes();
  }

  static GenerationTable read(Decoder in, Place segment) {
    return new GenerationTable(in.list(() -> Generation.read(in, segment)));
  }
}
