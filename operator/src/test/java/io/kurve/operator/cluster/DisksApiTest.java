package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.DiskOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Disks as virtual machines and laptops have them. */
@Tag("long")
class DisksApiTest extends WorldFixture {

  private static final String CLAIM_AGENT = "10.0.1.1";

  @Test
  void namesakesAreTakenAndASharedDiskIsMarkedOnceAndLeftAlone() {
    String same = world.serial(7);
    String shared = world.serial(8);
    world.engine.shared.add("/dev/" + shared);
    for (int node : List.of(1, 2, 3)) {
      world.disksOf(node).set(0, FakeEngine.disk(same, Optional.empty(), Optional.empty()));
      world.plug(node, FakeEngine.disk(shared, Optional.empty(), Optional.empty()));
    }
    ready();
    int markers = world.engine.markers;
    world.reconciliation();

    assertThat(world.engine.markers).isEqualTo(markers);
    for (int node : List.of(1, 2, 3)) {
      assertThat(world.disk(node, same).getStatus().state()).isEqualTo(State.Active);
      assertThat(ready(world.disk(node, shared)).reason()).isEqualTo(Reason.DuplicateIdentity);
    }

    world.disksOf(2).removeLast();
    world.disksOf(3).removeLast();
    world.reconciliation();
    assertThat(world.engine.orders).containsExactly("format " + shared);
  }

  @Test
  void aConfirmedWipeTakesACloneLeavesASharedDiskAndLapsesWhileItsNodeIsDown() {
    String clone = world.serial(7);
    String shared = world.serial(8);
    Optional<Obstacle> data = Optional.of(new Obstacle(ObstacleKind.FILE_SYSTEM, "ext4"));
    world.engine.shared.add("/dev/" + shared);
    for (int node : List.of(1, 2)) {
      world.plug(node, FakeEngine.disk(clone, data, Optional.empty()));
      world.plug(node, FakeEngine.disk(shared, data, Optional.empty()));
    }
    ready();
    confirm(1, clone);
    confirm(1, shared);
    world.reconciliation();
    world.reconciliation();

    assertThat(world.engine.orders).containsExactly("format " + clone);
    assertThat(ready(world.disk(1, shared)).reason()).isEqualTo(Reason.DuplicateIdentity);
    assertThat(world.disk(1, shared).getSpec().confirmWipe()).isNull();

    world.engine.beforeAgentCall =
        (_, call) -> {
          if (call.equals("format")) {
            throw new KurveException(ErrorCode.UNAVAILABLE, "a write failed", "see dmesg");
          }
        };
    confirm(2, clone);
    world.reconciliation();
    assertThat(DiskOwnership.claim(world.disk(2, clone)).orElseThrow().overwrite()).isTrue();

    confirm(2, shared);
    world
        .admin
        .nodes()
        .withName(world.node(2))
        .editStatus(node -> {
          node.getStatus().getConditions().getFirst().setStatus("Unknown");
          return node;
        });
    world.pods(PodRole.DISK_AGENT).stream()
        .filter(pod -> pod.getSpec().getNodeName().equals(world.node(2)))
        .forEach(pod -> world.admin.resource(pod).withGracePeriod(0).delete());
    world.reconciliation();
    assertThat(DiskOwnership.claim(world.disk(2, clone)).orElseThrow().overwrite()).isFalse();
    assertThat(world.disk(2, shared).getSpec().confirmWipe()).isNull();
  }

  @Test
  @Tag("long")
  void aConfirmationDoesNotWaitForALaterSelectorOrAnotherMachine() {
    String used = world.serial(7);
    Optional<Obstacle> data = Optional.of(new Obstacle(ObstacleKind.FILE_SYSTEM, "ext4"));
    ready();
    world.change("{'chunkservers':{'devices':[{'serial':'other'}]}}");
    world.plug(1, FakeEngine.disk(used, data, Optional.empty()));
    world.plug(2, FakeEngine.disk(used, data, Optional.empty()));
    world.passes(1);

    confirm(1, used);
    confirm(2, used);
    world.deleteNode(2);
    world.passes(1);
    world.change("{'chunkservers':{'devices':[{'filter':{}}]}}");
    world.addNode(2);
    world.passes(3);

    assertThat(world.engine.orders).isEmpty();
  }

  private void confirm(int node, String serial) {
    world.patch(
        KurveDisk.class,
        Owned.name(world.disk(node, serial)),
        "{'spec':{'confirmWipe':'%s'}}".formatted(serial));
  }

