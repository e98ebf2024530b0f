package io.kurve.simulation;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Repacks;
import java.nio.ByteBuffer;

/** How often replicas switched with extents of format 2, and applied a Repack that was current. */
final class DenseCounts {
  private long migrations;
  private long repacks;

  void beforeApply(CopysetStateMachine machine, ByteBuffer entry) {
    Command command = CommandCodec.read(entry.duplicate()).orElse(null);
    if (command instanceof Command.UseDenseExtents
        && !machine.withLayers(Layers::isDense)
        && machine.withLayers(LayerUsage::extentSlots) > 0) {
      migrations++;
    }
    if (command instanceof Command.Repack repack
        && machine.withLayers(layers -> Repacks.locate(layers, repack.target())).isPresent()) {
      repacks++;
    }
  }

  long migrations() {
    return migrations;
  }

  long repacks() {
    return repacks;
  }
}
