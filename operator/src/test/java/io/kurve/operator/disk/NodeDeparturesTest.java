package io.kurve.operator.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class NodeDeparturesTest {
  private static ReplicaId disk(int id) {
    return new ReplicaId(new ChunkserverId(id), new StoreId(new UUID(0, id)));
  }

  private static boolean givesUpFirstDisk(List<Integer> voters, Integer... online) {
    CopysetPlacement copyset =
        new CopysetPlacement(
            new CopysetKey(new CopysetId(1), new CopysetGeneration(1)),
            voters.stream()
                .map(id -> new CopysetPlacement.Member(disk(id), new HostAndPort("nowhere", 1)))
                .toList(),
            Optional.empty());
    return NodeDepartures.canBeRebuilt(
        disk(1),
        List.of(copyset),
        Stream.of(online).map(NodeDeparturesTest::disk).collect(Collectors.toSet()));
  }

  @Test
  void rule62ADiskIsGivenUpOnlyIfItsCopysetsHaveAMajorityWithoutIt() {
    assertThat(givesUpFirstDisk(List.of(1, 2, 3), 2, 3)).isTrue();
    assertThat(givesUpFirstDisk(List.of(2, 3, 4))).isTrue();
    assertThat(givesUpFirstDisk(List.of(1, 2, 3), 2, 4)).as("without a majority").isFalse();
    assertThat(givesUpFirstDisk(List.of(1, 2), 2)).isFalse();
    assertThat(givesUpFirstDisk(List.of(1), 2, 3)).isFalse();
  }
}
