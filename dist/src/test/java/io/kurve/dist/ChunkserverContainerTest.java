package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.unit.ChunkserverHeap;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The image's launcher starts a chunkserver, with a stand-in for the JVM. */
final class ChunkserverContainerTest {
  @TempDir Path folder = Path.of("");

  @ParameterizedTest
  @ValueSource(longs = {2L << 30, (1L << 40) - 1, 1L << 40, 16_000_000_000_000L})
  void theHeapFollowsTheDisk(long diskBytes) throws Exception {
    Path store = folder.resolve("a store");
    try (RandomAccessFile sparse = new RandomAccessFile(store.toFile(), "rw")) {
      sparse.setLength(diskBytes);
    }
    String heap = " -Xmx" + (ChunkserverHeap.bytesFor(diskBytes) >> 20) + "m ";

    assertThat(launch("--store", store.toString())).contains(heap);
    assertThat(launch("--store=" + store)).contains(heap);
  }

  @Test
  void aMissingStoreIsLeftToTheChunkserver() throws Exception {
    assertThat(launch("--store", folder.resolve("none").toString())).contains(" -Xmx640m ");
  }

  @Test
  void theNodesVolumeHostReadsFromTheDisk() throws Exception {
    assertThat(launch("--store", folder.resolve("none").toString())).contains(" --host node-1");
  }

  @Test
  void theNodesMetaserverReadsFromTheDisk() throws Exception {
    assertThat(launchRole("metaserver")).contains(" metaserver --host node-1");
  }

  private String launch(String... arguments) throws IOException, InterruptedException {
    return launchRole("chunkserver", arguments);
  }

  private String launchRole(String role, String... arguments)
      throws IOException, InterruptedException {
    Path java = Files.writeString(folder.resolve("java"), "#!/bin/sh\necho \"$@\"\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    ProcessBuilder builder = new ProcessBuilder("src/image/kurve", role);
    builder.command().addAll(List.of(arguments));
    builder.environment().put("PATH", folder + ":" + System.getenv("PATH"));
    builder.environment().put("NODE_NAME", "node-1");
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
