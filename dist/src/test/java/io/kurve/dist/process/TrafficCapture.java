package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.metadata.HostAndPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Records the loopback traffic of one playground's own ports with tcpdump. */
final class TrafficCapture implements AutoCloseable {
  private static final List<String> LISTENERS = List.of("mds", "chunkserver", "metaserver");

  private final Shell.Running tcpdump;

  /** The file is complete once this capture is closed. */
  TrafficCapture(TestPlayground playground, Path file) throws Exception {
    List<String> ports = new ArrayList<>();
    for (JsonNode process : playground.status().get("processes")) {
      if (LISTENERS.contains(process.get("role").asText())) {
        int first = HostAndPort.parse(process.get("address").asText()).port();
        int last = HostAndPort.parse(process.get("metrics").asText()).port();
        ports.add("portrange " + first + "-" + last);
      }
    }
    String filter = "tcp and host 127.0.0.1 and (" + String.join(" or ", ports) + ")";
    // The buffer of 64 MiB holds all that a test writes, so the kernel drops nothing.
    tcpdump =
        Shell.start(
            "tcpdump",
            "-i",
            "lo",
            "-p",
            "-n",
            "-B",
            "65536",
            "-U",
            "-Z",
            "root",
            "-w",
            file.toString(),
            filter);
    Deadline.await(
        "tcpdump listens",
        () ->
            !tcpdump.process().isAlive()
                || Files.readString(tcpdump.err()).contains("listening on"));
    if (!tcpdump.process().isAlive()) {
      throw new AssertionError(Shell.await(tcpdump).err());
    }
  }

  @Override
  public void close() throws Exception {
    tcpdump.process().toHandle().destroy();
    assertThat(Shell.await(tcpdump).ok().err().lines()).contains("0 packets dropped by kernel");
  }
}
