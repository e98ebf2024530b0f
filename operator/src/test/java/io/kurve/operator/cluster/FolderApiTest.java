package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Storage from a folder, beside a disk on each node. */
@Tag("long")
class FolderApiTest extends WorldFixture {

  @BeforeEach
  void createCluster() {
    world.apply("storage: {folder: {path: /data/, size: 10G}},");
    world.passes(10);
    world.engine.orders.clear();
  }

  @Test
  void aMissingFileIsCreatedAgainOnlyAfterAConfirmation() {
    world.plug(1, planned(1, Optional.empty()));
    world.passes(3);
    assertThat(reason(1)).isEqualTo(Reason.AsWanted);

    world.disksOf(1).set(1, planned(1, Optional.empty()));
    world.passes(2);
    assertThat(reason(1)).isEqualTo(Reason.DiskMissing);
    world.admin.resource(world.disk(1, file(1))).delete();
    world.passes(2);
    assertThat(reason(1)).isEqualTo(Reason.DiskMissing);
    assertThat(world.engine.orders).containsExactly("format " + file(1));

    world.engine.orders.clear();
    world.patch(
        KurveDisk.class,
        Owned.name(world.disk(1, file(1))),
        "{'spec':{'confirmWipe':'%s'}}".formatted(file(1)));
    world.passes(1);
    assertThat(world.engine.orders).contains("format " + file(1));
  }

  @Test
  void theAgentsStayWithTheirFilesWhenThePathChangesOrGoes() {
    world.plug(1, planned(1, Optional.empty()));
    world.passes(3);
    world.plug(1, planned(2, Optional.empty()));

    world.change("{'storage':{'folder':{'path':'/other'}}}");
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.DISKS_FOUND).message())
        .contains("path has changed");
    world.change("{'storage':null}");
    world.passes(2);

    PodSpec agent =
        world
            .owned()
            .of(DaemonSet.class, PodRole.DISK_AGENT)
            .getFirst()
            .getSpec()
            .getTemplate()
            .getSpec();
    assertThat(agent.getContainers().getFirst().getVolumeMounts())
        .anyMatch(mount -> mount.getMountPath().equals(folder()));
    assertThat(reason(1)).isEqualTo(Reason.AsWanted);
    assertThat(world.engine.orders).containsExactly("format " + file(1));
  }

  @Test
  void theClusterSaysWhyANodeGetsNoFile() {
    assertThat(world.condition(ClusterConditions.DISKS_FOUND).message()).contains("0.2.0 or newer");

    world.plug(1, planned(1, Optional.of(new Obstacle(ObstacleKind.UNREADABLE, "it is tmpfs"))));
    world.passes(2);

    assertThat(world.condition(ClusterConditions.DISKS_FOUND).message())
        .contains(world.node(1), "tmpfs");
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  void aFileThatAChangeDoesNotAffectIsNoProofOfTheNewTemplate() {
    world.plug(1, FakeEngine.disk(world.serial(4), Optional.empty(), Optional.empty()));
    world.plug(2, planned(1, Optional.empty()));
    world.passes(6);
    assertThat(world.pods(PodRole.CHUNKSERVER)).hasSize(5).allMatch(Pods::isReady);

    world.broken = pod -> pod.contains("chunkserver");
    world.change("{'chunkservers':{'nonRoot':true}}");
    world.passes(6);

    assertThat(world.pods(PodRole.CHUNKSERVER)).filteredOn(pod -> !Pods.isReady(pod)).hasSize(1);
  }

  private ClusterId id() {
    return ClusterId.parse(Objects.requireNonNull(world.cluster().getStatus().clusterId()));
  }

  private String folder() {
    return "/data/" + id() + "/disks";
  }

  private String file(int number) {
    return DiskFiles.prefix(id()) + number;
  }

  private Reason reason(int number) {
    return world.disk(1, file(number)).getStatus().conditions().getFirst().reason();
  }

  private FoundDisk planned(int number, Optional<Obstacle> obstacle) {
    Names names = new Names(folder() + "/" + file(number), file(number), "", List.of(), false);
    return new FoundDisk(
        names, 8L << 30, DiskFiles.PLANNED_MODEL, false, obstacle, Optional.empty());
  }
}
