package io.kurve.dist.harness;

import io.kurve.client.BlockVolume;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.history.VolumeModel;
import io.kurve.testkit.time.SeededRandom;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Rounds on one cluster until the time is over. In each, clients use two volumes while a subset of
 * all that can go wrong does; then all is mended, every request must end, and what was seen, and
 * what the volumes contain at last, must be explained by one order of all that was done.
 *
 * <p>The seed fixes what is done, not when it meets what: a seed that failed may have to run again
 * and again.
 */
final class Harness implements AutoCloseable {
  /** For a start, and until all requests have ended after the mending; a busy machine needs it. */
  private static final Duration PATIENCE = Duration.ofSeconds(120);

  /** An install that broke off is taken up again after two minutes at most (ADR 039). */
  private static final Duration REBUILT = PATIENCE.plusMinutes(3);

  private static final int PIECE_BYTES = 1 << 20;
  private static final int BLOCK_BYTES = Geometry.BLOCK_BYTES;

  private final Path folder;
  private final long seed;
  private final Optional<PlantedBug> bug;
  private final SeededRandom random;
  private final BufferedWriter journal;
  private final Cluster cluster;
  private final Users users;
  private final Onlooker onlooker;
  private final Set<VolumeId> lasting = new HashSet<>();

  /** What all rounds together came to. */
  record Tally(int rounds, long requests, long localReadBytes) {}

  /**
   * @param bug that is to be found: only what brings it to light goes wrong then
   */
  Harness(Path folder, long seed, Optional<PlantedBug> bug) throws IOException {
    this.folder = folder;
    this.seed = seed;
    this.bug = bug;
    this.random = new SeededRandom(seed);
    Files.createDirectories(folder);
    this.journal = Files.newBufferedWriter(folder.resolve("journal"));
    this.cluster = new Cluster(folder, random.fork(), bug);
    // Less than a block is compared before it is written: with a bug that may go on for ever,
    // and nobody would get to look at what was read.
    this.users =
        new Users(cluster, bug.isPresent() ? Session.Habit.WHOLE_BLOCKS : Session.Habit.ANYTHING);
    this.onlooker = new Onlooker(cluster, this::note);
  }

  /**
   * @throws AssertionError with the seed, what went wrong, and the history that can't be explained
   */
  Tally run(Duration time) throws Exception {
    long end = System.nanoTime() + time.toNanos();
    cluster.start();
    VolumeModel shared = create("shared", true);
    VolumeModel exclusive = create("exclusive", false);
    // So that in the end a checkpoint that lists their chunks is waited for: a stop may take none.
    awaitSettled("the first entries");
    int rounds = 0;
    boolean over;
    do {
      SeededRandom dice = random.fork();
      Set<Nemesis.Kind> kinds = bug.map(PlantedBug::kinds).orElseGet(() -> Nemesis.draw(dice));
      rounds++;
      try {
        round(kinds, shared, exclusive, dice);
        over = System.nanoTime() >= end;
        if (over) {
          compareReplicas();
        }
      } catch (AssertionError found) {
        String evidence = Evidence.of(folder.resolve("journal"), cluster.servers());
        note(String.valueOf(found.getMessage()));
        throw new AssertionError(
            "seed %d, round %d: %s%n  nemeses: %s%n  logs and journal: %s%s"
                .formatted(seed, rounds, found.getMessage(), kinds, folder, evidence),
            found);
      }
      shared = shared.next();
      exclusive = exclusive.next();
    } while (!over);
    return new Tally(rounds, users.requests(), users.localReadBytes());
  }

  private void compareReplicas() throws InterruptedException {
    awaitWhole("the last replicas");
    awaitSettled("the last entries");
    Round stop = new Round();
    for (Server server : cluster.chunkservers()) {
      var _ = stop.start("stop of " + server.name(), server::stop);
    }
    stop.join(PATIENCE, this::requireServers);
    Replicas.requireAlike(
        cluster.id(), lasting, cluster.chunkservers().stream().map(cluster::disk).toList());
    note("all replicas are alike");
  }

