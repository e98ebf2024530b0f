package io.kurve.blockdev.mount;

import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.MountService;
import io.kurve.core.unit.ByteSize;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.MountSettings;
import io.kurve.linux.posix.MountPoints;
import io.kurve.linux.posix.MountTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All mounts of this host. The kernel's mount table says which of them are still in the tree. */
public final class MountHost implements MountService {
  static final String REMOUNT = "mount it again, and restart the programs or pods that use it";

  private static final Logger LOG = LoggerFactory.getLogger(MountHost.class);

  /** The kernel ends the connection within umount(2), unless another mount of it exists. */
  private static final Duration DISCONNECT = Duration.ofSeconds(2);

  /** How long one call waits for uploads, which then continue. */
  private static final Duration CALL = Duration.ofSeconds(8);

  /** How long one call waits for a warm-up before it reports the progress. */
  private static final Duration PROGRESS = Duration.ofSeconds(2);

  private static final Duration FORCED_DRAIN = Duration.ofSeconds(3);
  private static final Duration SHUT_DOWN = Duration.ofSeconds(20);

  /** Block devices stall until this process has ended, and the successor inherits what is left. */
  private static final Duration HAND_OVER = Duration.ofMillis(100);

  /** Where the kernel can't resend, a downgrade keeps a mount only if all is answered. */
  private static final Duration PATIENT_HAND_OVER = Duration.ofSeconds(1);

  private final Mounter mounter;
  private final MountPoints points;
  private final Path cache;
  private final List<HostedMount> mounts = new CopyOnWriteArrayList<>();
  private final Set<Path> changing = ConcurrentHashMap.newKeySet();
  private final Salvages salvages;
  private final Warmups warmups = new Warmups(this::warm, PROGRESS, System::nanoTime);

  /**
   * @param cache the cache's folder, without links; nothing is mounted in it
   * @param retries runs a task after a pause, on a thread that may block
   */
  public MountHost(Mounter mounter, Path cache, Executor retries) {
    this.mounter = mounter;
    this.salvages = new Salvages(mounter, retries);
    this.points = mounter.points();
    this.cache = cache;
  }

  /**
   * Serves the mounts that the keeper has held, and starts to commit the pending data of all others
   * that earlier processes left. Waits for no server.
   */
  public void inherit(List<KeptAttachment> kept) {
    List<MountSettings> leftBehind = mounter.leftBehind();
    for (KeptAttachment one : kept) {
      try {
        HostedMount mount = mounter.resume(one, leftBehind);
        adopt(mount);
        LOG.info("the mount of {} at {} is resumed", mount.fileSystem(), mount.place().path());
      } catch (IOException | RuntimeException e) {
        LOG.error("could not resume a mount of {}: {}", one.volume().name(), REMOUNT, e);
      }
    }
    var _ = salvages.start(_ -> true);
    List<Path> lost = mounter.lost();
    if (!lost.isEmpty()) {
      LOG.warn("{} holds data that could not be committed", lost.getFirst().getParent());
    }
  }

  private void adopt(HostedMount mount) {
    mounts.add(mount);
    var _ = mount.disconnected().thenRun(mount::end);
    var _ = mount.closed().whenComplete((_, _) -> mounts.remove(mount));
  }

  @Override
  public CompletionStage<Mounted> mount(String fileSystem, String path, boolean readOnly) {
    return Waiting.start(
        "mounting " + path,
        () -> {
          Path real = MountPoints.resolve(path);
          return alone(real, () -> mountAt(real, fileSystem, readOnly));
        });
  }

