package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.core.time.RandomSource;
import io.kurve.crypto.Gcm;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.v1.LogEntry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mount's write log: two files that take turns. Each begins with a snapshot of the state. When
 * the current file is full, a new snapshot goes to the other.
 *
 * <pre>
 * header  magic 4 | version 4 | generation 8 | salt 8 | snapshot entries 4 | CRC32C 4
 * entry   length 4 | CRC32C of salt and content 4 | content (a LogEntry)
 * </pre>
 *
 * The file with the highest generation and a complete snapshot counts, up to its first invalid
 * entry. The salt invalidates what earlier generations left behind. The files are preallocated and
 * mapped, so an entry costs no system call, needs no free space and survives a killed process.
 *
 * <p>An encrypted file system has version 2. Its first entry has the mount's settings in the clear,
 * and the content of all others is sealed. The checksums cover the sealed bytes, so a wrong key is
 * an error and never looks like the log's end (S13).
 *
 * <p>Not thread-safe, except for {@link #sync}.
 */
public final class WriteLog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WriteLog.class);
  private static final int MAGIC = 0x4b46574c; // KFWL
  private static final int PLAIN_VERSION = 1;
  private static final int SEALED_VERSION = 2;
  private static final int HEADER_BYTES = 32;
  private static final int ENTRY_HEADER_BYTES = 8;
  private static final int GROWTH_BYTES = 1 << 20;

  /** What a log holds. */
  public record Content(long generation, List<LogEntry> entries) {
    static final Content NONE = new Content(0, List.of());
  }

  /** An entry whose checksum is valid. */
  private record Stored(int position, byte[] content) {}

  /** One file, before anything is decrypted. */
  private record Generation(long number, boolean sealed, long salt, List<Stored> entries) {
    static final Generation NONE = new Generation(0, false, 0, List.of());
  }

  private final Path folder;
  private final Optional<DataKey> key;
  private final RandomSource random;
  private long generation;
  private long salt;
  private @Nullable LogCipher cipher;
  private @Nullable Arena arena;
  private ByteBuffer mapped = ByteBuffer.allocate(0);

  /**
   * Begins the generation after the given one.
   *
   * @param key present if the file system is encrypted
   */
  WriteLog(
      Path folder,
      long generation,
      List<LogEntry> snapshot,
      Optional<DataKey> key,
      RandomSource random)
      throws IOException {
    this.folder = folder;
    this.generation = generation;
    this.key = key;
    this.random = random;
    try (FileChannel current = open(generation)) {
      grow(current, GROWTH_BYTES);
    }
    roll(snapshot);
  }

  /** Returns {@link Content#NONE} if no snapshot was ever completed. */
  public static Content read(Path folder, Optional<DataKey> key) throws IOException {
    return decode(folder, newest(folder), key);
  }

  /** Needs no key. Empty if no snapshot was ever completed. */
  public static Optional<MountSettings> settings(Path folder) throws IOException {
    Generation newest = newest(folder);
    List<LogEntry> entries =
        newest.sealed()
            ? List.of(LogEntry.parseFrom(newest.entries().getFirst().content()))
            : decode(folder, newest, Optional.empty()).entries();
    return entries.isEmpty() ? Optional.empty() : Optional.of(new MountState(entries).settings());
  }

  private static Generation newest(Path folder) throws IOException {
    Generation even = readFile(file(folder, 0));
    Generation odd = readFile(file(folder, 1));
    return even.number() > odd.number() ? even : odd;
  }

  private static Content decode(Path folder, Generation log, Optional<DataKey> key)
      throws IOException {
    if (log.entries().isEmpty()) {
      return new Content(log.number(), List.of());
    }
    if (log.sealed() != key.isPresent()) {
      throw notAuthentic(folder);
    }
    Optional<LogCipher> sealedBy = key.map(known -> new LogCipher(known, log.salt()));
    List<LogEntry> entries = new ArrayList<>();
    for (Stored entry : log.entries().subList(log.sealed() ? 1 : 0, log.entries().size())) {
      entries.add(
          LogEntry.parseFrom(
              sealedBy.isEmpty()
                  ? entry.content()
                  : sealedBy
                      .get()
                      .open(entry.position(), entry.content())
                      .orElseThrow(() -> notAuthentic(folder))));
    }
    return new Content(log.number(), entries);
  }

  private static KurveException notAuthentic(Path folder) {
    return new KurveException(
        ErrorCode.KEY_UNAVAILABLE,
        "the write log in " + folder + " needs another key, or was altered",
        "move the folder out of the cache, and try `kurve fs salvage` on it");
  }

  /** Returns false if the file is full. */
  boolean append(LogEntry entry) {
    byte[] content = entry.toByteArray();
    return put(cipher == null ? content : cipher.seal(mapped.position(), content));
  }

  private boolean put(byte[] content) {
    if (mapped.remaining() < ENTRY_HEADER_BYTES + content.length) {
      return false;
    }
    mapped.putInt(content.length).putInt(checksum(salt, content)).put(content);
    return true;
  }

  /** Continues in the other file. The snapshot is synced, so the file left may be reused next. */
  @SuppressWarnings("MustBeClosedChecker") // by the next roll, or by close
  void roll(List<LogEntry> snapshot) throws IOException {
    // The first entry of a snapshot has the settings.
    List<LogEntry> clear = key.isPresent() ? snapshot.subList(0, 1) : List.of();
    int overhead = ENTRY_HEADER_BYTES + (key.isPresent() ? Gcm.OVERHEAD_BYTES : 0);
    long needed = HEADER_BYTES;
    for (LogEntry entry : Stream.concat(clear.stream(), snapshot.stream()).toList()) {
      needed += overhead + entry.getSerializedSize();
    }
    try (FileChannel next = open(generation + 1)) {
      try {
        grow(next, 2 * needed);
      } catch (IOException e) {
        if (next.size() < needed) {
          throw e;
        }
        LOG.warn(
            "The write log in {} cannot grow; free space on its disk: {}", folder, e.toString());
      }
      close();
      arena = Arena.ofShared();
      mapped = next.map(FileChannel.MapMode.READ_WRITE, 0, next.size(), arena).asByteBuffer();
      generation++;
      salt = random.nextLong();
      cipher = key.map(known -> new LogCipher(known, salt)).orElse(null);
      mapped.putInt(MAGIC).putInt(key.isPresent() ? SEALED_VERSION : PLAIN_VERSION);
      mapped.putLong(generation).putLong(salt);
      mapped.putInt(clear.size() + snapshot.size()).putInt(headerChecksum(mapped));
      clear.forEach(entry -> put(entry.toByteArray()));
      snapshot.forEach(this::append);
      next.force(false);
    }
  }

  /** Makes all entries durable that were appended before the call. */
  void sync() throws IOException {
    for (int parity = 0; parity < 2; parity++) {
      try (FileChannel channel = open(parity)) {
        channel.force(false);
      }
    }
  }

  @Override
  public void close() {
    if (arena != null) {
      mapped = ByteBuffer.allocate(0);
      arena.close();
      arena = null;
    }
  }

  private FileChannel open(long ofGeneration) throws IOException {
    return Folders.openOrCreate(file(folder, ofGeneration));
  }

  private static Path file(Path folder, long generation) {
    return folder.resolve("log." + generation % 2);
  }

  private static void grow(FileChannel file, long bytes) throws IOException {
    while (file.size() < bytes) {
      Folders.write(file, ByteBuffer.allocate(GROWTH_BYTES), file.size());
    }
  }

  private static Generation readFile(Path file) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
    if (in.remaining() < HEADER_BYTES
        || in.getInt() != MAGIC
        || in.getInt(HEADER_BYTES - Integer.BYTES) != headerChecksum(in)) {
      return Generation.NONE;
    }
    int version = in.getInt();
    if (version != PLAIN_VERSION && version != SEALED_VERSION) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "the write log " + file + " has version " + version + ", which this release cannot read",
          "run the release that wrote it, and unmount before a downgrade");
    }
    long generation = in.getLong();
    long salt = in.getLong();
    int snapshotEntries = in.getInt();
    in.position(HEADER_BYTES);
    List<Stored> entries = new ArrayList<>();
    while (in.remaining() >= ENTRY_HEADER_BYTES) {
      int position = in.position();
      int length = in.getInt();
      int checksum = in.getInt();
      if (length <= 0 || length > in.remaining()) {
        break;
      }
      byte[] content = new byte[length];
      in.get(content);
      if (checksum != checksum(salt, content)) {
        break;
      }
      entries.add(new Stored(position, content));
    }
    boolean sealed = version == SEALED_VERSION;
    return entries.size() < snapshotEntries || (sealed && entries.isEmpty())
        ? Generation.NONE
        : new Generation(generation, sealed, salt, entries);
  }

  private static int headerChecksum(ByteBuffer file) {
    byte[] header = new byte[HEADER_BYTES - Integer.BYTES];
    file.get(0, header);
    return SliceParts.checksum(ByteBuffer.wrap(header));
  }

  private static int checksum(long salt, byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, salt));
    crc.update(content);
    return (int) crc.getValue();
  }
}
