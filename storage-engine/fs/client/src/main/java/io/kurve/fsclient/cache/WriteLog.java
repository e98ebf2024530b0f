package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.RandomSource;
import io.kurve.fsclient.v1.LogEntry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
 * <p>Not thread-safe, except for {@link #sync}.
 */
public final class WriteLog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WriteLog.class);
  private static final int MAGIC = 0x4b46574c; // KFWL
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 32;
  private static final int ENTRY_HEADER_BYTES = 8;
  private static final int GROWTH_BYTES = 1 << 20;

  /** What a log holds. */
  public record Content(long generation, List<LogEntry> entries) {
    static final Content NONE = new Content(0, List.of());
  }

  private final Path folder;
  private final RandomSource random;
  private long generation;
  private long salt;
  private @Nullable Arena arena;
  private ByteBuffer mapped = ByteBuffer.allocate(0);

  /** Begins the generation after the given one. */
  WriteLog(Path folder, long generation, List<LogEntry> snapshot, RandomSource random)
      throws IOException {
    this.folder = folder;
    this.generation = generation;
    this.random = random;
    try (FileChannel current = open(generation)) {
      grow(current, GROWTH_BYTES);
    }
    roll(snapshot);
  }

  /** Returns {@link Content#NONE} if no snapshot was ever completed. */
  public static Content read(Path folder) throws IOException {
    Content even = readFile(file(folder, 0));
    Content odd = readFile(file(folder, 1));
    return even.generation() > odd.generation() ? even : odd;
  }

  /** Returns false if the file is full. */
  boolean append(LogEntry entry) {
    byte[] content = entry.toByteArray();
    if (mapped.remaining() < ENTRY_HEADER_BYTES + content.length) {
      return false;
    }
    mapped.putInt(content.length).putInt(checksum(salt, content)).put(content);
    return true;
  }

  /** Continues in the other file. The snapshot is synced, so the file left may be reused next. */
  @SuppressWarnings("MustBeClosedChecker") // by the next roll, or by close
  void roll(List<LogEntry> snapshot) throws IOException {
    long needed = HEADER_BYTES;
    for (LogEntry entry : snapshot) {
      needed += ENTRY_HEADER_BYTES + entry.getSerializedSize();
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
      mapped.putInt(MAGIC).putInt(VERSION).putLong(generation).putLong(salt);
      mapped.putInt(snapshot.size()).putInt(headerChecksum(mapped));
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

  private static Content readFile(Path file) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
    if (in.remaining() < HEADER_BYTES
        || in.getInt() != MAGIC
        || in.getInt(HEADER_BYTES - Integer.BYTES) != headerChecksum(in)) {
      return Content.NONE;
    }
    int version = in.getInt();
    if (version != VERSION) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "the write log " + file + " has version " + version + ", which this release cannot read",
          "run the release that wrote it, and unmount before a downgrade");
    }
    long generation = in.getLong();
    long salt = in.getLong();
    int snapshotEntries = in.getInt();
    in.position(HEADER_BYTES);
    List<LogEntry> entries = new ArrayList<>();
    while (in.remaining() >= ENTRY_HEADER_BYTES) {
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
      entries.add(LogEntry.parseFrom(content));
    }
    return entries.size() < snapshotEntries ? Content.NONE : new Content(generation, entries);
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
