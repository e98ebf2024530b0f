package io.kurve.dist.harness;

import io.kurve.client.BlockVolume;
import io.kurve.testkit.history.VolumeModel;
import io.kurve.testkit.time.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Eight threads with a volume each in hand: five hosts that share one, of which one only reads, and
 * three threads on one that two hosts take from each other.
 */
final class Users implements AutoCloseable {
  private static final int SHARING = 5;
  private static final int HANDS = 3;

  /** Of each, however bad the times are: the last ones come when all is mended. */
  private static final int LEAST_REQUESTS = 20;

  private static final int LONGEST_SESSION_MILLIS = 6_000;

  private final List<Host> sharing = new ArrayList<>();
  private final List<Host> taking = new ArrayList<>();
  private final AtomicLong stamps = new AtomicLong();
  private final AtomicLong requests = new AtomicLong();

  private final Session.Habit habit;

  /**
   * @param habit of all that write
   */
  Users(Cluster cluster, Session.Habit habit) {
    this.habit = habit;
    for (int i = 1; i <= SHARING; i++) {
      sharing.add(new Host(cluster, "sharing-" + i));
    }
    for (int i = 1; i <= 2; i++) {
      taking.add(new Host(cluster, takingHost(i)));
    }
  }

  /** Counts as being on the machine of that chunkserver, and so reads from its followers. */
  static String takingHost(int number) {
    return "taking-" + number;
  }

  long localReadBytes() {
    return taking.stream().mapToLong(Host::localReadBytes).sum();
  }

  Host admin() {
    return taking.getFirst();
  }

  /** How many have ended well. */
  long requests() {
    return requests.get();
  }

  void begin(Round round, VolumeModel shared, VolumeModel exclusive, SeededRandom random) {
    for (Host host : sharing) {
      SeededRandom own = random.fork();
      var _ = round.start(host.name(), () -> share(round, host, shared, own));
    }
    SeededRandom own = random.fork();
    var _ = round.start("taking", () -> take(round, exclusive, own));
  }

  private void share(Round round, Host host, VolumeModel model, SeededRandom random)
      throws InterruptedException {
    BlockVolume volume = host.share(model.name());
    synchronized (model) {
      model.joined(volume.attachment());
    }
    Session session = new Session(volume, model, stamps);
    Session.Habit own = host.equals(sharing.getLast()) ? Session.Habit.READS : habit;
    for (int done = 0; done < LEAST_REQUESTS || !round.isOver(); done++) {
      if (session.request(random, own) == Session.End.FENCED) {
        throw new AssertionError(session.attachment() + " is fenced, and nobody fenced it");
      }
      requests.incrementAndGet();
    }
    session.close();
    synchronized (model) {
      model.left(session.attachment());
    }
  }

  /** Each session ends in order, or by the other host's taking the volume from it. */
  private void take(Round round, VolumeModel model, SeededRandom random)
      throws InterruptedException {
    int turn = 0;
    boolean last;
    do {
      BlockVolume volume = taking.get(turn++ % taking.size()).take(model.name());
      synchronized (model) {
        model.opened(volume.attachment());
      }
      Session session = new Session(volume, model, stamps);
      CountDownLatch enough = new CountDownLatch(1);
      List<Thread> hands = new ArrayList<>();
      for (int i = 0; i < HANDS; i++) {
        SeededRandom own = random.fork();
        hands.add(round.start("taking", () -> use(session, own, enough)));
      }
      last = round.awaitEnd(Duration.ofMillis(random.nextInt(LONGEST_SESSION_MILLIS)));
      if (last || random.chance(2)) {
        enough.countDown();
        for (Thread hand : hands) {
          hand.join();
        }
        session.close();
      }
    } while (!last);
  }

  private void use(Session session, SeededRandom random, CountDownLatch enough)
      throws InterruptedException {
    int done = 0;
    while ((done < LEAST_REQUESTS || enough.getCount() > 0)
        && session.request(random, habit) != Session.End.FENCED) {
      requests.incrementAndGet();
      done++;
    }
  }

  @Override
  public void close() {
    sharing.forEach(Host::close);
    taking.forEach(Host::close);
  }
}
