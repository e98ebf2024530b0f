package io.kurve.linux.posix;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What is mounted, read from a mountinfo file:
 *
 * <pre>
 *   36 35 7:0 /root /mount\040point rw,noatime shared:1 - ext4 /dev/loop0 rw
 *         |         |                                     |    |
 *         device    point, blanks as \040                 type source
 * </pre>
 */
public record MountTable(List<Mount> mounts) {
  /** The type of the mount behind a block volume's loop device. */
  public static final String VOLUME_TYPE = "fuse.kurve";

  /** The type of a shared file system's mount. */
  public static final String SHARED_TYPE = "fuse.kurvefs";

  public static final Path OWN = Path.of("/proc/self/mountinfo");

  /**
   * @param device major and minor number with a colon between them
   * @param root what of the file system is mounted
   * @param shared whether what is mounted below it also appears below its peers
   * @param fileSystemOptions the same for all mounts of the file system
   */
  public record Mount(
      String device,
      String point,
      String type,
      String source,
      String root,
      boolean readOnly,
      boolean shared,
      List<String> fileSystemOptions) {}

  public MountTable {
    mounts = List.copyOf(mounts);
  }

  /** The mount table of this process's mount namespace. */
  public static MountTable own() throws IOException {
    return read(OWN);
  }

  /** Names in it are bytes, and anybody's: a pod can have one mounted that is no UTF-8. */
  static MountTable read(Path mountInfo) throws IOException {
    return parse(
        List.of(new String(Files.readAllBytes(mountInfo), StandardCharsets.UTF_8).split("\n", -1)));
  }

  public static MountTable parse(List<String> mountInfo) {
    List<Mount> mounts = new ArrayList<>();
    for (String line : mountInfo) {
      int separator = line.indexOf(" - ");
      if (separator < 0) {
        continue;
      }
      String[] mount = line.substring(0, separator).split(" ", -1);
      String[] source = line.substring(separator + " - ".length()).split(" ", -1);
      if (mount.length > 5 && source.length > 1) {
        mounts.add(
            new Mount(
                mount[2],
                unescape(mount[4]),
                source[0],
                unescape(source[1]),
                unescape(mount[3]),
                mount[5].startsWith("ro"),
                Stream.of(mount).skip(6).anyMatch(tag -> tag.startsWith("shared:")),
                source.length > 2 ? List.of(source[2].split(",", -1)) : List.of()));
      }
    }
    return new MountTable(mounts);
  }

  /**
   * The mount in which a file lies.
   *
   * @param real an absolute path without links
   */
  public Optional<Mount> holding(Path real) {
    return mounts.stream()
        .filter(mount -> mount.point().equals("/") || (real + "/").startsWith(mount.point() + "/"))
        .reduce((lower, upper) -> upper.point().length() >= lower.point().length() ? upper : lower);
  }

  private static String unescape(String text) {
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == '\\' && i + 3 < text.length()) {
        plain.append((char) Integer.parseInt(text.substring(i + 1, i + 4), 8));
        i += 3;
      } else {
        plain.append(text.charAt(i));
      }
    }
    return plain.toString();
  }
}
