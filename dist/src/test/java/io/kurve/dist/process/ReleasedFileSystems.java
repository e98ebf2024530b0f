package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** File systems that a {@link Release} stores, and that this build must open. */
final class ReleasedFileSystems {
  private static final List<String> MOUNTED = List.of("on-volumes", "in-s3", "write-back");
  private static final String DELETED = "deleted";

  private final TestPlayground playground;
  private final Path old;
  private final Path folder;

  /** A local folder with what the folder {@code tree} of each file system must hold. */
  private final Path tree;

  ReleasedFileSystems(TestPlayground playground, Path old) {
    this.playground = playground;
    this.old = old;
    tree = playground.directory().resolveSibling("tree");
    folder = tree.resolveSibling("mounts");
  }

  void create(String bucket) throws Exception {
    script(
        """
        mkdir -p "$1/folder/empty" "$2"; cd "$1"
        head -c 9000000 /dev/urandom >large; ln large folder/linked; ln -s large symbolic; mkfifo pipe
        echo text >$'not\\xffutf8'; chmod 640 large; chown 12:34 large; truncate -s 9M sparse
        touch -d @1234567890.5 large
        """,
        tree,
        folder);
    Files.setAttribute(tree.resolve("large"), "user:colour", "blue".getBytes(UTF_8));
    create("on-volumes", "");
    create("in-s3", "--s3 " + bucket);
    create("write-back", "--cache-mode back --s3 " + bucket);
    create(DELETED, "");
    runOld("fs unmount " + folder.resolve(DELETED));
    runOld("fs delete " + DELETED + " --force --retention 1d");
  }

  private void create(String name, String options) throws Exception {
    runOld("fs create " + name + " --size 64MiB " + options);
    runOld("fs mount " + name + " " + folder.resolve(name));
    script("cp -a \"$1\" \"$2\"", tree, folder.resolve(name));
  }

  /** Only the metaserver's journal has these changes. The twelve slices cause a compaction. */
  void changeAfterTheCheckpoint() throws Exception {
    for (String name : MOUNTED) {
      script(
          """
          cd "$1"; for i in $(seq 12); do echo "$i" >>draft; done; mv draft lines
          echo 'old content' >overwritten; echo closed >appended
          """,
          folder.resolve(name));
    }
  }

  /** Kills all processes while answered writes exist only in the first host's write logs. */
  void crashWithPendingUploads() throws Exception {
    List<ProcessHandle> processes = playground.handles();
    List<OpenWriter> overwriters = new ArrayList<>();
    List<OpenWriter> appenders = new ArrayList<>();
    for (String name : MOUNTED) {
      overwriters.add(OpenWriter.atStart(folder.resolve(name).resolve("overwritten")));
      appenders.add(OpenWriter.appending(folder.resolve(name).resolve("appended")));
    }
    // A mount without reserved quota commits its first write at once, so each file gets two.
    for (int i = 0; i < MOUNTED.size(); i++) {
      overwriters.get(i).write("n");
      appenders.get(i).write("pen");
    }
    for (int i = 0; i < MOUNTED.size(); i++) {
      overwriters.get(i).write("ew");
      appenders.get(i).write("ding");
    }
    TestPlayground.kill9(processes);
    overwriters.forEach(OpenWriter::close);
    appenders.forEach(OpenWriter::close);
    try (Stream<Path> mounts = Files.list(playground.cache("host-1").resolve("mounts"))) {
      assertThat(mounts)
          .hasSameSizeAs(MOUNTED)
          .allSatisfy(mount -> assertThat(mount.resolve("write")).isNotEmptyDirectory());
    }
  }

  void assertCompleteAndUsable() throws Exception {
    for (String name : MOUNTED) {
      script(
          """
          cd "$1"; seq 12 | cmp - lines; [ ! -e draft ]
          [ "$(cat overwritten)" = 'new content' ]; [ "$(cat appended)" = $'closed\\npending' ]
          echo 13 >>"$2/lines"; mv "$2/lines" "$2/moved"; seq 13 | cmp - moved
          """,
          mountAndCompareTree(name),
          folder.resolve(name));
    }
    assertThat(playground.lostFiles("host-1")).isEmpty();
    assertThat(playground.json("fs", "info", "write-back").get("cache_mode").asText())
        .isEqualTo("back");
    playground.json("fs", "restore", DELETED);
    mountAndCompareTree(DELETED);
  }

  /** On the second host, whose cache is empty. */
  private Path mountAndCompareTree(String name) throws Exception {
    Path mount = folder.resolve(name + "-2");
    playground.json("fs", "mount", name, mount.toString(), "--host", "host-2");
    assertThat(
            script(
                "rsync -aHX --checksum --delete --dry-run --itemize-changes \"$1/\" \"$2/tree\"",
                tree,
                mount))
        .as("the differences in %s", name)
        .isEmpty();
    playground.json("fs", "check", name);
    return mount;
  }

  private void runOld(String command) throws Exception {
    playground.kurveOf(old, command.split(" ")).ok();
  }

  private static String script(String lines, Path... paths) throws Exception {
    return Shell.await(Shell.script(lines, paths)).ok().out();
  }
}
