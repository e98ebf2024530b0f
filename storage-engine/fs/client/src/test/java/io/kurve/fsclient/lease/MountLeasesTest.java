package io.kurve.fsclient.lease;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.kurve.core.time.EventLoop;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Notice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The root and its file "f" are leased. Each wait passes at once, and moves the clock. */
final class MountLeasesTest {
  private static final long FILE = 2;
  private static final Duration SPAN = Duration.ofMillis(1250);

  private long nowNanos;
  private final MountLeases leases = new MountLeases(new Lifetime("files", new SkippingClock()));

  @BeforeEach
  void lease() throws TextFormat.ParseException {
    leases.cache().renew(0, 7, 0);
    FileReply reply =
        TextFormat.parse(
            """
            leases { sequence: 1 names { parent: 1 name: 'f' inode: 2 }
              inodes { inode: 1 mode: 040755 links: 2 } inodes { inode: 2 mode: 0100644 links: 1 } }
            """,
            FileReply.class);
    leases.call(LeaseRig.parse("lookup {}"), _ -> reply);
  }

  /** Returns whether the name gets a lifetime. */
  private boolean lookUp(Duration sendingTime) {
    AtomicBoolean granted = new AtomicBoolean();
    assertThat(
            leases.tryReply(reply -> {
              granted.set(reply.name(ROOT_INODE, copyFromUtf8("f"), reply::attributes).isPresent());
              nowNanos += sendingTime.toNanos();
            }))
        .isTrue();
    return granted.get();
  }

  private Duration agree(long inode, String name) {
    long begin = nowNanos;
    leases.obey(
        List.of(
            Notice.newBuilder().setSequence(9).setInode(inode).setName(copyFromUtf8(name)).build()),
        _ -> false);
    return Duration.ofNanos(nowNanos - begin);
  }

  @Test
  void f37OnlyTheChangeOfACachedNameWaitsForItsLifetime() {
    assertThat(lookUp(Duration.ZERO)).isTrue();

    assertThat(agree(ROOT_INODE, "other")).isZero();
    assertThat(lookUp(Duration.ZERO)).as("in a recalled directory").isFalse();
    assertThat(agree(ROOT_INODE, "f")).as("the wait for the cached name").isEqualTo(SPAN);
  }

  @Test
  void f37NoLifetimeReachesTheEndOfTheLease() {
    nowNanos += FileLimits.LEASE_TIME.minus(SPAN).toNanos();

    assertThat(lookUp(Duration.ZERO)).isFalse();
  }

  @Test
  void f37ARenameMovesTheRestOfTheLifetime() {
    assertThat(lookUp(Duration.ZERO)).isTrue();
    nowNanos += Duration.ofSeconds(1).toNanos();

    leases.call(
        LeaseRig.parse("rename { parent: 1 name: 'f' new_parent: 5 new_name: 'g' }"),
        request -> {
          assertThat(request.getRenamedLifetimeMillis()).isEqualTo(250);
          assertThat(lookUp(Duration.ZERO)).isFalse();
          return FileReply.getDefaultInstance();
        });

    assertThat(agree(5, "g")).hasMillis(250);
  }

  @Test
  void aChangeOfAnAclWaitsUntilTheKernelMustLookTheFileUp() {
    assertThat(lookUp(Duration.ZERO)).isTrue();

    assertThat(agree(FILE, "")).isZero();
    assertThat(agree(FILE, "/")).isEqualTo(SPAN);
  }

  @Test
  void f38NoAttributesFollowALateReplyUntilItsNameHasExpired() {
    assertThat(lookUp(Duration.ofSeconds(6))).isTrue();

    nowNanos += SPAN.toNanos() - 1;
    assertThat(leases.tryReply(_ -> {})).as("a reply after the late one").isFalse();
    nowNanos++;
    assertThat(lookUp(Duration.ZERO)).isFalse();
  }

  @Test
  void f39AnInodeThatTheKernelDoesNotKnowYetIsInvalidatedAgain() {
    List<Long> atMillis = new ArrayList<>();
    leases.attach(_ -> {
      atMillis.add(nowNanos / 1_000_000);
      return false;
    });
    assertThat(lookUp(Duration.ZERO)).isTrue();

    agree(FILE, "");

    assertThat(atMillis).as("invalidations").containsExactly(0L, 250L);
    assertThat(leases.hasLifetime(FILE)).isTrue();
  }

  @Test
  void f22ALockThatShowsTheEndOfTheTermWaitsForTheKernelsNames() {
    assertThat(lookUp(Duration.ZERO)).isTrue();

    leases.call(LeaseRig.parse("lock {}"), _ -> FileReply.getDefaultInstance());
    leases.awaitEndedTerm();

    assertThat(leases.cache().attributes(FILE)).isEmpty();
    assertThat(Duration.ofNanos(nowNanos)).isEqualTo(SPAN);
  }

  private final class SkippingClock implements EventLoop {
    @Override
    public long nanoTime() {
      return nowNanos;
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
      nowNanos += delay.toNanos();
      task.run();
      return () -> {};
    }

    @Override
    public boolean inLoop() {
      return true;
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }
  }
}
