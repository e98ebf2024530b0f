package io.kurve.operator.preflight;

import io.kurve.core.failure.ExitCode;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.unit.ByteSize;
import io.kurve.operator.kubernetes.NameLists;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** An assessment for people. */
final class TextReport {
  static final String NO_PROPOSAL =
      "No KurveCluster is proposed: too few nodes have an empty disk or other suitable storage.\n";

  private TextReport() {}

  static String of(Assessment assessment) {
    return assessment.survey().nodes().stream().map(TextReport::node).collect(Collectors.joining())
        + problems(assessment)
        + (assessment.exit() == ExitCode.OK ? "Nothing that Kurve needs is missing. " : "")
        + "No disk was changed.\n"
        + assessment
            .manifest()
            .map(yaml ->
                "\nA KurveCluster to edit and apply; -o yaml prints it alone:\n\n---\n" + yaml)
            .orElse(NO_PROPOSAL);
  }

  static String problems(Assessment assessment) {
    return assessment.problems().stream()
        .map(one ->
            "%s: %s%s\n  What to do: %s\n"
                .formatted(
                    word(one.severity()),
                    subject(one.nodes()),
                    one.problem().text(),
                    one.problem().remedy()))
        .collect(Collectors.joining());
  }

  private static String subject(List<String> nodes) {
    return nodes.isEmpty() ? "" : NameLists.of(nodes) + ": ";
  }

  private static String node(NodeResult result) {
    NodeSummary node = result.node();
    String details =
        switch (result) {
          case NodeResult.Unchecked(_, Problem why) -> row("not checked", why.text());
          case NodeResult.Checked(_, NodeFacts facts) -> facts(facts);
        };
    return node.name()
        + "\n"
        + row("kernel", node.kernel())
        + row("cpu", node.cpuMillicores() + "m allocatable")
        + row("memory", new ByteSize(node.memoryBytes()) + " allocatable")
        + details
        + "\n";
  }

  private static String facts(NodeFacts facts) {
    Folder state = facts.stateFolder();
    return row(
            "modules",
            facts.modules().stream()
                .map(one -> one.name() + " " + word(one.state()))
                .collect(Collectors.joining(", ")))
        + row("kubelet folder", facts.kubeletFolder().map(Folder::path).orElse("not found"))
        + row(
            state.path(),
            "%s, %s free of %s"
                .formatted(
                    state.fileSystem(),
                    new ByteSize(state.freeBytes()),
                    new ByteSize(state.totalBytes())))
        + (facts.disks().isEmpty()
            ? row("disks", "none")
            : facts.disks().stream().map(TextReport::disk).collect(Collectors.joining()));
  }

  private static String disk(FoundDisk disk) {
    return row(
        "disk",
        "%s (%s), %s: %s"
            .formatted(
                disk.names().path(),
                (disk.model() + " " + disk.names().identity()).strip(),
                new ByteSize(disk.sizeBytes()),
                disk.obstacle().map(Obstacle::text).orElse("empty")));
  }

  private static String row(String label, String value) {
    return "  %-15s %s\n".formatted(label, value.replaceAll("\\p{Cc}", " "));
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
