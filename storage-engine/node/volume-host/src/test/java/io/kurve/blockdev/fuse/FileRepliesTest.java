package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.Test;

final class FileRepliesTest {
  @Test
  void f11TheOnlyNoticeLeavesTheKernelsPagesAlone() {
    ByteBuffer notice =
        ByteBuffer.wrap(FileReplies.staleAttributes(5)).order(ByteOrder.nativeOrder());

    assertThat(notice.getLong()).as("the inode").isEqualTo(5);
    assertThat(notice.getLong()).as("the offset from which pages are dropped").isNegative();
  }
}
