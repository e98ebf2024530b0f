package io.kurve.operator.kubernetes;

import java.util.Map;

/**
 * The folder in which a cluster's disk agents keep disk files.
 *
 * @param bytes the wanted total on each node; with 0 the agents only list the files that exist
 */
public record AgentFolder(String path, long bytes, int freePercent) {

  Map<String, String> templateValues() {
    return Map.of(
        "folder", path,
        "folderBytes", Long.toString(bytes),
        "folderFreePercent", Integer.toString(freePercent));
  }
}
