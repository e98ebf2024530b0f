package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.PodRole;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Where a cluster's metadata is kept. */
@Tag("long")
class EtcdApiTest extends WorldFixture {

  @Test
  void aNewDataDirMovesOnlyTheMemberThatRefusedAnEmptyVolume() {
    world.apply("etcd: {dataDir: /run/memory/},");
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(volumes())
        .extracting(volume -> volume.getSpec().getHostPath().getPath())
        .containsOnly("/run/memory/" + world.cluster().getStatus().clusterId() + "/etcd");

    end(0, 4);
    end(1, 5);
    world.reconciliation();
    assertThat(world.condition(Condition.READY).reason()).isNotEqualTo(Reason.AsWanted);
    assertThat(world.condition(ClusterConditions.METASTORE_READY).reason())
        .isEqualTo(Reason.EtcdVolumeNotDurable);
    assertThat(world.condition(ClusterConditions.METASTORE_READY).message())
        .contains("spec.etcd.dataDir");
    assertThat(volumes()).noneMatch(PersistentVolume::isMarkedForDeletion);

    setDataDir("/data");
    assertThat(volumes()).as("no majority").noneMatch(PersistentVolume::isMarkedForDeletion);

    world.admin.resource(world.pods(PodRole.ETCD).get(1)).withGracePeriod(0).delete();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(volumes())
        .extracting(PersistentVolume::isMarkedForDeletion)
        .containsExactly(true, false, false);
  }

  @Test
  void aDataDirInWhichEtcdNeverStartedCanBeTakenBack() {
    world.apply("etcd: {members: 1, dataDir: /read-only},");
    world.reconciliation();

    setDataDir("/data");
    assertThat(volumes()).singleElement().matches(PersistentVolume::isMarkedForDeletion);
  }

  @Test
  void aMemberThatCannotWriteRestartsOnlyAnOlderDiskAgentOfItsNode() {
    ready();
    String node = world.pods(PodRole.ETCD).getFirst().getSpec().getNodeName();
    end(0, 6);
    assertThat(agentsLeftIfStartedAt("2020-01-03T00:00:00Z")).hasSize(3).contains(node);
    assertThat(agentsLeftIfStartedAt("2020-01-01T00:00:00Z")).hasSize(2).doesNotContain(node);
  }

  private List<String> agentsLeftIfStartedAt(String time) {
    world
        .pods(PodRole.DISK_AGENT)
        .forEach(agent -> setState(agent, "running: {startedAt: '" + time + "'}"));
    world.reconciliation();
    return world.pods(PodRole.DISK_AGENT).stream()
        .filter(agent -> !agent.isMarkedForDeletion())
        .map(agent -> agent.getSpec().getNodeName())
        .toList();
  }

  private void setDataDir(String folder) {
    world.patch(KurveCluster.class, world.name, "{'spec':{'etcd':{'dataDir':'" + folder + "'}}}");
    world.reconciliation();
  }

  private List<PersistentVolume> volumes() {
    return world.owned().of(PersistentVolume.class, PodRole.ETCD);
  }

  private void end(int member, int exitCode) {
    setState(
        world.pods(PodRole.ETCD).get(member),
        "terminated: {exitCode: %d, startedAt: '2020-01-02T00:00:00Z'}".formatted(exitCode));
  }

  private void setState(Pod pod, String state) {
    pod.setStatus(
        world
            .admin
            .getKubernetesSerialization()
            .unmarshal(
                "---\n{phase: Running, containerStatuses: [{name: kurve, state: {%s}}]}"
                    .formatted(state),
                PodStatus.class));
    world.admin.resource(pod).updateStatus();
  }
}
