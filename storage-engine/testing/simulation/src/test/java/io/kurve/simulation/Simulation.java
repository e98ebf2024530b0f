package io.kurve.simulation;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.repair.MoveRecord;
import io.kurve.mds.repair.RetiredRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DrainRecord;
import io.kurve.testkit.history.VolumeModel;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.world.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of one seed.
 *
 * <pre>
 *   start the cluster ──> volumes ──> users, tenants and nemeses ──> heal ──> users end
 *     ──> copysets of a disk that was lost are whole again on the one in its place
 *     ──> a last attachment reads everything ──> no slot is leaked, the MDS knows what is free
 *     ──> replicas at one index, equal digests ──> each block's history explained
 * </pre>
 */
final class Simulation {
  private static final Duration START = Duration.ofSeconds(60);
  private static final Duration CHAOS = Duration.ofSeconds(60);
  private static final Duration HEALED = Duration.ofSeconds(60);

  /** As late a message may come. */
  private static final Duration LATEST = Duration.ofSeconds(31);

  private static final int VOLUMES = 2;

  private final SimWorld world;
  private final SimCluster cluster;
  private final SeededRandom random;
  private final Set<Nemesis.Kind> kinds;
  private final List<VolumeModel> models = new ArrayList<>();
  private final List<VolumeUser> users = new ArrayList<>();
  private final List<SharedUser> sharers = new ArrayList<>();
  private final List<Tenant> tenants = new ArrayList<>();
  private final Optional<SnapshotUser> snapshots;
  private Optional<ScrubUser> scrub = Optional.empty();
  private int storeLosses;

  /** What a run leaves: equal for equal seeds. */
  record Trace(
      long digest,
      long events,
      long entries,
      long installs,
      MoveCounts.Counts moves,
      long migrations,
      long repacks,
      long localReads) {}

  private Simulation(
      long seed, FormattedDisks disks, Supplier<Adapters> planted, boolean withSnapshots) {
    this.world = new SimWorld(seed, this::afterEachEvent);
    this.random = world.fork();
    this.kinds = Nemesis.draw(random);
    if (withSnapshots) {
      // On a full disk, writes after a snapshot wait until somebody deletes the snapshot.
      kinds.removeAll(
          Set.of(Nemesis.Kind.FULL_DISKS, Nemesis.Kind.UNEQUAL_DISKS, Nemesis.Kind.DELETES));
    }
    int servers = Nemesis.Kind.needsFourth(kinds) ? 4 : 3;
    // A replica that lags still has what was deleted meanwhile. On a small disk it may find no slot
    // for what it is to catch up, and has to move: which the simulated log does not know.
    boolean unequal =
        kinds.contains(Nemesis.Kind.UNEQUAL_DISKS) && !kinds.contains(Nemesis.Kind.DELETES);
    this.cluster = new SimCluster(world, disks, servers, unequal, planted);
    this.snapshots = withSnapshots ? Optional.of(new SnapshotUser(cluster)) : Optional.empty();
  }

  private void afterEachEvent() {
    cluster.chunkservers().forEach(SimChunkserver::check);
  }

  static Trace run(long seed, FormattedDisks disks) {
    return run(seed, disks, () -> Adapters.NONE);
  }

  static Trace run(long seed, FormattedDisks disks, Supplier<Adapters> planted) {
    return run(seed, new Simulation(seed, disks, planted, false));
  }

  static Trace runWithSnapshots(long seed, FormattedDisks disks) {
    return run(seed, new Simulation(seed, disks, () -> Adapters.NONE, true));
  }

  /** Every other seed has snapshots too. */
  static Trace runWithScrub(long seed, FormattedDisks disks) {
    Simulation simulation = new Simulation(seed, disks, () -> Adapters.NONE, seed % 2 == 0);
    simulation.scrub =
        Optional.of(
            new ScrubUser(simulation.cluster, simulation.kinds.contains(Nemesis.Kind.BIT_ROT)));
    return run(seed, simulation);
  }

