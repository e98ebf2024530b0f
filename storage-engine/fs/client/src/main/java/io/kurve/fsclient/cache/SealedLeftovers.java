package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsprotocol.MountKeys;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Decrypts the uncommitted data of an encrypted file system into the folders that a plain one would
 * have left in {@code lost/}. The source is never changed.
 *
 * @param unwrap asks the MDS for the key
 * @param target gets one new folder for each file
 */
public record SealedLeftovers(Function<WrappedKey, DataKey> unwrap, Path target) {
  private static final Pattern EXTENT =
      Pattern.compile("^(\\d{1,18}) (\\d{1,9}) (\\d{1,9}) \\S+$", Pattern.MULTILINE);

  /**
   * The data of one file.
   *
   * @param damagedSlices the number of slices of which only a start was authentic
   */
  public record Decrypted(Path folder, long bytes, int damagedSlices) {}

  /** Where one mount's sealed slices are. */
  private record Source(Path slices, String mountId, DataKey pendingKey) {
    int decrypt(long number, Path to) throws IOException {
      Path from = slices.resolve(Long.toString(number));
      if (!Files.exists(from)) {
        return 0;
      }
      try (SealedPendingFile sealed =
              new SealedPendingFile(FileChannel.open(from), pendingKey, mountId, number);
          OutputStream out = new BufferedOutputStream(Files.newOutputStream(to))) {
        return sealed.copyIntactStart(out);
      }
    }
  }

  /**
   * @param folder that of one file, or that of a whole mount with its write log
   */
  public List<Decrypted> decrypt(Path folder) throws IOException {
    Optional<LostKey> key = LostKey.readFrom(folder);
    if (key.isPresent()) {
      Source source = new Source(folder, key.get().mountId(), pendingKey(key.get().wrapped()));
      String extents =
          new String(
              Files.readAllBytes(folder.resolve(MountFolder.EXTENTS)), StandardCharsets.UTF_8);
      return List.of(decrypt(source, folder.toRealPath().getFileName().toString(), extents));
    }
    return decryptMount(
        folder,
        WriteLog.settings(folder)
            .filter(settings -> settings.wrappedKey().isPresent())
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.INVALID_ARGUMENT,
                    folder + " holds no data of an encrypted file system",
                    "name a folder inside the cache's folder lost; those of other file systems are not encrypted")));
  }

  private List<Decrypted> decryptMount(Path folder, MountSettings settings) throws IOException {
    // Also refuses an id that would lead out of the target.
    MountFolder names = new MountFolder(target, settings.mountId());
    DataKey key = pendingKey(settings.wrappedKey().orElseThrow());
    Map<String, String> extents = new TreeMap<>();
    for (LoggedSlice slice :
        new MountState(WriteLog.read(folder, Optional.of(key)).entries()).slices()) {
      extents.merge(
          names.lostName(slice),
          MountFolder.extents(slice, settings.fileSystem(), "not known to be committed"),
          String::concat);
    }
    Source source = new Source(folder.resolve(MountFolder.SLICES), settings.mountId(), key);
    List<Decrypted> files = new ArrayList<>();
    for (Map.Entry<String, String> file : extents.entrySet()) {
      files.add(decrypt(source, file.getKey(), file.getValue()));
    }
    return files;
  }

  private Decrypted decrypt(Source source, String name, String extents) throws IOException {
    Path folder = unused(name);
    StringBuilder lines = new StringBuilder(extents);
    long bytes = 0;
    int damaged = 0;
    for (Map.Entry<Long, Integer> slice : lengths(extents).entrySet()) {
      int intact = source.decrypt(slice.getKey(), folder.resolve(slice.getKey().toString()));
      bytes += intact;
      if (intact < slice.getValue()) {
        damaged++;
        lines.append(
            "# slice %d is damaged, and has only its first %d bytes\n"
                .formatted(slice.getKey(), intact));
      }
    }
    Files.writeString(folder.resolve(MountFolder.EXTENTS), lines);
    return new Decrypted(folder, bytes, damaged);
  }

  /** A file can have a folder of its own, and further slices in its mount's folder. */
  private Path unused(String name) throws IOException {
    Path folder = target.resolve(name);
    for (int copy = 2; Files.exists(folder); copy++) {
      folder = target.resolve(name + "." + copy);
    }
    return Folders.create(folder);
  }

  private static Map<Long, Integer> lengths(String extents) {
    Map<Long, Integer> lengths = new TreeMap<>();
    EXTENT
        .matcher(extents)
        .results()
        .forEach(line ->
            lengths.merge(
                Long.parseLong(line.group(1)),
                Integer.parseInt(line.group(2)) + Integer.parseInt(line.group(3)),
                Math::max));
    return lengths;
  }

  private DataKey pendingKey(WrappedKey wrapped) {
    return MountKeys.pendingKey(unwrap.apply(wrapped));
  }
}
