package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Collects an explanation. What several claims have in common appears once. */
final class Findings {
  private final Inventory inventory;
  private final Set<Explanation.Step> steps = new LinkedHashSet<>();
  private final Set<Reason> problems = new LinkedHashSet<>();

  Findings(Inventory inventory) {
    this.inventory = inventory;
  }

  void step(String kind, String name, String state) {
    steps.add(new Explanation.Step(kind, Quote.oneLine(name), Quote.oneLine(state)));
  }

  void add(Reason problem) {
    problems.add(
        new Reason(
            problem.code(),
            Quote.oneLine(problem.object()),
            Quote.oneLine(problem.text()),
            problem.cure()));
  }

  /** Completes the remedies with what the cluster's spec says. */
  void add(Resource cluster, List<Reason> found) {
    BucketCauses buckets = new BucketCauses(inventory, cluster);
    String choice = inventory.all("KurveCluster").count() > 1 ? " --cluster " + cluster.name() : "";
    found.stream()
        .map(buckets::explain)
        .map(new SnapshotCauses(inventory)::explain)
        .forEach(one ->
            add(
                new Reason(
                    one.code(),
                    one.object(),
                    one.text(),
                    one.cure().replaceAll("`(kurve [^`]+)`", "`$1" + choice + "`"))));
  }

  void addCluster(Resource cluster, Scope scope) {
    step(
        "cluster",
        cluster.name(),
        inventory
            .answersOf(cluster)
            .map(answers -> answers.status().text("/health"))
            .orElse("no MDS pod can be asked"));
    Optional<List<Resource>> disks = inventory.answersOf(cluster).flatMap(MdsAnswers::disks);
    step(
        "disks",
        scope instanceof Scope.Claim claim ? "pool " + claim.pool() : "of " + cluster.name(),
        disks.map(known -> countByState(known, scope)).orElse("unknown"));
    inventory
        .answersOf(cluster)
        .ifPresent(answers -> RateLimitCauses.add(this, cluster, answers, scope));
    List<Reason> causes = new ClusterCauses(inventory, cluster, scope).problems();
    add(cluster, causes.isEmpty() && disks.isEmpty() ? List.of(incomplete(cluster)) : causes);
  }

  private static Reason incomplete(Resource cluster) {
    return new Reason(
        "CHECK_INCOMPLETE",
        "kurvecluster/" + cluster.name(),
        "the MDS did not list the disks, so their state is unknown",
        "run `kurve disk list`, which shows the disks or the error");
  }

  /** Such as "1 offline, 2 online". */
  private static String countByState(List<Resource> disks, Scope scope) {
    String states =
        disks.stream()
            .filter(disk -> scope.hasPool(disk.text("/pool")))
            .collect(
                Collectors.groupingBy(
                    disk -> disk.text("/state") + (disk.is("/draining") ? " and draining" : ""),
                    TreeMap::new,
                    Collectors.counting()))
            .entrySet()
            .stream()
            .map(state -> state.getValue() + " " + state.getKey())
            .collect(Collectors.joining(", "));
    return states.isEmpty() ? "none" : states;
  }

  Explanation explanation() {
    return new Explanation(List.copyOf(steps), List.copyOf(problems));
  }
}