  /** The metadata store is lost up to three times, also during a recovery. */
  static Trace runWithLostStores(long seed, FormattedDisks disks) {
    Simulation simulation = new Simulation(seed, disks, () -> Adapters.NONE, false);
    // Only an administrator gives a disk up, or sorts out the volumes that are newer than the copy.
    simulation.kinds.removeAll(
        Set.of(
            Nemesis.Kind.WIPED_DISK,
            Nemesis.Kind.OLD_DISK,
            Nemesis.Kind.DELETES,
            Nemesis.Kind.FULL_DISKS));
    simulation.cluster.needCopies();
    simulation.storeLosses = 1 + simulation.random.nextInt(3);
    return run(seed, simulation);
  }

  private static Trace run(long seed, Simulation simulation) {
    try {
      return simulation.run();
    } catch (AssertionError | RuntimeException e) {
      throw new SimulationFailure(seed, simulation.kinds, simulation.world.recent(), e);
    } finally {
      simulation.cluster.processes().forEach(process -> process.kill("the run ends"));
      simulation.snapshots.ifPresent(SnapshotUser::kill);
      simulation.scrub.ifPresent(ScrubUser::kill);
    }
  }

  /** The broken promise of a run with a planted bug; null when the run ended well. */
  static @Nullable SimulationFailure failure(
      long seed, FormattedDisks disks, Supplier<Adapters> planted) {
    try {
      var _ = run(seed, disks, planted);
      return null;
    } catch (SimulationFailure failure) {
      return failure;
    }
  }

  private Trace run() {
    cluster.start();
    for (int i = 1; i <= VOLUMES; i++) {
      create("volume-" + i);
    }
    if (kinds.contains(Nemesis.Kind.SHARED_VOLUME)) {
      share("volume-shared");
    }
    if (kinds.contains(Nemesis.Kind.DELETES)) {
      tenants.add(new Tenant(cluster, "tenant", 2 + random.nextInt(6), 2));
    }
    if (kinds.contains(Nemesis.Kind.FULL_DISKS)) {
      tenants.add(new Tenant(cluster, "hog", 1 + random.nextInt(3), 24));
    }
    if (storeLosses > 0) {
      long revision = cluster.store().revision();
      await(
          "a copy that has the volumes",
          () ->
              cluster.chunkservers().stream()
                  .allMatch(server ->
                      server
                          .running()
                          .filter(life -> life.chunks().metadataCopyRevision() >= revision)
                          .isPresent()));
    }
    users.forEach(VolumeUser::begin);
    sharers.forEach(SharedUser::begin);
    tenants.forEach(Tenant::begin);
    snapshots.ifPresent(SnapshotUser::begin);
    scrub.ifPresent(ScrubUser::begin);
    Nemesis nemesis = new Nemesis(cluster, kinds);
    nemesis.begin();
    while (cluster.storesLost() < storeLosses) {
      world.run(
          Duration.ofMillis(
              random.nextLong(cluster.storesLost() == 0 && random.chance(2) ? 2000 : 15_000)));
      cluster.loseStore();
    }
    boolean early = world.runUntil(this::usersAreDone, CHAOS);
    nemesis.end();
    tenants.forEach(Tenant::end);
    snapshots.ifPresent(SnapshotUser::end);
    world.trace("healed" + (early ? "" : ", with work left"));
    cluster.heal();
    // What nemeses began ends by itself: processes that were to restart later, links to be mended.
    world.run(Duration.ofSeconds(4));
    cluster.heal();
    if (storeLosses > 0) {
      await(
          "the recovery from the disks",
          () ->
              cluster
                  .records()
                  .anyMatch(
                      record -> record instanceof RecoveryRecord recovery && recovery.done()));
    }
    if (kinds.contains(Nemesis.Kind.DRAINS)) {
      useAllDisks();
    }
    settle();
    for (VolumeModel model : models) {
      Optional<String> problem = model.impossible();
      if (problem.isPresent()) {
        throw new AssertionError(problem.get());
      }
    }
    long entries =
        cluster.raft().copysets().stream().mapToLong(cluster.raft()::appliedEntries).sum();
    return new Trace(
        world.digest(),
        world.events(),
        entries,
        cluster.raft().installs(),
        cluster.moves().counts(),
        cluster.dense().migrations(),
        cluster.dense().repacks(),
        cluster.hosts().stream().mapToLong(SimHost::localReads).sum());
  }

