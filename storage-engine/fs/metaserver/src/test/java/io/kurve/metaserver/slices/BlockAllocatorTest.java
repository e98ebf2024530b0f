package io.kurve.metaserver.slices;

import static io.kurve.metaserver.slices.BlockAllocator.ALIGNED_BLOCKS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class BlockAllocatorTest {
  private static final int VOLUME_BLOCKS = 4 * ALIGNED_BLOCKS;

  private final BlockAllocator allocator = new BlockAllocator();

  private List<Run> allocate(int count) {
    return allocator.allocate(count, VOLUME_BLOCKS);
  }

  @Test
  void aLargeSliceIsAlignedAndSmallOnesFillTheGap() {
    allocate(3);

    assertThat(allocate(ALIGNED_BLOCKS + 1))
        .containsExactly(new Run(ALIGNED_BLOCKS, ALIGNED_BLOCKS + 1));
    assertThat(allocate(ALIGNED_BLOCKS))
        .containsExactly(new Run(3 * ALIGNED_BLOCKS, ALIGNED_BLOCKS));
    assertThat(allocate(5)).containsExactly(new Run(3, 5));
  }

  @Test
  void f20WithoutAnAlignedRunTheLastBlocksAreStillUsed() {
    for (int piece = 0; piece < 4; piece++) {
      allocator.take(new Run(piece * ALIGNED_BLOCKS, 1));
    }

    assertThat(allocate(VOLUME_BLOCKS - 4)).hasSize(4);
    assertThat(allocator.takenBlocks()).isEqualTo(VOLUME_BLOCKS);
  }
}
