package io.kurve.operator.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.operator.cluster.FakeEngine;
import io.kurve.operator.disk.DiskInventory.ObservedDevice;
import io.kurve.operator.disk.Sharing.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The nodes a and b each have a disk /dev/S, and that of a is tested. */
class SharingTest {

  private static final Optional<Obstacle> DATA =
      Optional.of(new Obstacle(ObstacleKind.FILE_SYSTEM, "ext4"));

  private final FakeEngine engine = new FakeEngine();

  private Verdict test(Optional<Obstacle> content) {
    return test(content, content);
  }

  private Verdict test(Optional<Obstacle> content, Optional<Obstacle> ofOther) {
    FoundDisk disk = FakeEngine.disk("S", content, Optional.empty());
    FoundDisk other = FakeEngine.disk("S", ofOther, Optional.empty());
    Map<String, DiskAgent> agents = new TreeMap<>();
    for (String node : List.of("a", "b")) {
      engine.disks.put(node, List.of(disk));
      agents.put(node, engine.agent(new HostAndPort(node, 1)));
    }
    return new Sharing(agents)
        .test(new ObservedDevice("a", disk), List.of(new ObservedDevice("b", other)));
  }

  @Test
  void theMarkerTellsNamesakesFromASharedDiskAndIsErased() {
    engine.starts.put("b/dev/S", "the marker of a test that was cut off");
    assertThat(test(Optional.empty())).isEqualTo(new Verdict.Alone());
    engine.shared.add("/dev/S");
    assertThat(test(Optional.empty())).isEqualTo(new Verdict.Shared("b:/dev/S"));
    assertThat(engine.starts).containsEntry("a/dev/S", "zeros").containsEntry("/dev/S", "zeros");
  }

  @ParameterizedTest
  @CsvSource({"a,mark", "b,fingerprint", "a,fingerprint", "a,unmark"})
  void anAgentThatFailsAtAnyStepDecidesNothing(String node, String step) {
    engine.beforeAgentCall =
        (host, call) -> {
          if (host.equals(node) && call.equals(step)) {
            throw new KurveException(ErrorCode.UNSUPPORTED, "no such call", "upgrade");
          }
        };
    assertThat(test(Optional.empty()))
        .isInstanceOfSatisfying(
            Verdict.Undecided.class,
            undecided -> assertThat(undecided.why()).startsWith(node + ":/dev/S"));
  }

  @Test
  void aSharedDiskThatIsOverwrittenDuringTheTestIsNotAlone() {
    engine.shared.add("/dev/S");
    engine.beforeAgentCall =
        (host, _) -> {
          if (host.equals("b")) {
            engine.starts.merge("/dev/S", " and more", String::concat);
          }
        };
    assertThat(test(Optional.empty())).isInstanceOf(Verdict.Undecided.class);
    assertThat(test(DATA)).isInstanceOf(Verdict.Undecided.class);
  }

  @Test
  void aDiskWithDataIsOnlyReadIfItDiffersOrTheOtherIsInUse() {
    engine.starts.putAll(Map.of("a/dev/S", "one", "b/dev/S", "another"));
    assertThat(test(DATA)).isEqualTo(new Verdict.Alone());
    engine.starts.put("b/dev/S", "one");
    assertThat(test(DATA, Optional.of(new Obstacle(ObstacleKind.MOUNTED, "/data"))))
        .isEqualTo(new Verdict.SameData("b:/dev/S"));
    assertThat(engine.starts.values()).containsOnly("one");
    assertThat(engine.markers).isZero();
  }

  @Test
  void theMarkerTellsACloneFromASharedDiskWithData() {
    engine.starts.putAll(Map.of("a/dev/S", "one", "b/dev/S", "one"));
    assertThat(test(DATA)).isEqualTo(new Verdict.Alone());
    engine.shared.add("/dev/S");
    assertThat(test(DATA)).isEqualTo(new Verdict.Shared("b:/dev/S"));
  }
}
