package io.kurve.fsclient.cache;

import io.kurve.core.metadata.HostReport.LostWrites;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts what {@link MountFolder#keepAsLost} has kept, while the user may be deleting it. */
public record LostFolder(Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(LostFolder.class);
  private static final int MAX_FILES = 10_000;
  private static final int MAX_HEADER_BYTES = 512;
  private static final Pattern HEADER = Pattern.compile("^# ([^\\s:]+): ");
  private static final Pattern SLICE = Pattern.compile("\\d+");
  private static final String UNKNOWN = "(unknown)";

  /** By the file system's name. */
  public Map<String, LostWrites> count() {
    Map<String, LostWrites> found = new TreeMap<>();
    for (Path folder : list(path).filter(Files::isDirectory).limit(MAX_FILES).toList()) {
      Path extents = folder.resolve(MountFolder.EXTENTS);
      List<Path> slices =
          Stream.concat(list(folder), list(folder.resolve(MountFolder.SLICES)))
              .filter(file -> SLICE.matcher(file.getFileName().toString()).matches())
              .toList();
      if (!slices.isEmpty()) {
        long bytes = slices.stream().mapToLong(slice -> slice.toFile().length()).sum();
        found.merge(fileSystem(extents), new LostWrites(1, bytes), LostWrites::plus);
      }
    }
    return found;
  }

  private static String fileSystem(Path extents) {
    try (InputStream in = Files.newInputStream(extents)) {
      String header = new String(in.readNBytes(MAX_HEADER_BYTES), StandardCharsets.UTF_8);
      return HEADER
          .matcher(header)
          .results()
          .findFirst()
          .map(name -> name.group(1))
          .orElse(UNKNOWN);
    } catch (IOException e) {
      LOG.debug("{} cannot be read", extents, e);
      return UNKNOWN;
    }
  }

  private static Stream<Path> list(Path folder) {
    try {
      return Folders.list(folder).stream();
    } catch (NoSuchFileException deletedByTheUser) {
      return Stream.empty();
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(folder, e).oneLine());
      return Stream.empty();
    }
  }
}
