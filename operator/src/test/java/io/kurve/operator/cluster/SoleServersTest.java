package io.kurve.operator.cluster;

import static io.kurve.operator.kubernetes.PodRole.CHUNKSERVER;
import static io.kurve.operator.kubernetes.PodRole.ETCD;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.operator.cluster.SoleServers.Server;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SoleServersTest {
  private static final Server ONLY_DISK = new Server(CHUNKSERVER, "a", true);
  private static final Server ONLY_MEMBER = new Server(ETCD, "a", true);

  @Test
  void rule63TheOnlyDiskLeavesAfterItsNodesVolumesAndTheOnlyMemberAfterTheDisk() {
    List<Server> servers = List.of(ONLY_DISK, ONLY_MEMBER);

    assertThat(SoleServers.heldRoles(servers, Set.of(), _ -> false))
        .containsOnly(CHUNKSERVER, ETCD);
    assertThat(SoleServers.heldRoles(servers, Set.of("a"), _ -> true))
        .containsOnly(CHUNKSERVER, ETCD);
    assertThat(SoleServers.heldRoles(servers, Set.of("a"), _ -> false)).containsOnly(ETCD);
    assertThat(SoleServers.heldRoles(List.of(ONLY_MEMBER), Set.of("a"), _ -> false)).isEmpty();
  }

  @Test
  void aDiskWithASpareLeavesAtOnceUnlessTheBudgetWouldAlsoLetANeededDiskGo() {
    Server redundant = new Server(CHUNKSERVER, "b", false);
    List<Server> servers = List.of(ONLY_DISK, redundant);

    assertThat(SoleServers.heldRoles(List.of(redundant), Set.of(), _ -> true)).isEmpty();
    assertThat(SoleServers.heldRoles(servers, Set.of("b"), _ -> true)).isEmpty();
    assertThat(SoleServers.heldRoles(servers, Set.of("a", "b"), _ -> true))
        .containsOnly(CHUNKSERVER);
  }
}
