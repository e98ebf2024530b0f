package io.kurve.dist.harness;

import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.history.VolumeModel;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What the disks have when their servers have stopped. Clients see what leaders have: a replica
 * that has something else would be noticed only when it leads.
 */
final class Replicas {
  private Replicas() {}

  /**
   * The power fails before: what a server leaves when it stops is durable.
   *
   * @param volumes those that last: a checkpoint may still list chunks of destroyed ones
   * @param disks of which the first one may have rotted: then its blocks are not what it says
   */
  static void requireAlike(ClusterId cluster, Set<VolumeId> volumes, List<VolatileDisk> disks) {
    Map<String, int[]> first = checksums(cluster, volumes, disks.getFirst(), false);
    if (first.size() != volumes.size() * VolumeModel.BYTES / Geometry.CHUNK_BYTES) {
      throw new AssertionError(
          "of %s, %s has the chunks %s"
              .formatted(volumes, disks.getFirst().name(), first.keySet()));
    }
    for (VolatileDisk disk : disks.subList(1, disks.size())) {
      requireAlike(
          first,
          checksums(cluster, volumes, disk, true),
          disks.getFirst().name() + " and " + disk.name());
    }
  }

  private static void requireAlike(Map<String, int[]> one, Map<String, int[]> other, String where) {
    SortedSet<String> chunks = new TreeSet<>(one.keySet());
    chunks.addAll(other.keySet());
    for (String chunk : chunks) {
      int[] here = one.getOrDefault(chunk, new int[0]);
      int[] there = other.getOrDefault(chunk, new int[0]);
      int block = Arrays.mismatch(here, there);
      if (block >= 0) {
        throw new AssertionError(
            "%s: %s differ in block %d, have %d and %d blocks"
                .formatted(chunk, where, block, here.length, there.length));
      }
    }
  }

  /** Of all blocks, by chunk. */
  private static Map<String, int[]> checksums(
      ClusterId cluster, Set<VolumeId> volumes, VolatileDisk disk, boolean reads) {
    disk.crash();
    disk.restart();
    Map<String, int[]> checksums = new TreeMap<>();
    try (ChunkStore store =
        ChunkStore.open(disk, cluster, (what, cause) -> new AssertionError(what, cause))) {
      for (CopysetControl copyset : store.controls().values()) {
        for (Slot slot : copyset.slots()) {
          if (!volumes.contains(slot.address().volume())) {
            continue;
          }
          String chunk = copyset.copyset() + ", " + slot.address();
          int[] blocks = new int[Geometry.BLOCKS_PER_CHUNK];
          BitSet damaged =
              reads
                  ? store.read(
                      slot, 0, blocks.length, ByteBuffer.allocate(Geometry.CHUNK_BYTES), blocks)
                  : store.checksums(slot, 0, blocks.length, blocks);
          if (!damaged.isEmpty()) {
            throw new AssertionError(
                "%s: blocks %s are damaged on %s".formatted(chunk, damaged, disk.name()));
          }
          checksums.put(chunk, blocks);
        }
      }
    }
    return checksums;
  }
}
