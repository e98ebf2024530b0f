package io.kurve.operator.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class OnlyNodeTest {
  private static Node node(boolean cordoned, String... handles) {
    return new Node()
        .edit()
        .withNewMetadata()
        .withName("n")
        .endMetadata()
        .withNewSpec()
        .withUnschedulable(cordoned)
        .endSpec()
        .withNewStatus()
        .withVolumesInUse(Stream.of(handles).map(handle -> "kubernetes.io/csi/" + handle).toList())
        .endStatus()
        .build();
  }

  private static OnlyNode of(Node... nodes) {
    return OnlyNode.of(List.of(nodes), _ -> Set.of("daemon"));
  }

  @Test
  void rule63TheServersLeaveTheOnlyNodeAfterTheVolumes() {
    assertThat(of(node(false))).isEqualTo(OnlyNode.HELD);
    assertThat(of(node(true, "csi.kurve.io^database")))
        .as("with a staged volume")
        .isEqualTo(OnlyNode.HELD);
    assertThat(of(node(true, "csi.kurve.io^daemon", "other.example^database")))
        .isEqualTo(OnlyNode.RELEASED);
    assertThat(of(node(true), node(true))).isEqualTo(OnlyNode.NOT_ALONE);
  }
}
