package io.kurve.fsclient.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.DiskSpace;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.testkit.ChildJvm;
import io.kurve.testkit.LiveHeap;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node's cache with a million slices of eight bytes each. The files take 4 GiB. */
@Tag("long")
@SuppressWarnings("SystemOut") // figures for the manual
final class LargeCacheTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;
  private static final int SLICES = 1_000_000;
  private static final int SMALL_LIMIT = 200_000;
  private static final long FIRST_ID = 10_000_000;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void aMillionSlicesAreCachedAndLoadedIn160Mib(@TempDir Path folder) throws Exception {
    fill(folder);

    // A heap limit bounds the peak of a load, which a measurement could miss.
    assertThat(loadInOwnJvm(folder, 160, GIB)).isEqualTo(SLICES);
    assertThat(filesIn(folder)).isEqualTo(SLICES);

    markAsRecentlyRead(folder, SMALL_LIMIT);
    assertThat(loadInOwnJvm(folder, 48, 160 * MIB))
        .as("the recently read slices that a process with a small heap keeps")
        .isEqualTo(SMALL_LIMIT);
    assertThat(filesIn(folder)).isEqualTo(SMALL_LIMIT);
  }

  @Test
  void aCacheTakesOneInodeForEach16KibOfItsBudget(@TempDir Path folder) throws IOException {
    int limit = SMALL_LIMIT + 1_000;
    DiskCache cache = cache(folder, limit * (16L << 10), GIB);

    IntStream.range(0, limit + 500).forEach(number -> store(cache, number));

    assertThat(filesIn(folder)).isEqualTo(limit);
    assertThat(cache.has(parts(499))).isFalse();
    assertThat(cache.has(parts(500))).isTrue();
  }

  private static void fill(Path folder) {
    long heapBefore = LiveHeap.bytes();
    DiskCache cache = cache(folder, 16 * GIB, GIB);
    IntStream.range(0, SLICES).forEach(number -> store(cache, number));
    long heap = LiveHeap.bytes() - heapBefore;
    int cached = cachedPrefix(cache);
    System.out.printf("%d cached slices take %d MiB of heap%n", cached, heap / MIB);

    assertThat(cached).isEqualTo(SLICES);
    assertThat(heap).isLessThanOrEqualTo(160 * MIB);
    ByteBuffer read = ByteBuffer.allocate(Long.BYTES);
    assertThat(cache.read(parts(7), CacheFormat.Plain.BYTES, 0, read)).isTrue();
    assertThat(read.getLong(0)).isEqualTo(7);
  }

  private static void markAsRecentlyRead(Path folder, int count) throws IOException {
    FileTime later = FileTime.from(Instant.now().plus(Duration.ofHours(1)));
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(file -> numberOf(file) < count).toList()) {
        Files.getFileAttributeView(file, BasicFileAttributeView.class).setTimes(null, later, null);
      }
    }
  }

  private static long numberOf(Path file) {
    String name = file.getFileName().toString();
    return Long.parseLong(name.substring(name.indexOf('-') + 1)) - FIRST_ID;
  }

  /**
   * @param allowedMib the JVM's heap, apart from the space for new objects
   * @param heapBytes what the cache takes the heap to be
   */
  private static int loadInOwnJvm(Path folder, int allowedMib, long heapBytes) throws Exception {
    List<String> flags = List.of("-XX:+UseSerialGC", "-Xmn8m", "-Xmx" + (allowedMib + 8) + "m");
    long beginNanos = System.nanoTime();
    Process process =
        new ProcessBuilder(
                ChildJvm.command(flags, Loader.class, folder.toString(), Long.toString(heapBytes)))
            .redirectErrorStream(true)
            .start();
    try {
      List<String> lines = process.inputReader().lines().toList();
      assertThat(process.waitFor()).as("the exit code after %s", lines).isZero();
      System.out.printf(
          "a load with %d MiB of heap took %d s%n",
          allowedMib, Duration.ofNanos(System.nanoTime() - beginNanos).toSeconds());
      return Integer.parseInt(lines.getLast());
    } finally {
      process.destroyForcibly();
    }
  }

  /** Loads a cache, and prints how many of the first slices the cache has. */
  static final class Loader {
    private Loader() {}

    public static void main(String[] arguments) {
      DiskCache cache = cache(Path.of(arguments[0]), 16 * GIB, Long.parseLong(arguments[1]));
      cache.load();
      System.out.println(cachedPrefix(cache));
    }
  }

  private static DiskCache cache(Path folder, long limitBytes, long heapBytes) {
    DiskCache cache =
        new DiskCache(
            folder,
            limitBytes,
            heapBytes,
            () -> new DiskSpace(100 * GIB, 0, 0),
            new ReadAheadMemory(heapBytes, System::nanoTime),
            new FetchBudget(heapBytes),
            new ClientMetrics(new CollectorRegistry()));
    cache.refresh();
    return cache;
  }

  private static int cachedPrefix(DiskCache cache) {
    return (int) IntStream.range(0, SLICES).takeWhile(number -> cache.has(parts(number))).count();
  }

  private static long filesIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.count();
    }
  }

  private static void store(DiskCache cache, int number) {
    cache.store(parts(number), CacheFormat.Plain.BYTES, content(number));
  }

  private static SliceParts parts(int number) {
    return SliceParts.all(
        Slice.newBuilder()
            .setId(SliceId.newBuilder().setId(FIRST_ID + number).setToken(1))
            .setLength(Long.BYTES)
            .addChecksums(SliceParts.checksum(content(number)))
            .build());
  }

  private static ByteBuffer content(int number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(0, number);
  }
}
