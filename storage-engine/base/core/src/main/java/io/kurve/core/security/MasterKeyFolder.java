package io.kurve.core.security;

import io.kurve.core.disk.OwnersFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A folder of master keys. Nothing is cached, and no file is ever replaced or deleted.
 *
 * <pre>
 *   NAME.1, NAME.2, ...   the versions of a key, 64 hexadecimal digits each
 *   NAME.vault            the settings of a key in Vault's transit engine
 * </pre>
 *
 * Other files are ignored.
 */
public record MasterKeyFolder(Path path) {
  private static final int KEY_BYTES = 32;
  private static final int MAX_FILE_BYTES = 1024;
  private static final String VAULT = "vault";
  private static final Pattern FILE_NAME = Pattern.compile("([^.]+)\\.([1-9][0-9]{0,8}|vault)");
  private static final Pattern KEY_TEXT = Pattern.compile("\\p{XDigit}{64}");

  /** What the folder has of one key. */
  public record Entry(NavigableSet<Integer> versions, boolean inVault) {
    private static final Entry ABSENT = new Entry(Collections.emptyNavigableSet(), false);

    private Entry with(String suffix) {
      if (suffix.equals(VAULT)) {
        return new Entry(versions, true);
      }
      NavigableSet<Integer> more = new TreeSet<>(versions);
      more.add(Integer.parseInt(suffix));
      return new Entry(Collections.unmodifiableNavigableSet(more), inVault);
    }
  }

  /** A folder that does not exist has no keys. */
  public NavigableMap<MasterKeyName, Entry> list() throws IOException {
    List<Path> files;
    try (Stream<Path> found = Files.list(path)) {
      files = found.toList();
    } catch (NoSuchFileException absent) {
      files = List.of();
    }
    NavigableMap<MasterKeyName, Entry> entries = new TreeMap<>();
    for (Path file : files) {
      Matcher parts = FILE_NAME.matcher(String.valueOf(file.getFileName()));
      if (parts.matches() && MasterKeyName.isValid(parts.group(1))) {
        MasterKeyName name = new MasterKeyName(parts.group(1));
        entries.put(name, entries.getOrDefault(name, Entry.ABSENT).with(parts.group(2)));
      }
    }
    return entries;
  }

  public Entry entry(MasterKeyName name) throws IOException {
    return list().getOrDefault(name, Entry.ABSENT);
  }

  public Path file(MasterKeyName name, int version) {
    return path.resolve(name + "." + version);
  }

  public Path vaultFile(MasterKeyName name) {
    return path.resolve(name + "." + VAULT);
  }

  /**
   * @throws KurveException KEY_UNAVAILABLE if the file holds no key
   */
  public byte[] read(MasterKeyName name, int version) throws IOException {
    Path file = file(name, version);
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.US_ASCII).strip();
    }
    if (!KEY_TEXT.matcher(text).matches()) {
      throw new KurveException(
          ErrorCode.KEY_UNAVAILABLE,
          file + " does not hold 64 hexadecimal digits",
          "restore the file from your copy of the master key");
    }
    return HexFormat.of().parseHex(text);
  }

  /**
   * Draws version 1 of a key, and creates the folder if it is missing.
   *
   * @throws KurveException ALREADY_EXISTS
   */
  public void create(MasterKeyName name) throws IOException {
    if (list().containsKey(name)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "master key " + name + " exists already in " + path,
          "choose another name, or add a version with `kurve master-key rotate`");
    }
    Path _ =
        Files.createDirectories(
            path,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    write(name, 1);
    sync(path.resolve(".."));
  }

  /**
   * Draws the next version of a key, and returns its number.
   *
   * @throws KurveException NOT_FOUND, or INVALID_ARGUMENT for a key in Vault
   */
  public int rotate(MasterKeyName name) throws IOException {
    Entry entry = entry(name);
    if (entry.inVault()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "master key " + name + " is in Vault",
          "rotate the transit key in Vault; the MDS then rewraps the data keys");
    }
    if (entry.versions().isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "master key " + name + " does not exist in " + path,
          "correct the name or the folder, or create the key with `kurve master-key create`");
    }
    int version = entry.versions().last() + 1;
    write(name, version);
    return version;
  }

  /** The MDS uses a version as soon as it appears, so the content must be durable by then. */
  private void write(MasterKeyName name, int version) throws IOException {
    byte[] key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    ByteBuffer text = StandardCharsets.US_ASCII.encode(HexFormat.of().formatHex(key) + "\n");
    Path draft = path.resolve(".new-" + UUID.randomUUID());
    try {
      try (FileChannel out =
          OwnersFile.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        while (text.hasRemaining()) {
          out.write(text);
        }
        out.force(true);
      }
      // Unlike a rename, a link fails if a concurrent command has taken the version.
      Path _ = Files.createLink(file(name, version), draft);
    } finally {
      Files.deleteIfExists(draft);
    }
    sync(path);
  }

  private static void sync(Path folder) throws IOException {
    try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
