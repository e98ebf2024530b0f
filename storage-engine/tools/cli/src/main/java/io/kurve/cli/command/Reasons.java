package io.kurve.cli.command;

import io.kurve.cli.output.Console;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.text.Table;
import java.util.List;

/** Problems and notices, each with its cause and its remedy. */
final class Reasons {
  private Reasons() {}

  /** For JSON: the commands in the remedies get this call's cluster options. */
  static List<Reason> shown(List<Reason> reasons, Console console) {
    return reasons.stream()
        .map(reason ->
            new Reason(
                reason.code(),
                reason.object(),
                reason.text(),
                console.commands().in(reason.cure())))
        .toList();
  }

  /** After a blank line; nothing if there is no reason. */
  static String table(String heading, List<Reason> reasons) {
    Table table = new Table(heading, "OBJECT", "WHAT", "WHAT TO DO");
    reasons.forEach(
        reason -> table.row(reason.code(), reason.object(), reason.text(), reason.cure()));
    return reasons.isEmpty() ? "" : "\n" + table;
  }
}
