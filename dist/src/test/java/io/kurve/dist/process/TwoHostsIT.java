package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two hosts change the same files and names, and neither loses or misses the other's changes. */
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.SECURED_ORDER)
final class TwoHostsIT {
  /** Longer than the 60 s after which a session's pending data is late. */
  private static final Duration PAUSE = Duration.ofSeconds(80);

  private TestPlayground playground;
  private Path firstMount;
  private Path secondMount;

  // Each test's own folder, on host-1 and on host-2.
  private Path a;
  private Path b;

  @BeforeAll
  void mountTwice(TestPlayground shared, @TempDir Path folder) throws Exception {
    playground = shared;
    firstMount = folder.resolve("one");
    secondMount = folder.resolve("two");
    playground.json("fs", "create", "turns", "--size", "384MiB");
    playground.json("fs", "mount", "turns", firstMount.toString());
    playground.json("fs", "mount", "turns", secondMount.toString(), "--host", "host-2");
  }

  @BeforeEach
  void createFolder() throws Exception {
    a = Files.createTempDirectory(firstMount, "test");
    b = secondMount.resolve(a.getFileName());
  }

  @AfterAll
  void check() throws Exception {
    try {
      playground.json("fs", "check", "turns");
    } finally {
      playground.json("fs", "unmount", firstMount.toString(), "--force");
      playground.json("fs", "unmount", secondMount.toString(), "--force");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void f22TurnsUnderALockMatchALocalFileSystem(long seed, @TempDir Path local) throws Exception {
    LockTurns.run(seed, 50, a, b, local);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("seeds")
  void f22ManyTurnsUnderALockMatchALocalFileSystem(long seed, @TempDir Path local)
      throws Exception {
    LockTurns.run(seed, 300, a, b, local);
    script("rm -r \"$A\"");
  }

  static LongStream seeds() {
    long first = Long.getLong("kurve.turns.seed", 0);
    return LongStream.range(first, first + Long.getLong("kurve.turns.seeds", 12));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo new >f",
        "echo new >>f",
        "echo new 1<>f",
        "set -o noclobber; echo new >f",
        "truncate -s 0 f; echo new >>f",
        "touch f; chmod 600 f; echo new >f",
        "! chmod 600 f || exit 1; echo new >f",
        "! ln f linked || exit 1; echo new >f",
        "rm -f f; echo new >f",
        "echo new >draft; mv -n draft f"
      })
  void aChangeDoesNotReachAFileThatTheOtherHostHasRenamed(String change) throws Exception {
    script(
        """
        cd "$B"; echo old >f; chmod 644 f; touch -d @1000 f
        mv "$A/f" "$A/saved"
        %s
        [ "$(cat "$A/saved" "$A/f")" = $'old\\nnew' ]
        [ "$(stat -c '%%a %%h %%Y' "$A/saved")" = '644 1 1000' ]
        """
            .formatted(change));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo new >f",
        "echo new >g",
        "rm f",
        "mv f g",
        "mkdir g",
        "ln -s f g",
        "chmod 600 f"
      })
  void aChangeDoesNotReachAFolderThatTheOtherHostHasReplaced(String change) throws Exception {
    script(
        """
        describe() { (cd "$1"; stat -c '%%n %%a' -- *; cat f 2>&1 || true); }
        cd "$A"; mkdir -p {current,next}/deep; echo old | tee {current,next}/deep/f
        before=$(describe "$B/current/deep")
        mv current saved; mv next current
        cd "$B"; %s
        [ "$(describe "$A/saved/deep")" = "$before" ]
        [ "$(flock "$A/lock" true; describe "$A/current/deep")" != "$before" ]
        """
            .formatted(change.replaceAll("\\b[fg]\\b", "current/deep/$0")));
  }

  @Test
  void aWriteFollowsALinkThatTheOtherHostHasReplaced() throws Exception {
    script(
        """
        cd "$A"; mkdir first second; ln -s first current; echo old >"$B/current/f"
        ln -sfn second current; echo new >"$B/current/f"
        [ "$(cat first/f second/f)" = $'old\\nnew' ]
        """);
  }

  @Test
  void aWriteDoesNotReachAnOpenFileThatTheOtherHostHasRemoved() throws Exception {
    script(
        """
        echo old >"$A/g"; exec 3<"$B/g"; rm "$A/g"; echo new >"$B/g"; sync "$B/g"
        [ "$(cat "$A/g")" = new ]; [ "$(cat <&3)" = old ]
        """);
  }

  @Test
  void f22ALockShowsARewriteThatKeptTheSizeAndTheMtime() throws Exception {
    Path file = Files.writeString(a.resolve("f"), "old");
    FileTime mtime = Files.getLastModifiedTime(file);
    try (FileChannel writer = FileChannel.open(file, WRITE);
        FileChannel reader = FileChannel.open(b.resolve("f"), READ, WRITE)) {
      for (String content : List.of("one", "two", "six")) {
        try (FileLock _ = writer.lock()) {
          writer.write(US_ASCII.encode(content), 0);
          Files.setLastModifiedTime(file, mtime);
        }
        try (FileLock _ = reader.lock()) {
          ByteBuffer read = ByteBuffer.allocate(content.length());
          reader.read(read, 0);
          assertThat(US_ASCII.decode(read.flip()).toString()).isEqualTo(content);
        }
      }
    }
  }

  @Test
  void hostsTakeTurnsToMoveAFolder() throws Exception {
    assertThat(
            script(
                """
                mkdir -p "$A"/{new/job/part,running,done}
                move() { perl -e 'rename $ARGV[0], $ARGV[1] or die $!' "$@"; } # mv would stat first
                move "$B/new/job" "$B/running/job"
                move "$A/running/job" "$A/done/job"
                cd "$A/done/job/part"; move "$A/done/job" "$A/new/job"; ls "$A/new/job"; env pwd -P
                """))
        .startsWith("part\n")
        .endsWith("/new/job/part\n");
  }

  @Test
  void aReaderFollowsAGrowingLogOnBothHosts() throws Exception {
    assertThat(
            script(
                """
                exec 3>>"$A/log"
                stdbuf -oL seq 5000 >&3 & writer=$!
                follow() { until cat; ! kill -0 $writer 2>/dev/null; do :; done; sync "$A/log"; flock -s 0; cat; }
                for mount in "$A" "$B"; do follow <"$mount/log" | cmp - <(seq 5000) && echo same & done
                wait
                """))
        .isEqualTo("same\nsame\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {">", ">>"})
  void readersThatOpenedBeforeTheAppenderSeeNoPadding(String firstWrite) throws Exception {
    String follow = Path.of("src/test/guest/follow-log").toAbsolutePath().toString();
    script("echo 0 " + firstWrite + "\"$A/log\"");
    Shell.run(follow, a.resolve("log").toString(), "400").ok();
  }

  @Test
  void concurrentAppendsBesideCachedReadersStayInOnePiece() throws Exception {
    List<Path> paths = List.of(Files.createFile(a.resolve("log")), b.resolve("log"));
    try (FileChannel _ = FileChannel.open(paths.getFirst(), READ, WRITE);
        FileChannel _ = FileChannel.open(paths.getLast(), READ, WRITE)) {
      ConcurrentAppends.appendAndVerify(paths, 100, _ -> {});
    }
  }

  @Test
  void appendsThroughOpenDescriptorsNeedNoLock() throws Exception {
    script(
        """
        exec 3>>"$A/log" 4>>"$B/log" 5<"$B/log"
        for i in 1 3 5; do echo "$i" >&3; echo $((i + 1)) >&4; done
        seq 6 | cmp - <(cat <&5); seq 6 | cmp - "$A/log"; seq 6 | cmp - "$B/log"
        """);
  }

  @Test
  void f31ConcurrentAppendsStayInOnePieceAcrossBlocks() throws Exception {
    ConcurrentAppends.appendAndVerify(List.of(a.resolve("log"), b.resolve("log")), 100, _ -> {});

    assertThat(Files.size(a.resolve("log"))).isGreaterThan(8 << 20);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"host-1", "host-2"})
  void f31ConcurrentAppendsAreKeptOnceWhenAHostIsKilled(String victim) throws Exception {
    ProcessHandle host = playground.handle(victim);

    ConcurrentAppends.appendAndVerify(
        List.of(a.resolve("log"), b.resolve("log"), a.resolve("log"), b.resolve("log")),
        150,
        record -> {
          if (record == 60) {
            assertThat(host.destroyForcibly()).isTrue();
          }
        });
  }

  @Tag("long")
  @Test
  void f31AnAppendThatWasPendingAtARebootIsKeptOnce() throws Exception {
    List<ProcessHandle> node = List.of(playground.handle("keeper-1"), playground.handle("host-1"));
    try (OpenWriter writer =
        OpenWriter.appending(Files.writeString(a.resolve("log"), "closed\n"))) {
      writer.write("pending\n");
      TestPlayground.kill9(node);
    }
    script("echo meanwhile >>\"$B/log\"");

    playground.upAgain();

    assertThat(Files.readAllLines(b.resolve("log")))
        .containsExactlyInAnyOrder("closed", "meanwhile", "pending");
  }

  @Tag("long")
  @Test
  void f32APausedHostsLateDataNeverOverwritesNewerData() throws Exception {
    ProcessHandle host = playground.handle("host-1");
    try (OpenWriter contested = OpenWriter.atStart(a.resolve("contested"));
        OpenWriter alone = OpenWriter.atStart(a.resolve("alone"));
        OpenWriter appender = OpenWriter.appending(a.resolve("log"))) {
      // The first write reserves quota, so that the others stay pending.
      alone.write("only ");
      alone.write("writer");
      appender.write("paused\n");
      contested.write("OLD");
      TestPlayground.signal(host, "STOP");
      try {
        long begin = System.nanoTime();
        Deadline.await("the pause is over", () -> Deadline.since(begin).compareTo(PAUSE) > 0);
        script("cd \"$B\"; echo newer >contested; echo meanwhile >>log; sync contested log");
      } finally {
        TestPlayground.signal(host, "CONT");
      }

      assertThat(contested.syncAndClose().err()).contains("fsync failed");
      alone.syncAndClose().ok();
      appender.syncAndClose().ok();
    }
    for (Path folder : List.of(a, b)) {
      assertThat(folder.resolve("contested")).hasContent("newer");
      assertThat(folder.resolve("alone")).hasContent("only writer");
      assertThat(folder.resolve("log")).hasContent("meanwhile\npaused");
    }
    assertThat(playground.lostFiles("host-1"))
        .anySatisfy(file -> assertThat(file).hasContent("OLD"));
  }

  @Test
  void aReadUpdatesTheAccessTimeByTheRuleOfRelatime() throws Exception {
    script(
        """
        cd "$A"; echo text | tee stale unread recent modified; touch -d '50 days ago' -- *
        touch -a -d '40 days ago' stale unread; touch -a -d '2 hours ago' modified
        touch -m -d '1 hour ago' modified
        touch -a -d '2 hours' recent # later than its ctime, which is now
        cd "$B"; cat recent modified stale
        """);

    Deadline.await(
        "the other host sees the reads",
        () -> script("cd \"$A\"; find modified stale -amin +30").isEmpty());
    assertThat(
            script(
                "cd \"$A\"; find unread -amin -30; find recent ! -newerat '1 hour'; find * -mmin -30"))
        .isEmpty();
  }

  /** The test's folder is $A on the first host and $B on the second. */
  private String script(String lines) throws Exception {
    return Shell.await(Shell.script("A=$1 B=$2\n" + lines, a, b)).ok().out();
  }
}
