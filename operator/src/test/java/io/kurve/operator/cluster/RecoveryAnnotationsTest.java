package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.operator.api.Reason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** When the annotations order a recovery from the disks, and with which options. */
final class RecoveryAnnotationsTest {
  private static final ClusterId ID = ClusterId.parse("c1c2c3c4-0000-4000-8000-000000000001");
  private static final Map<String, String> ORDERED =
      Map.of(RecoveryAnnotations.ORDER, ID.toString());

  private static RecoveryAnnotations of(Map<String, String> annotations, Reason... earlier) {
    return new RecoveryAnnotations("kurve", ID, annotations, Stream.of(earlier).findFirst());
  }

  @Test
  void rule60AnOrderThatWasObeyedOrRefusedIsSpentUntilItIsRemoved() {
    assertThat(of(ORDERED).isSpent()).isFalse();
    Reason refused = of(ORDERED).refusal(true, true).orElseThrow().reason();

    for (Reason result : List.of(refused, Reason.AsWanted)) {
      assertThat(of(ORDERED, result).isSpent()).as("the order is spent").isTrue();
      assertThat(of(ORDERED, result).nextStep()).contains("recover-from-disks- ");
      Reason removed = of(Map.of(), result).withoutOrder().orElseThrow().reason();
      assertThat(of(ORDERED, removed).isSpent()).isFalse();
    }
  }

  @Test
  void anOrderNeedsTheClustersIdAndCopiesOnTheDisks() {
    RecoveryAnnotations wrong = of(Map.of(RecoveryAnnotations.ORDER, "true"));
    assertThat(wrong.ordersRecovery()).isFalse();
    assertThat(wrong.withoutOrder().orElseThrow().message()).endsWith(ID.toString());
    assertThat(of(Map.of()).withoutOrder()).isEmpty();
    assertThat(of(ORDERED).refusal(false, false)).isPresent();
    assertThat(of(ORDERED).refusal(false, true)).isEmpty();
  }

  @Test
  void rule60AnAnnotationThatPermitsALossCountsOnlyWhileItDiffersFromItsMark() {
    Map<String, String> annotations =
        new HashMap<>(
            Map.of(
                "kurve.io/lost-disks", "a",
                "kurve.io/lost-disks-spent", "a",
                "kurve.io/accept-loss", "true",
                "kurve.io/accept-loss-spent", "true"));
    assertThat(of(annotations).mdsOptions()).isEqualTo("--from-disks");
    assertThat(of(annotations).remedyWhileWaiting()).endsWith("kurve.io/lost-disks-spent-");

    annotations.put(RecoveryAnnotations.LOST, "b");
    assertThat(of(annotations).mdsOptions()).isEqualTo("--from-disks --lost b");
    assertThat(of(annotations).remedyWhileWaiting())
        .contains("name permanently lost disks")
        .endsWith("kurve.io/accept-loss-spent-");

    annotations.put(RecoveryAnnotations.LOST, "b c");
    assertThat(of(annotations).remedyWhileWaiting()).startsWith("correct the annotation");
  }

  @Test
  void namesOfDisksNeverBecomeOptions() {
    assertThat(
            of(Map.of(
                    RecoveryAnnotations.LOST,
                    " node1-a, cs-7,",
                    RecoveryAnnotations.ACCEPT_LOSS,
                    "true"))
                .mdsOptions())
        .isEqualTo("--from-disks --lost node1-a,cs-7 --accept-loss");
    assertThat(
            of(Map.of(RecoveryAnnotations.LOST, "cs-7@12", RecoveryAnnotations.ACCEPT_LOSS, "12"))
                .mdsOptions())
        .isEqualTo("--from-disks --lost cs-7@12 --accept-loss-for 12");
    for (String noNumber : List.of("0", "00", "1", "false")) {
      assertThat(of(Map.of(RecoveryAnnotations.ACCEPT_LOSS, noNumber)).mdsOptions())
          .isEqualTo("--from-disks");
    }
    for (String invalid : List.of("a --bootstrap", "--accept-loss", "*")) {
      RecoveryAnnotations wanted = of(Map.of(RecoveryAnnotations.LOST, invalid));
      assertThat(wanted.mdsOptions()).isEqualTo("--from-disks");
      assertThat(wanted.remedyWhileWaiting()).startsWith("correct the annotation");
    }
  }
}
