package io.kurve.simulation;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kurve.backup.Backup;
import io.kurve.backup.BackupName;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.Snapshots;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.world.SimProcess;
import io.kurve.testkit.world.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One seed's sequence of commands on file systems, with crashes. A step has up to four commands, so
 * that a command also meets the background work of the previous one. {@link FileSystemModel} is
 * verified after each step. At the end everything is deleted, and nothing may be left.
 */
final class FileSystemHistory {
  /** Of each kind of object. It bounds the time of a verification. */
  private static final int MAX_LISTED = 3;

  private static final Duration MAX_WAIT = Snapshots.READER_IDLE_LIMIT.plusMinutes(10);

  /** A command without a fitting object does nothing. */
  enum Action {
    CREATE(1),
    WRITE(6),
    SNAPSHOT(6),
    CLONE(1),
    CLONE_SNAPSHOT(2),
    ROLL_BACK(5),
    ROLL_BACK_MOUNTED(1),
    START_FLATTENING(2),
    FLATTEN(3),
    START_POINT(2),
    MAKE_POINT(3),
    IMPORT(2),
    BACK_UP(2),
    RESTORE(1),
    PRUNE(1),
    ROTATE_KEY(1),
    DELETE_SNAPSHOT(3),
    DELETE_POINT(1),
    DELETE_BACKUP(1),
    DELETE(1),
    UNDELETE(2),
    PURGE(2),
    LOSE_CLUSTER(2),
    DELETE_OLD_PREFIXES(2),
    WAIT(1);

    private final int weight;

    Action(int weight) {
      this.weight = weight;
    }
  }

  private final long seed;
  private final SimWorld world;
  private final SeededRandom random;
  private final SimThreads threads;
  private final SimBucket bucket;
  private final FakeMasterKeys keys = new FakeMasterKeys();
  private final FileSystemModel model = new FileSystemModel();
  private final List<String> log = new ArrayList<>();
  private final Iterator<FormattedDisks> spareClusters;
  private final List<ClusterId> lostClusters = new ArrayList<>();
  private FileSystemSite site;
  private FileSystemCommands commands;
  private int keyVersion = 1;
  private int names;

  /**
   * @param clusters each takes over when the previous one is lost
   */
  FileSystemHistory(long seed, List<FormattedDisks> clusters) {
    this.seed = seed;
    this.world = new SimWorld(seed, () -> {});
    this.random = world.fork();
    this.threads = new SimThreads(world, world.process("user").start());
    this.bucket = new SimBucket(world);
    this.spareClusters = clusters.iterator();
    keys.put(FileSystemCommands.MASTER_KEY, keyVersion, "version 1");
    this.site = new FileSystemSite(world, spareClusters.next(), bucket, keys);
    this.commands = new FileSystemCommands(site);
  }

  /**
   * @param opening the first step, on a file system in S3
   * @return the digest of all events
   */
  long run(List<Action> opening, int steps) {
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(
            () -> {
              awaitPool();
              create(!opening.isEmpty() || !random.chance(5));
              step(opening);
              // Each seed omits some of the rarer actions, so that the others build longer chains.
              List<Action> weighted =
                  Stream.of(Action.values())
                      .filter(one -> !random.chance(1 + one.weight))
                      .flatMap(one -> Collections.nCopies(one.weight, one).stream())
                      .toList();
              for (int step = 0; step < steps; step++) {
                step(Stream.generate(() -> pick(weighted)).limit(1 + random.nextLong(4)).toList());
              }
              deleteEverything();
            },
            threads);
    try {
      assertThat(world.runUntil(done::isDone, Duration.ofHours(2))).as("the run ends").isTrue();
      done.join();
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(
          "seed %d failed: %s%n  again: -Dkurve.simulation.seed=%d%n%s"
              .formatted(seed, Stages.cause(failure), seed, String.join("\n", log)),
          Stages.cause(failure));
    }
    return world.digest();
  }

  private void step(List<Action> actions) {
    for (Action action : actions) {
      if (model.fileSystems.isEmpty()) {
        create(!random.chance(5));
      }
      if (random.chance(3)) {
        planFault();
      }
      note(action.toString());
      perform(action);
    }
    note("verify");
    model.verify(commands);
  }

  private void planFault() {
    Duration delay = shortTime();
    if (random.chance(5)) {
      note("the bucket fails in " + delay);
      bucket.planOutage(delay, Duration.ofMillis(random.nextLong(15_000)));
    } else {
      List<SimProcess> victims = site.servers().stream().filter(_ -> random.chance(3)).toList();
      world.schedule(
          delay,
          "crash",
          () -> {
            boolean pause = random.chance(4);
            note((pause ? "pause of " : "crash of ") + victims);
            victims.forEach(
                pause
                    ? victim -> victim.pause(Duration.ofMillis(random.nextLong(10_000)))
                    : victim -> victim.kill("a crash"));
          });
    }
  }

