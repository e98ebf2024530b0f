package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PodsTest {
  @ParameterizedTest
  @CsvSource({
    "Error, 1, the last log line",
    "Error, 137, its process was killed",
    "OOMKilled, 137, for lack of memory",
    "Unknown, 255, its node is down"
  })
  void theLastLogLineIsTheCauseOnlyIfTheProcessExited(String reason, int exitCode, String cause) {
    String yaml =
        """
        metadata: {name: server}
        status:
          containerStatuses:
            - state: {running: {}}
              lastState: {terminated: {reason: %s, exitCode: %d, message: the last log line}}
        """
            .formatted(reason, exitCode);

    assertThat(Pods.trouble(new KubernetesSerialization().unmarshal(yaml, Pod.class)))
        .endsWith(cause);
  }

  @ParameterizedTest
  @CsvSource({"11:59:58, true", "12:00:00, true", "12:09:00, false"})
  void anEndCountsOnlyUntilThePodHasBeenReadyAgain(String notReadySince, boolean counts) {
    String yaml =
        """
        metadata: {name: server}
        status:
          conditions: [{type: Ready, status: 'False', lastTransitionTime: '2020-01-02T%sZ'}]
          containerStatuses:
            - state: {running: {startedAt: '2020-01-02T12:00:00Z'}}
              lastState: {terminated: {reason: Error, exitCode: 3, message: the last log line}}
        """
            .formatted(notReadySince);
    Pod pod = new KubernetesSerialization().unmarshal(yaml, Pod.class);

    assertThat(Pods.lastEnd(pod).isPresent()).isEqualTo(counts);
    assertThat(Pods.trouble(pod)).endsWith(counts ? "the last log line" : "its node is down");
  }
}
