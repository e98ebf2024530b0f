package io.kurve.dist.harness;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One server process, which dies and is started again. Whoever does something to it holds the lock.
 */
final class Server {
  /** As Java tells of SIGTERM. */
  private static final int STOPPED = 128 + 15;

  /**
   * For some milliseconds of its start a JVM takes SIGTERM and yet goes on to its next phase, which
   * fails: it says this and ends with 1. No line of Kurve has run by then.
   */
  private static final String JVM_DID_NOT_START = "Error occurred during initialization of VM";

  private static final int LAST_WORDS = 3;
  private static final Duration STOP = Duration.ofSeconds(20);
  private static final Duration PROBE = Duration.ofSeconds(2);

  /** The process whose number comes first is followed into death by the one that this becomes. */
  private static final String WITH_A_WATCH =
      """
      while read -r _ _ _ parent _ </proc/self/stat && [ "$parent" = $$ ]; do
        [ -d "/proc/$0" ] || kill -9 $$
        sleep 1
      done &
      exec "$@"
      """;

  private final String name;
  private final Path folder;
  private final Supplier<List<String>> command;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile @Nullable Process process;

  /** The kernel kills too, for want of memory, and that has the same exit value. */
  private volatile @Nullable Process killed;

  /** What is before this in {@link #said()} is of earlier processes. */
  private volatile int saidBeforeBytes;

  /**
   * @param folder gets its log
   * @param command anew for each start
   */
  Server(String name, Path folder, Supplier<List<String>> command) {
    this.name = name;
    this.folder = folder;
    this.command = command;
  }

  String name() {
    return name;
  }

  ReentrantLock lock() {
    return lock;
  }

  Path folder() {
    return folder;
  }

  Path readyFile() {
    return folder.resolve("ready");
  }

  /** Since its last start it has been with the MDS and serves. */
  boolean isReady() throws InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient();
        Reader text = Files.newBufferedReader(readyFile())) {
      Properties listens = new Properties();
      listens.load(text);
      URI probe = URI.create("http://" + listens.getProperty("metrics") + "/readyz");
      HttpRequest request = HttpRequest.newBuilder(probe).timeout(PROBE).build();
      return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException doesNotListenYet) {
      return false;
    }
  }

  Path log() {
    return folder.resolve("log");
  }

  /** While it lives. */
  Optional<Long> pid() {
    Process now = process;
    return now != null && now.isAlive() ? Optional.of(now.pid()) : Optional.empty();
  }

  void start() throws IOException {
    if (pid().isPresent()) {
      throw new IllegalStateException(name + " runs");
    }
    Files.createDirectories(folder);
    Files.deleteIfExists(readyFile());
    saidBeforeBytes = Math.toIntExact(said().toFile().length());
    List<String> line =
        new ArrayList<>(
            List.of("sh", "-c", WITH_A_WATCH, Long.toString(ProcessHandle.current().pid())));
    line.addAll(command.get());
    process =
        new ProcessBuilder(line)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(said().toFile()))
            .start();
  }

  private Path said() {
    return folder.resolve("out");
  }

  /** For as long as it runs, and not longer than that. */
  boolean awaitEnd(Duration limit) throws InterruptedException {
    Process now = process;
    return now == null || now.waitFor(limit);
  }

  /**
   * @throws Trouble when it has ended, and nobody killed it
   */
  void requireNotEndedByItself() {
    Process now = process;
    if (now != null && !now.isAlive() && now.exitValue() != STOPPED && !now.equals(killed)) {
      List<String> words = words();
      List<String> last = words.subList(Math.max(0, words.size() - LAST_WORDS), words.size());
      throw new Trouble(
          "%s has ended with %d, said %s last; see %s"
              .formatted(name, now.exitValue(), last, log()));
    }
  }

  /** The lines of the latest process, but for empty ones and the frames of stack traces. */
  private List<String> words() {
    try {
      byte[] all = Files.readAllBytes(said());
      return new String(all, saidBeforeBytes, all.length - saidBeforeBytes, StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("\t"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * @throws Trouble when that comes too late: its end would go unnoticed else
   */
  void kill() throws InterruptedException {
    requireNotEndedByItself();
    remove();
  }

  /** Whatever it does, or has done. */
  void remove() throws InterruptedException {
    Process now = process;
    if (now != null) {
      killed = now;
      now.destroyForcibly().waitFor();
    }
  }

  /** In order: it hands over what it leads. */
  void stop() throws InterruptedException {
    requireNotEndedByItself();
    Process now = process;
    if (now != null) {
      now.destroy();
      if (!now.waitFor(STOP)) {
        throw new Trouble(name + " does not stop within " + STOP.toSeconds() + " s");
      }
      // Another thread of that JVM may write into the same line.
      if (words().stream().noneMatch(line -> line.contains(JVM_DID_NOT_START))) {
        requireNotEndedByItself();
      }
      process = null;
    }
  }

  /** SIGSTOP or SIGCONT; without effect on one that is dead. */
  void signal(String signal) throws InterruptedException {
    Optional<Long> pid = pid();
    if (pid.isPresent()) {
      try {
        new ProcessBuilder("kill", "-" + signal, Long.toString(pid.get())).start().waitFor();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
