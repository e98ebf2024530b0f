package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.v1.BlockRecord;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CompactionCostTest {
  private static final int MIB = 1 << 20;

  private final Random random = new Random(1);
  private long lastId;

  @ParameterizedTest
  @ValueSource(ints = {4, 1500})
  void appendedLinesDoNotRewriteTheFile(int lineBytes) {
    Rig rig = new Rig();
    long file = rig.make(Rig.ROOT, "log", Inode.REGULAR);
    byte[] model = new byte[3 * MIB + 400 * lineBytes];
    random.nextBytes(model);
    SliceId large = rig.write(file, 0, Arrays.copyOf(model, 3 * MIB));
    for (int at = 3 * MIB; at < model.length; at += lineBytes) {
      rig.write(file, at, Arrays.copyOfRange(model, at, at + lineBytes));
      rig.loop.advance(Duration.ofSeconds(1));
    }
    rig.rest();

    long written = 400L * lineBytes + rig.compactedBytes;
    System.out.printf("400 lines of %d bytes have written %d bytes%n", lineBytes, written);
    assertThat(written).isLessThanOrEqualTo(4 * MIB);
    assertThat(rig.stored()).contains(large).hasSizeLessThanOrEqualTo(Block.TIDY_SLICES);
    assertThat(Arrays.mismatch(rig.read(file), model)).isEqualTo(-1);
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  /** The blocks of a large file are alike, so one stands for all. */
  @Test
  @Tag("long")
  void randomOverwritesCostTheSameAllTheTime() {
    Block block = written(new Block(2, 0, BlockRecord.getDefaultInstance()), 0, BLOCK_BYTES);
    int pages = 2048;
    for (int round = 0; round < 3; round++) {
      long copiedBytes = 0;
      for (int page = 0; page < pages; page++) {
        block =
            written(
                block, (long) random.nextInt(BLOCK_BYTES / PAGE_BYTES) * PAGE_BYTES, PAGE_BYTES);
        if (block.needsCompaction()) {
          Block copied = CompactionPlan.choose(block);
          Block copy = BlockCopy.layOut(copied, Slice.newBuilder().setId(nextId()));
          copiedBytes += copy.slices().getFirst().getLength();
          block = CompactionPlan.merged(block, copied, copy);
          assertThat(block.needsCompaction()).isFalse();
        }
      }
      double factor = (double) copiedBytes / pages / PAGE_BYTES;
      System.out.printf("Compaction copies %.1f bytes for each overwritten byte%n", factor);
      assertThat(factor).isLessThan(8);
    }
  }

  @Test
  void manySmallBlocksAreCompactedAtOnce() {
    assertThat(putsAtOnce(Compactor.MAX_BLOCKS + 8, 100)).isEqualTo(Compactor.MAX_BLOCKS);
  }

  @Test
  void largeBlocksStayWithinTheMemoryBudget() {
    assertThat(putsAtOnce(8, BLOCK_BYTES))
        .isBetween(2, (int) Compactor.MAX_HEAP_BYTES / (2 * BLOCK_BYTES));
  }

  /** Each file gets two slices that are half dead. */
  private static int putsAtOnce(int files, int bytes) {
    Rig rig = new Rig();
    rig.putsAnswered = new CompletableFuture<>();
    List<Long> inodes =
        IntStream.range(0, files)
            .mapToObj(n -> rig.make(Rig.ROOT, "f" + n, Inode.REGULAR))
            .toList();
    for (long file : inodes) {
      rig.write(file, 0, new byte[bytes]);
      rig.write(file, 0, new byte[bytes / 2]);
      rig.write(file, 0, new byte[bytes / 4]);
    }
    rig.rest();
    int atOnce = rig.stored().size() - 3 * files;

    rig.putsAnswered.complete(true);
    rig.rest();
    assertThat(inodes)
        .allMatch(file ->
            rig.map(file).getSlicesList().stream().mapToInt(Slice::getLength).sum() == bytes);
    assertThat(rig.check().getProblemsList()).isEmpty();
    return atOnce;
  }

  private SliceId nextId() {
    return SliceId.newBuilder().setId(++lastId).build();
  }

  private Block written(Block block, long offset, int length) {
    Slice slice = Slice.newBuilder().setId(nextId()).setLength(length).build();
    Extent.Builder extent =
        Extent.newBuilder().setFileOffset(offset).setLength(length).setSlice(lastId);
    return block.overlaid(List.of(slice), List.of(extent.build()));
  }
}
