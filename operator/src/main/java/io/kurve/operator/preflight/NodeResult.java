package io.kurve.operator.preflight;

import io.kurve.core.metadata.NodeFacts;
import java.util.List;

/** The outcome of looking at one node. */
sealed interface NodeResult {
  NodeSummary node();

  record Checked(NodeSummary node, NodeFacts facts) implements NodeResult {}

  record Unchecked(NodeSummary node, Problem why) implements NodeResult {}

  static List<Checked> checked(List<NodeResult> results) {
    return results.stream().filter(Checked.class::isInstance).map(Checked.class::cast).toList();
  }
}
