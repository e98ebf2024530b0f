package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A process that writes to a file and neither syncs nor closes it. The test's JVM cannot do that:
 * each program that it starts closes the inherited descriptors, and a close commits the data.
 */
final class OpenWriter implements AutoCloseable {
  private final List<String> command;
  private final Process process;
  private final Path procFolder;

  private OpenWriter(Path file, String... options) throws Exception {
    command = new ArrayList<>(List.of("dd", "of=" + file, "bs=4k", "conv=notrunc,fsync"));
    command.addAll(List.of(options));
    process = new ProcessBuilder(command).start();
    procFolder = Path.of("/proc/" + process.pid());
    Deadline.await(
        file + " is open", () -> Files.readSymbolicLink(procFolder.resolve("fd/1")).equals(file));
  }

  static OpenWriter atStart(Path file) throws Exception {
    return new OpenWriter(file);
  }

  static OpenWriter appending(Path file) throws Exception {
    return new OpenWriter(file, "oflag=append");
  }

  /** Returns once the write, of at most 4 KiB, has been answered. */
  void write(String text) throws Exception {
    String before = position();
    process.getOutputStream().write(text.getBytes(UTF_8));
    process.getOutputStream().flush();
    Deadline.await("the write is answered", () -> !position().equals(before));
  }

  private String position() throws IOException {
    return Files.readAllLines(procFolder.resolve("fdinfo/1")).getFirst();
  }

  Shell.Result syncAndClose() throws Exception {
    process.getOutputStream().close();
    Deadline.await("the file is closed", () -> !process.isAlive());
    String errors = new String(process.getErrorStream().readAllBytes(), UTF_8);
    return new Shell.Result(command, process.exitValue(), "", errors);
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