  /** What waits for one that has ended by itself would not say why. */
  private void requireServers() {
    for (Server server : cluster.servers()) {
      if (server.lock().tryLock()) {
        try {
          server.requireNotEndedByItself();
        } finally {
          server.lock().unlock();
        }
      }
    }
  }

  private void awaitWhole(String what) throws InterruptedException {
    Round waiting = new Round();
    var _ = waiting.start(what, () -> cluster.operator().awaitWhole(waiting, this::note));
    waiting.join(REBUILT, this::requireServers);
  }

  private void awaitSettled(String what) throws InterruptedException {
    Round waiting = new Round();
    var _ = waiting.start(what, () -> onlooker.awaitSettled(waiting));
    waiting.join(REBUILT, this::requireServers);
  }

  private VolumeModel create(String name, boolean isShared) throws InterruptedException {
    NewVolume wanted = new NewVolume(name, VolumeModel.BYTES, BLOCK_BYTES, isShared);
    Round start = new Round();
    var _ =
        start.start(
            "creation of " + name,
            () -> {
              users.admin().create(wanted);
              BlockVolume volume = users.admin().share(name);
              lasting.add(volume.volume().id());
              takeRoom(volume);
            });
    start.join(PATIENCE, this::requireServers);
    return new VolumeModel(name);
  }

  /** In each chunk, so that no later write may ever hear that the pool is full. */
  private static void takeRoom(BlockVolume volume) throws InterruptedException {
    for (long chunk = 0; chunk < VolumeModel.BYTES; chunk += Geometry.CHUNK_BYTES) {
      Host.await(volume.write(chunk, ByteBuffer.allocate(BLOCK_BYTES)));
    }
    var _ = Host.insist(volume::close);
  }

  private void round(
      Set<Nemesis.Kind> kinds, VolumeModel shared, VolumeModel exclusive, SeededRandom dice)
      throws InterruptedException, IOException {
    note("round with " + kinds);
    long before = users.requests();
    Round round = new Round();
    users.begin(round, shared, exclusive, dice.fork());
    if (bug.isEmpty() && !kinds.contains(Nemesis.Kind.FULL)) {
      SeededRandom own = dice.fork();
      var _ =
          round.start(
              "snapshots",
              () -> note(SnapshotUser.run(cluster, round, own) + " snapshots match their model"));
    }
    Nemesis nemesis = new Nemesis(cluster, round, kinds, dice.fork(), this::note);
    nemesis.begin();
    var _ = round.awaitEnd(Duration.ofMillis(5_000 + dice.nextInt(15_000)));
    round.end();
    cluster.network().mendAll();
    note("all is mended");
    round.join(PATIENCE, this::requireServers);
    cluster.servers().forEach(Server::requireNotEndedByItself);
    note((users.requests() - before) + " requests have ended");
    if (nemesis.diskIsLost()) {
      awaitWhole("rebuilding");
      note("the lost disk is rebuilt");
    }
    Round last = new Round();
    var _ =
        last.start(
            "last reads",
            () -> {
              readAll(shared, users.admin().share(shared.name()));
              readAll(exclusive, users.admin().take(exclusive.name()));
            });
    last.join(PATIENCE, this::requireServers);
    require(shared);
    require(exclusive);
  }

  private static void readAll(VolumeModel model, BlockVolume volume) throws InterruptedException {
    model.opened(volume.attachment());
    Session session = new Session(volume, model, new AtomicLong());
    for (long offset = 0; offset < VolumeModel.BYTES; offset += PIECE_BYTES) {
      Session.End end = session.read(offset, PIECE_BYTES);
      if (end != Session.End.DONE) {
        throw new AssertionError("the last read of " + model.name() + " is " + end);
      }
    }
    session.close();
  }

  private static void require(VolumeModel model) {
    Optional<String> problem = model.impossible();
    if (problem.isPresent()) {
      throw new AssertionError(problem.get());
    }
  }

  private synchronized void note(String what) {
    try {
      journal.write(Instant.now() + " " + what + "\n");
      journal.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    users.close();
    onlooker.close();
    cluster.close();
    journal.close();
  }
}
