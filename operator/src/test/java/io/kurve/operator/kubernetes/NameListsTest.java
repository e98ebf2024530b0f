package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class NameListsTest {
  @Test
  void aShortListIsComplete() {
    assertThat(NameLists.of(List.of("a", "b"), 2)).isEqualTo("a, b");
  }

  @Test
  void aLongListCountsTheRest() {
    List<String> nodes = IntStream.rangeClosed(1, 200).mapToObj(n -> "node" + n).toList();

    assertThat(NameLists.of(nodes)).startsWith("node1, node2, ").endsWith("node10 and 190 more");
  }
}
