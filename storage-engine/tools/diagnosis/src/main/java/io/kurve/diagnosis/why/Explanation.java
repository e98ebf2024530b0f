package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.text.Table;
import java.util.List;
import java.util.stream.Collectors;

/**
 * @param steps the objects that were followed
 * @param problems causes before their effects
 */
public record Explanation(List<Step> steps, List<Reason> problems) {
  public record Step(String kind, String name, String state) {}

  /** Not as a table, because a remedy's command must be easy to copy. */
  public String text() {
    Table table = new Table("KIND", "NAME", "STATE");
    steps.forEach(step -> table.row(step.kind(), step.name(), step.state()));
    return table
        + (problems.isEmpty()
            ? "\nNo problem found.\n"
            : problems.stream()
                .map(problem ->
                    "\n%s (%s)\n  What:       %s\n  What to do: %s\n"
                        .formatted(
                            problem.code(), problem.object(), problem.text(), problem.cure()))
                .collect(Collectors.joining()));
  }
}