  /** Up to 4 s, and often a few milliseconds. */
  private Duration shortTime() {
    return Duration.ofMillis(random.nextLong(16L << random.nextInt(9)));
  }

  private void perform(Action action) {
    boolean mayAdd = model.fileSystems.size() < MAX_LISTED;
    switch (action) {
      case CREATE -> {
        if (mayAdd) {
          create(random.chance(2));
        }
      }
      case WRITE -> any(State.READY).ifPresent(this::write);
      case SNAPSHOT -> any(State.READY).ifPresent(this::snapshot);
      case CLONE ->
          any(State.READY)
              .filter(_ -> mayAdd)
              .ifPresent(one ->
                  made(
                      commands.cloneOf(new Source.OfFileSystem(one.id()), newName("fs")),
                      model.contentOf(one)));
      case CLONE_SNAPSHOT ->
          anySnapshot(Kind.USER)
              .filter(_ -> mayAdd)
              .ifPresent(one ->
                  made(
                      commands.cloneOf(new Source.OfSnapshot(one.id()), newName("fs")),
                      model.frozen(one.name())));
      case ROLL_BACK ->
          anySnapshot(Kind.USER)
              .filter(one -> owner(one).isPresent())
              .ifPresent(one -> awaitNone("refused", () -> rollBack(one).stream()));
      case ROLL_BACK_MOUNTED ->
          anySnapshot(Kind.USER)
              .ifPresent(one -> owner(one).ifPresent(owner -> rollBackMounted(owner, one)));
      case START_FLATTENING ->
          any(State.READY).ifPresent(one -> await(site.mds().flattenFileSystem(one.id())));
      case FLATTEN -> any(State.READY).ifPresent(this::flatten);
      case START_POINT ->
          any(State.READY).filter(one -> one.bucket().isPresent()).ifPresent(commands::startPoint);
      case MAKE_POINT -> any(State.READY).ifPresent(this::makePoint);
      case IMPORT ->
          anyOf(commands.points(), Backup::name).filter(_ -> mayAdd).ifPresent(this::importPoint);
      case BACK_UP ->
          anySnapshot(Kind.USER)
              .filter(_ -> model.backups.size() < MAX_LISTED)
              .ifPresent(
                  one -> model.backups.add(interruptible(() -> commands.backUp(one)).name()));
      case RESTORE ->
          anyOf(commands.backups(), Backup::name)
              .filter(_ -> mayAdd)
              .ifPresent(one ->
                  made(
                      staged(name -> commands.restore(one, name)),
                      model.frozen(one.name().snapshot())));
      case PRUNE -> prune();
      case ROTATE_KEY -> rotateKey();
      case DELETE_SNAPSHOT -> anySnapshot(Kind.USER).ifPresent(this::deleteSnapshot);
      case DELETE_POINT -> anySnapshot(Kind.RECOVERY_POINT).ifPresent(this::deleteSnapshot);
      case DELETE_BACKUP -> anyOf(commands.backups(), Backup::name).ifPresent(this::deleteBackup);
      case DELETE -> any(State.READY).ifPresent(one -> commands.delete(one, Duration.ofDays(1)));
      case UNDELETE -> any(State.DELETED).ifPresent(this::undelete);
      case PURGE -> any(State.DELETED).or(() -> any(State.READY)).ifPresent(this::purge);
      case LOSE_CLUSTER -> loseCluster();
      case DELETE_OLD_PREFIXES -> deleteOldPrefixes();
      case WAIT -> await(threads.after(Duration.ofSeconds(random.nextLong(90))));
    }
  }

  private void create(boolean inBucket) {
    // A creation is meant to fail while its bucket is down.
    bucket.cancelOutage();
    SharedFileSystem created =
        commands.create(newName("fs"), inBucket, random.chance(3), random.chance(2));
    made(created, FolderContent.EMPTY);
    write(created);
  }

  private void made(SharedFileSystem fileSystem, FolderContent content) {
    note("  made " + describe(fileSystem));
    model.set(fileSystem, content);
  }

  private void write(SharedFileSystem fileSystem) {
    try (SimMount mount = new SimMount(site, fileSystem)) {
      for (int left = 2 + random.nextInt(6); left > 0; left--) {
        String name = "file-" + random.nextInt(3);
        FolderContent before = model.contentOf(fileSystem);
        if (!before.files().containsKey(name)) {
          mount.create(name);
          model.set(fileSystem, before.written(name, 0, ByteString.EMPTY));
        } else if (random.chance(3)) {
          mount.remove(name);
          model.set(fileSystem, before.without(name));
          continue;
        }
        int offset = 2048 * random.nextInt(3);
        ByteString bytes =
            ByteString.copyFromUtf8(
                "%016x".formatted(random.nextLong()).repeat(1 + random.nextInt(256)));
        mount.write(name, offset, bytes, random.chance(4));
        model.set(fileSystem, before.written(name, offset, bytes));
      }
    }
  }

