package io.kurve.mds.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SurveyTest {
  private static final VolumeId VOLUME = new VolumeId(7);
  private static final CopysetId FIRST = new CopysetId(1);

  private static CopysetContents chunks(long from, long to) {
    List<ChunkAddress> chunks =
        LongStream.range(from, to)
            .mapToObj(index -> new ChunkAddress(VOLUME, index, new ChunkId(1000 + index)))
            .toList();
    return new CopysetContents(List.of(), chunks, Set.of(), false);
  }

  @Test
  void onlyChunksThatTheImageDoesNotMapCountAgainstTheHeap() {
    VolumeTable table = new VolumeTable();
    SegmentMap mapped =
        new SegmentMap(VOLUME, 0, new ChunkId(1000), Collections.nCopies(64, FIRST));
    new Image(List.of(table)).replay(new Change.Put(new SegmentRecord(mapped)), 1);
    Survey survey = new Survey(table, 4 * 256);

    survey.add(FIRST, chunks(0, 68));

    assertThat(survey.of(VOLUME).unmapped).containsOnlyKeys(1L);
    assertThatThrownBy(() -> survey.add(new CopysetId(2), chunks(68, 69)))
        .isInstanceOfSatisfying(
            KurveException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
              assertThat(refusal.text()).contains("more than 64 MiB");
              assertThat(refusal.cure()).contains("newer copy", "heap");
            });
  }
}
