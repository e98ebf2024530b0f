package io.kurve.blockdev.keeper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Decides who serves. Pure: events come in, what is to be done comes out.
 *
 * <pre>
 *            started           succeeds                    ended(before)
 *   nobody ---------> starting ---------> waiting ---------------------------> active
 *                        |                   |  before lives: HandOver, then
 *                        | ended             |  Kill when it takes too long
 *                        v                   |
 *                     start again            +--- nobody before: at once ----> active
 * </pre>
 *
 * The one rule that keeps data: descriptors are given only while no process is active, and a
 * process stops being active by having ended, proven by the kernel, and by nothing else. One that
 * is stopped (SIGSTOP) has not ended and could go on writing.
 */
final class KeeperCore {
  /** What is to be done, in order. */
  sealed interface Action {
    record Start() implements Action {}

    record StartLater(Duration delay) implements Action {}

    record Give(long pid) implements Action {}

    /** And call {@link KeeperCore#tookTooLong} when it has not ended in time. */
    record AskHandOver(long pid) implements Action {}

    record Kill(long pid) implements Action {}

    record AskStop(long pid) implements Action {}

    record Refuse(long pid, String why) implements Action {}

    record Replaced() implements Action {}

    record NotReplaced(String why) implements Action {}

    record End(int code) implements Action {}

    /** End as soon as nothing is held: till then a host must serve first. */
    record EndWhenEmpty() implements Action {}
  }

  /** A host that lived so long had started well. */
  private static final Duration SETTLED = Duration.ofSeconds(5);

  /** All I/O waits meanwhile, and a few kills in a row are no crash loop yet. */
  private static final Duration MOMENT = Duration.ofMillis(100);

  /** By the number of short lives in a row. */
  private static final List<Duration> PAUSES =
      List.of(
          Duration.ZERO,
          MOMENT,
          MOMENT,
          MOMENT,
          MOMENT,
          MOMENT,
          Duration.ofSeconds(1),
          Duration.ofSeconds(2),
          Duration.ofSeconds(5),
          Duration.ofSeconds(10),
          Duration.ofSeconds(30));

  /** No process has this number. */
  private static final long NOBODY = -1;

  private final RestartedBy restartedBy;

  /** The active one has said that it has all descriptors, and was not asked to hand over since. */
  private boolean activeStays;

  /** The active one will end, whatever it says. */
  private boolean askedToGo;

  private OptionalLong active = OptionalLong.empty();
  private OptionalLong next = OptionalLong.empty();
  private boolean nextWaits;
  private long startedNanos;
  private int shortLives;
  private boolean everServed;
  private boolean stopping;

  /** Alive when the keeper began, and not heard of yet. */
  private boolean strangerLives;

  KeeperCore(RestartedBy restartedBy) {
    this.restartedBy = restartedBy;
  }

  private boolean isSupervised() {
    return restartedBy == RestartedBy.SUPERVISOR;
  }

  /**
   * @param hostLives another keeper's host holds the run directory: it will say that it serves, or
   *     deposit
   */
  List<Action> begin(boolean hostLives) {
    strangerLives = hostLives;
    return hostLives || isSupervised() ? List.of() : List.of(new Action.Start());
  }

  boolean waitsForStranger() {
    return strangerLives;
  }

  /** There is a device to lose now, even if its host has not been heard to serve. */
  void deposited() {
    everServed = true;
  }

  /** The run directory has become free without a word from who held it. */
  List<Action> strangerEnded() {
    if (!strangerLives) {
      return List.of();
    }
    strangerLives = false;
    return goOn(isSupervised() && stopping ? List.of(new Action.EndWhenEmpty()) : List.of());
  }

  List<Action> started(long pid, long nowNanos) {
    next = OptionalLong.of(pid);
    nextWaits = false;
    startedNanos = nowNanos;
    return List.of();
  }

  /** No process could be made: it counts as one that ended at once. */
  List<Action> notStarted(long nowNanos) {
    next = OptionalLong.of(NOBODY);
    return ended(NOBODY, 1, nowNanos);
  }

  /** The pause is over. */
  List<Action> startDue() {
    return stopping || active.isPresent() || next.isPresent() || strangerLives
        ? List.of()
        : List.of(new Action.Start());
  }

  List<Action> succeeds(long pid) {
    if (stopping && !isSupervised()) {
      return List.of(new Action.Refuse(pid, "the keeper is stopping"));
    }
    if ((next.isPresent() && next.getAsLong() != pid) || isActive(pid)) {
      return List.of(new Action.Refuse(pid, "another volume host is already waiting to take over"));
    }
    next = OptionalLong.of(pid);
    nextWaits = true;
    if (active.isPresent()) {
      return askHandOver();
    }
    return strangerLives ? List.of() : give();
  }

