package io.kurve.dist.process;

import io.kurve.testkit.TestCosts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs programs; each has an end. */
final class Shell {
  /** Where the checkout is. */
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  record Result(List<String> command, int exit, String out, String err) {
    Result ok() {
      if (exit != 0) {
        throw new AssertionError(command + " ended with " + exit + "\n" + out + "\n" + err);
      }
      return this;
    }
  }

  private Shell() {}

  static Result run(String... command) throws IOException, InterruptedException {
    return await(start(command));
  }

  static Result kurve(String... arguments) throws IOException, InterruptedException {
    String[] command = new String[arguments.length + 1];
    command[0] = ROOT.resolve("kurve").toString();
    System.arraycopy(arguments, 0, command, 1, arguments.length);
    return run(command);
  }

  /** A program that runs while the test goes on. */
  record Running(Process process, List<String> command, Path out, Path err) {}

  static Running start(String... command) throws IOException {
    if (Arrays.asList(command).contains(ROOT.resolve("kurve").toString())) {
      TestCosts.COMMANDS.count(1);
    }
    Path out = Files.createTempFile("kurve-test", ".out");
    Path err = Files.createTempFile("kurve-test", ".err");
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    process.getOutputStream().close();
    return new Running(process, Arrays.asList(command), out, err);
  }

  /** Starts lines of bash that end at the first failure and name it. The paths are $1, $2, … */
  static Running script(String lines, Path... paths) throws IOException {
    Stream<String> bash =
        Stream.of(
            "bash", "-euc", "trap 'echo \"failed: $BASH_COMMAND\" >&2' ERR\n" + lines, "test");
    return start(Stream.concat(bash, Stream.of(paths).map(Path::toString)).toArray(String[]::new));
  }

  /** Ends a program that a test started and does not need any more. */
  static void end(Running running) throws IOException, InterruptedException {
    running.process().destroyForcibly().waitFor();
    Files.deleteIfExists(running.out());
    Files.deleteIfExists(running.err());
  }

  static Result await(Running running) throws IOException, InterruptedException {
    return await(running, Deadline.HANG);
  }

  static Result await(Running running, Duration limit) throws IOException, InterruptedException {
    try {
      boolean ended = running.process().waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
      String out = Files.readString(running.out(), StandardCharsets.UTF_8);
      String err = Files.readString(running.err(), StandardCharsets.UTF_8);
      if (!ended) {
        running.process().descendants().forEach(ProcessHandle::destroyForcibly);
        running.process().destroyForcibly();
        throw new AssertionError(
            running.command() + " still runs after " + limit + "\n" + out + "\n" + err);
      }
      return new Result(running.command(), running.process().exitValue(), out, err);
    } finally {
      Files.deleteIfExists(running.out());
      Files.deleteIfExists(running.err());
    }
  }
}
