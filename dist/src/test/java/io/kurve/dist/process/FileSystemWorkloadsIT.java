package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real programs on a shared file system that two hosts have mounted. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class FileSystemWorkloadsIT {
  private static final Duration LIMIT = Duration.ofMinutes(15);

  private TestPlayground playground;
  private Path one;
  private Path two;
  private Path local;

  @BeforeAll
  void mountTwice(@TempDir Path folder) throws Exception {
    playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "2GiB", "--hosts", "2");
    one = folder.resolve("one");
    two = folder.resolve("two");
    local = Files.createDirectory(folder.resolve("local"));
    playground.json("fs", "create", "files", "--size", "512MiB");
    playground.json("fs", "mount", "files", one.toString());
    playground.json("fs", "mount", "files", two.toString(), "--host", "host-2");
  }

  @AfterAll
  void unmountAndCheck() throws Exception {
    try (TestPlayground _ = playground) {
      playground.json("fs", "unmount", one.toString());
      playground.json("fs", "unmount", two.toString());
      playground.json("fs", "check", "files");
    }
  }

  @Test
  void gitClonesAndPacksOnOneHostWhatItVerifiesOnTheOther() throws Exception {
    script(
        """
        git init --quiet "$3/origin"; cp -r "$4/docs" "$3/origin"; git -C "$3/origin" add .
        commit() { git -C "$1" -c user.name=test -c user.email=test@example.com commit -qam change; }
        commit "$3/origin"
        git clone --quiet --no-hardlinks "$3/origin" "$1/clone"
        echo more >>"$1/clone/docs/README.md"; commit "$1/clone"; git -C "$1/clone" gc --quiet
        git -C "$2/clone" fsck --strict; [ -z "$(git -C "$2/clone" status --porcelain)" ]
        [ "$(git -C "$2/clone" rev-list --count HEAD)" = 2 ]
        """);
  }

  @Test
  void tarAndRsyncKeepContentsAndAttributes() throws Exception {
    script(
        """
        cp -a "$4/docs" "$3/tree"; cd "$3/tree"; ln README.md hard; ln -s README.md symbolic
        tar -cf ../tree.tar .; mkdir "$1/tar"; tar -xf ../tree.tar -C "$1/tar"
        tar --compare -f ../tree.tar -C "$2/tar"
        rsync -aHX ./ "$1/rsync"
        [ -z "$(rsync -aHX --checksum --delete --dry-run --itemize-changes ./ "$2/rsync")" ]
        """);
  }

  @Test
  void sqliteLosesNoTransactionOfTwoHosts() throws Exception {
    script(
        """
        sql() { sqlite3 -bail -cmd '.timeout 600000' "$1/database" "$2"; }
        sql "$1" 'create table rows(number integer primary key, data)'
        insert() {
          for _ in $(seq 30); do
            sql "$1" 'begin immediate; insert into rows select count(*), randomblob(3000) from rows; commit'
          done
        }
        insert "$1" & insert "$2"; wait $!
        [ "$(sql "$2" 'pragma integrity_check; select count(*), max(number) from rows')" = $'ok\\n60|59' ]
        """);
  }

  @Test
  void dbenchRunsClean() throws Exception {
    assertThat(script("mkdir \"$1/dbench\"; dbench -D \"$1/dbench\" -t 20 2; rm -r \"$1/dbench\""))
        .contains("Throughput")
        .doesNotContain("ERROR");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "access",
        "chmod",
        "chown",
        "copy-file",
        "dentry",
        "dir",
        "dirdeep",
        "dirmany",
        "fallocate",
        "fcntl",
        "filename",
        "flock",
        "fpunch",
        "hdd",
        "link",
        "lockf",
        "lockofd",
        "mknod",
        "open",
        "rename",
        "symlink",
        "touch",
        "utime",
        "xattr"
      })
  void stressNgRunsClean(String stressor) throws Exception {
    String output =
        script(
            """
            mkdir "$1/stress-%1$s"
            stress-ng --temp-path "$1/stress-%1$s" --verify --timeout 2 --%1$s 1 \\
              --copy-file-bytes 128M --fallocate-bytes 16M --hdd-bytes 16M 2>&1
            rm -r "$1/stress-%1$s"
            """
                .formatted(stressor));
    assertThat(output).contains(" successful run completed").doesNotContain(" fail:");
  }

  @Test
  void theBenchmarkRunsAndRemovesItsFiles() throws Exception {
    Path folder = Files.createDirectory(one.resolve("bench"));
    Shell.Result result =
        Shell.kurve("bench", "fs", folder.toString(), "--files", "100", "--size", "8MiB");
    assertThat(result.ok().out()).contains("names listed");
    assertThat(folder).isEmptyDirectory();
  }

  /** The two mounts are $1 and $2, a local directory is $3, and the checkout is $4. */
  private String script(String lines) throws Exception {
    return Shell.await(Shell.script(lines, one, two, local, Shell.ROOT), LIMIT).ok().out();
  }
}
