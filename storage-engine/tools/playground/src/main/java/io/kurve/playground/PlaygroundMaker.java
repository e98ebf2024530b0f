package io.kurve.playground;

import io.kurve.admin.ClusterFile;
import io.kurve.chunkserver.store.StoreLayout;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.text.ShellWord;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.TimeSpan;
import io.kurve.linux.posix.MountTable;
import io.kurve.protocol.handshake.ClusterKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes a playground's folder, or finds what one was made with. Checks before it makes anything.
 */
public final class PlaygroundMaker {
  private static final long DEFAULT_VOLUME_BYTES = 512L << 20;

  /** The default on disks that can hold it. */
  private static final long LARGE_VOLUME_BYTES = 4L << 30;

  /** Larger disks are made only with --disk-size. */
  private static final long MAX_CHOSEN_DISK_BYTES = 8L << 30;

  /** A measurement's own volume: the usual one leaves room for it. */
  static final long MEASUREMENT_BYTES = 1L << 30;

  private static final int DEFAULT_DISKS = 3;
  private static final int DEFAULT_COPYSETS = 16;
  private static final int MAXIMUM_COPYSETS = 1000;

  private static final long MAXIMUM_DISK_BYTES = 64L << 40;

  /** What an MDS takes. */
  private static final long MAXIMUM_VOLUME_BYTES = 256L << 40;

  private static final int MAX_SOCKET_PATH_BYTES = 107;

  /** What the command line says; empty: as it is, or the default. */
  public record Wanted(
      Optional<Long> volumeBytes,
      Optional<Long> diskBytes,
      Optional<Integer> disks,
      Optional<Integer> hosts,
      Optional<Integer> basePort,
      Metadata metadata,
      Optional<Duration> grace,
      Optional<Integer> zones,
      List<String> pools) {}

  /**
   * @param etcd asked for; else as it is, or not
   */
  public record Metadata(Optional<Integer> mds, boolean etcd, Optional<Integer> copysets) {}

  private final Layout layout;
  private final Consumer<String> progress;

  public PlaygroundMaker(Layout layout, Consumer<String> progress) {
    this.layout = layout;
    this.progress = progress;
  }

  Optional<Settings> find(Wanted wanted) {
    return Settings.read(layout.directory()).map(made -> refuseOther(made, wanted));
  }

  /** The disks decide what they know, and the command line decides the rest. */
  Settings settingsFor(SurvivingDisks disks, Wanted wanted) {
    Settings settings =
        settings(
            disks.cluster(),
            wanted
                .volumeBytes()
                .map(bytes -> rounded(bytes, "--size"))
                .orElse(DEFAULT_VOLUME_BYTES),
            disks.diskBytes(),
            shape(wanted, disks.disksOfDefaultPool(), disks.topology()),
            wanted);
    refuseLongPath(settings.hosts());
    return refuseOther(settings, wanted);
  }