  /** Once none comes late that says otherwise. */
  private void useAllDisks() {
    world.run(LATEST);
    for (StoredRecord record : cluster.records().toList()) {
      if (record instanceof DrainRecord drain) {
        var _ =
            retried(() ->
                cluster
                    .hosts()
                    .getFirst()
                    .life()
                    .orElseThrow()
                    .admin()
                    .drain(drain.chunkserver(), false)
                    .thenApply(_ -> true));
      }
    }
  }

  /** Everything gets to where it should be. */
  private void settle() {
    await("the users to end", this::usersAreDone);
    await("the copysets of a lost disk to be rebuilt", this::isRebuilt);
    for (VolumeModel model : models) {
      verify(model);
    }
    Set<String> names = models.stream().map(VolumeModel::name).collect(Collectors.toSet());
    SlotsAreBack slots = new SlotsAreBack(cluster, names);
    if (!world.runUntil(slots::look, HEALED)) {
      throw new AssertionError("slots are not given back: " + slots.why());
    }
    scrub.ifPresent(ScrubUser::finish);
    await("the replicas to meet", this::replicasMeet);
    compareReplicas();
  }

  /** Asked before each event, so without streams: they took a tenth of a run. */
  private boolean usersAreDone() {
    for (VolumeUser user : users) {
      if (!user.isDone()) {
        return false;
      }
    }
    for (SharedUser sharer : sharers) {
      if (!sharer.isDone()) {
        return false;
      }
    }
    for (Tenant tenant : tenants) {
      if (!tenant.isDone()) {
        return false;
      }
    }
    return snapshots.isEmpty() || snapshots.get().isDone();
  }

  private void create(String name) {
    VolumeModel model =
        made(new NewVolume(name, VolumeModel.BYTES, random.chance(2) ? 512 : 4096, false));
    users.add(new VolumeUser(cluster, model, 3 + random.nextInt(3)));
  }

  private void share(String name) {
    VolumeModel model = made(new NewVolume(name, VolumeModel.BYTES, 4096, true));
    Set<AttachmentId> open = new TreeSet<>();
    for (SimHost host : cluster.hosts()) {
      sharers.add(new SharedUser(cluster, model, host, open));
    }
  }

  private VolumeModel made(NewVolume wanted) {
    String name = wanted.name();
    SimHost host = cluster.hosts().getFirst();
    Volume created =
        retried(() -> host.life().orElseThrow().admin().create("create-" + name, wanted));
    world.trace("created " + created);
    VolumeModel model = new VolumeModel(name);
    models.add(model);
    return model;
  }

  private <T> T retried(Supplier<CompletionStage<T>> question) {
    List<T> answers = new ArrayList<>();
    boolean[] waiting = {false};
    boolean answered =
        world.runUntil(
            () -> {
              if (!waiting[0] && answers.isEmpty()) {
                waiting[0] = true;
                var _ =
                    question
                        .get()
                        .whenComplete((answer, failure) -> {
                          if (failure == null) {
                            answers.add(answer);
                          } else {
                            world.schedule(
                                Duration.ofMillis(200), "again", () -> waiting[0] = false);
                          }
                        });
              }
              return !answers.isEmpty();
            },
            START);
    if (!answered) {
      throw new AssertionError("no answer within " + START.toSeconds() + " virtual seconds");
    }
    return answers.getFirst();
  }

  private void await(String what, BooleanSupplier condition) {
    if (!world.runUntil(condition, HEALED)) {
      throw new AssertionError(
          "waited %d virtual seconds for %s after everything was healed: %s"
              .formatted(HEALED.toSeconds(), what, replicas()));
    }
  }

