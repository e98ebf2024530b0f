package io.kurve.protocol.control;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All that it takes to talk to a cluster, as one text that is as secret as its key:
 *
 * <pre>
 *   cluster=3f0c…              its id
 *   key=9b1e…                  64 hex digits
 *   mds=host:port,host:port    all of them
 * </pre>
 */
public record ClusterContact(ClusterId cluster, String key, List<HostAndPort> mds) {

  public ClusterContact {
    mds = List.copyOf(mds);
  }

  /**
   * @param origin names it in errors
   * @throws KurveException INVALID_ARGUMENT
   */
  public static ClusterContact parse(String text, String origin) {
    Map<String, String> lines = new TreeMap<>();
    for (String line : text.lines().toList()) {
      String[] parts = line.split("=", 2);
      lines.put(parts[0], parts.length == 2 ? parts[1] : "");
    }
    try {
      return new ClusterContact(
          ClusterId.parse(lines.getOrDefault("cluster", "")),
          lines.getOrDefault("key", ""),
          Stream.of(lines.getOrDefault("mds", "").split(",")).map(HostAndPort::parse).toList());
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          origin + " does not name a cluster: " + e.getMessage(),
          "it needs the lines cluster=, key= and mds=",
          e);
    }
  }

  public String toText() {
    return "cluster=%s\nkey=%s\nmds=%s\n"
        .formatted(
            cluster, key, mds.stream().map(HostAndPort::toString).collect(Collectors.joining(",")));
  }

  public Identity identity(Role role) {
    return Identity.of(cluster, ClusterKey.parse(key, "the key of cluster " + cluster), role);
  }

  /** Without the key. */
  @Override
  public String toString() {
    return "cluster " + cluster + " at " + mds;
  }
}