  @Test
  void theExampleForOneNodeGetsReadyAndItsStoreIsFollowedToAnotherPath() throws IOException {
    for (int node : List.of(2, 3)) {
      world.admin.nodes().withName(world.node(node)).delete();
      world.disksOf(node).clear();
    }
    world.engine.replicas = 1;
    world.disksOf(1).set(0, bare("pci-1", Optional.empty(), 0));
    world.create(
        Files.readString(Path.of("../deploy/examples/single-node.yaml"))
            .replace("name: kurve", "name: " + world.name)
            .replace(
                "  chunkservers:",
                "  chunkservers:\n    nodeSelector: {world: %s}".formatted(world.name)));
    for (int i = 0; i < 3; i++) {
      world.reconciliation();
      world.kubernetesActs();
    }
    assertThat(world.condition(ClusterConditions.DISKS_FOUND).reason())
        .isEqualTo(Reason.NoSuchDisk);
    assertThat(world.cluster().getStatus().message()).contains("my-empty-disk");

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'chunkservers':{'devices':[{'byPath':'pci-1'}]}}}");
    world.settle();
    assertThat(world.cluster().getStatus().conditions()).allMatch(Condition::holds);
    assertThat(volume().getSpec().getLocal().getPath()).isEqualTo("/dev/disk/by-path/pci-1");

    world.disksOf(1).set(0, bare("pci-2", world.disksOf(1).getFirst().store(), 4L << 30));
    world
        .pods(PodRole.CHUNKSERVER)
        .forEach(pod -> world.admin.resource(pod).withGracePeriod(0).delete());
    world.reconciliation();
    for (PersistentVolume old : world.owned().of(PersistentVolume.class, PodRole.CHUNKSERVER)) {
      world.patch(PersistentVolume.class, Owned.name(old), "{'metadata':{'finalizers':null}}");
    }
    world.settle();

    assertThat(volume().getSpec().getLocal().getPath()).isEqualTo("/dev/disk/by-path/pci-2");
    assertThat(ready(world.disk(1, "pci-1")).message()).contains("online", "4Gi of it is unused");

    world.kubernetesActs();
    world.owned().delete(volume());
    world.reconciliation();
    assertThat(world.owned().of(StatefulSet.class, PodRole.CHUNKSERVER))
        .as("a running chunkserver whose PersistentVolume was deleted")
        .singleElement()
        .matches(set -> !set.isMarkedForDeletion());
    assertThat(world.engine.orders).containsExactly("format pci-1");
  }

  @Test
  void aClaimIsADiskThatNeedsAConfirmationForItsDataAndOutlivesARetainedCluster() {
    String claim = world.name + "-disk-0";
    String cluster =
        "{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: %1$s, finalizers: [kurve.io/cluster]}, spec: {chunkservers: {nodeSelector: {world: %1$s}, volumeClaims: {storageClassName: cloud, size: 8Gi, count: 1}}}}"
            .formatted(world.name);
    world.engine.replicas = 1;
    world.engine.disks.put(
        CLAIM_AGENT,
        new ArrayList<>(
            List.of(
                FakeEngine.disk(
                    new Names("/dev/" + claim, "", "", List.of(claim), false),
                    Optional.of(new Obstacle(ObstacleKind.FILE_SYSTEM, "ext4")),
                    Optional.empty()))));
    world.create(cluster);
    passes(4);
    assertThat(ready(world.admin.resources(KurveDisk.class).withName(claim).require()).reason())
        .isEqualTo(Reason.FileSystem);

    world.patch(KurveDisk.class, claim, "{'spec':{'confirmWipe':'%s'}}".formatted(claim));
    world.settle();
    assertThat(world.owned().of(StatefulSet.class, PodRole.CLAIM_AGENT)).isEmpty();
    Pod chunkserver = world.pods(PodRole.CHUNKSERVER).getFirst();
    assertThat(chunkserver.getSpec().getNodeSelector())
        .containsEntry("kubernetes.io/hostname", world.node(1));
    assertThat(chunkserver.getSpec().getVolumes())
        .filteredOn(volume -> volume.getPersistentVolumeClaim() != null)
        .extracting(volume -> volume.getPersistentVolumeClaim().getClaimName())
        .containsExactly(claim);

    world.admin.resource(world.cluster()).delete();
    world.settle();
    world.create(cluster);
    passes(4);
    world.settle();
    assertThat(world.engine.orders).hasSize(1);

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'deletionPolicy':'Wipe','confirmWipe':'%s'}}".formatted(world.name));
    world.admin.resource(world.cluster()).delete();
    world.settle();
    assertThat(world.owned().all(PersistentVolumeClaim.class))
        .allMatch(PersistentVolumeClaim::isMarkedForDeletion);
  }

  /** A claim's agent gets an address of its own, so that it does not answer as its node's does. */
  private void passes(int count) {
    for (int i = 0; i < count; i++) {
      world.reconciliation();
      world.kubernetesActs();
      for (Pod agent : world.pods(PodRole.CLAIM_AGENT)) {
        agent.getStatus().setPodIP(CLAIM_AGENT);
        agent.getStatus().setPodIPs(List.of());
        world.admin.resource(agent).updateStatus();
      }
    }
  }

  private PersistentVolume volume() {
    return world.owned().of(PersistentVolume.class, PodRole.CHUNKSERVER).getFirst();
  }

  private static FoundDisk bare(String link, Optional<StoreId> store, long unusedBytes) {
    return new FoundDisk(
        new Names("/dev/vdb", "", "", List.of(), false, Kind.LOCAL, List.of(link), false),
        8L << 30,
        "",
        false,
        Optional.empty(),
        store,
        unusedBytes);
  }

  private static Condition ready(KurveDisk disk) {
    return disk.getStatus().conditions().getFirst();
  }
}
