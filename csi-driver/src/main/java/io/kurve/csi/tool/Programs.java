package io.kurve.csi.tool;

import io.grpc.Status;
import io.kurve.core.telemetry.Span;
import io.kurve.csi.call.CsiException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs mkfs, fsck, mount and their like. */
public interface Programs {

  /** A check of a large file system takes hours, and one that is killed may leave it worse. */
  Duration LONGEST = Duration.ofHours(12);

  /**
   * @param output what it printed, without a usage text and without the middle of a long one
   */
  record Result(List<String> command, int exit, String output) {

    /**
     * @throws CsiException INTERNAL unless it ended well
     */
    public String orThrow() {
      if (exit != 0) {
        throw new CsiException(Status.Code.INTERNAL, toString(), "see dmesg on the node");
      }
      return output;
    }

    @Override
    public String toString() {
      return "%s exited with status %d: %s"
          .formatted(command.getFirst(), exit, output.replace('\n', ' '));
    }
  }

  Result run(List<String> command) throws IOException, InterruptedException;

  default Result run(String... command) throws IOException, InterruptedException {
    return run(List.of(command));
  }

  /** Those of this machine. */
  static Result onThisMachine(List<String> command) throws IOException, InterruptedException {
    Span span = Span.current().child(command.getFirst());
    Path printed = Files.createTempFile("kurve-program", ".txt");
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(printed.toFile());
      builder.environment().put("LC_ALL", "C");
      Process process = builder.start();
      process.getOutputStream().close();
      if (!process.waitFor(LONGEST)) {
        process.destroyForcibly();
        throw new IOException(
            command.getFirst() + " did not finish within " + LONGEST.toHours() + " h");
      }
      span.tag("process.exit.code", Integer.toString(process.exitValue()));
      return new Result(command, process.exitValue(), excerpt(printed));
    } finally {
      span.end();
      Files.delete(printed);
    }
  }

  /** mkfs prints its error first, and e2fsck its verdict last. */
  private static String excerpt(Path printed) throws IOException {
    int partBytes = 400;
    try (InputStream in = Files.newInputStream(printed)) {
      String head = new String(in.readNBytes(partBytes), StandardCharsets.UTF_8);
      long skipped = Math.max(0, Files.size(printed) - 2L * partBytes);
      in.skipNBytes(skipped);
      String text =
          head
              + (skipped > 0 ? " [...] " : "")
              + new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return text.replaceFirst("(?s)\\nUsage: .*", "").strip();
    }
  }
}
