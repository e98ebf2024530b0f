package io.kurve.playground;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.playground.PlaygroundStatus.VolumeStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlaygroundTest {
  @TempDir Path folder = Path.of("/");

  /** Nobody may be asked. */
  private static class Nobody implements Connections {
    @Override
    public Cluster cluster(ClusterFile file) {
      throw new AssertionError("nothing runs");
    }

    @Override
    public void close() {}
  }

  private static Settings settings() {
    return new Settings(
        ClusterId.parse("00000000-0000-0000-0000-000000000001"),
        4L << 30,
        8L << 30,
        new Settings.Shape(3, 1, 1, false, 600, Topology.PLAIN),
        16,
        21_000);
  }

  @Test
  void destroyClosesTheConnectionsBeforeItRemovesTheirFiles() throws Exception {
    Layout layout = new Layout(folder.resolve("playground"));
    Files.createDirectories(layout.tls());
    List<Boolean> existedAtClose = new ArrayList<>();
    Connections connections =
        new Nobody() {
          @Override
          public void close() {
            existedAtClose.add(Files.exists(layout.tls()));
          }
        };

    new Playground(layout, settings(), connections, line -> {}).destroy();

    assertThat(existedAtClose).containsExactly(true);
    assertThat(layout.directory()).doesNotExist();
  }

  @Test
  void withoutAnMdsTheVolumeIsAsItWasMade() {
    Playground playground =
        new Playground(new Layout(folder), settings(), new Nobody(), line -> {});
    assertThat(playground.status().volume()).isEqualTo(new VolumeStatus("demo", 4L << 30, null));
    assertThat(playground.status().device()).isNull();
  }

  @Test
  void aReasonIsOneLineWithItsCodeAndCure() {
    assertThat(
            Playground.oneLine(
                new Reason("STORE_UNCONFIRMED", "cs-1", "cs-1 is a copy", "stop it")))
        .isEqualTo("not healthy: STORE_UNCONFIRMED: cs-1 is a copy — stop it");
  }

  @Test
  void itIsUpWithReasonsThatStayForDays() {
    assertThat(isStarting("REPLICAS_MOVING", "CAPACITY_75")).isFalse();
    assertThat(isStarting("REPLICAS_MOVING", "REPLICA_LAGGING")).isTrue();
  }

  private static boolean isStarting(String... codes) {
    return Playground.isStarting(
        Stream.of(codes).map(code -> new Reason(code, "pool", "", "")).toList());
  }

  private static KurveException failure(ErrorCode code) {
    return new KurveException(code, "no answer", "ask again");
  }

  @Test
  void aServerThatIsTooBusyToAnswerIsAskedAgain() throws InterruptedException {
    Deque<ErrorCode> failures =
        new ArrayDeque<>(List.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.OVERLOAD));
    Supplier<String> question =
        () -> {
          if (failures.isEmpty()) {
            return "answer";
          }
          throw failure(failures.remove());
        };
    assertThat(Playground.untilAnswered(question, Instant.MAX)).isEqualTo("answer");

    failures.addAll(List.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.UNKNOWN_OUTCOME));
    assertThatThrownBy(() -> Playground.untilAnswered(question, Instant.MIN))
        .isInstanceOf(KurveException.class);
    assertThat(failures).hasSize(1);
    failures.addFirst(ErrorCode.REFUSED);
    assertThatThrownBy(() -> Playground.untilAnswered(question, Instant.MAX))
        .isInstanceOf(KurveException.class);
    assertThat(failures).hasSize(1);
  }
}
