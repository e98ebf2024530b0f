package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.InlineSlices;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the slices of a block that compaction copies, so that its cost follows the change (ADR
 * 172). The first of these choices that leaves the block in no need of compaction is taken:
 *
 * <ol>
 *   <li>the inline slices, and in a block with too many slices the small ones of similar size;
 *   <li>those, and every slice that is a third dead;
 *   <li>all slices.
 * </ol>
 */
final class CompactionPlan {
  private final Block block;
  private final Map<Long, Integer> liveBytes;

  private CompactionPlan(Block block) {
    this.block = block;
    this.liveBytes =
        block.extents().stream()
            .collect(Collectors.toMap(Extent::getSlice, Extent::getLength, Integer::sum));
  }

  /** The part of the block to copy. */
  static Block choose(Block block) {
    // A smaller copy would leave so many extents that commits soon wait again.
    return block.hasTooManyExtents() ? block : new CompactionPlan(block).cheapest();
  }

  private Block cheapest() {
    List<Slice> small = smallSlices();
    List<Slice> withDead =
        block.slices().stream().filter(one -> small.contains(one) || isThirdDead(one)).toList();
    return Stream.of(small, withDead)
        .filter(slices -> !slices.isEmpty())
        .map(block::only)
        .filter(this::suffices)
        .findFirst()
        .orElse(block);
  }

  /** A slice joins if it is no larger than the others together, so each copy doubles its size. */
  private List<Slice> smallSlices() {
    List<Slice> chosen =
        new ArrayList<>(block.slices().stream().filter(InlineSlices::isInline).toList());
    if (block.slices().size() <= Block.TIDY_SLICES) {
      return chosen;
    }
    long bytes = chosen.stream().mapToLong(this::live).sum();
    for (Slice slice :
        block.slices().stream()
            .filter(one -> !InlineSlices.isInline(one))
            .sorted(Comparator.comparingInt(this::live))
            .toList()) {
      boolean tooMany = block.slices().size() - chosen.size() >= Block.TIDY_SLICES;
      if (!tooMany && live(slice) > Math.max(bytes, PAGE_BYTES)) {
        break;
      }
      chosen.add(slice);
      bytes += live(slice);
    }
    return chosen;
  }

  private boolean isThirdDead(Slice slice) {
    return 3L * (slice.getLength() - live(slice)) >= slice.getLength();
  }

  private int live(Slice slice) {
    return Objects.requireNonNull(liveBytes.get(slice.getId().getId()));
  }

  private boolean suffices(Block copied) {
    return !outcome(block, copied).needsCompaction();
  }

  /** The block as it would be after the copy, without the copy's id and checksums. */
  static Block outcome(Block block, Block copied) {
    Slice.Builder copy = Slice.newBuilder().setId(SliceId.getDefaultInstance());
    return merged(block, copied, BlockCopy.layOut(copied, copy));
  }

  /** Lays the slices that were not copied, or were committed since, over the copy. */
  static Block merged(Block current, Block copied, Block compacted) {
    Block others =
        current.only(
            current.slices().stream().filter(one -> !copied.slices().contains(one)).toList());
    return compacted.overlaid(others.slices(), others.extents());
  }
}
