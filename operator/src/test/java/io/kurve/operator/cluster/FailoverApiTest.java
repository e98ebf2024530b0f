package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.failover.Failover;
import io.kurve.operator.failover.KubeletLeases;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Node 3 fails. The test renews the other kubelets' Leases and moves the operator's clock. */
class FailoverApiTest extends WorldFixture {

  private static final String LEASES = "kube-node-lease";
  private static final String OWNED =
      "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: s, uid: u, controller: true}]";
  private static final String FOREIGN = "kubernetes.io/csi/other.example^1";

  private Duration now = Duration.ofHours(1);
  private KubeletLeases leases = new KubeletLeases(world.admin, () -> now);

  /** The operator that makes all passes, if the test keeps one. */
  private Optional<Failover> leader = Optional.empty();

  @BeforeEach
  void start() {
    world.apply();
    world.reconciliation();
    world.engine.mdsRuns = () -> true;
    world.create(
        "{apiVersion: v1, kind: ServiceAccount, metadata: {name: app, namespace: %s}}"
            .formatted(world.name));
    for (int node = 1; node <= 3; node++) {
      addLease(node);
    }
    markInUse(FOREIGN);
    pass(5, 1, 2, 3);
  }

  /** Failover counts all nodes of the API server, which the tests share. */
  @AfterEach
  void removeLeases() {
    world.admin.leases().inNamespace(LEASES).delete();
    world.admin.resources(VolumeAttachment.class).delete();
    world.admin.nodes().withLabel("world", world.name).delete();
  }

  @Test
  void podsMoveAlthoughTheOperatorIsKilledAfterEveryWrite() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    volume("orphan", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    world.engine.beforeFence = () -> assertThat(pods()).as("fenced first").containsExactly("app");
    pass(15, 1, 2);
    assertThat(published()).containsExactly("a", "orphan");

    world.dying = true;
    pass(10, 1, 2);
    assertThat(world.deaths).isGreaterThanOrEqualTo(4);
    assertThat(published()).isEmpty();
    assertThat(taints()).containsExactly("kurve.io/unresponsive");
    assertThat(pods()).isEmpty();
    assertThat(node().getStatus().getVolumesInUse()).containsExactly(FOREIGN);
    assertThat(events(world.node(3)))
        .map(Event::getReason)
        .containsExactlyInAnyOrder("NodeFenced", "NodeTainted", "PodDeleted", "VolumesReleased");

    pass(5, 1, 2, 3);
    assertThat(taints()).isEmpty();
    assertThat(node().getMetadata().getLabels()).doesNotContainKey("kurve.io/unresponsive");
    assertThat(node().getMetadata().getAnnotations()).isEmpty();
  }

  @Test
  @Tag("long")
  void podsThatMayNotMoveKeepTheirVolumesAndSayWhy() {
    for (String name : List.of("a", "b", "c", "d")) {
      volume(name, Attachment.State.LEASE_EXPIRED);
    }
    pod("bare", "", "a");
    pod("sharing", OWNED, "a");
    pod("opted-out", OWNED + ", annotations: {kurve.io/failover: 'false'}", "b");
    pod("mixed", OWNED, "c", "unbound");
    pod("moving", OWNED, "d");
    pass(25, 1, 2);
    assertThat(pods()).containsExactly("bare", "mixed", "opted-out", "sharing");
    assertThat(published()).containsExactly("a", "b", "c");
    assertThat(node().getStatus().getVolumesInUse()).hasSize(4);
    assertThat(message("bare")).contains("no controller");
    assertThat(message("sharing")).contains("shares a volume");
    assertThat(message("opted-out")).contains("kurve.io/failover");
    assertThat(message("mixed")).contains("claim unbound");
  }

  @Test
  @Tag("long")
  void nothingMovesWhileOneSignOfLifeRemains() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    pass(30, 1, 2, 3);
    assertUntouched("only the volume host is down");

    world.engine.mdsRuns = () -> false;
    pass(30, 1, 2);
    assertUntouched("the MDS is down");

    world.engine.mdsRuns = () -> true;
    attach(volumeNamed("a"), Attachment.State.OPEN);
    pass(5, 1, 2);
    assertUntouched("only the kubelet is silent");

