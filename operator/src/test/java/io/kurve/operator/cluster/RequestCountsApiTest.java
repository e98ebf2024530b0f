package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The number of lists that a pass reads does not depend on the number of disks. */
@Tag("long")
class RequestCountsApiTest extends RestoreFixture {
  private static final int MORE_DISKS = 9;

  @Test
  void aPassListsEachKindOnceHoweverManyDisksItTakesOrApplies() {
    for (int i = 0; i < MORE_DISKS; i++) {
      world.plug(
          1 + i % 3, FakeEngine.disk(world.name + "more" + i, Optional.empty(), Optional.empty()));
    }
    List<String> taking = world.requestsOf(world::reconciliation);
    world.settle();
    assertThat(world.pods(PodRole.CHUNKSERVER)).hasSize(3 + MORE_DISKS);

    world.restartOperatorIn(Optional.empty());
    List<String> restart = world.requestsOf(world::reconciliation);

    assertThat(
            List.of(
                lists(taking, "volumeattachments"),
                lists(restart, "statefulsets"),
                lists(restart, "services"),
                lists(restart, "nodes")))
        .containsExactly(1L, 1L, 1L, 3L);
    assertThat(world.requestsOf(world::reconciliation)).allMatch(line -> line.startsWith("GET "));
  }

  @Test
  void workloadsThatLackPodsShareOneListOfEvents() {
    world
        .pods(PodRole.CHUNKSERVER)
        .forEach(pod -> world.admin.resource(pod).withGracePeriod(0).delete());

    assertThat(lists(world.requestsOf(world::reconciliation), "events")).isOne();

    StatefulSet refused = world.owned().of(StatefulSet.class, PodRole.CHUNKSERVER).getLast();
    addEvent(refused, "SuccessfulCreate", 1);
    addEvent(refused, "FailedCreate", 2);
    assertThat(lists(world.requestsOf(world::reconciliation), "events")).isEqualTo(2);
    assertThat(world.condition(ClusterConditions.PODS_READY).message())
        .contains(Owned.name(refused), "attempt 2");

    addEvent(refused, "SuccessfulCreate", 3);
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.PODS_READY).reason())
        .isEqualTo(Reason.PodNotReady);
  }

  private void addEvent(StatefulSet set, String reason, int attempt) {
    world.create(
        "{apiVersion: v1, kind: Event, metadata: {name: attempt-%1$d, namespace: %2$s}, involvedObject: {namespace: %2$s, uid: '%3$s'}, reason: %4$s, message: attempt %1$d, lastTimestamp: '2026-01-01T00:00:0%1$dZ'}"
            .formatted(attempt, world.name, set.getMetadata().getUid(), reason));
  }

  @Test
  void aDeletionIsSeenWithoutAListForEachObject() {
    Owned owned = new Owned(world.context.client(), world.name, world.name, new HashMap<>());
    List<String> names =
        owned.of(StatefulSet.class, PodRole.CHUNKSERVER).stream().map(Owned::name).toList();

    List<String> requests =
        world.requestsOf(() ->
            names.forEach(
                name -> owned.delete(owned.named(StatefulSet.class, name).orElseThrow())));

    assertThat(lists(requests, "statefulsets")).isZero();
    assertThat(owned.named(StatefulSet.class, names.getFirst())).isEmpty();
    assertThat(owned.of(StatefulSet.class, PodRole.CHUNKSERVER)).isEmpty();
  }

  @Test
  void anObjectThatKubernetesDeletedIsForgotten() {
    Map<String, Long> generations = new HashMap<>();
    Function<String, Owned> pass =
        cluster -> new Owned(world.context.client(), world.name, cluster, generations);
    pass.apply(world.name).apply(ConfigMap.class, configMap("kept"));
    pass.apply("other").apply(ConfigMap.class, configMap("other"));
    Map<String, Long> before = Map.copyOf(generations);
    pass.apply(world.name).apply(ConfigMap.class, configMap("collected"));
    world.admin.configMaps().inNamespace(world.name).withName("collected").delete();

    assertThat(pass.apply(world.name).named(ConfigMap.class, "collected")).isEmpty();

    assertThat(generations).hasSize(2).isEqualTo(before);
  }

  private static ObjectNode configMap(String name) {
    ObjectNode manifest =
        JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", "ConfigMap");
    manifest.withObject("/metadata").put("name", name);
    return manifest;
  }

  @Test
  void theDisksOfOtherNodesCostNoRequests() {
    world.addNode(4);
    world.patch(Node.class, world.node(4), "{'metadata':{'labels':{'world':'other'}}}");
    for (int i = 0; i < MORE_DISKS; i++) {
      world.create(
          "{apiVersion: kurve.io/v1alpha1, kind: KurveDisk, metadata: {name: %1$s-%2$d}, spec: {node: %1$s, identity: d%2$d}}"
              .formatted(world.node(4), i));
    }

    assertThat(world.requestsOf(world::reconciliation))
        .filteredOn(line -> line.endsWith("/nodes/" + world.node(4)))
        .isEmpty();
  }

  @Test
  void restoresShareTheirListOfJobs() {
    long forOne = jobListsWithRestores(0, 1);

    assertThat(jobListsWithRestores(1, 10)).isEqualTo(forOne);
  }

  /** Counts a pass in which each restore waits for its Job or for a slot. */
  private long jobListsWithRestores(int from, int to) {
    for (int i = from; i < to; i++) {
      world.create(
          "{apiVersion: kurve.io/v1alpha1, kind: KurveRestore, metadata: {name: r%1$d, namespace: %2$s}, spec: {cluster: %3$s, objectStore: main, source: {claim: c%1$d}}}"
              .formatted(i, tenant, world.name));
    }
    world.backupPass();
    return lists(world.requestsOf(world::backupPass), "jobs");
  }

  private static long lists(List<String> requests, String plural) {
    return requests.stream().filter(line -> line.matches("GET .*/" + plural)).count();
  }
}
