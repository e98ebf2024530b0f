package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class KernelAttributesTest {
  private final List<Long> invalidated = new ArrayList<>();
  private final KernelAttributes cached = new KernelAttributes(List.of(1L), invalidated::add);

  @Test
  void f22AGrantLeavesNoAttributesCached() {
    long last = 2L * KernelAttributes.MAX_INODES;
    long ticket = cached.ticket();
    LongStream.rangeClosed(2, last)
        .forEach(inode -> assertThat(cached.admit(inode, ticket)).isTrue());
    cached.lockGranted();

    assertThat(invalidated).isEqualTo(LongStream.rangeClosed(1, last).boxed().toList());
    assertThat(cached.admit(2, ticket)).as("attributes fetched before the grant").isFalse();
  }
}
