package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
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
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Node 3 fails. The test renews the other kubelets' Leases and moves the operator's clock. */
abstract class FailoverFixture extends WorldFixture {

  static final String LEASES = "kube-node-lease";
  static final String OWNED =
      "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: s, uid: u, controller: true}]";
  static final String FOREIGN = "kubernetes.io/csi/other.example^1";

  Duration now = Duration.ofHours(1);
  KubeletLeases leases = new KubeletLeases(world.admin, () -> now);

  /** The operator that makes all passes, if the test keeps one. */
  Optional<Failover> leader = Optional.empty();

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

  void remove(KurveCluster cluster) {
    world.patch(KurveCluster.class, Owned.name(cluster), "{'metadata':{'finalizers':null}}");
    world.admin.resource(cluster).delete();
  }

  void renew(int node) {
    var lease = world.admin.leases().inNamespace(LEASES).withName(world.node(node)).require();
    lease.getSpec().setHolderIdentity(now.toString());
    world.admin.resource(lease).update();
  }

  void assertUntouched(String situation) {
    assertThat(pods()).as(situation).containsExactly("app");
    assertThat(published()).as(situation).containsExactly("a");
    assertThat(volumeAttachments()).as(situation).containsExactly("a-3");
    assertThat(taints()).as(situation).isEmpty();
  }

  Failover operator(KubernetesClient client) {
    return new Failover(
        client,
        InstantSource.system(),
        leases,
        cluster -> cluster.equals(world.name) ? Optional.of(world.engine) : Optional.empty());
  }

  void keepOneOperator() {
    leader = Optional.of(operator(world.context.client()));
    pass(5, 1, 2, 3);
  }

  void addLease(int node) {
    world.create(
        "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: %s, namespace: %s}, spec: {leaseDurationSeconds: 40}}"
            .formatted(world.node(node), LEASES));
  }

  /** The Lease goes with its Node, and the pods remain. */
  void deleteNode(int node) {
    world.admin.nodes().withName(world.node(node)).delete();
    world.admin.leases().inNamespace(LEASES).withName(world.node(node)).delete();
  }

  void volumeAttachment(String volume, int node, String driver) {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: %1$s-%2$d}, spec: {attacher: %3$s, nodeName: %4$s, source: {persistentVolumeName: %5$s-%1$s}}}"
            .formatted(volume, node, driver, world.node(node), world.name));
  }

  List<String> volumeAttachments() {
    return world.admin.resources(VolumeAttachment.class).list().getItems().stream()
        .map(Owned::name)
        .toList();
  }

  /** Unless the test keeps one operator, each pass has a new one that has observed as a standby. */
  void pass(int seconds, int... alive) {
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

  void volume(String name, Attachment.State state) {
    Volume volume = world.engine.made(new NewVolume(name, 1L << 30, 4096, false)).volume();
    attach(volume, state);
    claim(name, new VolumeHandle(clusterId(), volume.id()).toString());
  }

  ClusterId clusterId() {
    return ClusterId.parse(Objects.requireNonNull(world.cluster().getStatus().clusterId()));
  }

  void claim(String name, String handle) {
    String uid = claimNaming(name, world.name + "-" + name);
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s-%2$s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {namespace: %1$s, name: %2$s, uid: %3$s}, csi: {driver: csi.kurve.io, volumeHandle: '%4$s'}}}"
            .formatted(world.name, name, uid, handle));
    markInUse("kubernetes.io/csi/csi.kurve.io^" + handle);
    volumeAttachment(name, 3, VolumeHandle.CSI_DRIVER);
  }

  /** Returns the claim's uid. */
  String claimNaming(String name, String volume) {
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

  void writePlan(int number, String plan) {
    Node node = world.admin.nodes().withName(world.node(number)).require();
    node.getMetadata().getLabels().put("kurve.io/unresponsive", "true");
    node.getMetadata().getAnnotations().put("kurve.io/failover-plan", plan);
    world.admin.resource(node).update();
  }

  String planToMove(String pod, String volume) {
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

  void attach(Volume volume, Attachment.State state) {
    attach(volume, state, 3);
  }

  void attach(Volume volume, Attachment.State state, int first, int... others) {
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

  Volume volumeNamed(String name) {
    return Optional.ofNullable(world.engine.volumes.get(name)).orElseThrow().volume();
  }

  void markInUse(String volume) {
    Node node = node();
    node.getStatus().getVolumesInUse().add(volume);
    world.admin.resource(node).updateStatus();
  }

  void pod(String name, String metadata, String... claims) {
    String volumes =
        Arrays.stream(claims)
            .map(claim -> "{name: %1$s, persistentVolumeClaim: {claimName: %1$s}}".formatted(claim))
            .collect(Collectors.joining(","));
    world.create(
        "{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s, %s}, spec: {nodeName: %s, serviceAccountName: app, containers: [{name: c, image: i}], volumes: [%s]}}"
            .formatted(name, world.name, metadata, world.node(3), volumes));
  }

  Node node() {
    return world.admin.nodes().withName(world.node(3)).require();
  }

  List<String> taints() {
    return Stream.ofNullable(world.admin.nodes().withName(world.node(3)).get())
        .flatMap(node -> node.getSpec().getTaints().stream())
        .map(Taint::getKey)
        .toList();
  }

  List<String> pods() {
    return world.admin.pods().inNamespace(world.name).list().getItems().stream()
        .filter(pod -> !pod.isMarkedForDeletion())
        .map(Owned::name)
        .toList();
  }

  List<String> published() {
    return world.engine.volumes.values().stream()
        .filter(volume -> !volume.publications().isEmpty())
        .map(volume -> volume.volume().name())
        .toList();
  }

  List<Event> events(String object) {
    return world
        .admin
        .v1()
        .events()
        .inNamespace(object.equals(world.node(3)) ? "default" : world.name)
        .withField("involvedObject.name", object)
        .list()
        .getItems();
  }

  String message(String object) {
    return events(object).stream().map(Event::getMessage).collect(Collectors.joining("\n"));
  }
}
