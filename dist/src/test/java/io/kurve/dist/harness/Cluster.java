package io.kurve.dist.harness;

import io.kurve.blockdev.fuse.FuseMount;
import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.chunkserver.store.StoreLayout;
import io.kurve.core.disk.Region;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Three chunkservers and an MDS as processes. Each listens on a loopback address of its own and
 * tells the others another one, where the network has its endpoint. The chunkservers' disks are in
 * this process, which can have them fail.
 */
final class Cluster implements AutoCloseable {
  /** The processes of the clients: this one. */
  static final String CLIENTS = "clients";

  /** Built before; where tests run is the module's folder. */
  private static final Path DISTRIBUTION = Path.of("target", "kurve").toAbsolutePath();

  /** With which servers start faster; the launcher makes them. */
  private static final Path NOTES = DISTRIBUTION.resolve("kurve.aot");

  private static final Path LIBRARIES = DISTRIBUTION.resolve("lib");
  private static final String MDS = "mds-1";
  private static final int CHUNKSERVERS = 3;
  private static final ByteSize DISK = new ByteSize(768L << 20);
  private static final StoreLayout LAYOUT =
      StoreLayout.of(DISK, OptionalLong.empty(), OptionalLong.empty());
  private static final int DATA = 7500;
  private static final int CONTROL = 7501;
  private static final int METRICS = 7502;
  private static final int PROXY = 100;

  private final Path folder;
  private final List<String> flags;
  private final Optional<Path> planted;
  private final ClusterId id = new ClusterId(UUID.randomUUID());
  private final ClusterKey key;
  private final Network network = new Network(this::pids);
  private final Server mds;
  private final List<Server> chunkservers = new ArrayList<>();
  private final Disks disks;
  private final Operator operator;
  private final Map<Server, Drive> drives = new ConcurrentHashMap<>();
  private final SeededRandom random;
  private int made;

  /** A disk, and where its server finds it. */
  private record Drive(String name, VolatileDisk disk, FuseMount mount) {}

  /**
   * @param bug that its chunkservers have
   */
  Cluster(Path folder, SeededRandom random, Optional<PlantedBug> bug) throws IOException {
    this.folder = folder;
    this.planted =
        bug.isPresent()
            ? Optional.of(bug.get().line().compile(folder.resolve("planted")))
            : Optional.empty();
    String all =
        Files.readString(DISTRIBUTION.resolve("jvm.flags"))
            + " "
            + System.getenv().getOrDefault("KURVE_SERVER_FLAGS", "");
    this.flags = List.of(all.strip().split("\\s+"));
    this.key = ClusterKey.create(folder.resolve("cluster.key"));
    this.mds = new Server(MDS, folder.resolve(MDS), this::mdsCommand);
    for (int number = 1; number <= CHUNKSERVERS; number++) {
      int host = number;
      String name = "chunkserver-" + number;
      Server server = new Server(name, folder.resolve(name), () -> chunkserverCommand(host));
      chunkservers.add(server);
    }
    this.random = random;
    this.disks = new Disks(folder.resolve("disks"));
    this.operator = new Operator(this);
  }

  void start() throws IOException, InterruptedException {
    network.open(MDS, at(PROXY, CONTROL), at(0, CONTROL));
    mds.start();
    for (int number = 1; number <= CHUNKSERVERS; number++) {
      Server server = chunkservers.get(number - 1);
      for (int port : List.of(DATA, CONTROL)) {
        network.open(server.name(), at(PROXY + number, port), at(number, port));
      }
      drives.put(server, newDrive(server));
      server.start();
    }
  }

  ClusterId id() {
    return id;
  }

  ClusterKey key() {
    return key;
  }

  Network network() {
    return network;
  }

  List<HostAndPort> mdsAddresses() {
    return List.of(at(PROXY, CONTROL));
  }

  List<Server> servers() {
    return Stream.concat(Stream.of(mds), chunkservers.stream()).toList();
  }

  Operator operator() {
    return operator;
  }

  /** Where a disk has what is in volumes. */
  static Region chunks() {
    return LAYOUT.slots();
  }

