package io.kurve.mds;

import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.SystemRandom;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.NodeCalls;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.scale.SimulationFile;
import io.kurve.testkit.security.FakeMasterKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The program that runs the real MDS of a simulated cluster, and a {@link SimulatedChunkserver} for
 * each running pod of that role (ADR 228). The chunkservers have an event loop of their own.
 */
public final class SimulatedDisks {
  private static final Logger LOG = LoggerFactory.getLogger(SimulatedDisks.class);

  /** Stretches the MDS's timings, so that a busy machine fails no disk. */
  private static final int SLOWDOWN = 10;

  private static final Duration TICK = Duration.ofSeconds(1);

  private final Path folder;
  private final int disks;
  private final SimulatedChunkserver.Surroundings surroundings;
  private final SimulatedVolumeHosts volumeHosts;
  private final Map<StoreId, SimulatedChunkserver> chunkservers = new TreeMap<>();
  private long ticks;

  private SimulatedDisks(Path folder, int disks, SimulatedChunkserver.Surroundings surroundings) {
    this.folder = folder;
    this.disks = disks;
    this.surroundings = surroundings;
    this.volumeHosts = new SimulatedVolumeHosts(surroundings.mds());
  }

  /** Takes FOLDER DISKS and the options of {@code kurve mds}, and runs until it is killed. */
  public static void main(String[] words) throws IOException, InterruptedException {
    MdsArguments arguments = MdsArguments.parse(List.of(words).subList(2, words.length));
    FaultHandler faults = SimulatedDisks::halt;
    MetastoreOpening opening =
        new MetastoreOpening(arguments.metastore(), arguments.cluster(), Duration.ofMinutes(2));
    MetaStore store = opening.open(faults);
    opening.check(store, arguments.bootstrap());
    EventLoop diskLoop = new ThreadEventLoop("disks", faults).start();
    FakeChunkservers copysets = new FakeChunkservers(diskLoop);
    Mds mds =
        new Mds(
            new MdsPorts(
                new ThreadEventLoop("mds", faults).start(),
                store,
                copysets,
                new SystemRandom(),
                InstantSource.system(),
                faults,
                new ChunkserverAddresses(),
                new FakeMasterKeys(),
                () -> false),
            slowTimings(),
            arguments.repair(),
            arguments.place().advertised().orElseThrow(),
            (_, _, _) -> {});
    var _ =
        ControlServer.start(
            arguments.place().listen(),
            Identity.of(
                arguments.cluster(),
                arguments.credentials().loadForServer(arguments.cluster(), CertificateRole.MDS),
                Role.MDS),
            mds.servicesForPublished(NodeCalls::current),
            () -> mds.notReady().isEmpty(),
            Tracer.OFF);
    mds.start();
    Stages.await(mds.inPlace());
    SimulatedDisks simulation =
        new SimulatedDisks(
            Path.of(words[0]),
            Integer.parseInt(words[1]),
            new SimulatedChunkserver.Surroundings(
                arguments.cluster(), mds.services(), copysets, diskLoop));
    diskLoop.execute(simulation::tick);
    new CountDownLatch(1).await();
  }

  private static Timings slowTimings() {
    Timings standard = Timings.standard();
    return new Timings(
        standard.leaderTimeToLive().multipliedBy(SLOWDOWN),
        standard.leaderMargin().multipliedBy(SLOWDOWN),
        standard.heartbeatInterval().multipliedBy(SLOWDOWN),
        standard.unstableAfter().multipliedBy(SLOWDOWN),
        standard.offlineAfter().multipliedBy(SLOWDOWN),
        standard.attachmentLease().multipliedBy(SLOWDOWN),
        standard.deadline().multipliedBy(SLOWDOWN));
  }

  private void tick() {
    Set<String> running = SimulationFile.CHUNKSERVERS.read(folder);
    // Disks that join later would get their replicas by moves, which take hours at this size.
    if (running.size() == disks || !chunkservers.isEmpty()) {
      follow(running);
      sendHeartbeats();
    }
    if (ticks % SLOWDOWN == 0) {
      volumeHosts.serve(SimulationFile.VOLUME_HOSTS.read(folder));
    }
    SimulationFile.CAUGHT_UP.write(
        folder,
        chunkservers.values().stream()
            .flatMap(one -> one.readyPod().stream())
            .collect(Collectors.toSet()));
    surroundings.copysets().log.clear();
    ticks++;
    var _ = surroundings.loop().schedule(TICK, this::tick);
  }

  private void follow(Set<String> running) {
    Map<StoreId, SimulatedChunkserver.Pod> pods =
        running.stream()
            .map(SimulatedChunkserver.Pod::parse)
            .collect(Collectors.toMap(SimulatedChunkserver.Pod::store, pod -> pod));
    pods.forEach((store, pod) ->
        chunkservers.computeIfAbsent(store, _ -> new SimulatedChunkserver(surroundings)).run(pod));
    chunkservers.forEach((store, chunkserver) -> {
      if (!pods.containsKey(store)) {
        chunkserver.stop();
      }
    });
  }

  /** A tenth of the chunkservers report in each tick. */
  private void sendHeartbeats() {
    Map<ReplicaId, List<FakeCopyset>> held = new HashMap<>();
    for (FakeCopyset copyset : surroundings.copysets().copysets.values()) {
      copyset.replicas.forEach(
          replica -> held.computeIfAbsent(replica, _ -> new ArrayList<>()).add(copyset));
    }
    long turn = ticks;
    for (SimulatedChunkserver chunkserver : chunkservers.values()) {
      if (turn++ % SLOWDOWN == 0) {
        chunkserver.report(replica -> held.getOrDefault(replica, List.of()), ticks);
      }
    }
  }

  private static Error halt(String what, Throwable cause) {
    LOG.error("halting: {}", what, cause);
    Runtime.getRuntime().halt(1);
    return new Error(what, cause);
  }
}
