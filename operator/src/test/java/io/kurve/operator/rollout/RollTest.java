package io.kurve.operator.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.kurve.core.metadata.Maintenance.StopAnswer.Refused;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.operator.api.ClusterSpec.DeviceClass;
import io.kurve.operator.api.PoolSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

class RollTest {

  @Test
  void onlyARefusalThatNoWaitEndsNamesTheCommandThatGoesOn() {
    Pod pod =
        new PodBuilder().withNewMetadata().withNamespace("n").withName("p").endMetadata().build();
    Refused noMajority = new Refused(StopRefusal.NO_MAJORITY, "no majority");

    assertThat(Roll.explain(noMajority, pool(1), pod))
        .endsWith("`kubectl delete pod --namespace n p`");
    assertThat(Roll.explain(noMajority, pool(2), pod))
        .endsWith("`kubectl delete pod --namespace n p`");
    assertThat(Roll.explain(noMajority, pool(3), pod)).isEqualTo("no majority");
    assertThat(Roll.explain(new Refused(StopRefusal.ANOTHER_SERVER, "held"), pool(1), pod))
        .isEqualTo("held");
  }

  private static PoolSpec pool(int replicas) {
    return new PoolSpec("scratch", replicas, DeviceClass.Any, null, List.of(), null, null);
  }
}