    pass(15, 1);
    attach(volumeNamed("a"), Attachment.State.LEASE_EXPIRED);
    pass(5, 1);
    assertUntouched("two of three nodes look dead");
    assertThat(message(world.node(3))).contains("half of all nodes");
  }

  @Test
  @Tag("long")
  void theClusterTurnsFailoverOffOrDelaysIt() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    world.patch(KurveCluster.class, world.name, "{'spec':{'failover':{'enabled':false}}}");
    pass(25, 1, 2);
    assertUntouched("failover is off");
    assertThat(message("app")).contains("spec.failover.enabled");

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'failover':{'enabled':true,'nodeTimeoutSeconds':40}}}");
    pass(10, 1, 2);
    assertUntouched("the timeout has not passed");
    pass(5, 1, 2);
    assertThat(pods()).isEmpty();
  }

  @Test
  @Tag("long")
  void aNodeThatReturnsMidwayRestartsOnlyThePodsThatWereFenced() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    volume("b", Attachment.State.LEASE_EXPIRED);
    pod("fenced", OWNED, "a");
    pod("spared", OWNED, "b");
    world.engine.beforeFence =
        () -> {
          if (!published().contains("a")) {
            throw new KurveException(ErrorCode.UNAVAILABLE, "copyset 7 has no quorum", "");
          }
        };
    pass(25, 1, 2);
    assertThat(pods()).as("the fence is incomplete").containsExactly("fenced", "spared");
    assertThat(message(world.node(3))).contains("copyset 7");

    pass(10, 1, 2, 3);
    assertThat(pods()).containsExactly("spared");
    assertThat(published()).containsExactly("b");
    assertThat(taints()).isEmpty();
  }

  @Test
  @Tag("long")
  void aPlanIsDroppedWhenTheVolumeHostReturnsBeforeTheFence() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    world.engine.beforeFence =
        () -> {
          throw new KurveException(ErrorCode.UNAVAILABLE, "no MDS answers", "");
        };
    pass(25, 1, 2);
    assertThat(node().getMetadata().getAnnotations()).containsKey("kurve.io/failover-plan");

    world.engine.beforeFence = () -> {};
    attach(volumeNamed("a"), Attachment.State.OPEN);
    pass(10, 1, 2);
    assertUntouched("only the kubelet is silent");
  }

  @Test
  @Tag("long")
  void aPodWhoseDeletionIsRefusedDoesNotHoldUpTheOthers() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    volume("b", Attachment.State.LEASE_EXPIRED);
    pod("protected", OWNED, "a");
    pod("unprotected", OWNED, "b");
    world.forbidden = request -> request.matches("DELETE .*/pods/protected");
    pass(25, 1, 2);
    assertThat(pods()).containsExactly("protected");
    assertThat(node().getStatus().getVolumesInUse()).containsExactly(FOREIGN);
    assertThat(message(world.node(3))).contains("can't delete pod " + world.name + "/protected");

    world.forbidden = _ -> false;
    pass(5, 1, 2);
    assertThat(pods()).isEmpty();
    assertThat(node().getMetadata().getAnnotations()).isEmpty();
  }

  @Test
  @Tag("long")
  void aNodeThatReturnsDuringTheFenceIsNotTaintedAndStopsItsPodItself() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    world.engine.beforeFence = () -> renew(3);
    pass(30, 1, 2);

    assertThat(published()).isEmpty();
    assertThat(events(world.node(3))).map(Event::getReason).doesNotContain("NodeTainted");
    assertThat(node().getStatus().getVolumesInUse()).hasSize(2);
    assertThat(
            world
                .admin
                .pods()
                .inNamespace(world.name)
                .withName("app")
                .require()
                .isMarkedForDeletion())
        .isTrue();
  }

  @Test
  @Tag("long")
  void thePlanGoesWithItsClusterAndTheTaintWithTheLastCluster() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    world.forbidden = request -> request.startsWith("DELETE ");
    pass(25, 1, 2);
    assertThat(node().getMetadata().getAnnotations()).containsKey("kurve.io/failover-plan");

    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: %s-other}, spec: {chunkservers: {devices: [{serial: a}]}}}"
            .formatted(world.name));
    remove(world.cluster());
    pass(5, 1, 2);
    assertThat(node().getMetadata().getAnnotations()).isEmpty();
    assertThat(taints()).containsExactly("kurve.io/unresponsive");

    // Those that earlier tests have left, too.
    world.admin.resources(KurveCluster.class).list().getItems().forEach(this::remove);
    pass(5, 1, 2);
    assertThat(taints()).isEmpty();
    assertThat(node().getMetadata().getLabels()).doesNotContainKey("kurve.io/unresponsive");
  }

  @Test
  @Tag("long")
  void aPodWithASharedFileSystemMovesWhenAMetaserverSaysThatItsSessionIsSilent() {
    world.engine.replicas = 0;
    world.engine.admitted.putAll(Map.of(world.node(2), false, world.node(3), false));
    claim("files", new FileSystemHandle(clusterId(), 7).toString());
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("sharing", OWNED, "files");
    pod("block", OWNED, "a");
    world.engine.serve(
        7,
        "files",
        Optional.empty(),
        new SharedFileSystem.Session(1, world.node(3), Duration.ofSeconds(3)));
    pass(25, 1, 2);
    assertThat(pods()).as("the session is renewed").containsExactly("block", "sharing");

    world.engine.troubles =
        List.of(new ClusterInspection.Reason("FILE_SYSTEM_UNSERVED", "files", "", ""));
    pass(5, 1, 2);
    assertThat(pods()).as("the report is a dead metaserver's").containsExactly("sharing");
    assertThat(message(world.node(3))).contains("once a metaserver serves it");

    world.engine.troubles = List.of();
    world.engine.serve(
        7,
        "files",
        Optional.empty(),
        new SharedFileSystem.Session(1, world.node(3), Duration.ofSeconds(11)));
    world.engine.beforeFence =
        () -> assertThat(pods()).as("fenced first").containsExactly("sharing");
    pass(5, 1, 2);
    assertThat(pods()).isEmpty();
    assertThat(world.engine.admitted).containsOnlyKeys(world.node(2));
    assertThat(node().getStatus().getVolumesInUse()).containsExactly(FOREIGN);
  }

  @Test
  @Tag("long")
  void ruleS9MalformedPlansAreDiscardedAndHoldUpNoNode() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    writePlan(1, "{}");
    writePlan(3, "{not json");
    pass(25, 1, 2);

    assertThat(pods()).isEmpty();
    assertThat(message(world.node(3))).contains("malformed");
    assertThat(world.admin.nodes().withName(world.node(1)).require().getMetadata().getLabels())
        .doesNotContainKey("kurve.io/unresponsive");
  }

  @Test
  void ruleS9APlanDeletesNoPodOfAnotherNodeOrWithOtherVolumes() {
    volume("a", Attachment.State.OPEN);
    pod("app", OWNED, "a");
    pod("bystander", OWNED);
    writePlan(1, planToMove("app", "a"));
    writePlan(3, planToMove("bystander", "a"));
    pass(10, 1, 2, 3);

    assertThat(pods()).containsExactly("app", "bystander");
    assertThat(published()).containsExactly("a");
    assertThat(message(world.node(3))).contains("bystander is not deleted");
    assertThat(node().getMetadata().getAnnotations()).isEmpty();
  }

  @Test
  @Tag("long")
  void ruleS9AClaimThatOnlyNamesAVolumeDoesNotHoldUpItsOwner() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    var _ = claimNaming("pretender", world.name + "-a");
    var _ = claimNaming("garbled", "not a name %");
    pod("bare", "", "pretender", "garbled");
    pass(25, 1, 2);

    assertThat(pods()).containsExactly("bare");
    assertThat(published()).isEmpty();
  }

  @Test
  @Tag("long")
  void aDeletedNodesPodsMoveAlthoughTheOperatorIsKilledAfterEveryWrite() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    volume("orphan", Attachment.State.LEASE_EXPIRED);
    volumeAttachment("foreign", 3, "other.example");
    pod("app", OWNED, "a");
    deleteNode(3);
    world.engine.beforeFence =
        () -> {
          assertThat(pods()).as("fenced first").containsExactly("app");
          assertThat(volumeAttachments()).as("fenced first").hasSize(3);
        };
    pass(15, 1, 2);
    assertThat(published()).containsExactly("a", "orphan");

    world.dying = true;
    pass(10, 1, 2);
    assertThat(world.deaths).isGreaterThanOrEqualTo(2);
    assertThat(published()).isEmpty();
    assertThat(world.admin.pods().inNamespace(world.name).withName("app").get()).isNull();
    assertThat(volumeAttachments()).containsExactly("foreign-3");
  }

  @Test
  @Tag("long")
  void rule66ADeletedNodeIsFencedOnlyIfEverySignOfLifeIsGone() {
    volume("a", Attachment.State.OPEN);
    pod("app", OWNED, "a");
    keepOneOperator();
    deleteNode(3);
    pass(70, 1, 2);
    assertUntouched("the machine renews its lease");

    pass(15, 1);
    attach(volumeNamed("a"), Attachment.State.LEASE_EXPIRED);
    pass(5, 1);
    assertUntouched("half of the remaining nodes look dead");

    world.engine.mdsRuns = () -> false;
    pass(10, 1, 2);
    assertUntouched("the MDS is down");

    world.engine.mdsRuns = () -> true;
    world.patch(KurveCluster.class, world.name, "{'spec':{'failover':{'enabled':false}}}");
    pass(5, 1, 2);
    assertUntouched("failover is off");

    world.patch(KurveCluster.class, world.name, "{'spec':{'failover':{'enabled':true}}}");
    // The search that runs once a minute finds the host again.
    pass(60, 1, 2);
    assertThat(pods()).isEmpty();
    assertThat(volumeAttachments()).isEmpty();
    assertThat(events(world.node(3)))
        .map(Event::getReason)
        .contains("NodeFenced", "PodDeleted", "VolumesReleased");
  }

  @Test
  @Tag("long")
  void aNewOperatorReleasesEveryKindOfClaimFromNodesThatWereDeletedTogether() {
    world.engine.replicas = 0;
    world.engine.admitted.putAll(Map.of(world.node(2), false, world.node(3), false));
    world.engine.serve(
        7,
        "files",
        Optional.empty(),
        new SharedFileSystem.Session(1, world.node(2), Duration.ZERO),
        new SharedFileSystem.Session(2, world.node(3), Duration.ofSeconds(11)));
    claim("files", new FileSystemHandle(clusterId(), 7).toString());
    volumeAttachment("files", 2, VolumeHandle.CSI_DRIVER);
    volume("migrating", Attachment.State.LEASE_EXPIRED);
    // Nodes 4 to 6 are gone, and only the MDS still names nodes 5 and 6.
    attach(volumeNamed("migrating"), Attachment.State.LEASE_EXPIRED, 2, 3, 4, 5, 6);
    volumeAttachment("migrating", 2, VolumeHandle.CSI_DRIVER);
    volumeAttachment("migrating", 4, VolumeHandle.CSI_DRIVER);
    pod("app", OWNED, "files", "migrating");
    deleteNode(3);
    leases = new KubeletLeases(world.admin, () -> now);
    leader = Optional.of(operator(world.context.client()));
    pass(20, 1, 2);
    assertThat(pods()).as("this operator has not observed for long enough").containsExactly("app");

    pass(5, 1, 2);
    assertThat(pods()).isEmpty();
    assertThat(world.engine.admitted).containsOnlyKeys(world.node(2));
    assertThat(world.engine.volumes.values().stream().flatMap(one -> one.publications().stream()))
        .map(Publication::host)
        .containsExactly(world.node(2));
    assertThat(volumeAttachments()).containsExactly("files-2", "migrating-2");
  }

  @Test
  @Tag("long")
  void aNodeThatIsDeletedAfterItsFenceLosesItsPodsAndAttachmentsAtOnce() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    pod("app", OWNED, "a");
    keepOneOperator();
    world.engine.beforeFence = () -> deleteNode(3);
    pass(20, 1, 2);
    assertThat(published()).isEmpty();
    assertThat(pods()).containsExactly("app");

    pass(5, 1, 2);
    assertThat(pods()).isEmpty();
    assertThat(volumeAttachments()).isEmpty();
  }

  @Test
  @Tag("long")
  void aDeletedNodeKeepsAVolumeForAsLongAsItsPodExists() {
    for (String name : List.of("a", "b", "c")) {
      volume(name, Attachment.State.LEASE_EXPIRED);
    }
    pod("opted-out", OWNED + ", annotations: {kurve.io/failover: 'false'}", "a");
    pod("protected", OWNED, "b");
    pod("moving", OWNED, "c");
    world.forbidden = request -> request.matches("DELETE .*/pods/protected");
    keepOneOperator();
    deleteNode(3);
    pass(25, 1, 2);
    assertThat(published()).containsExactly("a");
    assertThat(volumeAttachments()).containsExactly("a-3", "b-3");
    assertThat(message("opted-out")).contains("deleted Node");

    // As the pod garbage collector does.
    world.deleteNode(3);
    pass(10, 1, 2);
    assertThat(published()).isEmpty();
    assertThat(volumeAttachments()).isEmpty();
  }

  @Test
  @Tag("long")
  void aNodeThatReturnsUnderItsNameRestartsOnlyThePodsThatWereFenced() {
    volume("a", Attachment.State.LEASE_EXPIRED);
    volume("b", Attachment.State.LEASE_EXPIRED);
    pod("fenced", OWNED, "a");
    pod("spared", OWNED, "b");
    keepOneOperator();
    deleteNode(3);
    pass(10, 1, 2);
    world.addNode(3);
    addLease(3);
    pass(25, 1, 2, 3);
    assertThat(published()).as("back before the timeout").containsExactly("a", "b");

    world.engine.beforeFence =
        () -> {
          if (!published().contains("a")) {
            throw new KurveException(ErrorCode.UNAVAILABLE, "copyset 7 has no quorum", "");
          }
        };
    deleteNode(3);
    pass(25, 1, 2);
    assertThat(pods()).as("the fence is incomplete").containsExactly("fenced", "spared");

    world.addNode(3);
    pass(5, 1, 2);
    assertThat(pods()).containsExactly("spared");
    assertThat(published()).containsExactly("b");
    assertThat(volumeAttachments()).as("the kubelet unstages first").containsExactly("a-3", "b-3");
    assertThat(taints()).isEmpty();
  }

  private void remove(KurveCluster cluster) {
    world.patch(KurveCluster.class, Owned.name(cluster), "{'metadata':{'finalizers':null}}");
    world.admin.resource(cluster).delete();
  }

  private void renew(int node) {
    var lease = world.admin.leases().inNamespace(LEASES).withName(world.node(node)).require();
    lease.getSpec().setHolderIdentity(now.toString());
    world.admin.resource(lease).update();
  }

  private void assertUntouched(String situation) {
    assertThat(pods()).as(situation).containsExactly("app");
    assertThat(published()).as(situation).containsExactly("a");
    assertThat(volumeAttachments()).as(situation).containsExactly("a-3");
    assertThat(taints()).as(situation).isEmpty();
  }

  private Failover operator(KubernetesClient client) {
    return new Failover(
        client,
        InstantSource.system(),
        leases,
        cluster -> cluster.equals(world.name) ? Optional.of(world.engine) : Optional.empty());
  }

  private void keepOneOperator() {
    leader = Optional.of(operator(world.context.client()));
    pass(5, 1, 2, 3);
  }

  private void addLease(int node) {
    world.create(
        "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: %s, namespace: %s}, spec: {leaseDurationSeconds: 40}}"
            .formatted(world.node(node), LEASES));
  }

  /** The Lease goes with its Node, and the pods remain. */
  private void deleteNode(int node) {
    world.admin.nodes().withName(world.node(node)).delete();
    world.admin.leases().inNamespace(LEASES).withName(world.node(node)).delete();
  }

  private void volumeAttachment(String volume, int node, String driver) {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: %1$s-%2$d}, spec: {attacher: %3$s, nodeName: %4$s, source: {persistentVolumeName: %5$s-%1$s}}}"
            .formatted(volume, node, driver, world.node(node), world.name));
  }

  private List<String> volumeAttachments() {
    return world.admin.resources(VolumeAttachment.class).list().getItems().stream()
        .map(Owned::name)
        .toList();
  }

  /** Unless the test keeps one operator, each pass has a new one that has observed as a standby. */
  private void pass(int seconds, int... alive) {
    for (int elapsed = 0; elapsed < seconds; elapsed += 5) {
      now = now.plusSeconds(5);
      Arrays.stream(alive).forEach(this::renew);
      leases.observe();
      var _ =
          world.surviving(client -> {
            leader.orElseGet(() -> operator(client)).reconcile();
            return true;
          });
    }
  }

  private void volume(String name, Attachment.State state) {
    Volume volume = world.engine.made(new NewVolume(name, 1L << 30, 4096, false)).volume();
    attach(volume, state);
    claim(name, new VolumeHandle(clusterId(), volume.id()).toString());
  }

  private ClusterId clusterId() {
    return ClusterId.parse(Objects.requireNonNull(world.cluster().getStatus().clusterId()));
  }

  private void claim(String name, String handle) {
    String uid = claimNaming(name, world.name + "-" + name);
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s-%2$s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {namespace: %1$s, name: %2$s, uid: %3$s}, csi: {driver: csi.kurve.io, volumeHandle: '%4$s'}}}"
            .formatted(world.name, name, uid, handle));
    markInUse("kubernetes.io/csi/csi.kurve.io^" + handle);
    volumeAttachment(name, 3, VolumeHandle.CSI_DRIVER);
  }

  /** Returns the claim's uid. */
  private String claimNaming(String name, String volume) {
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: '%s'}}"
            .formatted(name, world.name, volume));
    return world
        .admin
        .persistentVolumeClaims()
        .inNamespace(world.name)
        .withName(name)
        .require()
        .getMetadata()
        .getUid();
  }

  private void writePlan(int number, String plan) {
    Node node = world.admin.nodes().withName(world.node(number)).require();
    node.getMetadata().getLabels().put("kurve.io/unresponsive", "true");
    node.getMetadata().getAnnotations().put("kurve.io/failover-plan", plan);
    world.admin.resource(node).update();
  }

  private String planToMove(String pod, String volume) {
    return
"""
{"lease": "1", "publications": {"%1$s": 9},
 "pods": [{"namespace": "%2$s", "name": "%3$s", "uid": "%4$s", "volumes": ["%1$s"]}]}
"""
        .formatted(
            new VolumeHandle(clusterId(), volumeNamed(volume).id()),
            world.name,
            pod,
            world
                .admin
                .pods()
                .inNamespace(world.name)
                .withName(pod)
                .require()
                .getMetadata()
                .getUid());
  }

  private void attach(Volume volume, Attachment.State state) {
    attach(volume, state, 3);
  }

  private void attach(Volume volume, Attachment.State state, int first, int... others) {
    List<String> hosts =
        IntStream.concat(IntStream.of(first), IntStream.of(others)).mapToObj(world::node).toList();
    List<Attachment> attachments =
        hosts.stream()
            .map(host ->
                new Attachment(
                    new AttachmentId(1), volume.id(), volume.name(), host, Instant.EPOCH, state))
            .toList();
    Access access = new Access(false, hosts.size() > 1);
    world.engine.volumes.put(
        volume.name(),
        new Provisioned(
            new VolumeUse(volume, attachments, Optional.empty(), Optional.empty()),
            Optional.empty(),
            false,
            1,
            hosts.stream().map(host -> new Publication(1, host, access)).toList()));
  }

  private Volume volumeNamed(String name) {
    return Optional.ofNullable(world.engine.volumes.get(name)).orElseThrow().volume();
  }

  private void markInUse(String volume) {
    Node node = node();
    node.getStatus().getVolumesInUse().add(volume);
    world.admin.resource(node).updateStatus();
  }

  private void pod(String name, String metadata, String... claims) {
    String volumes =
        Arrays.stream(claims)
            .map(claim -> "{name: %1$s, persistentVolumeClaim: {claimName: %1$s}}".formatted(claim))
            .collect(Collectors.joining(","));
    world.create(
        "{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s, %s}, spec: {nodeName: %s, serviceAccountName: app, containers: [{name: c, image: i}], volumes: [%s]}}"
            .formatted(name, world.name, metadata, world.node(3), volumes));
  }

  private Node node() {
    return world.admin.nodes().withName(world.node(3)).require();
  }

  private List<String> taints() {
    return Stream.ofNullable(world.admin.nodes().withName(world.node(3)).get())
        .flatMap(node -> node.getSpec().getTaints().stream())
        .map(Taint::getKey)
        .toList();
  }

  private List<String> pods() {
    return world.admin.pods().inNamespace(world.name).list().getItems().stream()
        .filter(pod -> !pod.isMarkedForDeletion())
        .map(Owned::name)
        .toList();
  }

  private List<String> published() {
    return world.engine.volumes.values().stream()
        .filter(volume -> !volume.publications().isEmpty())
        .map(volume -> volume.volume().name())
        .toList();
  }

  private List<Event> events(String object) {
    return world
        .admin
        .v1()
        .events()
        .inNamespace(object.equals(world.node(3)) ? "default" : world.name)
        .withField("involvedObject.name", object)
        .list()
        .getItems();
  }

  private String message(String object) {
    return events(object).stream().map(Event::getMessage).collect(Collectors.joining("\n"));
  }
}
