package io.kurve.mds.leadership;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.Transaction.LeaseId;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.record.Keys;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands for the leadership for as long as it is not closed, and knows until when it holds.
 *
 * <pre>
 *   keep-alive sent        answered                       own clock says stop      store gives it away
 *   |---------------------------------------------------->|----------------------->|
 *   0                                                      TTL - margin             TTL (at the least)
 * </pre>
 *
 * The store counts from when the keep-alive arrives, this clock from when it was sent, so this one
 * always ends first, also when the process was stopped in between.
 *
 * <p>On a busy machine, each election makes the next keep-alive later still. A candidate whose
 * leases keep lapsing therefore asks for longer ones. Once the store has been quick for a while,
 * the candidate stands again with the usual lease, so that a dead leader is soon replaced.
 */
public final class Election {
  private static final Logger LOG = LoggerFactory.getLogger(Election.class);

  private static final int MAX_LEASE_DOUBLINGS = 2;

  /** The number of keep-alives in ten leases of the usual length. */
  private static final int CALM_KEEP_ALIVES = 40;

  private final EventLoop loop;
  private final MetaStore store;
  private final RandomSource random;
  private final Bytes candidate;
  private final Timings timings;
  private final Listener listener;
  private @Nullable LeaseId lease;
  private MetaStore.@Nullable Leadership leadership;
  private long validUntilNanos;
  private int round;
  private int lapses;
  private int timelyKeepAlives;
  private long renewedAtNanos;
  private boolean closed;
  private CompletionStage<?> revoked = CompletableFuture.completedFuture(true);

  /**
   * @param candidate what others are told about this process: its address
   */
  public Election(
      EventLoop loop,
      MetaStore store,
      RandomSource random,
      Bytes candidate,
      Timings timings,
      Listener listener) {
    this.loop = loop;
    this.store = store;
    this.random = random;
    this.candidate = candidate;
    this.timings = timings;
    this.listener = listener;
  }

  /** Called on the loop. */
  public interface Listener {
    /**
     * @param revisions as they stay for as long as nobody but this leader changes them
     */
    void elected(MetaStore.Leadership leadership, RevisionsRecord revisions);

    void lost(String why);
  }

  public void start() {
    int mine = ++round;
    long askedAt = loop.nanoTime();
    Duration timeToLive = timeToLive();
    var _ =
        store
            .grantLease(timeToLive)
            .whenComplete((granted, failure) ->
                loop.execute(() -> {
                  if (mine != round) {
                    if (granted != null) {
                      drop(granted);
                    }
                  } else if (failure != null) {
                    startLater("no lease: " + failure);
                  } else {
                    lease = granted;
                    extend(askedAt, timeToLive);
                    stand(mine, granted);
                    keepAliveLater(mine, granted);
                  }
                }));
  }

  /** Whether answers may be given: the leadership can't be another's yet. */
  public boolean holds() {
    return leadership != null && loop.nanoTime() - validUntilNanos < 0;
  }

  /** Gives that leadership back at once, if it is not over, and stands again, behind others. */
  public void resign(MetaStore.Leadership given, String why) {
    if (!closed && given.equals(leadership)) {
      startLater(why);
    }
  }

  /** Ends, and always well, when the store has been told: another can lead at once. */
  public CompletionStage<?> close() {
    closed = true;
    round++;
    leadership = null;
    dropLease();
    return revoked;
  }

  /** With it goes the key: the others need not wait for its end. */
  private void dropLease() {
    if (lease != null) {
      drop(lease);
      lease = null;
    }
  }

  private void drop(LeaseId old) {
    revoked =
        store
            .revokeLease(old)
            .handle((_, failure) -> {
              if (failure != null) {
                LOG.info(
                    "a lease could not be revoked and will expire on its own: {}",
                    failure.toString());
              }
              return true;
            });
  }

  private void stand(int mine, LeaseId granted) {
    var _ =
        store
            .campaign(Keys.ELECTION, candidate, granted)
            .thenCompose(
                won -> store.get(Keys.REVISIONS).thenApply(entry -> new Won(won, revisions(entry))))
            .whenComplete((won, failure) ->
                loop.execute(() -> {
                  if (mine != round) {
                    return;
                  }
                  if (failure != null) {
                    startLater("the election failed: " + failure);
                  } else {
                    leadership = won.leadership();
                    listener.elected(won.leadership(), won.revisions());
                  }
                }));
  }

  private record Won(MetaStore.Leadership leadership, RevisionsRecord revisions) {}

  private static RevisionsRecord revisions(Optional<Entry> entry) {
    try {
      return entry
          .map(found -> ClusterTable.codec().decode(found.key(), found.value()))
          .filter(RevisionsRecord.class::isInstance)
          .map(RevisionsRecord.class::cast)
          .orElse(RevisionsRecord.START);
    } catch (KurveException damaged) {
      // Whoever reads all records meets it again, and says so.
      return RevisionsRecord.START;
    }
  }

  private void keepAliveLater(int mine, LeaseId granted) {
    EventLoop.Timer _ =
        loop.schedule(
            timings.leaderTimeToLive().dividedBy(4),
            () -> {
              if (mine == round) {
                keepAlive(mine, granted);
              }
            });
  }

  private void keepAlive(int mine, LeaseId granted) {
    if (loop.nanoTime() - validUntilNanos >= 0) {
      lapse("no keep-alive was answered in time");
      return;
    }
    long sentAt = loop.nanoTime();
    var _ =
        store
            .keepAlive(granted)
            .whenComplete((left, failure) ->
                loop.execute(() -> {
                  if (mine == round) {
                    keptAlive(sentAt, left, failure);
                  }
                }));
    keepAliveLater(mine, granted);
  }

  private void keptAlive(
      long sentAt, @Nullable Optional<Duration> left, @Nullable Throwable failure) {
    if (left == null) {
      LOG.warn("a keep-alive of the leader's lease failed: {}", String.valueOf(failure));
    } else if (left.isEmpty()) {
      lapse("the leader's lease is gone");
    } else {
      boolean timely =
          loop.nanoTime() - renewedAtNanos
              < timings.leaderTimeToLive().minus(timings.leaderMargin()).toNanos();
      timelyKeepAlives = timely ? timelyKeepAlives + 1 : 0;
      extend(sentAt, left.get());
      if (timelyKeepAlives == CALM_KEEP_ALIVES) {
        boolean lengthened = !timeToLive().equals(timings.leaderTimeToLive());
        lapses = 0;
        if (lengthened) {
          startLater("the metadata store is quick again, so the longer lease is given back");
        }
      }
    }
  }

  /** A single lapse, as after an outage of the store, changes nothing. */
  private Duration timeToLive() {
    return timings
        .leaderTimeToLive()
        .multipliedBy(1L << Math.clamp(lapses - 1L, 0, MAX_LEASE_DOUBLINGS));
  }

  private void lapse(String why) {
    lapses++;
    timelyKeepAlives = 0;
    startLater(why);
  }

  private void extend(long sentAt, Duration timeToLive) {
    renewedAtNanos = sentAt;
    validUntilNanos = sentAt + timeToLive.minus(timings.leaderMargin()).toNanos();
  }

  private void startLater(String why) {
    int mine = ++round;
    dropLease();
    if (leadership != null) {
      leadership = null;
      listener.lost(why);
    }
    long pauseMillis = 100 + random.nextLong(200);
    EventLoop.Timer _ =
        loop.schedule(
            Duration.ofMillis(pauseMillis),
            () -> {
              if (mine == round && !closed) {
                start();
              }
            });
  }
}
