package io.kurve.cli.command;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.text.Table;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The servers' versions as {@code cluster status} shows them. */
record ClusterVersions(List<ServerVersion> servers) {
  private static final int MAX_NAMES_IN_ROW = 5;

  List<String> distinct() {
    return servers.stream().map(ServerVersion::version).distinct().sorted().toList();
  }

  String summary() {
    return servers.isEmpty() ? "unknown" : String.join(", ", distinct());
  }

  /** Not a reason: a rolling upgrade waits for a healthy cluster between its steps. */
  Optional<Reason> notice() {
    return differ()
        ? Optional.of(
            new Reason(
                "VERSIONS_DIFFER",
                "cluster",
                "the servers run different versions: " + summary(),
                "finish the upgrade; no action is needed while it runs"))
        : Optional.empty();
  }

  /** After a blank line; nothing if all servers have one version. */
  String table() {
    if (!differ()) {
      return "";
    }
    Table table = new Table("VERSION", "ROLE", "SERVERS");
    for (String version : distinct()) {
      namesByRole(version).forEach((role, names) -> table.row(version, role, abbreviate(names)));
    }
    return "\n" + table;
  }

  private boolean differ() {
    return distinct().size() > 1;
  }

  private Map<String, List<String>> namesByRole(String version) {
    return servers.stream()
        .filter(server -> server.version().equals(version))
        .collect(
            Collectors.groupingBy(
                ServerVersion::role,
                TreeMap::new,
                Collectors.mapping(ServerVersion::name, Collectors.toList())));
  }

  static String abbreviate(List<String> names) {
    String shown = names.stream().limit(MAX_NAMES_IN_ROW).collect(Collectors.joining(", "));
    int more = names.size() - MAX_NAMES_IN_ROW;
    return more > 0 ? shown + " and " + more + " more" : shown;
  }
}
