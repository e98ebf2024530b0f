package io.kurve.metastore.embedded;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.metastore.embedded.StoreFormat.Frame;
import io.kurve.metastore.embedded.StoreFormat.Image;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes the files of {@link StoreFormat}; one owner at a time, by a lock. */
final class StoreFiles implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreFiles.class);
  static final String SNAPSHOT = "snapshot";
  private static final String NEW_SNAPSHOT = "snapshot.new";
  private static final String LOG_PREFIX = "log.";
  private static final Image EMPTY = new Image(1, 1, 1, new TreeMap<>(), List.of());

  /** What was found at the start: a snapshot's image and the records that follow it. */
  record Found(Image image, List<LogRecord> records) {}

  private final Path directory;
  private final ChannelSource channels;
  private final FileChannel lockFile;
  private final FileLock lock;
  private @Nullable Found found;
  private SnapshotFile.@Nullable Writer snapshotWriter;

  /** The frames that the log has received since the snapshot in progress began. */
  private final List<byte[]> sinceSnapshot = new ArrayList<>();

  private long snapshotBytes;
  private FileChannel log;
  private long logNumber;
  private long logBytes;
  private int chain;

  private StoreFiles(Path directory, ChannelSource channels, FileChannel lockFile, FileLock lock)
      throws IOException {
    this.directory = directory;
    this.channels = channels;
    this.lockFile = lockFile;
    this.lock = lock;
    Optional<Image> snapshot = SnapshotFile.read(snapshotPath());
    Image image = snapshot.orElse(EMPTY);
    this.snapshotBytes = snapshot.isPresent() ? Files.size(snapshotPath()) : 0;
    this.logNumber = image.nextLog();
    Path file = logPath(logNumber);
    boolean fresh = snapshot.isEmpty() && !isBootstrapped(file);
    if (fresh) {
      refuseStrayLogs();
      this.log = createLog(logNumber, List.of());
      syncDirectory();
      this.found = new Found(image, List.of());
    } else if (!Files.exists(file)) {
      throw StoreFormat.damaged(file + " is missing");
    } else {
      // The process before may have ended between a rename and its sync. What is acknowledged from
      // now on goes into the log that the new name leads to.
      syncDirectory();
      this.log = channels.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
      this.found = new Found(image, readLog(file));
    }
    deleteOldLogs();
  }

  /**
   * @throws KurveException IN_USE when another process has it; BAD_STORE when it is damaged
   */
  static StoreFiles open(Path directory, ChannelSource channels) throws IOException {
    Files.createDirectories(directory);
    FileChannel lockFile =
        channels.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      @Nullable FileLock lock;
      try {
        lock = lockFile.tryLock();
      } catch (OverlappingFileLockException e) {
        lock = null;
      }
      if (lock == null) {
        throw new KurveException(
            ErrorCode.IN_USE,
            directory + " is open in another process",
            "stop the other MDS, or give this one a directory of its own");
      }
      return new StoreFiles(directory, channels, lockFile, lock);
    } catch (IOException | RuntimeException e) {
      lockFile.close();
      throw e;
    }
  }

  /** Can be called once: the files must not keep entries in memory that were deleted since. */
  Found takeFound() {
    Found taken = Objects.requireNonNull(found);
    found = null;
    return taken;
  }

  long snapshotBytes() {
    return snapshotBytes;
  }

  boolean isWritingSnapshot() {
    return snapshotWriter != null;
  }

  long logBytes() {
    return logBytes;
  }

  /** Durable on return. */
  void append(List<LogRecord> records) throws IOException {
    byte[] body = StoreFormat.encode(records);
    ByteBuffer frame = StoreFormat.frame(body, chain);
    int length = frame.remaining();
    while (frame.hasRemaining()) {
      log.write(frame, logBytes + length - frame.remaining());
    }
    log.force(false);
    logBytes += length;
    chain = StoreFormat.checksum(body, chain);
    if (isWritingSnapshot()) {
      sinceSnapshot.add(body);
    }
  }

  /**
   * Begins a snapshot; the image's next log is this store's to choose. Until the snapshot is
   * complete, the old snapshot and the old log stay valid and the log goes on.
   */
  void beginSnapshot(Image state) throws IOException {
    Image image =
        new Image(
            logNumber + 1, state.revision(), state.nextLease(), state.leases(), state.entries());
    snapshotWriter = new SnapshotFile.Writer(directory.resolve(NEW_SNAPSHOT), channels, image);
  }

  /** Writes one frame of the snapshot. After the last, replaces snapshot and log. */
  void continueSnapshot() throws IOException {
    SnapshotFile.Writer writer = Objects.requireNonNull(snapshotWriter);
    if (!writer.writeSome()) {
      return;
    }
    writer.close();
    snapshotWriter = null;
    log.close();
    log = createLog(++logNumber, sinceSnapshot);
    sinceSnapshot.clear();
    syncDirectory();
    Files.move(
        directory.resolve(NEW_SNAPSHOT),
        snapshotPath(),
        StandardCopyOption.ATOMIC_MOVE,
        StandardCopyOption.REPLACE_EXISTING);
    syncDirectory();
    snapshotBytes = Files.size(snapshotPath());
    deleteOldLogs();
  }

  @Override
  public void close() throws IOException {
    try (lockFile;
        SnapshotFile.Writer _ = snapshotWriter;
        FileChannel _ = log) {
      lock.release();
    }
  }

  /**
   * Before its header is whole nobody was told of anything: a start was killed, or found no room.
   */
  private static boolean isBootstrapped(Path firstLog) throws IOException {
    return Files.exists(firstLog) && Files.size(firstLog) >= StoreFormat.FILE_HEADER_BYTES;
  }

  private List<LogRecord> readLog(Path file) throws IOException {
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
    StoreFormat.checkFileHeader(
        file.toString(), content, StoreFormat.LOG_MAGIC, StoreFormat.LOG_VERSION);
    List<LogRecord> records = new ArrayList<>();
    while (content.hasRemaining()) {
      Optional<Frame> frame = StoreFormat.readFrame(content, chain);
      if (frame.isEmpty()) {
        cutTornTail(file, content);
        break;
      }
      records.addAll(StoreFormat.decode(file.toString(), frame.get().body()));
      chain = frame.get().checksum();
    }
    logBytes = content.position();
    writeAnew(content.duplicate().flip());
    return records;
  }

  /**
   * What was read may be in the kernel's cache only, after a failed sync even marked clean there.
   * Nobody is told of it before it is on the disk for certain.
   */
  private void writeAnew(ByteBuffer good) throws IOException {
    log.position(0);
    writeFully(log, good);
    log.force(true);
  }

  private void cutTornTail(Path file, ByteBuffer content) throws IOException {
    int end = content.position();
    if (StoreFormat.frameBehind(content, end + 1)) {
      throw StoreFormat.damaged(
          file + " is damaged at offset " + end + ", and valid frames follow the damage");
    }
    LOG.info("{}: truncating {} bytes of an incomplete write", file, content.limit() - end);
    log.truncate(end);
    log.force(true);
  }

  private void refuseStrayLogs() throws IOException {
    for (Path stray : logs()) {
      if (!stray.equals(logPath(logNumber))) {
        throw StoreFormat.damaged(
            stray + " exists, but its snapshot and the first log are missing");
      }
    }
  }

  private void deleteOldLogs() throws IOException {
    for (Path file : logs()) {
      if (!file.equals(logPath(logNumber))) {
        Files.delete(file);
      }
    }
  }

  private List<Path> logs() throws IOException {
    return files(directory).stream().filter(file -> !file.endsWith(SNAPSHOT)).toList();
  }

  /** The snapshot and the logs that are there. */
  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.endsWith(SNAPSHOT) || isLog(file.getFileName().toString()))
          .sorted()
          .toList();
    }
  }

  private static boolean isLog(String name) {
    return name.startsWith(LOG_PREFIX);
  }

  /** Appends continue at the end of this log. */
  private FileChannel createLog(long number, List<byte[]> frames) throws IOException {
    FileChannel created =
        channels.open(
            logPath(number),
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    writeFully(created, StoreFormat.fileHeader(StoreFormat.LOG_MAGIC, StoreFormat.LOG_VERSION));
    chain = 0;
    for (byte[] body : frames) {
      writeFully(created, StoreFormat.frame(body, chain));
      chain = StoreFormat.checksum(body, chain);
    }
    logBytes = created.position();
    created.force(true);
    return created;
  }

  private void syncDirectory() throws IOException {
    try (FileChannel channel = channels.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  static void writeFully(FileChannel channel, ByteBuffer content) throws IOException {
    while (content.hasRemaining()) {
      channel.write(content);
    }
  }

  private Path snapshotPath() {
    return directory.resolve(SNAPSHOT);
  }

  private Path logPath(long number) {
    return directory.resolve(LOG_PREFIX + number);
  }
}
