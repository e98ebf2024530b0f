package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file system of a {@link Release} with early replies. Two hosts hold leases and have unsynced
 * renames while the servers change their builds.
 */
final class MixedEarlyReplies {
  /** Each rename needs the one before. $1 is in a mount, and $2 gets a byte for each rename. */
  private static final String RENAMES =
      """
      cd "$1"; mkdir 0; i=0
      while [ ! -e "$2.stop" ]; do mv $i $((i + 1)); i=$((i + 1)); echo >>"$2"; done
      """;

  private static final List<Integer> HOSTS = List.of(1, 2);

  private final TestPlayground playground;
  private int round;

  MixedEarlyReplies(TestPlayground playground, Path old) throws Exception {
    this.playground = playground;
    playground.jsonOf(old, "fs", "create", "early", "--size", "64MiB", "--early-replies");
    for (int host : HOSTS) {
      playground.jsonOf(
          old, "fs", "mount", "early", mount(host).toString(), "--host", "host-" + host);
    }
    for (int host : HOSTS) {
      Files.createDirectories(leasedName(host, round));
    }
    awaitLeases();
  }

  /** No answered rename is lost in the change, and no lease from before it hides a later rename. */
  void during(MixedMounts.Change change) throws Exception {
    List<Shell.Running> writers = new ArrayList<>();
    for (int host : HOSTS) {
      Path folder = Files.createDirectory(mount(host).resolve(renamesOf(host)));
      writers.add(Shell.script(RENAMES, folder, Files.writeString(progress(host), "")));
    }
    try {
      awaitRenames(writers);
      change.apply();
      awaitRenames(writers);
    } finally {
      for (int host : HOSTS) {
        Files.createFile(Path.of(progress(host) + ".stop"));
      }
    }
    for (Shell.Running writer : writers) {
      Shell.await(writer).ok();
    }

    for (int host : HOSTS) {
      Path seen = mount(other(host)).resolve(renamesOf(host));
      assertThat(seen.toFile().list()).containsExactly(Long.toString(Files.size(progress(host))));
      assertLeaseIsRecalled(host);
    }
    playground.json("fs", "check", "early");
    round++;
    awaitLeases();
  }

  private void assertLeaseIsRecalled(int holder) throws Exception {
    Path before = leasedName(holder, round);
    Path after = leasedName(holder, round + 1);
    assertThat(before).exists();
    assertThat(after).doesNotExist();
    Path elsewhere = mount(other(holder)).resolve(mount(holder).relativize(before));
    Files.move(elsewhere, elsewhere.resolveSibling(after.getFileName()));
    assertThat(before).doesNotExist();
    assertThat(after).exists();
  }

  private void awaitLeases() throws Exception {
    for (int host : HOSTS) {
      LeaseFaultsIT.awaitCachedNames(playground, host, List.of(leasedName(host, round)));
    }
  }

  private void awaitRenames(List<Shell.Running> writers) throws Exception {
    for (int host : HOSTS) {
      long before = Files.size(progress(host));
      Deadline.await(
          "host-" + host + " renames",
          () ->
              Files.size(progress(host)) > before + 3
                  || !writers.stream().allMatch(writer -> writer.process().isAlive()));
    }
  }

  private Path leasedName(int holder, int number) {
    return mount(holder).resolve("leased-by-" + holder, Integer.toString(number));
  }

  private String renamesOf(int host) {
    return "renames-" + round + "-of-" + host;
  }

  private Path progress(int host) {
    return playground.directory().resolveSibling(renamesOf(host));
  }

  private Path mount(int host) {
    return playground.directory().resolveSibling("early-" + host);
  }

  private static int other(int host) {
    return 3 - host;
  }
}
