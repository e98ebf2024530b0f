package io.kurve.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupName;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What each file system, snapshot, recovery point and backup must hold. */
final class FileSystemModel {
  /** By first id, also those in the recycle bin. */
  final SortedMap<Long, UUID> fileSystems = new TreeMap<>();

  /** The first ids of the file systems that must have a recovery point. */
  final Set<Long> withPoint = new TreeSet<>();

  final Set<String> snapshots = new TreeSet<>();
  final Set<BackupName> backups = new LinkedHashSet<>();

  /** Recovery points from before this time may need a version of the key that is removed. */
  Instant keyRetired = Instant.MIN;

  /** Every content that each prefix's file system has had. */
  private final Map<UUID, List<FolderContent>> histories = new HashMap<>();

  /** Of snapshots by name, and of recovery points by UUID@PIN. */
  private final Map<String, FolderContent> frozen = new HashMap<>();

  private int probes;

  void set(SharedFileSystem fileSystem, FolderContent content) {
    fileSystems.put(fileSystem.firstId(), fileSystem.uuid());
    histories.computeIfAbsent(fileSystem.uuid(), _ -> new ArrayList<>()).add(content);
  }

  FolderContent contentOf(SharedFileSystem fileSystem) {
    return history(fileSystem.uuid()).getLast();
  }

  private List<FolderContent> history(UUID uuid) {
    return Objects.requireNonNull(histories.get(uuid));
  }

  void freeze(String name, SharedFileSystem fileSystem) {
    frozen.put(name, contentOf(fileSystem));
  }

  FolderContent frozen(String name) {
    return Objects.requireNonNull(frozen.get(name));
  }

  void forget(SharedFileSystem fileSystem) {
    fileSystems.remove(fileSystem.firstId());
    withPoint.remove(fileSystem.firstId());
  }

  void forgetCluster() {
    fileSystems.clear();
    withPoint.clear();
    snapshots.clear();
  }

  /** A point that a metaserver has made by itself may show any instant, but always the same. */
  void verifyPoint(Backup point, FolderContent found) {
    UUID owner = FileSystemCommands.ownerOf(point);
    assertThat(found)
        .isIn(history(owner))
        .isEqualTo(frozen.computeIfAbsent(owner + "@" + point.name().snapshot(), _ -> found));
  }

  /** Empty if the point has been retired meanwhile, or its version of the master key. */
  Optional<SharedFileSystem> unlessRetired(
      FileSystemCommands commands, Backup point, Supplier<SharedFileSystem> importing) {
    try {
      return Optional.of(importing.get());
    } catch (KurveException failure) {
      boolean retired =
          failure.code() == ErrorCode.KEY_UNAVAILABLE
              ? point.description().orElseThrow().source().taken().isBefore(keyRetired)
              : failure.code() == ErrorCode.NOT_FOUND
                  && commands.points().stream().noneMatch(one -> one.id().equals(point.id()));
      if (!retired) {
        throw failure;
      }
      return Optional.empty();
    }
  }

  /** Compares the lists, and reads all that they show as a user would, side by side. */
  void verify(FileSystemCommands commands) {
    FileSystemSite site = commands.site();
    List<SharedFileSystem> ready = commands.inState(State.READY);
    List<FileSystemSnapshot> listedSnapshots = commands.snapshots(Kind.USER);
    List<Backup> listedBackups = commands.backups();
    List<Backup> points = commands.points();
    assertThat(
            Stream.concat(ready.stream(), commands.inState(State.DELETED).stream())
                .map(SharedFileSystem::uuid))
        .containsExactlyInAnyOrderElementsOf(fileSystems.values());
    assertThat(listedSnapshots.stream().map(FileSystemSnapshot::name))
        .containsExactlyInAnyOrderElementsOf(snapshots);
    assertThat(listedBackups.stream().map(Backup::name))
        .containsExactlyInAnyOrderElementsOf(backups);

    Map<String, Runnable> reads = new LinkedHashMap<>();
    ready.forEach(one ->
        reads.put(
            "file system " + one.name(),
            () -> assertThat(read(site, one)).isEqualTo(contentOf(one))));
    listedSnapshots.forEach(one ->
        reads.put(
            "snapshot " + one.fullName(),
            () ->
                assertThat(
                        readOnce(
                            commands,
                            commands.cloneOf(new Source.OfSnapshot(one.id()), probeName())))
                    .isEqualTo(frozen(one.name()))));
    listedBackups.forEach(one ->
        reads.put(
            "backup " + one.name(),
            () ->
                assertThat(readOnce(commands, commands.restore(one, probeName())))
                    .isEqualTo(frozen(one.name().snapshot()))));
    points.forEach(one ->
        reads.put(
            "recovery point " + one.name(),
            () ->
                unlessRetired(commands, one, () -> commands.importPoint(one, probeName()))
                    .ifPresent(imported -> verifyPoint(one, readOnce(commands, imported)))));
    reads.entrySet().stream()
        .map(read ->
            CompletableFuture.runAsync(read.getValue(), site.cluster().threads())
                .exceptionally(failure -> {
                  throw new AssertionError(
                      read.getKey() + ": " + Stages.cause(failure), Stages.cause(failure));
                }))
        .toList()
        .forEach(CompletableFuture::join);

    // One listing can miss both a rollback's new point and the point that it replaces.
    assertThat(
            Stream.concat(points.stream(), commands.points().stream())
                .map(one -> one.name().volume()))
        .as("file systems with a recovery point")
        .containsAll(
            ready.stream()
                .filter(one -> withPoint.contains(one.firstId()))
                .map(SharedFileSystem::name)
                .toList());
  }

  private String probeName() {
    return "probe-" + ++probes;
  }

  private static FolderContent readOnce(FileSystemCommands commands, SharedFileSystem probe) {
    FolderContent content = read(commands.site(), probe);
    commands.delete(probe, Duration.ZERO);
    return content;
  }

  static FolderContent read(FileSystemSite site, SharedFileSystem fileSystem) {
    try (SimMount mount = new SimMount(site, fileSystem)) {
      assertThat(mount.check()).as("fs check --data").isEmpty();
      return mount.readAll();
    }
  }
}
