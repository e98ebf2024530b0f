package io.kurve.simulation;

import io.kurve.chunkserver.service.ReadMode;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.ClusterBootstrap;
import io.kurve.mds.Tables;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.topology.DurableRecord;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.raft.SimRaft;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.world.SimNetwork;
import io.kurve.testkit.world.SimProcess;
import io.kurve.testkit.world.SimWorld;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** All processes of one run, and what connects them. */
final class SimCluster {
  static final ClusterId CLUSTER = ClusterId.parse("00000000-0000-0000-0000-00000000c1c1");
  static final Instant BIRTH = Instant.parse("2026-11-01T00:00:00Z");
  static final int COPYSETS = 2;

  private static final int MDSES = 2;
  private static final int HOSTS = 3;

  private final SimWorld world;
  private final SimNetwork network;
  private final SimRaft raft;
  private final EventLoop storeLoop;
  private InMemoryMetaStore store;
  private int storesLost;
  private boolean needsCopies;
  private boolean lost;
  private Optional<FakeMasterKeys> masterKeys = Optional.empty();
  private final MoveCounts moves;
  private final DenseCounts dense = new DenseCounts();
  private final Supplier<Adapters> planted;
  private final SeededRandom supervisor;
  private final long checkpointMillis;

  /** Volumes may be larger than the disks together: what is not refused must end well too. */
  private final VolumePolicy policy;

  private final FormattedDisks disks;
  private final List<SimMds> mdses = new ArrayList<>();
  private final List<SimChunkserver> chunkservers = new ArrayList<>();
  private final List<SimHost> hosts = new ArrayList<>();

  /**
   * @param servers chunkservers, of which each copyset has three
   * @param unequal whether some of their disks are smaller than others
   */
  SimCluster(
      SimWorld world,
      FormattedDisks disks,
      int servers,
      boolean unequal,
      Supplier<Adapters> planted) {
    this.world = world;
    this.network = new SimNetwork(world);
    this.raft = new SimRaft(world, network);
    this.planted = planted;
    this.disks = disks;
    SeededRandom random = world.fork();
    this.supervisor = random.fork();
    this.checkpointMillis = 500 + random.nextLong(4000);
    this.policy =
        new VolumePolicy(1000, Duration.ofMillis(random.chance(2) ? 0 : 1 + random.nextLong(8000)));
    this.storeLoop = world.process("metastore").start();
    this.store = new InMemoryMetaStore(storeLoop);
    this.moves = new MoveCounts(store);
    for (int i = 1; i <= MDSES; i++) {
      mdses.add(new SimMds(this, i));
    }
    for (int i = 1; i <= servers; i++) {
      FormattedDisks.Size size =
          unequal && random.chance(2) ? FormattedDisks.Size.SMALL : FormattedDisks.Size.LARGE;
      chunkservers.add(new SimChunkserver(this, i, size, random.fork()));
    }
    for (int i = 1; i <= HOSTS; i++) {
      hosts.add(new SimHost(this, "host-" + i));
    }
  }

  /** In a quarter of all runs a majority is asked. */
  ReadMode reads() {
    return checkpointMillis % 4 == 0 ? ReadMode.QUORUM : ReadMode.LEASE;
  }

  /** In a third of all runs, the stores learn format 3 at once. */
  boolean startsDense() {
    return needsCopies || checkpointMillis % 3 == 0;
  }

  /** Only a store that has learnt the newest format takes a copy of the metadata. */
  void needCopies() {
    needsCopies = true;
  }

  DenseCounts dense() {
    return dense;
  }

  void start() {
    var _ =
        ClusterBootstrap.bootstrap(
            store.connect(),
            new ClusterRecord(id(), 3, chunkservers.size(), COPYSETS, BIRTH),
            policy);
    mdses.forEach(SimMds::start);
    chunkservers.forEach(SimChunkserver::start);
    hosts.forEach(SimHost::start);
  }

  ClusterId id() {
    return disks.cluster();
  }

  /** Call it before the start. */
  void encryptWith(FakeMasterKeys keys) {
    masterKeys = Optional.of(keys);
  }

  Optional<FakeMasterKeys> masterKeys() {
    return masterKeys;
  }

  /** No process starts again. */
  void lose() {
    lost = true;
    processes().forEach(process -> process.kill("the cluster is lost"));
  }

  SimWorld world() {
    return world;
  }

  SimNetwork network() {
    return network;
  }

  SimRaft raft() {
    return raft;
  }

  InMemoryMetaStore store() {
    return store;
  }

  /** Each MDS restarts on an empty store, with the order to recover from the disks. */
  void loseStore() {
    mdses.forEach(mds -> mds.process().kill("the metadata store is lost"));
    store = new InMemoryMetaStore(storeLoop);
    storesLost++;
  }

  int storesLost() {
    return storesLost;
  }

  MoveCounts moves() {
    return moves;
  }

  long checkpointMillis() {
    return checkpointMillis;
  }

  Adapters newAdapters() {
    return planted.get();
  }

  List<SimMds> mdses() {
    return mdses;
  }

  List<SimChunkserver> chunkservers() {
    return chunkservers;
  }

  FormattedDisks disks() {
    return disks;
  }

  /** What the MDS has on record of a chunkserver's memory. */
  Optional<DurableRecord> durable(ChunkserverId chunkserver) {
    return records()
        .filter(record ->
            record instanceof DurableRecord found && found.chunkserver().equals(chunkserver))
        .map(DurableRecord.class::cast)
        .findFirst();
  }

  /** All that the MDS has stored. */
  Stream<StoredRecord> records() {
    return store.contents().stream()
        .filter(entry -> entry.key().startsWith(Keys.ALL) && !entry.key().equals(Keys.GATE))
        .map(entry -> Tables.codec().decode(entry.key(), entry.value()));
  }

  SimChunkserver chunkserver(StoreId id) {
    return chunkservers.stream()
        .filter(server -> server.hasBeen(id))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no store " + id));
  }

  List<SimHost> hosts() {
    return hosts;
  }

  List<SimProcess> processes() {
    List<SimProcess> all = new ArrayList<>();
    mdses.forEach(mds -> all.add(mds.process()));
    chunkservers.forEach(server -> all.add(server.process()));
    hosts.forEach(host -> all.add(host.process()));
    return all;
  }

  ChunkserverRegistry registryFor(SimProcess process) {
    return new RemoteMds(this, process);
  }

  /** What dies is started again after a while, as a service manager does it. */
  void supervise(SimProcess process, Runnable start) {
    process.atDeath(() ->
        world.schedule(
            Duration.ofMillis(20 + supervisor.nextLong(supervisor.chance(3) ? 4000 : 500)),
            "restart " + process,
            () -> {
              if (!process.isUp() && !lost) {
                start.run();
              }
            }));
  }

  /** Everything that is dead lives again, nothing is paused or cut. */
  void heal() {
    network.healAll();
    network.faults(SimNetwork.Faults.NONE);
    raft.nastiness(SimRaft.Nastiness.NONE);
    processes().forEach(SimProcess::resume);
    mdses.stream().filter(mds -> !mds.process().isUp()).forEach(SimMds::start);
    chunkservers.forEach(SimChunkserver::comeBack);
    chunkservers.stream().filter(server -> !server.process().isUp()).forEach(SimChunkserver::start);
    hosts.stream().filter(host -> !host.process().isUp()).forEach(SimHost::start);
  }

  static KurveException notRunning() {
    return new KurveException(ErrorCode.UNAVAILABLE, "it is not running", "try again");
  }
}