  private void snapshot(SharedFileSystem fileSystem) {
    if (model.snapshots.size() >= MAX_LISTED) {
      anySnapshot(Kind.USER).ifPresent(this::deleteSnapshot);
    }
    String name = newName("snapshot");
    commands.snapshot(fileSystem, name);
    note("  made " + name);
    model.snapshots.add(name);
    model.freeze(name, fileSystem);
  }

  private Optional<SharedFileSystem> owner(FileSystemSnapshot snapshot) {
    return commands.inState(State.READY).stream()
        .filter(one -> one.id() == snapshot.fileSystem())
        .findFirst();
  }

  /** Returns the refusal while no metaserver can tell whether the file system is mounted. */
  private Optional<KurveException> rollBack(FileSystemSnapshot snapshot) {
    try {
      made(commands.rollBack(snapshot), model.frozen(snapshot.name()));
      return Optional.empty();
    } catch (KurveException refusal) {
      if (refusal.code() != ErrorCode.IN_USE) {
        throw refusal;
      }
      assertThat(owner(snapshot)).as("the file system after a refused rollback").isPresent();
      return Optional.of(refusal);
    }
  }

  private void rollBackMounted(SharedFileSystem fileSystem, FileSystemSnapshot snapshot) {
    try (SimMount _ = new SimMount(site, fileSystem)) {
      assertThatThrownBy(() -> commands.rollBack(snapshot))
          .isInstanceOfSatisfying(
              KurveException.class,
              refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.IN_USE));
    }
  }

  private void flatten(SharedFileSystem fileSystem) {
    await(site.mds().flattenFileSystem(fileSystem.id()));
    awaitNone(
        "being flattened",
        () -> commands.beingFlattened(fileSystem).stream().map(FileSystemHistory::describe));
    assertThat(
            commands.foreignPrefixes(
                commands.snapshotsOf(fileSystem.id()).stream().map(FileSystemSnapshot::source)))
        .as("old prefixes that the snapshots of %s need after it is flattened", fileSystem.name())
        .isEmpty();
  }

  private void makePoint(SharedFileSystem fileSystem) {
    if (fileSystem.bucket().isPresent()) {
      model.freeze(fileSystem.uuid() + "@" + await(commands.startPoint(fileSystem)), fileSystem);
      model.withPoint.add(fileSystem.firstId());
    }
  }

  private void importPoint(Backup point) {
    model
        .unlessRetired(commands, point, () -> staged(name -> commands.importPoint(point, name)))
        .ifPresent(imported -> {
          FolderContent content = FileSystemModel.read(site, imported);
          model.verifyPoint(point, content);
          made(imported, content);
        });
  }

  /** An import or a restore, which is not repeated once the MDS has recorded its file system. */
  private SharedFileSystem staged(Function<String, SharedFileSystem> command) {
    String name = newName("fs");
    var _ =
        interruptible(() ->
            site.fileSystems().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElseGet(() -> command.apply(name)));
    awaitNone(
        "being created",
        () -> commands.inState(State.CREATING).stream().map(FileSystemHistory::describe));
    return await(site.mds().fileSystemByName(name));
  }

  /** May kill the command, and then repeats it. */
  private <T> T interruptible(Supplier<T> command) {
    CompletableFuture<T> first = CompletableFuture.supplyAsync(command, site.cluster().threads());
    if (random.chance(2) || threads.ends(first, shortTime())) {
      return await(first);
    }
    note("  killed");
    site.killCommands();
    await(threads.after(Duration.ofSeconds(1)));
    return command.get();
  }

  private void prune() {
    // By then the leases of killed commands have ended.
    var _ = interruptible(() -> commands.prune(Duration.ofDays(2)));
    List<BackupName> before = List.copyOf(model.backups);
    model.backups.removeIf(old ->
        before.stream()
            .anyMatch(other ->
                other.volume().equals(old.volume())
                    && other.snapshot().compareTo(old.snapshot()) > 0));
  }

  private void rotateKey() {
    keyVersion++;
    keys.put(FileSystemCommands.MASTER_KEY, keyVersion, "version " + keyVersion);
    awaitNone(
        "being rotated",
        () ->
            await(site.cluster().volumes().masterKeys()).stream()
                .filter(use -> use.rewrapping() > 0));
    keys.remove(FileSystemCommands.MASTER_KEY, keyVersion - 1);
    model.keyRetired = threads.clock().instant();
  }

  private void deleteSnapshot(FileSystemSnapshot snapshot) {
    await(site.mds().deleteFileSystemSnapshot(snapshot.id()));
    if (!model.snapshots.remove(snapshot.name())) {
      model.withPoint.remove(snapshot.source().firstId());
    }
  }

  private void deleteBackup(Backup backup) {
    commands.deleteBackup(backup);
    model.backups.remove(backup.name());
  }

  private void undelete(SharedFileSystem fileSystem) {
    await(site.mds().restoreFileSystem(fileSystem.id(), fileSystem.name()));
  }

  private void purge(SharedFileSystem fileSystem) {
    commands.delete(fileSystem, Duration.ZERO);
    model.forget(fileSystem);
  }

  private void loseCluster() {
    if (spareClusters.hasNext()) {
      any(State.READY).ifPresent(this::makePoint);
      site.simulated().lose();
      lostClusters.add(site.cluster().id());
      model.forgetCluster();
      site = new FileSystemSite(world, spareClusters.next(), bucket, keys);
      commands = new FileSystemCommands(site);
      awaitPool();
      perform(Action.IMPORT);
    }
  }

  private void awaitPool() {
    awaitNone(
        "without copysets",
        () ->
            site.simulated().chunkservers().stream()
                .filter(server ->
                    server.running().map(life -> life.copysets().all().isEmpty()).orElse(true)));
    await(threads.after(Duration.ofSeconds(3)));
  }

  /** Deletes each prefix of a lost cluster that {@code kurve fs prefixes} does not show. */
  private void deleteOldPrefixes() {
    List<String> needed = commands.foreignPrefixes(site.fileSystems().stream());
    note("  but not " + needed);
    bucket.deleteAll(key ->
        lostClusters.stream().anyMatch(lost -> key.startsWith(lost.value() + "/"))
            && needed.stream().noneMatch(key::startsWith));
  }

  private void deleteEverything() {
    commands.inState(State.DELETED).forEach(this::undelete);
    if (random.chance(2)) {
      note("flatten everything");
      commands.inState(State.READY).forEach(this::flatten);
    }
    step(List.of(Action.DELETE_OLD_PREFIXES));
    note("delete everything");
    planFault();
    commands.backups().forEach(this::deleteBackup);
    prune();
    while (!model.fileSystems.isEmpty() || !model.snapshots.isEmpty()) {
      perform(random.chance(2) ? Action.PURGE : Action.DELETE_SNAPSHOT);
    }
    awaitNone(
        "file systems",
        () -> {
          List<SharedFileSystem> left = site.fileSystems();
          bucket.deleteAll(bucket::isLateUpload);
          return left.stream().map(FileSystemHistory::describe);
        });
    assertThat(bucket.keys())
        .filteredOn(key -> key.contains(site.cluster().id().value().toString()))
        .as("objects and keep marks of this cluster")
        .isEmpty();
    deleteOldPrefixes();
    assertThat(bucket.keys()).as("objects").isEmpty();
    awaitNone(
        "records",
        () ->
            site.simulated()
                .records()
                .filter(one ->
                    one instanceof VolumeRecord
                        || one instanceof SnapshotRecord
                        || one instanceof FileSystemSnapshotRecord));
    SlotsAreBack slots = new SlotsAreBack(site.simulated(), Set.of());
    awaitNone("slots", () -> slots.look() ? Stream.empty() : Stream.of(slots.why()));
  }

  private void awaitNone(String what, Supplier<Stream<?>> remaining) {
    long end = world.nanoTime() + MAX_WAIT.toNanos();
    for (List<?> left = remaining.get().toList();
        !left.isEmpty();
        left = remaining.get().toList()) {
      assertThat(world.nanoTime() < end).withFailMessage("still %s: %s", what, left).isTrue();
      await(threads.after(Duration.ofSeconds(1)));
    }
  }

  private Optional<SharedFileSystem> any(State state) {
    return anyOf(commands.inState(state), SharedFileSystem::name);
  }

  private Optional<FileSystemSnapshot> anySnapshot(Kind kind) {
    return anyOf(commands.snapshots(kind), FileSystemSnapshot::fullName);
  }

  private <T> Optional<T> anyOf(List<T> all, Function<T, Object> name) {
    Optional<T> chosen = all.isEmpty() ? Optional.empty() : Optional.of(pick(all));
    chosen.ifPresent(one -> note("  of " + name.apply(one)));
    return chosen;
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Later names sort after earlier ones. */
  private String newName(String kind) {
    return "%s-%03d".formatted(kind, ++names);
  }

  private static String describe(SharedFileSystem one) {
    return "%s (%d, %s) %s %s"
        .formatted(
            one.name(),
            one.id(),
            one.uuid(),
            one.state(),
            one.report().flatMap(SharedFileSystem.Report::problem).orElse(""));
  }

  private void note(String line) {
    log.add("%10.3f  %s".formatted(world.nanoTime() / 1e9, line));
  }
}
