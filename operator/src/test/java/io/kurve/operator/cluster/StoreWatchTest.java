package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class StoreWatchTest {
  private final StoreWatch watch = new StoreWatch();

  private static FoundStore store(int id, long sequence) {
    return new FoundStore(
        FakeEngine.disk("s", Optional.empty(), Optional.of(new StoreId(new UUID(0, id)))),
        new ClusterId(new UUID(1, 1)),
        4,
        sequence);
  }

  private StoreWatch.Verdict at(int second, FoundStore... stores) {
    return watch.observe(List.of(stores), Instant.ofEpochSecond(second));
  }

  @Test
  void rule59EveryStoreMustStayUnchangedForTheWholeWatch() {
    assertThat(at(0, store(1, 7))).isEqualTo(StoreWatch.Verdict.WATCHING);
    assertThat(at(30, store(1, 7), store(2, 7))).isEqualTo(StoreWatch.Verdict.WATCHING);
    assertThat(at(60, store(1, 7), store(2, 7))).isEqualTo(StoreWatch.Verdict.IDLE);
    assertThat(at(61, store(1, 7), store(2, 8)))
        .as("a store that has changed")
        .isEqualTo(StoreWatch.Verdict.IN_USE);
  }
}
