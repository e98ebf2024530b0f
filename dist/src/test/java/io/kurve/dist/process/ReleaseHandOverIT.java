package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Volume hosts of this build and of a release follow each other under that release's keeper, while
 * a device and a mount are in use. The hosts of {@link Release#SECOND} keep no requests in the
 * memory file, so a killed one needs Linux 6.9.
 */
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.HOURS) // may build the release
final class ReleaseHandOverIT {
  /** Appends and changes names while another process waits for its lock. */
  private static final String FILE_WORK =
      """
      exec 3>>"$1/appended" 4>"$1/lock"; flock 4
      flock "$1/lock" true 4>&- &
      i=0
      while [ ! -e "$1/../stop" ]; do
        i=$((i + 1)); echo "$i" >&3; mkdir "$1/step"; rmdir "$1/step"; echo >>"$1/../progress"
      done
      kill -0 $!; flock -u 4; wait $!
      """;

  @TempDir Path folder;

  @ForEachRelease(since = Release.SECOND)
  void rule29HostsOfBothBuildsTakeOverFromEachOtherGracefullyAndAfterKills(Release release)
      throws Exception {
    Path old = release.build();
    try (TestPlayground playground =
        TestPlayground.upWithBuild(old, folder, "--size", "64MiB", "--disk-size", "1GiB")) {
      Path mount = folder.resolve("files");
      playground.json("fs", "create", "files", "--size", "64MiB");
      playground.json("fs", "mount", "files", mount.toString());
      Shell.Running keeper = restartKeeper(playground);
      Path progress = Files.writeString(folder.resolve("progress"), "");
      Shell.Running work = Shell.script(FILE_WORK, mount);
      Written written = new Written(playground.device());

      try (SteadyFio _ = SteadyFio.start(playground.device(), "16m");
          OverlappingWriters _ = OverlappingWriters.start(playground.device(), 32 << 20)) {
        for (String signal : List.of("KILL", "TERM")) {
          for (Path next : List.of(Shell.ROOT, Shell.ROOT, old)) {
            awaitProgress(written, work, progress);
            replaceHost(playground, signal, next);
          }
        }
        awaitProgress(written, work, progress);
      } finally {
        Files.createFile(folder.resolve("stop"));
      }

      Shell.await(work).ok();
      assertThat(Files.readAllLines(mount.resolve("appended")))
          .isEqualTo(
              IntStream.rangeClosed(1, (int) Files.size(progress))
                  .mapToObj(Integer::toString)
                  .toList());
      keeper.process().destroy();
      Shell.await(keeper);
    }
  }

  /** The same keeper, except that it starts its hosts from the build behind a link. */
  private Shell.Running restartKeeper(TestPlayground playground) throws Exception {
    ProcessHandle first = playground.handle("keeper-1");
    List<String> words = List.of(TestPlayground.commandLine(first.pid()).split("\0"));
    List<String> command = new ArrayList<>(words.subList(0, words.indexOf("--") + 1));
    command.add(folder.resolve("next").toString());
    command.addAll(words.subList(words.lastIndexOf("volume-host"), words.size()));
    TestPlayground.kill9(first);
    Shell.Running keeper = Shell.start(command.toArray(String[]::new));
    Deadline.await(
        "the keeper holds the device and the mount",
        () -> playground.log("host-1").contains("reconnected to a keeper and sent it 2"));
    return keeper;
  }

  private void replaceHost(TestPlayground playground, String signal, Path build) throws Exception {
    Files.deleteIfExists(folder.resolve("next"));
    Files.createSymbolicLink(folder.resolve("next"), build.resolve("kurve"));
    ProcessHandle host = playground.handle("host-1");
    List<String> words = List.of(TestPlayground.commandLine(host.pid()).split("\0"));
    Path ready = Path.of(words.get(words.indexOf("--ready-file") + 1));
    Files.delete(ready);
    TestPlayground.signal(host, signal);
    Deadline.await("a host of " + build + " serves after SIG" + signal, () -> Files.exists(ready));
    assertThat(TestPlayground.commandLine(playground.handle("host-1").pid())).contains(build + "/");
  }

  private static void awaitProgress(Written device, Shell.Running work, Path progress)
      throws Exception {
    device.awaitProgress();
    long before = Files.size(progress);
    Deadline.await(
        "the files change", () -> Files.size(progress) > before + 3 || !work.process().isAlive());
  }
}
