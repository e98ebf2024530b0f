package io.kurve.mds.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RollbacksRecordTest {
  @Test
  void theIdsAreBoundedButKeepTheFirstAndThoseWithAVolume() {
    List<VolumeId> ids = LongStream.rangeClosed(1, 20_000).mapToObj(VolumeId::new).toList();
    VolumeId retained = new VolumeId(7);
    VolumeId next = new VolumeId(20_001);

    assertThat(
            new RollbacksRecord(ids, List.of()).followedBy(next, "request", retained::equals).ids())
        .hasSize(10_003)
        .startsWith(ids.getFirst(), retained)
        .endsWith(ids.getLast(), next);
  }
}
