package io.kurve.protocol.control;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TlsCredentials;
import io.kurve.protocol.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 *
 * <p>For TLS, the lines {@code tls-mode}, {@code tls-ca}, {@code tls-certificate} and {@code
 * tls-key} follow, the last three with a file's contents in Base64.
 *
 * @param key may be empty with TLS
 */
public record ClusterContact(
    ClusterId cluster, String key, List<HostAndPort> mds, Optional<TlsMaterial> tls) {

  public ClusterContact {
    mds = List.copyOf(mds);
  }

  /** With the cluster key alone. */
  public ClusterContact(ClusterId cluster, String key, List<HostAndPort> mds) {
    this(cluster, key, mds, Optional.empty());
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
          Stream.of(lines.getOrDefault("mds", "").split(",")).map(HostAndPort::parse).toList(),
          Optional.ofNullable(lines.get("tls-mode")).map(mode -> tls(mode, lines, origin)));
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          origin + " does not name a cluster: " + e.getMessage(),
          "it needs the lines cluster=, key= and mds=",
          e);
    }
  }

  private static TlsMaterial tls(String mode, Map<String, String> lines, String origin) {
    return new TlsMaterial(
        decode(lines.getOrDefault("tls-ca", "")),
        decode(lines.getOrDefault("tls-certificate", "")),
        decode(lines.getOrDefault("tls-key", "")),
        TlsMaterial.parseMode(mode, "the line tls-mode of " + origin));
  }

  private static String decode(String line) {
    return new String(Base64.getDecoder().decode(line), StandardCharsets.UTF_8);
  }

  private static String encode(String file) {
    return Base64.getEncoder().encodeToString(file.getBytes(StandardCharsets.UTF_8));
  }

  private static String tlsLines(TlsMaterial tls) {
    return "tls-mode=%s\ntls-ca=%s\ntls-certificate=%s\ntls-key=%s\n"
        .formatted(
            tls.mode().word(),
            encode(tls.authorities()),
            encode(tls.certificate()),
            encode(tls.key()));
  }

  public String toText() {
    return "cluster=%s\nkey=%s\nmds=%s\n"
            .formatted(
                cluster,
                key,
                mds.stream().map(HostAndPort::toString).collect(Collectors.joining(",")))
        + tls.map(ClusterContact::tlsLines).orElse("");
  }

  public Identity identity(Role role) {
    Optional<ClusterKey> secret =
        key.isEmpty() && tls.isPresent()
            ? Optional.empty()
            : Optional.of(ClusterKey.parse(key, "the key of cluster " + cluster));
    Credentials credentials =
        new Credentials(secret, tls.map(material -> TlsCredentials.of(cluster, material)));
    return Identity.of(cluster, credentials, role);
  }

  /** Without the key. */
  @Override
  public String toString() {
    return "cluster " + cluster + " at " + mds;
  }
}
