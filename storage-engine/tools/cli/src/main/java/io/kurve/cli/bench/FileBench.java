package io.kurve.cli.bench;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Measures file operations from one thread, in a directory of any file system. It uses only system
 * calls, so the same run can measure a peer and the local disk.
 */
public final class FileBench {
  private static final int SMALL_BYTES = 4096;
  private static final int PIECE_BYTES = 1 << 20;
  private static final int FILES_PER_DIRECTORY = 100;

  /**
   * @param files how many empty files are created, examined and deleted
   * @param smallFiles how many files of 4 KiB are written as tar writes them
   * @param names how many files the listed directory has
   * @param largeMebibytes the size of the file that is written and read in sequence
   * @param cold drop the page cache before each step that reads
   */
  public record Plan(int files, int smallFiles, int names, int largeMebibytes, boolean cold) {}

  /** What is printed; scripts rely on the names. */
  public record Figures(
      double createsPerS,
      double statsPerS,
      double deletesPerS,
      double smallFilesPerS,
      double listedNamesPerS,
      double sequentialWriteBytesPerS,
      double sequentialReadBytesPerS) {}

  private interface Operation {
    void run(int number) throws IOException;
  }

  private final Plan plan;
  private final CleanUp cleanUp;
  private final Path scratch;
  private final Consumer<String> progress;
  private final byte[] random = new byte[PIECE_BYTES];

  private FileBench(Plan plan, CleanUp cleanUp, Path scratch, Consumer<String> progress) {
    this.plan = plan;
    this.cleanUp = cleanUp;
    this.scratch = scratch;
    this.progress = progress;
    new SplittableRandom(1).nextBytes(random);
  }

  /** Removes everything that it creates in {@code folder}, also after a failure or Ctrl-C. */
  public static Figures run(Path folder, Plan plan, Consumer<String> progress)
      throws IOException, InterruptedException {
    PageCache.requireDroppable(plan.cold());
    try (CleanUp cleanUp = new CleanUp(progress)) {
      return new FileBench(plan, cleanUp, Scratch.create(folder, cleanUp), progress).measure();
    } catch (UncheckedIOException failure) {
      throw failure.getCause();
    }
  }

  private Figures measure() throws IOException, InterruptedException {
    progress.accept(plan.files() + " empty files ...");
    double creates = rate(plan.files(), i -> Files.createFile(file(scratch, i)));
    beforeReading();
    double stats = rate(plan.files(), i -> Files.size(file(scratch, i)));
    double deletes = rate(plan.files(), i -> Files.delete(file(scratch, i)));
    progress.accept(plan.smallFiles() + " small files ...");
    double smallFiles = rate(plan.smallFiles(), this::extract);
    progress.accept("a directory of " + plan.names() + " files ...");
    double listing = listing();
    progress.accept("a file of " + plan.largeMebibytes() + " MiB ...");
    Path large = scratch.resolve("large");
    double writes = sequentialWrite(large);
    beforeReading();
    return new Figures(creates, stats, deletes, smallFiles, listing, writes, sequentialRead(large));
  }

  private void extract(int number) throws IOException {
    Path directory = scratch.resolve("directory-" + number / FILES_PER_DIRECTORY);
    if (number % FILES_PER_DIRECTORY == 0) {
      Files.createDirectory(directory);
    }
    Path file = file(directory, number);
    Files.write(file, Arrays.copyOf(random, SMALL_BYTES), CREATE_NEW);
    Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
  }

  private double listing() throws IOException, InterruptedException {
    Path directory = Files.createDirectory(scratch.resolve("listed"));
    repeat(plan.names(), i -> Files.createFile(file(directory, i)));
    beforeReading();
    long begin = System.nanoTime();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        cleanUp.requireRunning();
        Files.size(entry);
      }
    }
    return perSecond(plan.names(), begin);
  }

  private double sequentialWrite(Path file) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES).put(random);
    long begin = System.nanoTime();
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE)) {
      repeat(
          plan.largeMebibytes(),
          _ -> {
            for (piece.clear(); piece.hasRemaining(); ) {
              channel.write(piece);
            }
          });
      channel.force(true);
    }
    return perSecond((long) plan.largeMebibytes() * PIECE_BYTES, begin);
  }

  private double sequentialRead(Path file) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES);
    long begin = System.nanoTime();
    try (FileChannel channel = FileChannel.open(file)) {
      while (channel.read(piece.clear()) >= 0) {
        cleanUp.requireRunning();
      }
      return perSecond(channel.position(), begin);
    }
  }

  private void beforeReading() throws IOException, InterruptedException {
    if (plan.cold()) {
      PageCache.drop(progress);
    }
  }

  private double rate(int count, Operation operation) {
    long begin = System.nanoTime();
    repeat(count, operation);
    return perSecond(count, begin);
  }

  /** The clean-up waits for the running operation, or it could miss the file that this creates. */
  private void repeat(int count, Operation operation) {
    for (int i = 0; i < count; i++) {
      int number = i;
      cleanUp.uninterrupted(() -> {
        try {
          operation.run(number);
          return number;
        } catch (IOException failure) {
          throw new UncheckedIOException(failure);
        }
      });
    }
  }

  private static Path file(Path directory, int number) {
    return directory.resolve("file-" + number);
  }

  private static double perSecond(long count, long beginNanos) {
    return count * 1e9 / (System.nanoTime() - beginNanos);
  }
}
