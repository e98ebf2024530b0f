package io.kurve.dist.harness;

import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** What goes wrong in a round. Each has a subset of its own, so that none hides behind another. */
final class Nemesis {
  enum Kind {
    KILL,
    KILL_ALL,
    /** Of what was written and not synced, some sectors are there, and some are not. */
    POWER_CUT,
    POWER_CUT_ALL,
    /** Bits flip in chunks of one disk, the same in all rounds. */
    ROT,
    /** A disk is lost for good, one in a round: it is empty, */
    EMPTIED,
    /** or what it was before its last start, which its server tries to go on with, */
    OLD_IMAGE,
    /** or can't keep what it was given. */
    SYNC_FAILS,
    /** Another volume has all the room that there is, once in a round. */
    FULL,
    /** Stopped in order: it hands over what it leads, and goes. */
    STOP,
    PAUSE,
    CUT,
    CUT_ONE_WAY,
    SLOW,
    /** A chunkserver hands over what it leads, and stays. */
    TRANSFER,
    /** Bits flip on all disks, so on the leaders' too. Never drawn: no product survives it. */
    ROT_ALL
  }

  private static final Set<Kind> LOSSES = Set.of(Kind.EMPTIED, Kind.OLD_IMAGE, Kind.SYNC_FAILS);

  /** Until a server has to have found out that its disk fails. */
  private static final Duration NOTICES = Duration.ofSeconds(100);

  private static final Duration LOOK = Duration.ofMillis(100);

  /** With a disk that it should not go on with. */
  private static final Duration TRIES = Duration.ofSeconds(8);

  private final Cluster cluster;
  private final Round round;
  private final List<Kind> kinds;
  private final SeededRandom random;
  private final Consumer<String> journal;
  private volatile boolean diskIsLost;

  Nemesis(
      Cluster cluster,
      Round round,
      Set<Kind> kinds,
      SeededRandom random,
      Consumer<String> journal) {
    this.cluster = cluster;
    this.round = round;
    this.kinds = List.copyOf(kinds);
    this.random = random;
    this.journal = journal;
  }

  static Set<Kind> draw(SeededRandom random) {
    Set<Kind> kinds = EnumSet.noneOf(Kind.class);
    int oneIn = 1 + random.nextInt(4);
    for (Kind kind : EnumSet.complementOf(EnumSet.of(Kind.ROT_ALL))) {
      if (random.chance(oneIn)) {
        kinds.add(kind);
      }
    }
    return kinds;
  }

  /** Until the round is over; what it did is undone then. */
  void begin() throws IOException {
    List<Kind> losses = kinds.stream().filter(LOSSES::contains).toList();
    if (!losses.isEmpty()) {
      // Else a power cut could take from a second disk what has rotted on the third.
      for (Server server : cluster.chunkservers()) {
        cluster.disk(server).sync();
      }
      // Before, not meanwhile: what a third disk has just missed would be on no disk at all.
      if (kinds.contains(Kind.ROT)) {
        rotNow(cluster.chunkservers().getFirst());
      }
      act(oneOf(losses), Duration.ZERO);
    }
    if (kinds.contains(Kind.FULL)) {
      act(Kind.FULL, Duration.ZERO);
    }
    List<Kind> others =
        kinds.stream()
            .filter(kind -> kind != Kind.FULL && !LOSSES.contains(kind))
            .filter(kind -> kind != Kind.ROT || losses.isEmpty())
            .toList();
    if (!others.isEmpty()) {
      var _ =
          round.start(
              "nemesis",
              () -> {
                while (!round.awaitEnd(Duration.ofMillis(200 + random.nextInt(2500)))) {
                  act(oneOf(others), Duration.ofMillis(100 + random.nextInt(5000)));
                }
              });
    }
  }

  private void act(Kind kind, Duration time) {
    switch (kind) {
      case KILL -> withServer(kind, time, oneOf(cluster.servers()), Server::kill, Server::start);
      case KILL_ALL -> all(kind, time, cluster.servers(), Server::kill);
      case POWER_CUT ->
          withServer(kind, time, oneOf(cluster.chunkservers()), this::cutPower, Server::start);
      case POWER_CUT_ALL -> all(kind, time, cluster.chunkservers(), this::cutPower);
      case ROT -> rot(cluster.chunkservers().getFirst());
      case ROT_ALL -> cluster.chunkservers().forEach(this::rot);
      case EMPTIED, OLD_IMAGE, SYNC_FAILS -> lose(kind, oneOf(cluster.chunkservers()));
      case FULL -> {
        Hog hog = new Hog(cluster, random.fork(), journal);
        var _ = round.start("hog", () -> hog.run(round));
      }
      case STOP -> withServer(kind, time, oneOf(cluster.servers()), Server::stop, Server::start);
      case PAUSE ->
          withServer(
              kind,
              time,
              oneOf(cluster.servers()),
              server -> server.signal("STOP"),
              server -> server.signal("CONT"));
      case TRANSFER -> transfer(oneOf(cluster.chunkservers()).name());
      case CUT -> cut(kind, time, true, true);
      case CUT_ONE_WAY -> {
        boolean inward = random.chance(2);
        cut(kind, time, inward, !inward);
      }
      case SLOW -> {
        String name = oneOf(cluster.servers()).name();
        Duration delay = Duration.ofMillis(1 + random.nextInt(100));
        journal.accept(kind + " by " + delay.toMillis() + " ms: " + name);
        during(
            time,
            () -> others(name).forEach(other -> cluster.network().way(other, name).slow(delay)),
            () -> others(name).forEach(other -> cluster.network().way(other, name).mend()));
      }
    }
  }

