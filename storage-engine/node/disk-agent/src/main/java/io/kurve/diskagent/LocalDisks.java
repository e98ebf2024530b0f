package io.kurve.diskagent;

import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.DiskContent;
import io.kurve.chunkserver.store.DiskMarker;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.FormatRequest.ExistingData;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.diskagent.BlockDeviceScan.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disks of this machine. An order names a disk by its identity, and all that speaks against it
 * is looked at again while the disk is held exclusively: what its sender saw may be of long ago.
 */
final class LocalDisks implements DiskAgent {

  private static final Logger LOG = LoggerFactory.getLogger(LocalDisks.class);

  /** A segment of 1 GiB, the log and the tables. */
  static final ByteSize SMALLEST = new ByteSize(2L << 30);

  private static final int EDGE_BYTES = 1 << 20;

  /** More than a format leaves over. */
  private static final long LEAST_GROWTH_BYTES = 2L * Geometry.CHUNK_BYTES;

  /** Less than the operator waits for all disks of a node. */
  private static final Duration LOOK = Duration.ofSeconds(3);

  private final Scan scan;
  private final Optional<DiskFolder> folder;
  private final ClusterId cluster;
  private final Executor executor;
  private final StoreSearch search;

  /**
   * The running order of each disk that is being written. A caller who repeats the order waits for
   * it.
   */
  private final Map<String, Order> underWay = new TreeMap<>();

  /** By path, the last one: a disk that hangs keeps one thread, however often it is asked for. */
  private final Map<String, CompletableFuture<FoundDisk>> looks = new TreeMap<>();

  /** By path, as {@link #looks}. */
  private final Map<String, CompletableFuture<String>> fingerprints = new TreeMap<>();

  /** By identity, the block that a marker stands in for. */
  private final Map<String, ByteBuffer> replaced = new ConcurrentHashMap<>();

  /** By this process, to the end. */
  private final Set<StoreId> formatted = ConcurrentHashMap.newKeySet();

  /** Where the devices come from. */
  interface Scan {
    List<Device> scan() throws IOException;
  }

  private record Order(String what, FoundDisk disk, CompletableFuture<Void> done) {}

  /**
   * @param executor for what touches a disk: a format takes minutes, and a read may hang
   */
  LocalDisks(Scan scan, ClusterId cluster, Executor executor) {
    this(scan, Optional.empty(), cluster, executor);
  }

  LocalDisks(Scan scan, Optional<DiskFolder> folder, ClusterId cluster, Executor executor) {
    this.scan = scan;
    this.folder = folder;
    this.cluster = cluster;
    this.executor = executor;
    this.search = new StoreSearch(executor);
  }

