package io.kurve.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.cli.command.Session;
import io.kurve.cli.output.Console;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands against an MDS in memory, and keeps what the last one printed. */
abstract class CommandLineFixture {
  @TempDir Path folder = Path.of("/");
  final FakeConnections fake = new FakeConnections();
  final ByteArrayOutputStream out = new ByteArrayOutputStream();
  final ByteArrayOutputStream err = new ByteArrayOutputStream();
  Path clusterFile = Path.of("/");

  @BeforeEach
  void writeClusterFile() throws IOException {
    clusterFile =
        Files.writeString(
            folder.resolve("kurve.yaml"),
            """
            mds: ["127.0.0.1:1"]
            cluster: 00000000-0000-0000-0000-000000000001
            key: cluster.key
            """);
  }

  int run(String... words) {
    out.reset();
    err.reset();
    Console console =
        new Console(
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, false, StandardCharsets.UTF_8));
    return KurveCli.commandLine(new Session(console, fake), words).execute(words);
  }

  int cluster(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--cluster", clusterFile.toString()));
    return run(all.toArray(String[]::new));
  }

  String printed() {
    return out.toString(StandardCharsets.UTF_8);
  }

  String said() {
    return err.toString(StandardCharsets.UTF_8);
  }

  JsonNode json() throws IOException {
    return new ObjectMapper().readTree(out.toString(StandardCharsets.UTF_8));
  }
}
