package io.kurve.mds.volume;

import io.kurve.core.metadata.VolumeAdmin.InBin;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.Moment;
import io.kurve.core.unit.TimeSpan;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps deleted volumes and file systems for the time that they were given, and destroys them then.
 *
 * <pre>
 *   ACTIVE --delete--> DELETED --its time on the retention clock is over, or purge--> DELETING
 *      ^                  |                                                              |
 *      +---- undelete ----+                                                        see Purge
 *
 *   retention clock, a record:   0 ----+30 s----+30 s----+7 s----|          |----+30 s---->
 *                                      a tick of a leader each    nobody leads: it stands still
 * </pre>
 *
 * The clock counts what leaders see pass on their monotonic clocks, a tick at a time, each of them
 * a minute at most, and is durable. So no jump of any clock ends a volume's time: a wall clock's is
 * not looked at, a monotonic clock's brings a minute. Nor do restarts: they only make the time
 * longer.
 *
 * <p>A tick that finds that wall and monotonic clock went apart by more than a minute since the
 * last one says so in the record: from then on nothing is destroyed by age until a person says that
 * the clock is right. Nor is anything while the metadata store may be an older copy, in which a
 * volume lies here that was had back since.
 */
public final class RecycleBin {
  private static final Logger LOG = LoggerFactory.getLogger(RecycleBin.class);
  private static final Duration TICK = Duration.ofSeconds(30);
  private static final long SHORTEST_MILLIS = 100;
  private static final Duration LONGEST_TICK = Duration.ofMinutes(1);
  private static final Duration JUMP = Duration.ofMinutes(1);

  /** Well below the number of writes that any store takes in one transaction. */
  private static final int AT_ONCE = 50;

  private final LeaderContext context;
  private final VolumeTable volumeTable;
  private final Purge purge;
  private final BooleanSupplier newest;
  private final Supplier<Stream<Item>> fileSystems;
  private boolean ticking;

  /** The retention clock's time at the last check. The clock's record follows a little later. */
  private long reachedMillis;

  private long lastNanos;
  private Instant lastWall = Instant.EPOCH;

  /**
   * @param newest whether the metadata store is no older copy, as far as most disks know
   */
  public RecycleBin(
      LeaderContext context,
      Purge purge,
      BooleanSupplier newest,
      Supplier<Stream<Item>> fileSystems) {
    this.context = context;
    this.volumeTable = context.table(VolumeTable.class);
    this.purge = purge;
    this.newest = newest;
    this.fileSystems = fileSystems;
  }

  /**
   * Something in the recycle bin.
   *
   * @param expired replaces its record when the stay is over
   */
  public record Item(Binned stay, StoredRecord expired) {}

  /** Begins to count, if anything waits for it. */
  public void resume() {
    if (!ticking && binned().findAny().isPresent()) {
      ticking = true;
      reachedMillis = 0;
      look();
      schedule();
    }
  }

  /** Why nothing is destroyed by age; empty when it is. */
  public Optional<String> held() {
    return binned().findAny().flatMap(_ -> volumeTable.retentionClock().held());
  }

  /** Whether the records are trusted enough to destroy a clone that they show as redundant. */
  public boolean mayBeSkipped() {
    return destroys(volumeTable.retentionClock());
  }

  /** A stay that begins now. */
  public Binned begin(Duration retention) {
    return new Binned(context.now(), observedMillis(), retention);
  }

  public InBin describe(Binned stay) {
    return new InBin(
        stay.deleted(), Duration.ofMillis(Math.max(0, stay.untilMillis() - observedMillis())));
  }

  Decision<Boolean> decideConfirm() {
    RetentionClockRecord clock = volumeTable.retentionClock();
    return clock.held().isEmpty()
        ? Decision.reply(true)
        : new Decision<>(
            List.of(
                new Change.Put(new RetentionClockRecord(clock.observedMillis(), Optional.empty()))),
            () -> true);
  }

  private Stream<Item> binned() {
    Stream<Item> volumes =
        volumeTable.volumes().values().stream()
            .map(Versioned::record)
            .flatMap(
                volume -> volume.binned().map(stay -> new Item(stay, volume.deleting())).stream());
    return Stream.concat(volumes, fileSystems.get());
  }

  private long observedMillis() {
    long recorded = volumeTable.retentionClock().observedMillis();
    return ticking ? Math.max(recorded, reachedMillis) + sinceLook() : recorded;
  }

  private long sinceLook() {
    long millis = Duration.ofNanos(context.loop().nanoTime() - lastNanos).toMillis();
    return Math.max(0, Math.min(millis, LONGEST_TICK.toMillis()));
  }

  private void look() {
    lastNanos = context.loop().nanoTime();
    lastWall = context.now();
  }

  private void schedule() {
    RetentionClockRecord clock = volumeTable.retentionClock();
    long next =
        binned()
            .map(Item::stay)
            .mapToLong(stay -> stay.untilMillis() - clock.observedMillis())
            .filter(left -> left > 0 || destroys(clock))
            .min()
            .orElse(TICK.toMillis());
    Duration delay = Duration.ofMillis(Math.clamp(next, SHORTEST_MILLIS, TICK.toMillis()));
    EventLoop.Timer _ = context.loop().schedule(delay, this::tick);
  }

  private boolean destroys(RetentionClockRecord clock) {
    return clock.held().isEmpty() && newest.getAsBoolean();
  }

  private void tick() {
    if (context.gate().ended()) {
      return;
    }
    Optional<String> jump = jump();
    jump.ifPresent(text -> LOG.warn("automatic purging of deleted volumes is paused: {}", text));
    // Read before the transaction, so that one that is decided anew counts this tick once.
    long reached = observedMillis();
    reachedMillis = reached;
    look();
    context.background(
        context
            .gate()
            .write(() -> decide(reached, jump))
            .whenComplete((over, failure) -> {
              if (failure != null) {
                LOG.warn("purging of expired volumes is delayed: {}", failure.getMessage());
              } else if (over > 0) {
                LOG.info(
                    "the retention period of {} deleted volumes or file systems has expired", over);
                purge.resume();
              }
              ticking = !context.gate().ended() && binned().findAny().isPresent();
              if (ticking) {
                schedule();
              }
            }));
  }

  private Optional<String> jump() {
    Duration monotonic = Duration.ofNanos(context.loop().nanoTime() - lastNanos);
    Duration apart = Duration.between(lastWall, context.now()).minus(monotonic);
    return apart.abs().compareTo(JUMP) <= 0
        ? Optional.empty()
        : Optional.of(
            "the MDS's clock jumped "
                + (apart.isNegative() ? "back" : "forward")
                + " by "
                + TimeSpan.toHuman(apart.abs())
                + ", to "
                + Moment.toHuman(context.now()));
  }

  private Decision<Integer> decide(long reached, Optional<String> jump) {
    RetentionClockRecord before = volumeTable.retentionClock();
    RetentionClockRecord now =
        new RetentionClockRecord(
            Math.max(before.observedMillis(), reached), before.held().or(() -> jump));
    List<Change> changes = new ArrayList<>();
    changes.add(new Change.Put(now));
    if (destroys(now)) {
      binned()
          .filter(item -> item.stay().untilMillis() <= now.observedMillis())
          .limit(AT_ONCE)
          .forEach(item -> changes.add(new Change.Put(item.expired())));
    }
    return new Decision<>(changes, () -> changes.size() - 1);
  }
}
