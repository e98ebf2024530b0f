package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.core.Scheduler;
import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.DefaultRaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.Timeout;
import com.alipay.sofa.jraft.util.timer.Timer;
import com.alipay.sofa.jraft.util.timer.TimerTask;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongBinaryOperator;

/**
 * Has what groups do now and then happen at the same moments: a process wakes up ten times a second
 * instead of once for each group, and heartbeats to one peer go as one ({@link SharedHeartbeats}).
 *
 * <p>jraft finds it by its service file.
 */
@SPI(name = "kurve", priority = 100)
public final class AlignedTimers extends DefaultRaftTimerFactory {
  /** Half of a heartbeat's period at the usual election timeout. */
  private static final long GRID_MILLIS = 100;

  @Override
  public Scheduler getRaftScheduler(boolean shared, int workers, String name) {
    return new Aligned(super.getRaftScheduler(shared, workers, name));
  }

  @Override
  public Timer getStepDownTimer(boolean shared, String name) {
    return new AlignedTimer(super.getStepDownTimer(shared, name), AlignedTimers::aligned);
  }

  /**
   * @param name ends with {@code /} and the replica's own name, which is the same in all its groups
   */
  @Override
  public Timer getElectionTimer(boolean shared, String name) {
    int peer = name.substring(name.lastIndexOf('/') + 1).hashCode();
    return new AlignedTimer(
        super.getElectionTimer(shared, name), (now, delay) -> scattered(peer, now, delay));
  }

  /** jraft reckons by another clock. */
  private static final long SLACK_MILLIS = 10;

  /**
   * The last multiple of the grid before it is due: a heartbeat that is late costs a lease. What is
   * shorter than the grid keeps its time.
   */
  static long aligned(long nowMillis, long delayMillis) {
    if (delayMillis < GRID_MILLIS) {
      return delayMillis;
    }
    long due = nowMillis + delayMillis + SLACK_MILLIS;
    return Math.floorDiv(due, GRID_MILLIS) * GRID_MILLIS - nowMillis;
  }

  /**
   * The first of a peer's own moments at which it is due. Each cell of the grid has one, anywhere
   * in it: two that stand for election at the same moment would both lose.
   */
  static long scattered(int peer, long nowMillis, long delayMillis) {
    long due = nowMillis + delayMillis;
    long cell = Math.floorDiv(due, GRID_MILLIS);
    long moment = moment(peer, cell);
    return (moment >= due ? moment : moment(peer, cell + 1)) - nowMillis;
  }

  private static long moment(int peer, long cell) {
    return cell * GRID_MILLIS + new SplittableRandom((cell << 32) + peer).nextLong(GRID_MILLIS);
  }

  private static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  /**
   * @param delayMillis from the time and the delay that is asked for
   */
  private record AlignedTimer(Timer timer, LongBinaryOperator delayMillis) implements Timer {
    @Override
    public Timeout newTimeout(TimerTask task, long delay, TimeUnit unit) {
      long millis = delayMillis.applyAsLong(nowMillis(), unit.toMillis(delay));
      return timer.newTimeout(task, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public Set<Timeout> stop() {
      return timer.stop();
    }
  }

  private record Aligned(Scheduler scheduler) implements Scheduler {
    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      long millis = aligned(nowMillis(), unit.toMillis(delay));
      Optional<NextHeartbeat> heartbeat = NextHeartbeat.beingSet();
      return heartbeat.isPresent()
          ? heartbeat.get().schedule(millis, task, this::execute)
          : scheduler.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    private void execute(Runnable task) {
      var _ = scheduler.schedule(task, 0, TimeUnit.MILLISECONDS);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
        Runnable task, long initialDelay, long period, TimeUnit unit) {
      return scheduler.scheduleAtFixedRate(task, initialDelay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
        Runnable task, long initialDelay, long delay, TimeUnit unit) {
      return scheduler.scheduleWithFixedDelay(task, initialDelay, delay, unit);
    }

    @Override
    public void shutdown() {
      scheduler.shutdown();
    }
  }
}