  /** What volumes can have in all: each disk has all of it. */
  static long capacityBytes() {
    return (long) PoolCapacity.usableSlots(LAYOUT.slotCount()) * Geometry.CHUNK_BYTES;
  }

  List<Server> chunkservers() {
    return List.copyOf(chunkservers);
  }

  VolatileDisk disk(Server chunkserver) {
    return drive(chunkserver).disk();
  }

  private Drive drive(Server chunkserver) {
    return Objects.requireNonNull(drives.get(chunkserver));
  }

  private synchronized Drive newDrive(Server server) throws IOException, InterruptedException {
    String name = server.name() + "-disk-" + ++made;
    VolatileDisk disk = new VolatileDisk(name, DISK.bytes(), random.fork());
    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    StoreCreation.format(
        disk, FormatRequest.of(new StoreIdentity(id, new StoreId(UUID.randomUUID()), now)));
    return new Drive(name, disk, disks.mount(disk));
  }

  /**
   * Puts a new disk in the place of the one of a server that does not run.
   *
   * @return the old one's name
   */
  String replaceDisk(Server server) throws IOException, InterruptedException {
    Drive old = Objects.requireNonNull(drives.put(server, newDrive(server)));
    disks.unmount(old.mount());
    return old.name();
  }

  private Map<String, Long> pids() {
    Map<String, Long> pids = new LinkedHashMap<>();
    pids.put(CLIENTS, ProcessHandle.current().pid());
    for (Server server : servers()) {
      server.pid().ifPresent(pid -> pids.put(server.name(), pid));
    }
    return pids;
  }

  /** Loopback addresses that no other process of this machine has: the pid is in them. */
  private static HostAndPort at(int host, int port) {
    long pid = ProcessHandle.current().pid();
    return new HostAndPort(
        "127.%d.%d.%d".formatted(1 + (pid >> 8) % 254, pid % 256, 1 + host), port);
  }

  private List<String> mdsCommand() {
    List<String> command = common("mds", mds);
    command.addAll(
        List.of(
            "--data-dir", folder.resolve("metadata").toString(),
            "--bind", at(0, CONTROL).host(),
            "--port", Integer.toString(CONTROL),
            "--metrics-port", Integer.toString(METRICS),
            "--advertise", at(PROXY, CONTROL).toString()));
    if (!Files.exists(folder.resolve("metadata"))) {
      command.addAll(
          List.of("--bootstrap", "--retention", "0", "--copysets", "6", "--overcommit", "2"));
    }
    return command;
  }

  private List<String> chunkserverCommand(int number) {
    Server server = chunkservers.get(number - 1);
    List<String> command = common("chunkserver", server);
    command.addAll(
        List.of(
            "--store", drive(server).mount().file().toString(),
            "--mds", at(PROXY, CONTROL).toString(),
            "--failure-domain", server.name(),
            "--host", Users.takingHost(number),
            "--disk-name", drive(server).name(),
            "--bind", at(number, DATA).host(),
            "--data-port", Integer.toString(DATA),
            "--control-port", Integer.toString(CONTROL),
            "--metrics-port", Integer.toString(METRICS),
            "--advertise", at(PROXY + number, DATA).host()));
    return command;
  }

  /** What the launcher would run, but for its looks at sources and builds. */
  private List<String> common(String role, Server server) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    if (NOTES.toFile().length() > 0) {
      command.add("-XX:AOTCache=" + NOTES);
    }
    command.addAll(
        List.of(
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xlog:disable",
            "-Dlogback.configurationFile=logback-playground.xml",
            "-Dkurve.log.file=" + server.log(),
            "-cp",
            planted.map(classes -> classes + ":").orElse("") + LIBRARIES + "/*",
            "io.kurve.dist.Kurve",
            role,
            "--cluster-id",
            id.toString(),
            "--key-file",
            folder.resolve("cluster.key").toString(),
            "--ready-file",
            server.readyFile().toString()));
    return command;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    operator.close();
    for (Server server : servers()) {
      server.remove();
    }
    network.close();
    disks.close();
  }
}