  private void all(Kind kind, Duration time, List<Server> servers, Change end) {
    if (random.chance(4)) {
      servers.forEach(server -> withServer(kind, time.dividedBy(3), server, end, Server::start));
    }
  }

  private void transfer(String server) {
    var _ =
        round.start(
            "transfer",
            () ->
                journal.accept(
                    "TRANSFER from " + server + ": " + cluster.operator().haveHandOver(server)));
  }

  private void cutPower(Server server) throws InterruptedException {
    server.kill();
    VolatileDisk disk = cluster.disk(server);
    disk.crash();
    disk.restart();
  }

  private void rot(Server server) {
    var _ = round.start("rot", () -> rotNow(server));
  }

  /** Of a disk that is in use. Only what is on it can rot, so all is written back before. */
  private void rotNow(Server server) throws IOException {
    if (server.lock().tryLock()) {
      try {
        VolatileDisk disk = cluster.disk(server);
        disk.sync();
        disk.rot(Cluster.chunks())
            .ifPresent(at -> journal.accept("ROT of " + server.name() + " at " + at));
      } finally {
        server.lock().unlock();
      }
    }
  }

  /** Whether one is to be rebuilt from the others: until that is done none may be lost. */
  boolean diskIsLost() {
    return diskIsLost;
  }

  /**
   * From a cluster that is whole: what another disk can't read, or its server has missed, would
   * else be nowhere.
   */
  private void lose(Kind kind, Server server) {
    var _ =
        round.start(
            kind + " " + server.name(),
            () -> {
              server.lock().lockInterruptibly();
              try {
                VolatileDisk disk = cluster.disk(server);
                Optional<VolatileDisk.Image> before =
                    kind == Kind.OLD_IMAGE
                        ? Optional.of(imageFromBeforeAStart(server))
                        : Optional.empty();
                while (!server.isReady() && !round.awaitEnd(LOOK)) {
                  // Until it has been with the MDS, the cluster's status is that of before.
                }
                if (!server.isReady() || !cluster.operator().awaitWhole(round, journal)) {
                  return;
                }
                diskIsLost = true;
                journal.accept(kind + " " + server.name());
                if (kind == Kind.SYNC_FAILS) {
                  disk.failSync(1);
                  if (!server.awaitEnd(NOTICES)) {
                    throw new Trouble(server.name() + " goes on with a disk that keeps nothing");
                  }
                } else {
                  server.kill();
                }
                if (before.isPresent()) {
                  disk.restore(before.get());
                  server.start();
                  if (!server.awaitEnd(TRIES)) {
                    server.remove(); // it may end by itself in this very moment
                  }
                }
                String lost = cluster.replaceDisk(server);
                server.start();
                cluster.operator().remove(lost);
                journal.accept(lost + " is replaced");
              } finally {
                server.lock().unlock();
              }
            });
  }

  /** One that is younger than the last start looks like the disk itself (ADR 015). */
  private VolatileDisk.Image imageFromBeforeAStart(Server server) throws Exception {
    server.kill();
    VolatileDisk.Image image = cluster.disk(server).image();
    server.start();
    return image;
  }

  private interface Change {
    void on(Server server) throws Exception;
  }

  /** Unless something else is being done to it. */
  private void withServer(Kind kind, Duration time, Server server, Change begin, Change end) {
    var _ =
        round.start(
            kind + " " + server.name(),
            () -> {
              if (server.lock().tryLock()) {
                try {
                  journal.accept(kind + " " + server.name() + " for " + time.toMillis() + " ms");
                  begin.on(server);
                  var _ = round.awaitEnd(time);
                  end.on(server);
                  journal.accept(kind + " " + server.name() + " is over");
                } finally {
                  server.lock().unlock();
                }
              }
            });
  }

  /** One from most of the others. */
  private void cut(Kind kind, Duration time, boolean inward, boolean outward) {
    String lonely = oneOf(cluster.servers()).name();
    List<String> from = others(lonely).stream().filter(_ -> !random.chance(4)).toList();
    boolean resets = random.chance(2);
    journal.accept(
        "%s %s from %s for %d ms%s%s"
            .formatted(
                kind, lonely, from, time.toMillis(), inward ? ", in" : "", outward ? ", out" : ""));
    during(
        time,
        () -> {
          for (String other : from) {
            if (inward) {
              cluster.network().way(other, lonely).cut();
            }
            if (outward) {
              cluster.network().way(lonely, other).cut();
            }
          }
        },
        () -> {
          for (String other : from) {
            if (resets) {
              cluster.network().reset(lonely, other);
            }
            cluster.network().way(other, lonely).mend();
            cluster.network().way(lonely, other).mend();
          }
          journal.accept(kind + " " + lonely + " is over");
        });
  }

  private void during(Duration time, Runnable begin, Runnable end) {
    var _ =
        round.start(
            "network",
            () -> {
              begin.run();
              var _ = round.awaitEnd(time);
              end.run();
            });
  }

  private List<String> others(String name) {
    return Stream.concat(Stream.of(Cluster.CLIENTS), cluster.servers().stream().map(Server::name))
        .filter(other -> !other.equals(name))
        .toList();
  }

  private <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
