package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Service;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How pods learn the addresses of the Services of etcd and the MDS without DNS. */
@Tag("long")
class ServiceAddressesApiTest extends WorldFixture {

  @Test
  void aNewAddressIsPublishedAndRestartsOnlyEtcd() {
    ready();
    assertThat(hostsFile()).hasSize(6);
    assertAddressesAreCurrent();

    List<String> pods = world.podUids();
    replaceService("mds-0");
    world.settle();
    assertAddressesAreCurrent();
    assertThat(world.podUids()).isEqualTo(pods);

    replaceService("etcd-0");
    world.reconciliation();
    world.kubernetesActs();
    world.settle();
    assertAddressesAreCurrent();
    assertThat(world.podUids().stream().filter(uid -> !pods.contains(uid))).hasSize(3);

    world.admin.resource(world.cluster()).delete();
    world.settle();
    assertThat(hostsFile()).isEmpty();
  }

  @Test
  void staleMembersAreReplacedAlthoughNoMemberGetsReady() {
    ready();
    world.pods(PodRole.ETCD).forEach(this::failProbe);
    world.broken = name -> name.contains("-etcd-");
    Stream.of("etcd-0", "etcd-1", "etcd-2").forEach(this::replaceService);

    world.passes(5);

    assertAddressesAreCurrent();
  }

  @Test
  void aReadyMemberThatIsStaleGoesOnlyWhenANewMemberIsStuck() {
    ready();
    replaceService("etcd-0");
    world.passes(2);
    List<Pod> members = world.pods(PodRole.ETCD);
    assertThat(members).filteredOn(this::isCurrent).hasSize(1).first().satisfies(this::failProbe);

    world.passes(2);
    assertThat(world.pods(PodRole.ETCD)).filteredOn(this::isCurrent).hasSize(1);

    world.later = Duration.ofMinutes(2);
    world.passes(2);
    assertAddressesAreCurrent();
  }

  @Test
  void theLastReadyMemberStaysIfTwoNewMembersFail() {
    ready();
    replaceService("etcd-0");
    world.broken = name -> name.contains("-etcd-");
    for (int round = 1; round <= 4; round++) {
      world.later = Duration.ofMinutes(2L * round);
      world.passes(2);
      world.pods(PodRole.ETCD).stream().filter(this::isCurrent).forEach(this::failProbe);
    }

    assertThat(world.pods(PodRole.ETCD)).hasSize(3).filteredOn(this::isCurrent).hasSize(2);
  }

  @Test
  @Tag("long")
  void aRecoveryFromTheDisksReplacesStaleMembersToo() {
    ready();
    world.engine.mdsRuns = () -> false;
    world.patch(
        KurveCluster.class,
        world.name,
        "{'metadata':{'annotations':{'kurve.io/recover-from-disks':'%s'}}}"
            .formatted(world.cluster().getStatus().clusterId()));
    world.passes(3);

    replaceService("etcd-0");
    world.pods(PodRole.ETCD).forEach(this::failProbe);
    world.passes(5);

    assertThat(world.secretKeys()).contains("from-disks");
    assertAddressesAreCurrent();
  }

  private void assertAddressesAreCurrent() {
    assertThat(hostsFile())
        .containsExactlyElementsOf(
            Stream.of(PodRole.ETCD, PodRole.MDS).flatMap(role -> lines(role).stream()).toList());
    assertThat(world.pods(PodRole.ETCD)).hasSize(3).allMatch(this::isCurrent);
  }

  private boolean isCurrent(Pod member) {
    return member.getSpec().getHostAliases().stream()
        .map(alias -> alias.getIp() + " " + String.join(" ", alias.getHostnames()))
        .toList()
        .equals(lines(PodRole.ETCD));
  }

  private List<String> lines(PodRole role) {
    return world.owned().of(Service.class, role).stream()
        .map(one ->
            "%s %s.%s.svc".formatted(one.getSpec().getClusterIP(), Owned.name(one), world.name))
        .toList();
  }

  private List<String> hostsFile() {
    return world
        .admin
        .configMaps()
        .inNamespace(world.name)
        .withName("kurve-hosts")
        .require()
        .getData()
        .getOrDefault(world.name, "")
        .lines()
        .toList();
  }

  /**
   * Deletes the Service, and gives its address to another, so that it can't return with that one.
   */
  private void replaceService(String pod) {
    Service service = world.owned().named(Service.class, world.name + "-" + pod).orElseThrow();
    world.admin.resource(service).delete();
    world.create(
        "{apiVersion: v1, kind: Service, metadata: {name: former-%s, namespace: %s}, spec: {clusterIP: '%s', ports: [{port: 1}]}}"
            .formatted(pod, world.name, service.getSpec().getClusterIP()));
  }

  private void failProbe(Pod pod) {
    pod.setStatus(
        world
            .admin
            .getKubernetesSerialization()
            .unmarshal(
                "---\n{phase: Running, containerStatuses: [{name: kurve, ready: false, state: {running: {}}}]}",
                PodStatus.class));
    world.admin.resource(pod).updateStatus();
  }
}
