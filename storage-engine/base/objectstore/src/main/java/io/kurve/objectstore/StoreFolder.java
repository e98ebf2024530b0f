package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The folder that KURVE_OBJECT_STORES names, usually a mounted Secret. A store has these files:
 *
 * <pre>
 *   NAME.url                    the bucket and prefix
 *   NAME.AWS_ACCESS_KEY_ID      optional, as are the following
 *   NAME.AWS_SECRET_ACCESS_KEY
 *   NAME.AWS_SESSION_TOKEN
 *   NAME.ca.crt
 *   NAME.KURVE_S3_SSE
 *   NAME.KURVE_S3_SSE_KMS_KEY_ID
 * </pre>
 */
record StoreFolder(Path path) {
  static final String VARIABLE = "KURVE_OBJECT_STORES";
  private static final String URL = "url";
  private static final int MAX_READS = 5;

  /**
   * @param files the contents, by the part of the file's name after "NAME."
   */
  record Store(String name, Bucket bucket, Map<String, String> files) {
    @Override
    public String toString() {
      return name;
    }
  }

  /** The store with the bucket's endpoint and name, and the longest prefix that covers its own. */
  Optional<Store> find(Bucket bucket) {
    SortedMap<String, String> files = stableFiles();
    return files.keySet().stream()
        .filter(file -> file.endsWith("." + URL))
        .flatMap(file -> store(file, files).stream())
        .filter(store -> store.bucket().covers(bucket))
        .max(Comparator.comparingInt(store -> store.bucket().prefix().length()));
  }

  private static Optional<Store> store(String urlFile, Map<String, String> files) {
    String start = urlFile.substring(0, urlFile.length() - URL.length());
    Map<String, String> own = new HashMap<>();
    files.forEach((file, content) -> {
      if (file.startsWith(start)) {
        own.put(file.substring(start.length()), content);
      }
    });
    try {
      Bucket bucket = Bucket.parse(own.getOrDefault(URL, ""));
      return Optional.of(new Store(start.substring(0, start.length() - 1), bucket, own));
    } catch (KurveException malformed) {
      // No file system can have this URL, and the other stores must keep working.
      return Optional.empty();
    }
  }

  /** A single read during an update could pair the old endpoint with the new one's keys. */
  private SortedMap<String, String> stableFiles() {
    SortedMap<String, String> before = files();
    for (int reads = 1; reads < MAX_READS; reads++) {
      SortedMap<String, String> after = files();
      if (after.equals(before)) {
        return after;
      }
      before = after;
    }
    throw new KurveException(
        ErrorCode.UNAVAILABLE, "the files in " + path + " keep changing", "try again");
  }

  private SortedMap<String, String> files() {
    SortedMap<String, String> files = new TreeMap<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(path, Files::isRegularFile)) {
      for (Path file : entries) {
        files.put(
            file.getFileName().toString(),
            new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
      }
    } catch (NoSuchFileException absent) {
      // The folder is not there yet, or an update has removed a file, which the next read shows.
      return new TreeMap<>();
    } catch (IOException | DirectoryIteratorException unreadable) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "the object stores in " + path + " are unreadable: " + PlainWords.of(unreadable),
          "correct " + VARIABLE + " or the permissions of the folder",
          unreadable);
    }
    return files;
  }
}
