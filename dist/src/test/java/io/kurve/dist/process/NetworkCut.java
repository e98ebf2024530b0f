package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostAndPort;
import java.util.List;

/**
 * Drops the packets between one process and one server of a playground. Other clients keep their
 * connections, but nobody can make a new one. The cut ends after 40 s even if the test is killed.
 */
final class NetworkCut implements AutoCloseable {
  private final String table;

  NetworkCut(ProcessHandle client, HostAndPort server) throws Exception {
    table = "kurve_test_" + client.pid();
    List<String> ports =
        Shell.run("ss", "-Htnp", "state", "established", "dst", server.toString())
            .ok()
            .out()
            .lines()
            .filter(line -> line.contains("pid=" + client.pid() + ","))
            .map(line -> line.strip().split("\\s+")[2].replaceFirst(".*:", ""))
            .toList();
    assertThat(ports).as("the client's connections to %s", server).isNotEmpty();
    String rules =
        """
        table ip %1$s {
          set server { type ipv4_addr . inet_service; timeout 40s; elements = { %2$s . %3$d }; }
          chain input {
            type filter hook input priority 0;
            ip daddr . tcp dport @server tcp flags syn drop
            ip daddr . tcp dport @server tcp sport { %4$s } drop
            ip saddr . tcp sport @server tcp dport { %4$s } drop
          }
        }
        """
            .formatted(table, server.host(), server.port(), String.join(", ", ports));
    Shell.run("nft", rules).ok();
  }

  @Override
  public void close() throws Exception {
    Shell.run("nft", "delete", "table", "ip", table).ok();
  }
}