  List<Action> serving(long pid) {
    if (isActive(pid)) {
      everServed = true;
      activeStays = !askedToGo;
      return mayLeave()
          ? List.of(new Action.Replaced(), new Action.End(0))
          : List.of(new Action.Replaced());
    }
    if (active.isPresent()) {
      return List.of(new Action.Refuse(pid, "another volume host is active"));
    }
    // This volume host has outlived an earlier keeper, and already has all descriptors.
    strangerLives = false;
    everServed = true;
    active = OptionalLong.of(pid);
    activeStays = true;
    if (nextWaits) {
      return askHandOver();
    }
    return mayLeave() ? List.of(new Action.End(0)) : List.of();
  }

  /**
   * A stranger that deposits without saying that it serves was asked to go by its own keeper. It is
   * killed like any other if it hangs.
   */
  List<Action> depositsAlive(long pid) {
    if (!strangerLives) {
      return List.of();
    }
    strangerLives = false;
    active = OptionalLong.of(pid);
    askedToGo = true;
    if (nextWaits) {
      return askHandOver();
    }
    return isSupervised() || stopping ? List.of() : List.of(new Action.Start());
  }

  private List<Action> askHandOver() {
    activeStays = false;
    askedToGo = true;
    return List.of(new Action.AskHandOver(active.getAsLong()));
  }

  /** A host that stays has all descriptors, and gives them to the next keeper. */
  private boolean mayLeave() {
    return isSupervised() && stopping && activeStays;
  }

  List<Action> tookTooLong(long pid) {
    return isActive(pid) && nextWaits ? List.of(new Action.Kill(pid)) : List.of();
  }

  /** An operator wants another process in the active one's place. */
  List<Action> replace() {
    if (stopping || active.isEmpty() || next.isPresent()) {
      return List.of(new Action.NotReplaced("a volume host is already starting or stopping"));
    }
    return isSupervised() ? askHandOver() : List.of(new Action.Start());
  }

  List<Action> stop() {
    stopping = true;
    if (isSupervised() && strangerLives) {
      return List.of(); // it may be going, and has not deposited yet
    }
    if (isSupervised()) {
      return List.of(mayLeave() ? new Action.End(0) : new Action.EndWhenEmpty());
    }
    if (active.isEmpty() && next.isEmpty()) {
      return List.of(new Action.End(0));
    }
    List<Action> actions = new ArrayList<>();
    next.ifPresent(pid -> actions.add(new Action.Kill(pid)));
    active.ifPresent(pid -> actions.add(new Action.AskStop(pid)));
    return List.copyOf(actions);
  }

  /**
   * The kernel says so.
   *
   * @param code how it ended; 0: it meant to
   */
  List<Action> ended(long pid, int code, long nowNanos) {
    if (isActive(pid)) {
      active = OptionalLong.empty();
      activeStays = false;
      askedToGo = false;
      boolean settled = nowNanos - startedNanos >= SETTLED.toNanos();
      shortLives = settled ? 0 : shortLives + 1;
      if (code == 0 && next.isEmpty()) {
        stopping = true;
      }
      return goOn(List.of());
    }
    if (next.isPresent() && next.getAsLong() == pid) {
      next = OptionalLong.empty();
      nextWaits = false;
      shortLives++;
      List<Action> told =
          List.of(new Action.NotReplaced("the new volume host exited with code " + code));
      if (!everServed && !isSupervised()) {
        return List.of(new Action.End(code));
      }
      return active.isPresent() ? told : goOn(told);
    }
    return List.of();
  }

  private List<Action> goOn(List<Action> before) {
    List<Action> actions = new ArrayList<>(before);
    if (isSupervised()) {
      if (nextWaits && !strangerLives) {
        actions.addAll(give());
      }
    } else if (stopping) {
      if (active.isEmpty() && next.isEmpty()) {
        actions.add(new Action.End(0));
      }
    } else if (nextWaits) {
      actions.addAll(give());
    } else if (next.isEmpty()) {
      Duration pause = PAUSES.get(Math.min(shortLives, PAUSES.size() - 1));
      actions.add(pause.isZero() ? new Action.Start() : new Action.StartLater(pause));
    }
    return actions;
  }

  private List<Action> give() {
    long pid = next.getAsLong();
    active = next;
    next = OptionalLong.empty();
    nextWaits = false;
    return List.of(new Action.Give(pid));
  }

  private boolean isActive(long pid) {
    return active.isPresent() && active.getAsLong() == pid;
  }
}