  /** Only this device, which the agent's container was given. It goes by its file name. */
  static Scan given(Path path) {
    Names names =
        new Names(path.toString(), "", "", List.of(String.valueOf(path.getFileName())), false);
    try (Disk disk = FileDisk.openReadOnly(path)) {
      Device device =
          new Device(names, disk.sizeBytes(), "", false, Optional.empty(), Optional.empty());
      return () -> List.of(device);
    } catch (IOException e) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          path + " can't be read: " + e.getMessage(),
          "check that --device names a block device that this user may open",
          e);
    }
  }

  @Override
  public synchronized CompletionStage<List<FoundDisk>> disks() {
    List<CompletableFuture<FoundDisk>> disks = new ArrayList<>();
    for (Device device : devices()) {
      Order order = underWay.get(device.names().identity());
      disks.add(
          order == null ? lookInTime(device) : CompletableFuture.completedFuture(order.disk()));
    }
    return CompletableFuture.completedStage(disks.stream().map(CompletableFuture::join).toList());
  }

  @Override
  public CompletionStage<List<FoundStore>> stores() {
    try {
      List<Device> devices = new ArrayList<>(scan.scan());
      if (folder.isPresent()) {
        devices.addAll(folder.get().filesOfAllClusters(new NodeRoot(Path.of("/proc"))));
      }
      return CompletableFuture.completedStage(search.in(devices));
    } catch (IOException e) {
      throw unlisted(e);
    }
  }

  @Override
  public CompletionStage<Void> format(String identity, StoreId store, boolean overwrite) {
    return order(identity, "format as store " + store, disk -> format(disk, store, overwrite));
  }

  @Override
  public CompletionStage<Void> wipe(String identity, StoreId store) {
    if (folder.filter(files -> files.lacks(identity)).isPresent()) {
      return CompletableFuture.completedStage(null);
    }
    return disks()
        .thenCompose(disks -> {
          List<String> holders =
              disks.stream()
                  .filter(disk -> disk.store().filter(own -> own.isOrSucceeds(store)).isPresent())
                  .map(disk -> disk.names().identity())
                  .toList();
          return order(
              holders.size() == 1 ? holders.getFirst() : identity,
              "wipe of store " + store,
              disk -> {
                wipe(disk, store);
                Path path = Path.of(disk.name());
                if (DiskFiles.isFile(String.valueOf(path.getFileName()))) {
                  folder.orElseThrow().delete(path);
                }
              });
        });
  }

  @Override
  public CompletionStage<String> mark(String identity, boolean overwrite) {
    UUID marker = UUID.randomUUID();
    CompletableFuture<String> fingerprint = new CompletableFuture<>();
    return order(
            identity,
            "marker " + marker,
            disk -> {
              DiskMarker.Written written = mark(disk, marker, overwrite);
              written.replaced().ifPresent(block -> replaced.put(identity, block));
              fingerprint.complete(written.fingerprint());
            })
        .thenCompose(_ -> fingerprint);
  }

  @Override
  public CompletionStage<Void> unmark(String identity) {
    return order(
        identity,
        "removal of the marker",
        disk -> {
          DiskMarker.erase(disk, Optional.ofNullable(replaced.get(identity)));
          replaced.remove(identity);
        });
  }

  @Override
  public synchronized CompletionStage<String> fingerprint(String path) {
    if (devices().stream().noneMatch(device -> device.names().path().equals(path))) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          path + " is no disk of this node",
          "check that the disk is connected");
    }
    fingerprints.values().removeIf(CompletableFuture::isDone);
    // The answer of an earlier read would not show a marker that was written since.
    if (fingerprints.containsKey(path)) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          path + " has not answered an earlier read",
          "see dmesg on its node");
    }
    CompletableFuture<String> read =
        CompletableFuture.supplyAsync(() -> readFingerprint(path), executor);
    fingerprints.put(path, read);
    return read;
  }

  private static String readFingerprint(String path) {
    try (Disk disk = FileDisk.openReadOnly(Path.of(path))) {
      return DiskMarker.fingerprint(disk);
    } catch (IOException e) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          path + " can't be read: " + e.getMessage(),
          "see dmesg on its node",
          e);
    }
  }

  private DiskMarker.Written mark(Disk disk, UUID marker, boolean overwrite) throws IOException {
    Optional<String> content = DiskContent.describe(disk);
    if (content.isPresent() && (!overwrite || ownStore(disk).isPresent())) {
      throw refused(disk.name(), "it holds " + content.get());
    }
    return DiskMarker.write(disk, marker, overwrite)
        .orElseThrow(() -> refused(disk.name(), "another machine has written to it"));
  }

  private interface Work {
    void on(Disk disk) throws IOException;
  }

  private synchronized CompletionStage<Void> order(String identity, String what, Work work) {
    Order running = underWay.get(identity);
    if (running != null) {
      if (!running.what().equals(what)) {
        throw new KurveException(
            ErrorCode.IN_USE,
            "disk " + identity + " is busy: " + running.what(),
            "try again later");
      }
      return running.done();
    }
    Device device = only(identity);
    requireNoStoreBeside(device);
    FoundDisk disk = lookInTime(device).join();
    disk.obstacle()
        .filter(obstacle -> !obstacle.kind().isContent())
        .ifPresent(obstacle -> {
          throw refused(identity, obstacle.text());
        });
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(() -> carryOut(disk, what, work), executor);
    underWay.put(identity, new Order(what, disk, done));
    return done.whenComplete((_, failure) -> ended(identity, failure));
  }

  /**
   * A disk and its partitions are the same blocks, and nothing holds a store whose chunkserver is
   * down.
   */
  private void requireNoStoreBeside(Device device) {
    for (Device other : devices()) {
      if (other.overlaps(device) && lookInTime(other).join().store().isPresent()) {
        throw refused(
            device.names().identity(),
            "it overlaps " + other.names().path() + ", which holds a store of this cluster");
      }
    }
  }

  /** Who gave the order may have stopped waiting long ago. */
  private synchronized void ended(String identity, @Nullable Throwable failure) {
    if (failure != null) {
      LOG.warn("disk {}: {}", identity, failure.getMessage());
    }
    underWay.remove(identity);
  }

  private void carryOut(FoundDisk found, String what, Work work) {
    String identity = found.names().identity();
    try (Disk disk = open(found)) {
      // While it is held its name goes to no other disk.
      if (!only(identity).names().path().equals(found.names().path())) {
        throw refused(identity, "its device path has just changed");
      }
      work.on(disk);
      LOG.info("disk {} ({}): {} is done", identity, disk.name(), what);
    } catch (IOException e) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "disk " + identity + ": " + what + " failed: " + e.getMessage(),
          "see dmesg on its node",
          e);
    }
  }

  private Disk open(FoundDisk found) throws IOException {
    Path path = Path.of(found.names().path());
    if (DiskFiles.isPlanned(found)) {
      folder.orElseThrow().create(path, found.sizeBytes());
    }
    return FileDisk.open(path);
  }

  private void format(Disk disk, StoreId store, boolean overwrite) throws IOException {
    Optional<DiskContent.Store> own = ownStore(disk);
    if (own.isPresent() && !own.get().identity().store().equals(store)) {
      throw refused(
          disk.name(), "it holds store " + own.get().identity().store() + " of this cluster");
    }
    if (own.isPresent() && (own.get().everOpened() || formatted.contains(store))) {
      return;
    }
    // The store of this very order, which nobody has opened, may lack its log: it is made again.
    boolean destroy = overwrite || own.isPresent();
    if (overwrite && own.isEmpty()) {
      zeroEdges(disk);
    }
    StoreCreation.format(
        disk,
        new FormatRequest(
            new StoreIdentity(cluster, store, Instant.now().truncatedTo(ChronoUnit.MILLIS)),
            OptionalLong.empty(),
            OptionalLong.empty(),
            destroy ? ExistingData.DESTROY : ExistingData.REFUSE));
    formatted.add(store);
  }

  private void wipe(Disk disk, StoreId store) throws IOException {
    if (ownStore(disk).filter(own -> own.identity().store().isOrSucceeds(store)).isPresent()) {
      zeroEdges(disk);
      return;
    }
    Optional<String> content = DiskContent.describe(disk);
    if (content.isPresent()) {
      throw refused(disk.name(), "it holds " + content.get() + ", not store " + store);
    }
  }

  /** A superblock is in the first page: with that as the last, a wipe that is cut off goes on. */
  private static void zeroEdges(Disk disk) throws IOException {
    long end = disk.sizeBytes() / Disk.ALIGNMENT * Disk.ALIGNMENT;
    disk.write(end, ByteBuffer.allocate((int) (disk.sizeBytes() - end)));
    disk.sync();
    ByteBuffer zeros = Disk.allocateAligned(EDGE_BYTES);
    disk.writeDurably(end - EDGE_BYTES, zeros);
    disk.writeDurably(0, zeros.clear());
  }

  private Optional<DiskContent.Store> ownStore(Disk disk) {
    return DiskContent.store(disk).filter(store -> store.identity().cluster().equals(cluster));
  }

  private Device only(String identity) {
    List<Device> named =
        devices().stream().filter(device -> device.names().identity().equals(identity)).toList();
    if (named.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "no disk of this node has the identity " + identity,
          "check that the disk is connected");
    }
    if (named.size() > 1) {
      throw refused(identity, named.size() + " disks of this node have that identity");
    }
    return named.getFirst();
  }

  private List<Device> devices() {
    try {
      List<Device> devices = new ArrayList<>(scan.scan());
      folder.ifPresent(files -> devices.addAll(files.list()));
      return devices;
    } catch (IOException e) {
      throw unlisted(e);
    }
  }

  private static KurveException unlisted(IOException e) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "the disks of this node can't be listed: " + e,
        "the disk agent needs the node's /dev, /sys and processes",
        e);
  }

  private synchronized CompletableFuture<FoundDisk> lookInTime(Device device) {
    FoundDisk silent =
        found(
            device,
            Optional.of(
                new Obstacle(
                    ObstacleKind.UNREADABLE,
                    "the disk does not respond within " + LOOK.toSeconds() + " s")),
            Optional.empty());
    looks.values().removeIf(CompletableFuture::isDone);
    if (looks.containsKey(device.names().path())) {
      return CompletableFuture.completedFuture(silent);
    }
    CompletableFuture<FoundDisk> look = CompletableFuture.supplyAsync(() -> look(device), executor);
    looks.put(device.names().path(), look);
    return look.copy().completeOnTimeout(silent, LOOK.toMillis(), TimeUnit.MILLISECONDS);
  }

  private FoundDisk look(Device device) {
    Optional<Obstacle> obstacle = device.obstacle();
    Optional<DiskContent.Store> store = Optional.empty();
    if (obstacle.isEmpty() && device.sizeBytes() < SMALLEST.bytes()) {
      obstacle =
          Optional.of(
              new Obstacle(
                  ObstacleKind.TOO_SMALL,
                  "the disk has " + new ByteSize(device.sizeBytes()) + ", less than " + SMALLEST));
    }
    if (obstacle.isEmpty() && !device.model().equals(DiskFiles.PLANNED_MODEL)) {
      Path path = Path.of(device.names().path());
      // A file's chunkserver locks the same inode; that of a device has a node of its own.
      boolean isFile = DiskFiles.isFile(device.names().identity());
      try (Disk disk = isFile ? FileDisk.observe(path) : FileDisk.openReadOnly(path)) {
        store = ownStore(disk);
        if (store.isEmpty()) {
          obstacle = DiskContent.describe(disk).map(LocalDisks::holding);
        }
      } catch (IOException | KurveException e) {
        obstacle =
            Optional.of(
                new Obstacle(ObstacleKind.UNREADABLE, "the disk can't be read: " + e.getMessage()));
      }
    }
    return found(device, obstacle, store);
  }

  static FoundDisk found(
      Device device, Optional<Obstacle> obstacle, Optional<DiskContent.Store> store) {
    long unusedBytes =
        store
            .map(own -> device.sizeBytes() - own.slotsEnd())
            .filter(bytes -> bytes >= LEAST_GROWTH_BYTES)
            .orElse(0L);
    return new FoundDisk(
        device.names(),
        device.sizeBytes(),
        device.model(),
        device.rotational(),
        obstacle,
        store.map(own -> own.identity().store()),
        unusedBytes);
  }

  private static Obstacle holding(String content) {
    ObstacleKind kind;
    if (content.contains("partition table")) {
      kind = ObstacleKind.PARTITION_TABLE;
    } else if (content.contains("file system")) {
      kind = ObstacleKind.FILE_SYSTEM;
    } else {
      kind = content.contains("LVM") ? ObstacleKind.LVM : ObstacleKind.FOREIGN_SIGNATURE;
    }
    return new Obstacle(kind, "the disk holds " + content);
  }

  private static KurveException refused(String disk, String why) {
    return new KurveException(
        ErrorCode.REFUSED,
        "disk " + disk + " is left untouched: " + why,
        "check that it is the right disk");
  }
}
