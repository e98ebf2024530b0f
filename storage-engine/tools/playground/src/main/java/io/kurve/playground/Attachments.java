package io.kurve.playground;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Which volume was attached on which host, so that up can do it again. */
final class Attachments {
  private final Path file;

  Attachments(Path file) {
    this.file = file;
  }

  /** Host by volume. The hosts of a shared volume are separated by spaces. */
  Map<String, String> read() throws IOException {
    Map<String, String> hosts = new TreeMap<>();
    if (Files.exists(file)) {
      for (String line : Files.readAllLines(file)) {
        int space = line.indexOf(' ');
        if (space > 0) {
          hosts.put(line.substring(0, space), line.substring(space + 1));
        }
      }
    }
    return hosts;
  }

  void put(String volume, String host) throws IOException {
    try (PlaygroundLock _ = lock()) {
      Map<String, String> hosts = read();
      hosts.put(volume, host);
      write(hosts);
    }
  }

  void remove(String volume) throws IOException {
    try (PlaygroundLock _ = lock()) {
      Map<String, String> hosts = read();
      if (hosts.remove(volume) != null) {
        write(hosts);
      }
    }
  }

  void addHost(String volume, String host) throws IOException {
    changeHosts(volume, hosts -> hosts.add(host));
  }

  void removeHost(String volume, String host) throws IOException {
    changeHosts(volume, hosts -> hosts.remove(host));
  }

  private void changeHosts(String volume, Consumer<Set<String>> change) throws IOException {
    try (PlaygroundLock _ = lock()) {
      Map<String, String> all = read();
      Set<String> hosts = hostsOf(all.getOrDefault(volume, ""));
      change.accept(hosts);
      all.put(volume, String.join(" ", hosts));
      all.remove(volume, "");
      write(all);
    }
  }

  static Set<String> hostsOf(String value) {
    return new LinkedHashSet<>(value.isEmpty() ? List.of() : List.of(value.split(" ", -1)));
  }

  /** Its own: a detach by force must get through while another command hangs in a stall. */
  private PlaygroundLock lock() throws IOException {
    return PlaygroundLock.take(
        file.resolveSibling(file.getFileName() + ".lock"),
        "is working on " + file.getParent(),
        Duration.ofSeconds(10));
  }

  private void write(Map<String, String> hosts) throws IOException {
    StringBuilder lines = new StringBuilder();
    hosts.forEach((volume, host) -> lines.append(volume).append(' ').append(host).append('\n'));
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(fresh, lines);
    Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
