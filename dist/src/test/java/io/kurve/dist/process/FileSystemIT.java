package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** One shared file system from its creation to its deletion, mounted on two hosts. */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.SECURED_ORDER)
final class FileSystemIT {
  private TestPlayground playground;
  private Path one;
  private Path two;

  @BeforeAll
  void mountTwice(TestPlayground shared, @TempDir Path folder) throws Exception {
    playground = shared;
    one = folder.resolve("one");
    two = folder.resolve("two");
    playground.json("fs", "create", "files", "--size", "64MiB");
    playground.json("fs", "mount", "files", one.toString());
    playground.json("fs", "mount", "files", two.toString(), "--host", "host-2");
  }

  @AfterAll
  void checkUnmountAndDelete() throws Exception {
    playground.json("fs", "unmount", one.toString());
    playground.json("fs", "unmount", two.toString());
    assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain("kurve:files@");
    playground.json("fs", "check", "files");
    playground.json("fs", "delete", "files", "--retention", "0");
  }

  @Test
  void ordinaryWorkOnOneHostIsSeenOnTheOther() throws Exception {
    script(
        """
        mkdir -p "$1/work/empty"; cd "$1/work"
        head -c 9000000 /dev/urandom >large; ln large linked; ln -s large symbolic; mkfifo pipe
        echo text >$'not\\xffutf8'; chmod 640 linked; chown 12:34 linked; truncate -s 1T sparse
        touch -d @1234567890.5 large; echo new >draft; mv draft final; rmdir empty
        cd "$2/work"
        cmp "$1/work/large" symbolic
        [ "$(stat -c '%a %u:%g %h %s %.1Y' linked)" = '640 12:34 2 9000000 1234567890.5' ]
        [ "$(cat not*utf8 final)" = $'text\\nnew' ]; [ -p pipe ]; [ "$(stat -c %b sparse)" = 0 ]
        [ "$(ls -A | wc -l)" = 7 ]
        """);
    assertThat(playground.json("fs", "warmup", two + "/work").get("bytes").asLong())
        .isGreaterThanOrEqualTo(9_000_000);
    script("rm -r \"$2/work\"");
  }

  @Test
  void f12OpenSeesWhatTheOtherHostHasClosed() throws Exception {
    script(
        """
        for i in $(seq 10); do
          seq "$i" >"$1/turns"; [ "$(cat "$2/turns")" = "$(seq "$i")" ]
          echo more >>"$2/turns"; [ "$(tail -n 1 "$1/turns")" = more ]
          echo "$i" >"$2/next"; mv "$2/next" "$2/turns"; [ "$(cat "$1/turns")" = "$i" ]
        done
        """);
  }

  @Test
  void f12ALockExcludesTheOtherHostAndItsWaitCanBeInterrupted() throws Exception {
    script(
        """
        echo 0 >"$1/counter"
        exec 3<"$1/counter"; flock 3
        ! flock -n "$2/counter" true || exit 1
        ! flock -w 0.2 "$2/counter" true || exit 1
        flock -u 3
        count() { for _ in $(seq 10); do flock "$1" sh -c 'n=$(cat "$0"); echo $((n + 1)) >"$0"' "$1"; done; }
        count "$1/counter" & count "$2/counter"; wait $!
        [ "$(cat "$1/counter")" = 20 ]
        """);
  }

  @Test
  void aFileSystemIsResizedEvictedDeletedAndRestoredWithItsFiles() throws Exception {
    Path other = one.resolveSibling("other");
    playground.json("fs", "create", "other", "--size", "16MiB");
    playground.json("fs", "resize", "other", "--size", "32MiB");
    assertThat(playground.json("fs", "info", "other").get("size_bytes").asLong())
        .isEqualTo(32 << 20);
    playground.json("fs", "mount", "other", other.toString());
    Files.writeString(other.resolve("kept"), "content");

    assertThat(
            playground
                .json("fs", "evict", "other", "--host", hostOf("other"))
                .get("fenced")
                .asInt())
        .isOne();
    assertThatThrownBy(() -> Files.createFile(other.resolve("late")))
        .hasMessageContaining("Input/output error");
    playground.json("fs", "unmount", other.toString(), "--force");
    assertThat(playground.json("fs", "evict", "other", "--session", "1").get("fenced").asInt())
        .isZero();

    assertThat(playground.kurve("fs", "delete", "other", "--force", "--retention", "1h").ok().out())
        .contains("can be restored within");
    assertThat(playground.kurve("fs", "list").ok().out())
        .containsPattern("other .* deleted, .* left");
    playground.json("fs", "restore", "other", "--as", "renamed");
    playground.json("fs", "delete", "renamed", "--force", "--retention", "1h");
    playground.json("fs", "restore", "renamed", "--as", "other");
    playground.json("fs", "mount", "other", other.toString());
    assertThat(other.resolve("kept")).hasContent("content");
    assertThat(other.resolve("late")).doesNotExist();

    playground.json("fs", "unmount", other.toString());
    playground.json("fs", "delete", "other", "--force", "--retention", "1h");
    assertThat(playground.kurve("fs", "purge", "other").ok().out()).contains("cannot be restored");
    assertThat(playground.kurve("fs", "restore", "other").exit()).isNotZero();
  }

  /** The MDS learns of a mount with the metaserver's next heartbeat. */
  private String hostOf(String fileSystem) throws Exception {
    Deadline.await(
        "the mount is listed",
        () -> !playground.json("fs", "info", fileSystem).get("sessions").isEmpty());
    return playground.json("fs", "info", fileSystem).at("/sessions/0/host").asText();
  }

  @Test
  void aMountInUseIsNotUnmounted() throws Exception {
    try (var _ = Files.newOutputStream(one.resolve("open"))) {
      Shell.Result refused = playground.kurve("fs", "unmount", one.toString());
      assertThat(refused.exit()).isEqualTo(5);
      assertThat(refused.err()).contains(one + " is in use");
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void f10AppendsSurviveKillsOfTheVolumeHostAndTheMetaserver() throws Exception {
    ProcessHandle host = playground.handle("host-1");
    ProcessHandle metaserver = playground.handle("metaserver-1");
    Path stop = one.resolveSibling("stop");
    Path progress = Files.writeString(one.resolveSibling("progress"), "");
    Shell.Running writer =
        start(
            """
            exec 3>>"$1/appended"; i=0
            while [ ! -e "$1/../stop" ]; do
              i=$((i + 1)); echo "$i" >&3; mkdir "$1/step"; rmdir "$1/step"; echo >>"$1/../progress"
            done
            """);
    awaitProgress(writer, progress);
    TestPlayground.kill9(host);
    awaitProgress(writer, progress);
    TestPlayground.kill9(metaserver);
    playground.upAgain();
    awaitProgress(writer, progress);
    Files.createFile(stop);
    Shell.await(writer).ok();
    List<String> expected =
        IntStream.rangeClosed(1, (int) Files.size(progress)).mapToObj(Integer::toString).toList();
    assertThat(Files.readAllLines(two.resolve("appended"))).isEqualTo(expected);
  }

  private static void awaitProgress(Shell.Running writer, Path progress) throws Exception {
    long before = Files.size(progress);
    Deadline.await(
        "the writer continues",
        () -> Files.size(progress) > before + 20 || !writer.process().isAlive());
  }

  private void script(String lines) throws Exception {
    Shell.await(start(lines)).ok();
  }

  /** The two mounts are $1 and $2. */
  private Shell.Running start(String lines) throws Exception {
    return Shell.script(lines, one, two);
  }
}
