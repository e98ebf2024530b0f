package io.kurve.blockdev.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.keeper.KeeperCore.Action;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A keeper whose hosts somebody else starts and stops, as in a pod beside theirs. */
class SupervisedKeeperTest {

  private static final long FIRST = 101;
  private static final long SECOND = 102;

  private final KeeperCore core = new KeeperCore(RestartedBy.SUPERVISOR);

  @BeforeEach
  void serve() {
    assertThat(core.begin(false)).isEmpty();
    assertThat(core.succeeds(FIRST)).containsExactly(new Action.Give(FIRST));
    core.serving(FIRST);
  }

  @Test
  void rule31ItStopsAtOnceWhileAHostStaysAndLeavesThatAlone() {
    assertThat(core.stop()).containsExactly(new Action.End(0));
  }

  @Test
  void rule31ItDoesNotStopBeforeTheHostThatIsAwayIsBack() {
    assertThat(core.ended(FIRST, -1, 0)).isEmpty();
    assertThat(core.stop()).containsExactly(new Action.EndWhenEmpty());
    assertThat(core.succeeds(SECOND)).containsExactly(new Action.Give(SECOND));
    assertThat(core.serving(SECOND)).contains(new Action.End(0));
  }

  @Test
  void rule31OnceItHasLetAHostGoItStays() {
    assertThat(core.replace()).containsExactly(new Action.AskHandOver(FIRST));
    assertThat(core.stop()).containsExactly(new Action.EndWhenEmpty());
    assertThat(core.ended(FIRST, -1, 0)).isEmpty();
  }

  @Test
  void rule31OnceItStopsItLetsNoHostGo() {
    core.stop();
    assertThat(core.replace()).singleElement().isInstanceOf(Action.NotReplaced.class);
  }

  @Test
  void rule31AHostThatIsPausedIsKilledBeforeTheNextGetsAnything() {
    assertThat(core.succeeds(SECOND)).containsExactly(new Action.AskHandOver(FIRST));
    assertThat(core.tookTooLong(FIRST)).containsExactly(new Action.Kill(FIRST));
    assertThat(core.ended(FIRST, -1, 0)).containsExactly(new Action.Give(SECOND));
  }

  @Test
  void itOutlivesAHostThatNeverServed() {
    KeeperCore fresh = new KeeperCore(RestartedBy.SUPERVISOR);
    fresh.begin(true);
    assertThat(fresh.succeeds(FIRST)).isEmpty();
    assertThat(fresh.ended(FIRST, -1, 0)).noneMatch(Action.End.class::isInstance);
    assertThat(fresh.strangerEnded()).isEmpty();
  }

  @Test
  void aHostThatWasAskedToGoBeforeItServedIsNoneToLeaveTheDevicesTo() {
    core.ended(FIRST, -1, 0);
    core.succeeds(SECOND);
    assertThat(core.replace()).containsExactly(new Action.AskHandOver(SECOND));
    core.stop();

    assertThat(core.serving(SECOND)).noneMatch(Action.End.class::isInstance);
  }

  @Test
  void aStrangerThatIsGoingIsNoneToLeaveTheDevicesToAndIsKilledWhenItHangs() {
    KeeperCore fresh = new KeeperCore(RestartedBy.SUPERVISOR);
    fresh.begin(true);
    assertThat(fresh.depositsAlive(FIRST)).isEmpty();

    assertThat(fresh.stop()).containsExactly(new Action.EndWhenEmpty());
    assertThat(fresh.succeeds(SECOND)).containsExactly(new Action.AskHandOver(FIRST));
    assertThat(fresh.tookTooLong(FIRST)).containsExactly(new Action.Kill(FIRST));
  }

  @Test
  void itDoesNotStopBeforeAStrangerHasSpokenOrEnded() {
    KeeperCore fresh = new KeeperCore(RestartedBy.SUPERVISOR);
    fresh.begin(true);

    assertThat(fresh.stop()).isEmpty();
    assertThat(fresh.strangerEnded()).containsExactly(new Action.EndWhenEmpty());
  }
}
