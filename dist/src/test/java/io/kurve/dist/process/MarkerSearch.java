package io.kurve.dist.process;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Searches bytes and files for markers, and collects the hits as "MARKER in PLACE". */
final class MarkerSearch {
  private static final int BLOCK_BYTES = 1 << 20;

  /** More than a marker's length, so that a marker across two blocks is found. */
  private static final int OVERLAP_BYTES = 256;

  private final Map<String, String> markers = new TreeMap<>();
  private final Set<String> hits = new TreeSet<>();

  void add(String name, byte[] marker) {
    markers.put(name, text(marker));
  }

  Set<String> hits() {
    return hits;
  }

  void search(String place, byte[] content) {
    search(place, text(content));
  }

  /** Searches a file, or the names and contents of all files below a folder. */
  void search(String place, Path root) throws IOException {
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path file : tree.toList()) {
        search(place, file.toString());
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          searchFile(place, file);
        }
      }
    }
  }

  private void searchFile(String place, Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] zeros = new byte[BLOCK_BYTES];
      String tail = "";
      for (byte[] block = in.readNBytes(BLOCK_BYTES);
          block.length > 0;
          block = in.readNBytes(BLOCK_BYTES)) {
        String text = tail + text(block);
        // Most of a disk is zeros, of which only the start can end a marker.
        boolean isEmpty = Arrays.equals(block, zeros);
        search(place, isEmpty ? text.substring(0, tail.length() + OVERLAP_BYTES) : text);
        tail = text.substring(Math.max(0, text.length() - OVERLAP_BYTES));
      }
    }
  }

  private void search(String place, String text) {
    markers.forEach((name, marker) -> {
      if (text.contains(marker)) {
        hits.add(name + " in " + place);
      }
    });
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
