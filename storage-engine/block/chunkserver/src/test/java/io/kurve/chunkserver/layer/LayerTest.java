package io.kurve.chunkserver.layer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LayerTest {
  @ParameterizedTest
  @ValueSource(longs = {0, (1L << 28) - 2, (1L << 28) - 1, (1L << 38) - 2})
  void everyKindOfExtentIsReadAsItWasWritten(long place) {
    List<Extent> extents =
        List.of(
            Extent.dense(Pieces.ALL, place),
            Extent.dense(Long.MIN_VALUE, place),
            Extent.dense(Long.MIN_VALUE + 1, place),
            Extent.zeros(6),
            Extent.zeros(5),
            new Extent(Pieces.ALL, 9, place, true));
    PieceLayer first = new PieceLayer(0, 7, -1, extents);
    PieceLayer last = new PieceLayer(63, 7, -2, extents);

    Layer layer = Layer.empty(7, -1).with(last).with(first);

    assertThat(layer.pieces()).containsExactly(first, last);
    assertThat(layer.withVersion(5).get(63)).isEqualTo(last.with(5, extents));
    assertThat(layer.get(1)).isNull();
  }
}