  private String replicas() {
    return copysets()
        .map(copyset ->
            "\n"
                + copyset
                + Nemesis.replicas(cluster, copyset.copyset()).stream()
                    .map(replica ->
                        (replica.machine().isInstalling() ? "\n  installing " : "\n  ")
                            + replica.log().status())
                    .collect(Collectors.joining()))
        .collect(Collectors.joining());
  }

  private void verify(VolumeModel model) {
    FinalReader reader = new FinalReader(cluster, model, random.chance(16));
    reader.begin();
    await("a last reader of " + model.name(), reader::isDone);
  }

  /**
   * No copyset counts on a disk that was lost, if there is one in its place, no replica is on its
   * way, and what has left its copyset is removed.
   */
  private boolean isRebuilt() {
    boolean mayGo = cluster.chunkservers().size() > 3;
    Set<StoreId> there =
        cluster.chunkservers().stream()
            .filter(server -> !server.isEmptied() || server.running().isPresent())
            .filter(server -> !server.hasOldDisk() || !mayGo)
            .map(SimChunkserver::storeId)
            .collect(Collectors.toSet());
    return cluster
        .records()
        .noneMatch(record ->
            record instanceof MoveRecord
                || (record instanceof RetiredRecord retired
                    && there.contains(retired.replica().store()))
                || (record instanceof CopysetRecord copyset
                    && copyset.membership().voters().stream()
                        .anyMatch(voter -> !there.contains(voter.store()))));
  }

  private Stream<CopysetRecord> copysets() {
    return cluster.records().filter(CopysetRecord.class::isInstance).map(CopysetRecord.class::cast);
  }

  /** Servers on which it has a replica that can take part. */
  private List<SimChunkserver> serversOf(List<ReplicaId> voters) {
    return voters.stream()
        .flatMap(voter ->
            cluster.chunkservers().stream()
                .filter(server -> server.storeId().equals(voter.store()) && !server.hasOldDisk()))
        .toList();
  }

  /** Of these, the ones that run. */
  private List<CopysetReplica> replicas(CopysetKey copyset, List<ReplicaId> voters) {
    return serversOf(voters).stream()
        .flatMap(server -> server.running().stream())
        .flatMap(life -> life.copysets().find(copyset).stream())
        .toList();
  }

  /** Nobody else has one. */
  private boolean replicasMeet() {
    return copysets()
        .allMatch(copyset -> {
          List<ReplicaId> voters = copyset.membership().voters();
          List<CopysetReplica> replicas = replicas(copyset.copyset(), voters);
          return replicas.size() == serversOf(voters).size()
              && comparedReplicas(copyset.copyset()).size() == replicas.size()
              && replicas.stream().map(replica -> replica.machine().applied()).distinct().count()
                  == 1
              && replicas.stream().noneMatch(replica -> replica.machine().isInstalling());
        });
  }

  /**
   * A recovery leaves a replica that was being moved on its disk, outside its copyset (ADR 037).
   */
  private List<CopysetReplica> comparedReplicas(CopysetKey key) {
    return storeLosses == 0
        ? Nemesis.replicas(cluster, key)
        : copysets()
            .filter(copyset -> copyset.copyset().equals(key))
            .flatMap(copyset -> replicas(key, copyset.membership().voters()).stream())
            .toList();
  }

  private void compareReplicas() {
    for (CopysetKey copyset : cluster.raft().copysets()) {
      List<Digest128> digests =
          comparedReplicas(copyset).stream()
              .map(CopysetReplica::machine)
              .map(CopysetStateMachine::digest)
              .toList();
      if (digests.stream().distinct().count() > 1) {
        throw new AssertionError("the replicas of " + copyset + " differ: " + digests);
      }
    }
    new Scrub(cluster, kinds.contains(Nemesis.Kind.BIT_ROT)).run();
  }
}