  public Settings findOrMake(Wanted wanted) throws IOException {
    Optional<Settings> found = find(wanted);
    if (found.isPresent()) {
      return found.get();
    }
    refuseEarlierDisks();
    DiskSpace space = DiskSpace.at(layout.directory());
    Settings settings = settings(wanted, space);
    refuseLongPath(settings.hosts());
    refuseStrangersFolder();
    space.require(settings.disks(), settings.diskBytes());
    Files.createDirectories(layout.directory());
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      Optional<Settings> meanwhile = find(wanted);
      if (meanwhile.isPresent()) {
        return meanwhile.get();
      }
      progress.accept("creating a playground in " + layout.directory() + " ...");
      Files.deleteIfExists(layout.destroyingFile());
      settings.write(layout.directory());
    }
    return settings;
  }

  private Settings refuseOther(Settings made, Wanted wanted) {
    refuseHalfDestroyed();
    refuseOtherShape(made, wanted);
    return made;
  }

  private void refuseHalfDestroyed() {
    if (Files.exists(layout.destroyingFile())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the playground in " + layout.directory() + " is partly destroyed",
          "finish destroying it with `kurve playground destroy --dir "
              + ShellWord.of(layout.directory())
              + " --yes`");
    }
  }

  private void refuseLongPath(int hosts) {
    Path socket = layout.socket("host-" + hosts);
    int bytes = socket.toString().getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_SOCKET_PATH_BYTES) {
      throw invalid(
          "the path of a unix socket has at most "
              + MAX_SOCKET_PATH_BYTES
              + " bytes, and "
              + socket
              + " has "
              + bytes,
          "name a folder with a shorter path with --dir");
    }
  }

  private void refuseOtherShape(Settings made, Wanted wanted) {
    List<String> differences = new ArrayList<>();
    wanted
        .volumeBytes()
        .map(bytes -> rounded(bytes, "the volume"))
        .filter(bytes -> bytes != made.volumeBytes())
        .ifPresent(bytes -> differences.add(sizes("--size", made.volumeBytes(), bytes)));
    wanted
        .diskBytes()
        .filter(bytes -> bytes != made.diskBytes())
        .ifPresent(bytes -> differences.add(sizes("--disk-size", made.diskBytes(), bytes)));
    wanted
        .disks()
        .filter(count -> count != made.shape().disks())
        .ifPresent(count -> differences.add("--disks " + made.shape().disks() + ", not " + count));
    Topology topology = made.shape().topology();
    wanted
        .zones()
        .filter(count -> count != topology.zones())
        .ifPresent(count ->
            differences.add(
                topology.zones() == 0
                    ? "no --zones"
                    : "--zones " + topology.zones() + ", not " + count));
    if (!wanted.pools().isEmpty() && !wanted.pools().equals(topology.pools())) {
      differences.add(
          topology.pools().isEmpty()
              ? "no --pools"
              : "--pools " + String.join(",", topology.pools()));
    }
    wanted
        .hosts()
        .filter(count -> count != made.hosts())
        .ifPresent(count -> differences.add("--hosts " + made.hosts() + ", not " + count));
    wanted
        .metadata()
        .mds()
        .filter(count -> count != made.shape().mds())
        .ifPresent(count -> differences.add("--mds " + made.shape().mds() + ", not " + count));
    wanted
        .metadata()
        .copysets()
        .filter(count -> count != made.copysets())
        .ifPresent(count -> differences.add("--copysets " + made.copysets() + ", not " + count));
    if (wanted.metadata().etcd() && !made.shape().etcd()) {
      differences.add("no --etcd");
    }
    wanted
        .grace()
        .filter(grace -> grace.toSeconds() != made.shape().graceSeconds())
        .ifPresent(grace ->
            differences.add(
                "--grace "
                    + TimeSpan.toHuman(Duration.ofSeconds(made.shape().graceSeconds()))
                    + ", not "
                    + TimeSpan.toHuman(grace)));
    wanted
        .basePort()
        .filter(port -> port != made.basePort())
        .ifPresent(port -> differences.add("--base-port " + made.basePort() + ", not " + port));
    if (!differences.isEmpty()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "the playground in "
              + layout.directory()
              + " was created with "
              + String.join(" and ", differences),
          "omit these options, or first remove the playground and its data with `kurve playground destroy`");
    }
  }

  private static String sizes(String option, long made, long wanted) {
    return option + " " + new ByteSize(made).toHuman() + ", not " + new ByteSize(wanted).toHuman();
  }

  private Settings settings(Wanted wanted, DiskSpace space) {
    int disks = wanted.disks().orElse(DEFAULT_DISKS);
    if (disks < 3 || disks > 9) {
      throw invalid("--disks is " + disks, "three replicas need 3 to 9 disks");
    }
    Settings.Shape shape =
        shape(wanted, disks, Topology.checked(wanted.zones(), wanted.pools(), disks));
    long diskBytes =
        wanted
            .diskBytes()
            .orElseGet(() -> fittingDiskBytes(space, shape.allDisks(), wanted.volumeBytes()));
    if (diskBytes < Geometry.MIN_DISK_BYTES || diskBytes > MAXIMUM_DISK_BYTES) {
      throw invalid(
          "--disk-size is " + new ByteSize(diskBytes).toHuman(),
          "give at least "
              + new ByteSize(Geometry.MIN_DISK_BYTES).toHuman()
              + " and at most "
              + new ByteSize(MAXIMUM_DISK_BYTES).toHuman());
    }
    long volumeBytes = volumeBytes(wanted.volumeBytes(), new ByteSize(diskBytes), shape);
    return settings(new ClusterId(UUID.randomUUID()), volumeBytes, diskBytes, shape, wanted);
  }

  private static Settings settings(
      ClusterId cluster, long volumeBytes, long diskBytes, Settings.Shape shape, Wanted wanted) {
    int copysets = wanted.metadata().copysets().orElse(DEFAULT_COPYSETS);
    if (copysets < 1 || copysets > MAXIMUM_COPYSETS) {
      throw invalid("--copysets is " + copysets, "give 1 to " + MAXIMUM_COPYSETS);
    }
    int ports = Roles.ports(shape);
    int basePort;
    if (wanted.basePort().isPresent()) {
      basePort = wanted.basePort().get();
      if (basePort < 1024 || basePort + ports > 65536) {
        throw invalid("--base-port is " + basePort, "give one between 1024 and " + (65536 - ports));
      }
      Ports.requireFree(basePort, ports);
    } else {
      basePort = Ports.free(ports, cluster.value().hashCode());
    }
    return new Settings(cluster, volumeBytes, diskBytes, shape, copysets, basePort);
  }

  private static Settings.Shape shape(Wanted wanted, int disks, Topology topology) {
    int hosts = wanted.hosts().orElse(1);
    if (hosts < 1 || hosts > 9) {
      throw invalid("--hosts is " + hosts, "give 1 to 9");
    }
    return new Settings.Shape(
        disks,
        hosts,
        mds(wanted.metadata()),
        wanted.metadata().etcd(),
        wanted.grace().map(PlaygroundMaker::seconds).orElse(Settings.Shape.USUAL_GRACE_SECONDS),
        topology);
  }

  /** Large enough for the volume, a clone of the volume, and a measurement. */
  static long preferredDiskBytes(long volumeBytes) {
    long bytes = DiskSpace.DEFAULT_DISK_BYTES;
    while (bytes < MAX_CHOSEN_DISK_BYTES
        && (usableBytes(bytes) - MEASUREMENT_BYTES) / 2 < volumeBytes) {
      bytes += DiskSpace.STEP_BYTES;
    }
    return bytes;
  }

  /** What one disk holds of volumes. */
  static long usableBytes(long diskBytes) {
    return capacity(new ByteSize(diskBytes), Topology.REPLICAS, Topology.REPLICAS).bytes();
  }

  private long fittingDiskBytes(DiskSpace space, int disks, Optional<Long> volumeBytes) {
    long preferred = preferredDiskBytes(volumeBytes.orElse(DEFAULT_VOLUME_BYTES));
    long bytes = space.fittingDiskBytes(disks, preferred);
    space.require(disks, bytes);
    if (bytes < preferred) {
      progress.accept(
          "each disk gets %s, to fit into %s of free space; use --disk-size for another size"
              .formatted(new ByteSize(bytes).toExact(), new ByteSize(space.freeBytes()).toHuman()));
    }
    return bytes;
  }

  private static int seconds(Duration grace) {
    if (grace.toSeconds() < 1 || grace.toDays() > 7) {
      throw invalid("--grace is " + TimeSpan.toHuman(grace), "give 1s to 7d");
    }
    return Math.toIntExact(grace.toSeconds());
  }

  private static int mds(Metadata wanted) {
    int mds = wanted.mds().orElse(1);
    if (mds < 1 || mds > 5) {
      throw invalid("--mds is " + mds, "give 1 to 5");
    }
    if (mds > 1 && !wanted.etcd()) {
      throw invalid(
          "--mds " + mds + " needs --etcd: the embedded metadata store is for one MDS",
          "give --etcd too, or omit --mds");
    }
    if (wanted.etcd()) {
      var _ = EtcdServer.program();
    }
    return mds;
  }

  /**
   * As wanted, if the disks hold it. Without a wish: the default size on default disks, 4 GiB if
   * that leaves space for a measurement, and otherwise half of the capacity.
   */
  private long volumeBytes(Optional<Long> wanted, ByteSize disk, Settings.Shape shape) {
    int disks = shape.disks();
    long usual =
        disk.bytes() == DiskSpace.DEFAULT_DISK_BYTES ? DEFAULT_VOLUME_BYTES : LARGE_VOLUME_BYTES;
    long volume = rounded(wanted.orElse(usual), "--size");
    if (volume == 0) {
      throw invalid("--size is 0", "give at least 16MiB");
    }
    if (volume > MAXIMUM_VOLUME_BYTES) {
      throw invalid(
          "--size is " + new ByteSize(volume).toHuman(),
          "give at most " + new ByteSize(MAXIMUM_VOLUME_BYTES).toArgument());
    }
    if (wanted.isPresent() && wanted.get() != volume) {
      progress.accept(
          "--size %s is rounded up to %s, the next multiple of 16 MiB"
              .formatted(new ByteSize(wanted.get()).toExact(), new ByteSize(volume).toExact()));
    }
    ByteSize capacity =
        capacity(disk, disks, shape.topology().zones() == 0 ? disks : shape.topology().zones());
    if ((wanted.isPresent() && volume <= capacity.bytes())
        || volume + MEASUREMENT_BYTES <= capacity.bytes()) {
      return volume;
    }
    if (wanted.isPresent()) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "a volume of %s does not fit on %d disks of %s, which hold %s"
              .formatted(new ByteSize(volume).toExact(), disks, disk.toExact(), capacity.toExact()),
          "give a --size of at most " + capacity.toArgument() + ", or a larger --disk-size");
    }
    ByteSize half = new ByteSize(capacity.bytes() / 2).roundUpTo(Geometry.VOLUME_GRANULE_BYTES);
    progress.accept(
        "the volume gets %s, half of the capacity of disks of %s; use --size for another size"
            .formatted(half.toExact(), disk.toExact()));
    return half.bytes();
  }

  /** The capacity of a pool of such disks, dealt out to the failure domains in turn. */
  static ByteSize capacity(ByteSize disk, int disks, int domains) {
    StoreLayout layout = StoreLayout.of(disk, OptionalLong.empty(), OptionalLong.empty());
    long usable = PoolCapacity.usableSlots(layout.slotCount());
    return PoolCapacity.of(
        IntStream.range(0, domains)
            .mapToObj(domain -> usable * Math.ceilDiv(disks - domain, domains))
            .toList(),
        Topology.REPLICAS);
  }

  private static long rounded(long bytes, String what) {
    if (bytes > Long.MAX_VALUE / 2) {
      throw invalid(what + " is too large", "give a size below 4 EiB");
    }
    return new ByteSize(bytes).roundUpTo(Geometry.VOLUME_GRANULE_BYTES).bytes();
  }

  private static KurveException invalid(String what, String cure) {
    return new KurveException(ErrorCode.INVALID_ARGUMENT, what, cure);
  }

  private void refuseEarlierDisks() throws IOException {
    // Another command may have just made a playground here.
    if (!SurvivingDisks.names(layout).isEmpty()
        && !Files.exists(Settings.file(layout.directory()))) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          layout.directory() + " holds the disks of an earlier playground",
          "recover that playground with `kurve playground up --from-disks --dir "
              + ShellWord.of(layout.directory())
              + "`, or name another folder with --dir");
    }
  }

  private void refuseStrangersFolder() throws IOException {
    if (!Files.exists(layout.directory())) {
      return;
    }
    if (!Files.isDirectory(layout.directory())) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          layout.directory() + " is not a folder",
          "name a folder with --dir; a missing folder is created");
    }
    try (Stream<Path> files = Files.list(layout.directory())) {
      Optional<Path> stranger = files.filter(file -> !isOurLeftover(file)).findFirst();
      // Another command may have just made one here.
      if (stranger.isPresent() && !Files.exists(Settings.file(layout.directory()))) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            layout.directory()
                + " is not a playground and is not empty: it contains "
                + stranger.get().getFileName(),
            "name another folder with --dir");
      }
    }
  }

  /** What a command that was killed at its very beginning or end leaves. */
  private boolean isOurLeftover(Path file) {
    return file.equals(layout.lockFile())
        || file.equals(layout.destroyingFile())
        || file.equals(Settings.unfinished(layout.directory()));
  }

  /** Makes what else is needed before a process can start, as far as it is missing. */
  static void complete(Layout layout, Settings settings) throws IOException {
    if (!Files.exists(layout.keyFile())) {
      if (Files.exists(layout.bootstrappedFile()) && !PlaygroundRecovery.isPending(layout)) {
        throw new KurveException(
            ErrorCode.NOT_FOUND,
            "the key of the cluster, " + layout.keyFile() + ", is gone",
            "restore the key file: no process can authenticate to this cluster without it");
      }
      Path unfinished = layout.keyFile().resolveSibling(layout.keyFile().getFileName() + ".new");
      Files.deleteIfExists(unfinished);
      ClusterKey.create(unfinished);
      Files.move(unfinished, layout.keyFile(), StandardCopyOption.ATOMIC_MOVE);
    }
    if (!Files.exists(layout.clusterFile())) {
      new ClusterFile(
              new Roles(layout, settings).mdsAddresses(), settings.cluster(), layout.keyFile())
          .write(layout.clusterFile());
    }
  }

  /** What lies on another file system was not made here. */
  private static void refuseMountsBelow(Path directory) throws IOException {
    for (MountTable.Mount mount : MountTable.own().mounts()) {
      Path point = Path.of(mount.point());
      if (point.startsWith(directory) && !point.equals(directory)) {
        throw new KurveException(
            ErrorCode.IN_USE,
            mount.source() + " is mounted at " + point + ", inside the playground",
            "umount " + point + " first, then destroy again");
      }
    }
  }

  /**
   * Removes all of it. Killed in between it can be done again, and nothing else can be done: the
   * settings are there, and the mark, until the end. A folder on which something is mounted stays.
   *
   * @param named maybe by a link, which goes last
   */
  static void remove(Layout named) throws IOException {
    Layout layout = new Layout(named.directory().toRealPath());
    refuseMountsBelow(layout.directory());
    if (!Files.exists(layout.destroyingFile())) {
      Files.createFile(layout.destroyingFile());
    }
    Path settings = Settings.file(layout.directory());
    List<Path> last = List.of(settings, layout.destroyingFile(), layout.lockFile());
    List<Path> files;
    try (Stream<Path> tree = Files.walk(layout.directory())) {
      files = tree.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : files) {
      if (!last.contains(file) && !file.equals(layout.directory())) {
        Files.deleteIfExists(file);
      }
    }
    for (Path file : last) {
      Files.deleteIfExists(file);
    }
    if (!isMountPoint(layout.directory())) {
      Files.deleteIfExists(layout.directory());
    }
    if (Files.isSymbolicLink(named.directory())) {
      Files.delete(named.directory());
    }
  }

  private static boolean isMountPoint(Path directory) throws IOException {
    return MountTable.own().mounts().stream()
        .anyMatch(mount -> Path.of(mount.point()).equals(directory));
  }
}
