package io.kurve.operator.preflight;

import io.kurve.core.failure.ExitCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The verdict on a survey.
 *
 * @param problems the most serious first
 * @param manifest a KurveCluster as YAML; empty if too few nodes can store data
 */
record Assessment(Survey survey, List<Occurrence> problems, Optional<String> manifest) {

  /** A problem and the nodes that have it; none if it concerns the whole cluster. */
  record Occurrence(Problem problem, List<String> nodes) {
    Problem.Severity severity() {
      return problem.code().severity;
    }
  }

  static Assessment of(Survey survey) {
    Map<Problem, List<String>> nodes =
        new TreeMap<>(
            Comparator.comparing(Problem::code)
                .thenComparing(Problem::text)
                .thenComparing(Problem::remedy));
    Proposal proposal = new Proposal(survey);
    for (NodeResult result : survey.nodes()) {
      List<Problem> found = new ArrayList<>(NodeChecks.of(result, survey));
      found.addAll(proposal.problemsOf(result));
      for (Problem problem : found) {
        nodes.computeIfAbsent(problem, _ -> new ArrayList<>()).add(result.node().name());
      }
    }
    List<Occurrence> all = new ArrayList<>();
    nodes.forEach((problem, names) -> all.add(new Occurrence(problem, List.copyOf(names))));
    proposal.problems().forEach(problem -> all.add(new Occurrence(problem, List.of())));
    all.sort(Comparator.comparing(Occurrence::severity).reversed());
    return new Assessment(survey, List.copyOf(all), proposal.manifest());
  }

  ExitCode exit() {
    return problems.isEmpty() ? ExitCode.OK : problems.getFirst().severity().exit;
  }
}
