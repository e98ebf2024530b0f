package io.kurve.dist.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes and verifies again and again until it is told to stop: there is I/O for as long as a test
 * looks, however slow the machine is.
 */
final class SteadyFio implements AutoCloseable {
  private final Path stop;
  private final Shell.Running running;

  private SteadyFio(Path stop, Shell.Running running) {
    this.stop = stop;
    this.running = running;
  }

  /** Leaves most of a small machine to what else a test runs. */
  static SteadyFio gentle(String device) throws Exception {
    return start(device, "64m", "--rate_iops=1000,100");
  }

  static SteadyFio start(String device, String size, String... more) throws Exception {
    Path stop = Files.createTempFile("kurve-fio", ".stop");
    Files.delete(stop);
    String[] wipe = Fio.wipe(device, size);
    Shell.run(wipe).ok();
    List<String> command =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "while [ ! -e \"$0\" ]; do \"$@\" && %s || exit; done"
                    .formatted(String.join(" ", wipe)),
                stop.toString()));
    command.addAll(
        List.of(Fio.verify(device, size, "--time_based", "--runtime=6", "--verify_backlog=512")));
    command.addAll(List.of(more));
    return new SteadyFio(stop, Shell.start(command.toArray(String[]::new)));
  }

  /** Throws when one of its runs has failed. */
  @Override
  public void close() throws IOException, InterruptedException {
    Files.createFile(stop);
    try {
      Shell.await(running).ok();
    } finally {
      Files.delete(stop);
    }
  }
}
