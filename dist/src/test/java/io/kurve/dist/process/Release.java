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

  /**
   * Version 0.1.0. Has cluster format 1, and neither snapshots, backups, pools nor file systems.
   */
  static final String FIRST = "d82261be0ffaa241b165dbe32dd46d6fa2f513fe";

  /** Also version 0.1.0. Has cluster format 2, file system format 1 and backup format 1. */
  static final String SECOND = "3f93b512aa4e1d2e93d878bb71fd1ef7bbf14cde";

  /** Version 0.5.0. Has cluster format 3, file system and backup format 2, TLS and encryption. */
  static final String THIRD = "205595309a2948b19d4bf3856c523510b3f26239";

  /** Version 0.6.0. Has cluster format 4, file system format 3, standbys and backup folders. */
  static final String FOURTH = "48e65f1ff08c75ada4dd4ee90cd0accae1e88ad6";

  /**
   * All releases, or the one whose commit starts with the system property {@code kurve.release}.
   */
  static List<Release> chosen() throws IOException {
    String prefix = System.getProperty("kurve.release", "");
    return prefix.isEmpty() ? all() : List.of(withPrefix(prefix));
  }

  static Release withPrefix(String prefix) throws IOException {
    List<String> commits = all().stream().map(Release::commit).toList();
    List<String> matches = commits.stream().filter(commit -> commit.startsWith(prefix)).toList();
    if (matches.size() != 1) {
      throw new IllegalArgumentException(
          "'%s' matches %d releases — use the start of one of %s"
              .formatted(prefix, matches.size(), commits));
    }
    return new Release(matches.getFirst());
  }

  /** Ignores {@code kurve.release}. */
  static List<Release> afterTheFirst() throws IOException {
    return all().stream().skip(1).toList();
  }

  private static List<Release> all() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/releases.txt")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Release::new)
        .toList();
  }

  boolean isBefore(String otherCommit) throws IOException {
    return all().indexOf(this) < all().indexOf(withPrefix(otherCommit));
  }

  /** The root of this commit's built source tree. */
  Path build() throws IOException, InterruptedException {
    Shell.Running build = Shell.start(Shell.ROOT.resolve("build/release").toString(), commit);
    return Path.of(Shell.await(build, BUILD_HANG).ok().out().strip());
  }
}
