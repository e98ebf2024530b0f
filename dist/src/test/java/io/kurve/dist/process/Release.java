package io.kurve.dist.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A released commit, as listed in {@code src/test/resources/releases.txt}. */
record Release(String commit) {
  /** The first build compiles everything and may have to download its libraries. */
  private static final Duration BUILD_HANG = Duration.ofMinutes(40);

  /** Has format 1, and neither snapshots, backups, pools nor file systems. */
  static final Release FIRST = new Release("d82261be0ffaa241b165dbe32dd46d6fa2f513fe");

  static List<Release> afterTheFirst() throws IOException {
    return all().stream().filter(release -> !release.equals(FIRST)).toList();
  }

  static List<Release> all() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/releases.txt")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Release::new)
        .toList();
  }

  /** The root of this commit's built source tree. */
  Path build() throws IOException, InterruptedException {
    Shell.Running build = Shell.start(Shell.ROOT.resolve("build/release").toString(), commit);
    return Path.of(Shell.await(build, BUILD_HANG).ok().out().strip());
  }
}
