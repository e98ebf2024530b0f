package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A cluster with the volume "db", and a bucket. Commands run on the caller's thread, so each run
 * has one trace.
 */
final class Rig {
  static final long MIB = 1L << 20;
  static final long GIB = 1L << 30;
  static final Duration WEEK = Duration.ofDays(7);
  static final Progress QUIET = (_, _) -> {};
  static final Optional<EncryptionKey> KEY = key("0123456789abcdef0123456789abcdef");
  static final Optional<EncryptionKey> OTHER_KEY = key("another key that is long enough");

  /** The end of a pack's key, and of a table's. */
  static final String DATA = ".*/\\p{XDigit}{3}\\.0\\..*";

  static final String TABLE = ".*/000\\.[12]\\..*";

  final InMemoryObjectStore bucket = new InMemoryObjectStore();
  final MemoryCluster cluster = new MemoryCluster(1);
  final MemoryVolume volume;
  Optional<EncryptionKey> key = Optional.empty();
  Executor threads = Runnable::run;

  /** Packs of one block let a few blocks make many objects. */
  Packing packing = new Packing(1, Packing.STANDARD.maxGenerations());

  Instant now = Instant.parse("2027-01-01T00:00:00Z");

  final List<String> warnings = new CopyOnWriteArrayList<>();
  final Progress progress =
      new Progress() {
        @Override
        public void advanced(long doneBytes, long totalBytes) {}

        @Override
        public void warn(String warning) {
          warnings.add(warning);
        }
      };

  private final Random random = new Random(1);
  private long lastNumber;

  Rig() {
    this(VolumeFixture.builder().sizeBytes(2 * GIB));
  }

  Rig(VolumeFixture fixture) {
    volume = cluster.add(fixture.name("db"));
  }

  static Optional<EncryptionKey> key(String text) {
    return Optional.of(EncryptionKey.of("key", text.getBytes(StandardCharsets.UTF_8)));
  }

  static Selection named(String snapshot) {
    return new Selection(new BackupName("db", snapshot), Optional.empty());
  }

  static Selection exactly(Backup backup) {
    return new Selection(backup.name(), Optional.of(backup.id()));
  }

  Repository repository(InspectableStore view) {
    return new Repository(view, "p/", threads, () -> now, random);
  }

  FaultyBucket view() {
    return new FaultyBucket(bucket);
  }

  Backups backups() {
    return new Backups(repository(bucket));
  }

  List<Backup> list() {
    return backups().list(Optional.empty(), Map.of());
  }

  /** Writes new data to a block at each offset, and takes a snapshot. */
  void snapshot(String name, long... offsets) {
    for (long offset : offsets) {
      volume.set(offset, ++lastNumber);
    }
    cluster.snapshot(volume, name);
  }

  Backup backUp(String name, long... offsets) {
    snapshot(name, offsets);
    return create(bucket, name);
  }

  Backup create(InspectableStore view, String snapshot) {
    return create(
        view, cluster, new BackupCreator.Request(named(snapshot).name(), Map.of(), key, false));
  }

  Backup create(InspectableStore view, MemoryCluster from, BackupCreator.Request request) {
    return new BackupCreator(repository(view), from, packing).create(request, progress);
  }

  Backups.Deletion delete(InspectableStore view, String snapshot) {
    return new Backups(repository(view)).delete(named(snapshot), WEEK);
  }

  /** Collects garbage, and deletes no backup but the abandoned ones. */
  Backups.Deletion sweep(InspectableStore view) {
    return new Backups(repository(view)).prune(Optional.empty(), Map.of("no", "backup"), 1, WEEK);
  }

  MemoryVolume restore(Selection selection, MemoryCluster target) {
    return restore(bucket, selection, target);
  }

  MemoryVolume restore(InspectableStore view, Selection selection, MemoryCluster target) {
    var _ = new BackupRestorer(repository(view), target).restore(selection, "new", key, progress);
    return target.active("new").orElseThrow();
  }

  MemoryVolume restore(Selection selection) {
    return restore(selection, new MemoryCluster(2));
  }

  void assertRestores(String... snapshots) {
    for (String snapshot : snapshots) {
      assertThat(restore(named(snapshot)).blocks).as(snapshot).isEqualTo(cluster.content(snapshot));
    }
  }

  /** Every complete backup restores; deleting all backups then empties the bucket. */
  void assertSoundAndCollectable() {
    for (Backup backup : list()) {
      assertThat(backup.state()).isNotEqualTo(Backup.State.UNREADABLE);
      if (backup.state() == Backup.State.COMPLETE) {
        assertThat(restore(exactly(backup)).blocks)
            .isEqualTo(cluster.content(backup.name().snapshot()));
      }
    }
    list().forEach(backup -> backups().delete(exactly(backup), WEEK));
    assertThat(sweep(bucket).warnings()).isEmpty();
    assertThat(keys(".*")).isEmpty();
  }

  List<String> keys(String pattern) {
    return await(bucket.list("", "", Integer.MAX_VALUE)).stream()
        .filter(name -> name.matches(pattern))
        .toList();
  }

  byte[] get(String name) {
    return await(bucket.get(name, 0, Integer.MAX_VALUE)).array();
  }

  void put(String name, byte[] content) {
    await(bucket.put(name, ByteBuffer.wrap(content)));
  }

  /** Changes a record, and gives it a matching hash. */
  void forge(String name, Consumer<byte[]> change) {
    byte[] content = get(name);
    change.accept(content);
    int length = content.length - Sha256.BYTES;
    ByteBuffer.wrap(content).put(length, HexFormat.of().parseHex(Sha256.hex(content, length)));
    put(name, content);
  }

  /** Returns whether the command was killed before its end. */
  static boolean isKilled(Runnable command) {
    try {
      command.run();
      return false;
    } catch (FaultyBucket.Killed _) {
      return true;
    }
  }

  static void assertFails(ErrorCode code, String text, Runnable command) {
    assertThatThrownBy(command::run)
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> {
              assertThat(failure.code()).as(failure.oneLine()).isEqualTo(code);
              assertThat(failure.oneLine()).contains(text);
            });
  }
}
