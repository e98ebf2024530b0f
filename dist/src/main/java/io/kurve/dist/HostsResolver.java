package io.kurve.dist;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Resolves the names of a cluster's servers without DNS, which may have died with a node (ADR 214).
 * Each look-up reads the files in the folder {@code KURVE_HOSTS_DIR}, whose lines are {@code
 * ADDRESS NAME}. Only names that are in no file go to the system's resolver.
 */
final class HostsResolver implements InetAddressResolver {
  private final Path folder;
  private final List<String> ownLines;
  private final InetAddressResolver system;

  private HostsResolver(Path folder, List<String> ownLines, InetAddressResolver system) {
    this.folder = folder;
    this.ownLines = ownLines;
    this.system = system;
  }

  /** Returns the system's resolver if the environment names no folder. */
  static InetAddressResolver of(Map<String, String> environment, InetAddressResolver system) {
    String folder = environment.getOrDefault("KURVE_HOSTS_DIR", "");
    if (folder.isEmpty()) {
      return system;
    }
    // Libraries look up the local host. On the host network, /etc/hosts may lack that name.
    String address = environment.get("POD_IP");
    String name = environment.get("HOSTNAME");
    List<String> own = address == null || name == null ? List.of() : List.of(address + " " + name);
    return new HostsResolver(Path.of(folder), own, system);
  }

  @Override
  public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
      throws UnknownHostException {
    try {
      for (String line : lines()) {
        String[] words = line.strip().split("\\s+", -1);
        if (words.length == 2 && words[1].equalsIgnoreCase(host)) {
          return Stream.of(
              InetAddress.getByAddress(host, InetAddress.ofLiteral(words[0]).getAddress()));
        }
      }
    } catch (IOException | IllegalArgumentException e) {
      // Not a static logger: logging may look up a name while it starts.
      LoggerFactory.getLogger(HostsResolver.class)
          .warn("the hosts files in {} are unusable, so DNS is asked for {}", folder, host, e);
    }
    return system.lookupByName(host, policy);
  }

  private List<String> lines() throws IOException {
    List<String> lines = new ArrayList<>(ownLines);
    // The kubelet keeps the versions of a ConfigMap in hidden folders.
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "[!.]*")) {
      for (Path file : files) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    return lines;
  }

  /** Nothing in Kurve needs the name of an address, and the JDK then uses the address itself. */
  @Override
  public String lookupByAddress(byte[] address) throws UnknownHostException {
    throw new UnknownHostException("reverse look-ups are turned off");
  }
}
