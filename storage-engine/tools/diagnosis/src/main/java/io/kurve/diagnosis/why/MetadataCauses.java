package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.unit.Count;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Why no MDS of a cluster answers. */
record MetadataCauses(Inventory inventory, Resource cluster) {
  /** The operator's message is the better one for these, and a restart would not help. */
  private static final Set<String> NAMED_BY_OPERATOR =
      Set.of(
          "MetastoreLost",
          "Recovering",
          "EtcdVolumeNotDurable",
          "EtcdSecretUnusable",
          "TooFewNodes",
          "SecretLost");

  private static final String EFFECT = "; no volume can be created, attached or grown";

  Optional<Reason> find() {
    Optional<MdsAnswers> answers = inventory.answersOf(cluster);
    if (answers.filter(found -> found.unreachable().isEmpty()).isPresent()
        || NAMED_BY_OPERATOR.contains(cluster.reason())) {
      return Optional.empty();
    }
    boolean external = cluster.has("/spec/etcd/external");
    int members = Integer.parseInt(cluster.text("/spec/etcd/members", "3"));
    long ready = inventory.podsOf(cluster, "etcd").stream().filter(Resource::isReady).count();
    if (!external && ready <= members / 2) {
      return Optional.of(
          explain(
                  "etcd",
                  "etcd has no majority: %s ready"
                          .formatted(Count.outOf(ready, members, "member", "is", "are"))
                      + EFFECT,
                  "")
              .as("METASTORE_NO_QUORUM", "etcd"));
    }
    return Optional.of(
        explain(
                "mds",
                "no MDS answers" + EFFECT,
                external ? "check that your etcd has a majority; " : "")
            .as("MDS_UNREACHABLE", "MDS"));
  }

  /** Without a majority no pod is ready, so only those that do not run can be blamed. */
  private Cause explain(String role, String text, String firstCheck) {
    if (inventory.podsOf(cluster, role).isEmpty()) {
      return new Cause(
          text + "; StatefulSet %s-%s has no pod".formatted(cluster.name(), role),
          "check that the operator runs, and see `kubectl --namespace %s describe statefulset %s-%s`"
              .formatted(inventory.kurveNamespace(), cluster.name(), role));
    }
    PodCauses pods = new PodCauses(inventory, cluster);
    List<Cause> obstacles =
        inventory.podsOf(cluster, role).stream()
            .filter(pod -> !pod.isReady())
            .flatMap(pod -> pods.obstacle(pod).stream())
            .toList();
    if (obstacles.isEmpty()) {
      return new Cause(
          text,
          firstCheck
              + "if this lasts for a minute, check the network and the disks of the nodes, and restart the pods, which loses no data: `kubectl --namespace %s delete pods --selector kurve.io/cluster=%s,kurve.io/role=%s`"
                  .formatted(inventory.kurveNamespace(), cluster.name(), role));
    }
    return new Cause(
        text + "; " + obstacles.stream().map(Cause::text).collect(Collectors.joining("; ")),
        firstCheck
            + obstacles.stream().map(Cause::remedy).distinct().collect(Collectors.joining("; "))
            + (role.equals("etcd") ? lastResort() : ""));
  }

  private String lastResort() {
    String recovery =
        Remedies.ofRecovery("MetastoreLost", cluster, "kurvecluster/" + cluster.name());
    return recovery.isEmpty() ? "" : recovery + ", but only if most members are permanently gone";
  }
}
