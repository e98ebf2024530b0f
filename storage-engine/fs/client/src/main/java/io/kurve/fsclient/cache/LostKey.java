package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.WrappedKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What decrypts the slices of one folder in {@code lost/}, together with the master key. The file
 * has one line: the version, the mount's id and the wrapped key of the metadata volume.
 */
record LostKey(String mountId, WrappedKey wrapped) {
  private static final String FILE = "wrapped-key";
  private static final Pattern LINE = Pattern.compile("1 (\\S+) (\\S+)\n");
  private static final int MAX_BYTES = 8192;

  /** Replaces the file atomically, because earlier slices in the folder depend on it. */
  void writeTo(Path folder) throws IOException {
    Path next = folder.resolve(FILE + ".new");
    Files.writeString(next, "1 " + mountId + " " + wrapped.toText() + "\n");
    Folders.sync(next);
    Files.move(next, folder.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Empty if the folder has no such file. */
  static Optional<LostKey> readFrom(Path folder) throws IOException {
    Path file = folder.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    Matcher line =
        LINE.matcher(
            Files.size(file) > MAX_BYTES
                ? ""
                : Files.readString(file, StandardCharsets.ISO_8859_1));
    if (!line.matches()) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          file + " is damaged, or of a newer release",
          "copy the file from another folder of the same mount, or upgrade Kurve");
    }
    return Optional.of(new LostKey(line.group(1), WrappedKey.parseText(line.group(2))));
  }
}
