package io.kurve.metaserver.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.store.KeyValue;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.testkit.golden.FuzzSeeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A target of {@code build/fuzz}: a metadata volume's blocks, as if each had a matching checksum.
 */
public final class PageFuzzTest {
  private static final byte[] KEY = {1, 2, 3};

  /** Fits one block of the journal. */
  private static final int MAX_PAYLOAD_BYTES = 4000;

  @Test
  void changedInputsAreDecodedOrRefused() {
    assertThatCode(() -> seeds().mutate(PageFuzzTest::fuzzerTestOneInput))
        .doesNotThrowAnyException();
  }

  public static void fuzzerInitialize(String[] corpus) throws IOException {
    seeds().writeTo(Path.of(corpus[0]));
  }

  @Test
  void aCellThatLeavesItsPageIsRefused() {
    byte[] page = Page.of(0, List.of(new KeyValue(KEY, KEY))).bytes();
    ByteBuffer.wrap(page).putChar(6, (char) Page.BYTES);

    assertThat(Page.decode(page)).isEmpty();
  }

  @Test
  void anInnerCellWithoutAChildIsRefused() {
    assertThat(Page.decode(Page.of(1, List.of(new KeyValue(KEY, KEY))).bytes())).isEmpty();
  }

  @Test
  void aSuperblockWhoseRecordIsLongerThanItsBlockIsRefused() {
    byte[] block = superblock();
    int lengthOffset = 80;
    assertThat(ByteBuffer.wrap(block).getInt(lengthOffset)).isEqualTo(KEY.length);
    Checksums.seal(ByteBuffer.wrap(block).putInt(lengthOffset, Integer.MAX_VALUE));

    assertThat(Superblock.decode(block, "volume")).isEmpty();
  }

  public static void fuzzerTestOneInput(byte[] input) {
    Page.decode(Arrays.copyOf(input, Page.BYTES)).ifPresent(PageFuzzTest::visit);
    byte[] block = Arrays.copyOf(input, Layout.BLOCK_BYTES);
    Checksums.seal(ByteBuffer.wrap(block));
    start(block, new byte[Layout.BLOCK_BYTES]);
    start(superblock(), block);
    start(superblock(), frame(Arrays.copyOf(input, Math.min(input.length, MAX_PAYLOAD_BYTES))));
  }

  private static void start(byte[] superblock, byte[] journalBlock) {
    StoreRig rig = new StoreRig();
    rig.volume.setBlock(0, superblock);
    rig.volume.setBlock(Layout.JOURNAL_OFFSET / Layout.BLOCK_BYTES, journalBlock);
    rig.outcome(new Recovery(new LoopVolume(rig.loop, rig.volume)).read())
        .ifPresent(code -> assertThat(code).isIn(ErrorCode.BAD_STORE, ErrorCode.UNSUPPORTED));
  }

  private static byte[] frame(byte[] payload) {
    return Frame.after(JournalMark.ORIGIN, Frame.Kind.WRITES, 1, payload).encode();
  }

  private static void visit(Page page) {
    var _ = page.cells();
    int cell = page.route(KEY);
    if (page.level() > 0 && cell < page.size()) {
      var _ = page.child(cell);
    }
  }

  private static byte[] superblock() {
    return Superblock.first(new Layout(16), 1 << 24, KEY).encode();
  }

  private static FuzzSeeds seeds() {
    return new FuzzSeeds(
        List.of(
            Page.of(0, List.of(new KeyValue(new byte[1], KEY), new KeyValue(KEY, KEY))).bytes(),
            Page.of(1, List.of(new KeyValue(KEY, new PageRef(1, 2, 3).encode()))).bytes(),
            frame(new byte[0]),
            superblock()));
  }
}
