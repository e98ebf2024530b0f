package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file system of a {@link Release} on two hosts, in use while the servers change their builds.
 */
final class MixedMounts {
  interface Change {
    void apply() throws Exception;
  }

  private final TestPlayground playground;
  private final Path one;
  private final Path two;
  private int rounds;

  MixedMounts(TestPlayground playground, Path old) throws Exception {
    this.playground = playground;
    one = playground.directory().resolveSibling("one");
    two = one.resolveSibling("two");
    playground.kurveOf(old, "fs", "create", "files", "--size", "128MiB").ok();
    mount();
  }

  /** Starts new sessions, which negotiate their features with the present metaserver. */
  void remount() throws Exception {
    playground.json("fs", "unmount", one.toString());
    playground.json("fs", "unmount", two.toString());
    mount();
  }

  private void mount() throws Exception {
    playground.json("fs", "mount", "files", one.toString());
    playground.json("fs", "mount", "files", two.toString(), "--host", "host-2");
  }

  /** Applies the change while both hosts have unsynced appends, and then uses both mounts. */
  void during(Change change) throws Exception {
    rounds++;
    Path first = Files.createDirectory(one.resolve("round-" + rounds));
    Path second = two.resolve(first.getFileName());
    try (OpenWriter a = OpenWriter.appending(Files.writeString(first.resolve("a"), "closed "));
        OpenWriter b = OpenWriter.appending(Files.writeString(second.resolve("b"), "closed "))) {
      a.write("before ");
      b.write("before ");
      change.apply();
      a.write("after");
      b.write("after");
      a.syncAndClose().ok();
      b.syncAndClose().ok();
    }
    assertThat(second.resolve("a")).hasContent("closed before after");
    assertThat(first.resolve("b")).hasContent("closed before after");
    share(first, second);
    playground.json("fs", "check", "files");
  }

  /** Uses only what every release guarantees: an open or a lock sees the earlier closes. */
  private static void share(Path first, Path second) throws Exception {
    String script =
        """
        head -c 4194000 /dev/zero >"$1/large"; seq 1000 >>"$2/large"; seq 5 >>"$1/large"
        { head -c 4194000 /dev/zero; seq 1000; seq 5; } | cmp - "$2/large"
        mv "$2/large" "$2/moved"; truncate -s 10 "$1/moved"; [ "$(cat "$2/moved" | wc -c)" = 10 ]
        : >"$1/log"
        count() {
          exec 3>>"$1"
          for _ in $(seq 5); do flock 3; echo $(($(wc -l <"$1") + 1)) >&3; flock -u 3; done
        }
        count "$1/log" & count "$2/log"; wait $!
        seq 10 | cmp - "$1/log"; seq 10 | cmp - "$2/log"
        """;
    Shell.await(Shell.script(script, first, second)).ok();
  }
}
