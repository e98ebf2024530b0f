package io.kurve.operator.cluster;

import io.kurve.core.object.Bucket;
import io.kurve.operator.api.ObjectStoreSpec;
import io.kurve.operator.kubernetes.Owned;
import java.net.URL;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One object store as the servers read it: the files {@code NAME.url} and {@code NAME.KEY}.
 *
 * @param secrets keys, certificates and encryption settings, by KEY
 */
record StoreCopy(String name, Bucket bucket, Map<String, String> secrets) {
  private static final String URL = ".url";

  static List<StoreCopy> fromFiles(Map<String, String> files) {
    return files.entrySet().stream()
        .filter(file -> file.getKey().endsWith(URL))
        .map(file -> {
          String name = file.getKey().substring(0, file.getKey().length() - URL.length());
          Map<String, String> secrets = new TreeMap<>();
          files.forEach((other, text) -> {
            if (other.startsWith(name + ".") && !other.equals(file.getKey())) {
              secrets.put(other.substring(name.length() + 1), text);
            }
          });
          return new StoreCopy(name, Bucket.parse(file.getValue()), secrets);
        })
        .toList();
  }

  static Map<String, String> toFiles(List<StoreCopy> stores) {
    Map<String, String> files = new TreeMap<>();
    for (StoreCopy store : stores) {
      files.put(store.name + URL, store.bucket.url());
      store.secrets.forEach((key, text) -> files.put(store.name + "." + key, text));
    }
    return files;
  }

  /** The servers can't tell two such stores apart. */
  boolean isAt(Bucket other) {
    return bucket.covers(other) && other.covers(bucket);
  }

  /** Under a name that no store of the spec can have. */
  StoreCopy removed() {
    return new StoreCopy(ObjectStoreSpec.REMOVED + Owned.digest(bucket.url()), bucket, secrets);
  }

  /** Without what is secret. */
  @Override
  public String toString() {
    return name + " " + bucket.url();
  }
}
