package io.kurve.backup;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Ancestry;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names the folder {@code CLUSTER/UUID/} of a bucket, which holds one file system's objects. */
public record FileSystemPrefix(ClusterId cluster, UUID uuid) {
  private static final String UUID_PATTERN = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
  private static final Pattern START =
      Pattern.compile("(%s)/(%s)/".formatted(UUID_PATTERN, UUID_PATTERN));

  static FileSystemPrefix of(Ancestry.Ancestor ancestor) {
    return new FileSystemPrefix(ancestor.cluster(), ancestor.uuid());
  }

  /** Takes one request for each folder, since it skips over the folder's objects. */
  static List<FileSystemPrefix> allIn(Repository bucket) {
    String top = bucket.at("").key("");
    List<FileSystemPrefix> found = new ArrayList<>();
    List<String> page = bucket.list(top, "", Repository.PAGE_KEYS);
    while (!page.isEmpty()) {
      page.stream()
          .map(key -> START.matcher(key.substring(top.length())))
          .filter(Matcher::lookingAt)
          .map(start ->
              new FileSystemPrefix(
                  new ClusterId(UUID.fromString(start.group(1))), UUID.fromString(start.group(2))))
          .distinct()
          .forEach(found::add);
      page =
          bucket.list(
              top, top + behind(page.getLast().substring(top.length())), Repository.PAGE_KEYS);
    }
    return found;
  }

  /** A key behind this key's folder, or second-level folder, and before the next file system. */
  private static String behind(String key) {
    int first = key.indexOf('/');
    boolean inCluster = first >= 0 && key.substring(0, first).matches(UUID_PATTERN);
    int end = inCluster ? key.indexOf('/', first + 1) : first;
    // '0' follows '/'.
    return end < 0 ? key : key.substring(0, end) + "0";
  }

  /** The folder of this name in the prefix; the prefix itself for an empty name. */
  Repository folder(Repository bucket, String name) {
    return bucket.at(cluster.value() + "/" + uuid + "/" + name);
  }
}