  private Mounted mountAt(Path path, String fileSystem, boolean readOnly) throws IOException {
    MountPlace place = new MountPlace(path.toString(), readOnly);
    Optional<HostedMount> present = servedAt(path);
    if (present.isPresent() && !present.get().isFenced()) {
      return same(present.get(), fileSystem, place);
    }
    if (path.startsWith(cache)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          path + " lies in the volume host's cache folder",
          "name a directory outside " + cache);
    }
    Backends.Found found = mounter.find(fileSystem);
    if (points.at(path).isPresent()) {
      points.detach(path.toString());
    }
    points.prepare(path);
    awaitEarlierData(fileSystem);
    HostedMount mount = mounter.mount(fileSystem, found, place);
    adopt(mount);
    LOG.info("{} is mounted at {}", fileSystem, path);
    return mount.describe(points.all());
  }

  private Mounted same(HostedMount present, String fileSystem, MountPlace place)
      throws IOException {
    if (!present.fileSystem().equals(fileSystem) || !present.place().equals(place)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "file system %s is already mounted %s at %s"
              .formatted(
                  present.fileSystem(),
                  present.place().readOnly() ? "read-only" : "for writing",
                  place.path()),
          "unmount it, or name another directory");
    }
    return present.describe(points.all());
  }

  /** A new mount would show older content, and its writes would send that data to lost/. */
  private void awaitEarlierData(String fileSystem) {
    List<CompletableFuture<?>> earlier =
        new ArrayList<>(salvages.start(settings -> settings.fileSystem().equals(fileSystem)));
    mounts.stream()
        .filter(mount -> mount.fileSystem().equals(fileSystem) && mount.isClosing())
        .forEach(mount -> earlier.add(mount.closed()));
    awaitCommitted(earlier, "of " + fileSystem);
  }

  private void awaitCommitted(List<CompletableFuture<?>> earlier, String which) {
    if (!Waiting.allEnd(earlier, CALL)
        || earlier.stream().anyMatch(CompletableFuture::isCompletedExceptionally)) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "this host has not yet committed the data of an earlier mount " + which,
          "try again later; if this lasts, see `kurve cluster status` and the volume host's log");
    }
  }

  @Override
  public CompletionStage<Void> unmount(String path, boolean force) {
    return Waiting.start(
            "unmounting " + path,
            () -> {
              Path real = MountPoints.resolve(path);
              if (!force) {
                awaitCommitted(
                    salvages.start(
                        settings -> MountPlace.of(settings).path().equals(real.toString())),
                    "at " + real);
              }
              for (HostedMount mount : alone(real, () -> takeOut(real, force))) {
                if (force) {
                  closeByForce(mount);
                } else {
                  awaitClose(mount);
                }
              }
              return true;
            })
        .thenAccept(_ -> {});
  }

  /** Returns the mounts that are or were at the path. */
  private List<HostedMount> takeOut(Path path, boolean force) throws IOException {
    List<HostedMount> there =
        mounts.stream().filter(mount -> mount.place().path().equals(path.toString())).toList();
    Optional<HostedMount> served = servedAt(path);
    if (served.isPresent() && !there.contains(served.get())) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          path + " is a bind mount of " + served.get().place().path(),
          "remove it with `umount " + path + "`");
    }
    if (served.isPresent() && !force && !served.get().isFenced()) {
      points.unmount(path.toString());
    } else if (points.at(path).isPresent()) {
      points.detach(path.toString());
    } else if (there.isEmpty()) {
      throw notMounted("at " + path);
    }
    return there;
  }

  private void awaitClose(HostedMount mount) throws IOException {
    if (mount.isFenced()) {
      mount.end();
    } else if (!Stages.ends(mount.disconnected(), DISCONNECT) && !mount.closed().isDone()) {
      List<String> others =
          points.all().stream().filter(mount::serves).map(MountTable.Mount::point).toList();
      throw new KurveException(
          ErrorCode.IN_USE,
          "%s is unmounted, but the mount is still in use %s"
              .formatted(
                  mount.place().path(),
                  others.isEmpty()
                      ? "in another mount namespace"
                      : "at " + String.join(", ", others)),
          "it closes when that use ends; --force ends it now");
    }
    if (!Stages.ends(mount.closed(), CALL)) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "%s is unmounted, but its session is not closed yet; %s are not committed%s"
              .formatted(
                  mount.place().path(),
                  new ByteSize(mount.client().status().pendingBytes()).toHuman(),
                  mount.client().status().problem().map(problem -> ": " + problem).orElse("")),
          "the host continues; unmount again to wait, or with --force to give that data up");
    }
    mount.closed().join();
  }

  private static void closeByForce(HostedMount mount) {
    mount.end();
    if (!Stages.ends(mount.closed(), FORCED_DRAIN)) {
      mount.abort();
      var _ = Stages.ends(mount.closed(), FORCED_DRAIN);
    }
  }

  @Override
  public CompletionStage<List<Mounted>> list() {
    return Waiting.start("listing the mounts", this::listNow);
  }

  private List<Mounted> listNow() throws IOException {
    // In this order, a mount that is being made is either changing or served.
    List<MountTable.Mount> kernel = points.all();
    List<String> unsettled = changing.stream().map(Path::toString).toList();
    List<HostedMount> hosted = List.copyOf(mounts);
    List<Mounted> all = new ArrayList<>();
    for (MountTable.Mount mount : kernel) {
      if (!unsettled.contains(mount.point())
          && hosted.stream().noneMatch(one -> one.serves(mount))) {
        all.add(
            new Mounted(
                points.fileSystemOf(mount),
                mount.point(),
                mount.readOnly(),
                MountState.FAILED,
                "the mount has lost its connection to the volume host; " + REMOUNT,
                new MountUsage(0, 0, 0),
                0));
      }
    }
    List<MountTable.Mount> later = points.all();
    hosted.forEach(mount -> all.add(mount.describe(later)));
    all.sort(
        Comparator.comparing(Mounted::path)
            .thenComparing(mount -> mount.state() == MountState.DRAINING));
    return all;
  }

  @Override
  public CompletionStage<Warmed> warmup(String path) {
    return Waiting.start("warming " + path, () -> warmups.poll(MountPoints.resolve(path)));
  }

  private void warm(Path path, LongConsumer progress) throws IOException {
    MountTable.Mount holder =
        MountTable.own().holding(path).orElseThrow(() -> notMounted("above " + path));
    HostedMount mount = serving(holder).orElseThrow(() -> notMounted("above " + path));
    try {
      mount.client().warm(holder.root() + "/" + Path.of(holder.point()).relativize(path), progress);
    } catch (ErrnoException e) {
      boolean absent = e.errno() == Errno.ENOENT.number() || e.errno() == Errno.ENOTDIR.number();
      throw new KurveException(
          absent ? ErrorCode.NOT_FOUND : ErrorCode.UNAVAILABLE,
          path + " can't be read: " + Errno.describe(e.errno()),
          absent ? "name a file or directory, without symbolic links" : "see the volume host's log",
          e);
    }
  }

  /** Leaves the mounts to a successor. After this only the end of the process may follow. */
  public CompletableFuture<Void> handOver() {
    return CompletableFuture.allOf(
        mounts.stream()
            .map(mount ->
                Waiting.start(
                        "hand-over of " + mount.place().path(),
                        () -> {
                          mount.handOver(deadline(mount));
                          return true;
                        })
                    .exceptionally(failure -> {
                      LOG.warn("{} is handed over as after a kill", mount.place().path(), failure);
                      return false;
                    })
                    .completeOnTimeout(
                        false, deadline(mount).multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static Duration deadline(HostedMount mount) {
    return mount.resends() ? HAND_OVER : PATIENT_HAND_OVER;
  }

  /**
   * Removes all mounts, used or not, and commits their data. What is not committed at the deadline
   * stays in the cache folder for the next start.
   */
  public CompletableFuture<Boolean> shutDown() {
    return Waiting.start(
        "shut-down of the mounts",
        () -> {
          List<HostedMount> all = List.copyOf(mounts);
          try {
            points.clear();
          } catch (IOException e) {
            LOG.warn("not all mounts could be removed", e);
          }
          all.forEach(HostedMount::end);
          boolean closed =
              Waiting.allEnd(all.stream().map(HostedMount::closed).toList(), SHUT_DOWN);
          for (HostedMount mount : mounts) {
            LOG.warn("the next start commits the pending data of {}", mount.place().path());
            mount.client().suspend();
          }
          return closed;
        });
  }

  private Optional<HostedMount> servedAt(Path path) throws IOException {
    return points.at(path).flatMap(this::serving);
  }

  private Optional<HostedMount> serving(MountTable.Mount kernel) {
    return mounts.stream().filter(mount -> mount.serves(kernel)).findAny();
  }

  private <T> T alone(Path path, Callable<T> change) throws Exception {
    if (!changing.add(path)) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE, path + " is being mounted or unmounted", "try again");
    }
    try {
      return change.call();
    } finally {
      changing.remove(path);
    }
  }

  private static KurveException notMounted(String where) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "this host has no file system mounted " + where,
        "`findmnt -t fuse.kurvefs` lists the mounts");
  }
}
