package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.KurveCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pods leave a dead node whose Node object remains. */
class FailoverApiTest extends FailoverFixture {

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
}
