package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.reconcile.ClusterSecret;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Recoveries of a cluster that has served in this Kubernetes. */
@Tag("long")
class RecoveriesApiTest extends WorldFixture {
  @Test
  void rule60ALossThatWasPermittedEarlierIsNotPermittedAtTheNextOutage() {
    ready();
    annotate("'kurve.io/lost-disks':'cs-1','kurve.io/accept-loss':'true'");
    world.passes(1);

    orderDuringAnOutage();
    assertThat(mdsOptions()).isEqualTo("--from-disks");
    assertThat(world.condition(Condition.READY).message()).endsWith("lost-disks-spent-");

    annotate("'kurve.io/lost-disks-spent':null,'kurve.io/accept-loss':null");
    world.passes(1);
    assertThat(mdsOptions()).isEqualTo("--from-disks --lost cs-1");
    annotate("'kurve.io/accept-loss':'true'");
    world.passes(1);
    assertThat(mdsOptions()).isEqualTo("--from-disks --lost cs-1 --accept-loss");
  }

  @Test
  void aRestoredSecretEndsThePublicationsThatHaveNoVolumeAttachment() {
    ready();
    publish("left");
    Provisioned attached = publish("attached");
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: csi.kurve.io, volumeHandle: '%s:%d'}}}"
            .formatted(
                world.name,
                world.cluster().getStatus().clusterId(),
                attached.volume().id().value()));
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: %1$s}, spec: {attacher: csi.kurve.io, nodeName: %2$s, source: {persistentVolumeName: %1$s}}}"
            .formatted(world.name, world.node(1)));
    world.engine.serve(9, "files", Optional.empty());
    world.engine.admitted.put(world.node(1), false);
    world.passes(1);
    assertThat(published()).as("in the same Kubernetes").containsExactly("attached", "left");

    recreateSecret();
    world.engine.beforeFence =
        () -> {
          throw new KurveException(ErrorCode.UNAVAILABLE, "no quorum", "wait");
        };
    world.passes(1);
    world.engine.beforeFence = () -> {};
    world.restartOperatorIn(Optional.empty());
    world.passes(1);

    assertThat(published()).containsExactly("attached");
    assertThat(world.engine.admitted).isEmpty();
    assertThat(world.secretKeys()).doesNotContain("earlier-publications");
    world.admin.resources(VolumeAttachment.class).withName(world.name).delete();
  }

  @Test
  void aRestoredSecretEndsNoPublicationWhileALivingNodeHasTheVolumeStaged() {
    ready();
    long id = publish("staged").volume().id().value();
    world.stage(1, world.cluster().getStatus().clusterId() + ":" + id);

    recreateSecret();
    world.passes(2);
    assertThat(published()).as("without a PersistentVolume").containsExactly("staged");

    world.stage(1);
    world.passes(1);
    assertThat(published()).isEmpty();
  }

  @Test
  void aRecoveryIntoAnExternalEtcdThatEndsBetweenTwoPassesCounts() {
    world.apply("etcd: {external: {endpoints: ['a:2379']}},");
    world.settle();
    orderDuringAnOutage();
    assertThat(world.secretKeys()).contains("from-disks").doesNotContain("etcd-epoch", "new-etcd");

    world.engine.mdsRuns = () -> true;
    world.engine.troubles = List.of(new ClusterInspection.Reason("CLOCK_JUMPED", "", "", ""));
    world.passes(1);

    assertThat(world.condition(ClusterConditions.RECOVERED_FROM_DISKS).message())
        .startsWith("the metadata is complete again");
    assertThat(world.secretKeys()).contains("last-recovery").doesNotContain("from-disks");
  }

  private void recreateSecret() {
    Secret secret = ClusterSecret.find(world.context, world.name).orElseThrow().secret();
    world.admin.resource(secret).delete();
    secret.getMetadata().setResourceVersion(null);
    secret.getMetadata().setUid(null);
    world.admin.resource(secret).create();
  }

  private Provisioned publish(String name) {
    Provisioned made = world.engine.made(new NewVolume(name, 1 << 30, 512, false));
    Publication publication = new Publication(1, world.node(1), new Access(false, false));
    world.engine.volumes.put(
        name, new Provisioned(made.use(), Optional.empty(), false, 1, List.of(publication)));
    return made;
  }

  private List<String> published() {
    return world.engine.volumes.values().stream()
        .filter(one -> !one.publications().isEmpty())
        .map(one -> one.volume().name())
        .toList();
  }

  private void orderDuringAnOutage() {
    world.engine.mdsRuns = () -> false;
    annotate(
        "'kurve.io/recover-from-disks':'%s'".formatted(world.cluster().getStatus().clusterId()));
    world.passes(3);
  }

  private void annotate(String entries) {
    world.patch(KurveCluster.class, world.name, "{'metadata':{'annotations':{" + entries + "}}}");
  }

  private String mdsOptions() {
    return ClusterSecret.find(world.context, world.name).orElseThrow().text("from-disks");
  }
}
