package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.failover.KubeletLeases;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pods leave a dead node whose Node object is deleted. */
class DeletedNodesApiTest extends FailoverFixture {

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
}
