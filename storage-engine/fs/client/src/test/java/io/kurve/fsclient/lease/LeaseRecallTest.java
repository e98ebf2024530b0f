package io.kurve.fsclient.lease;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.lease.LeaseRig.Holder;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LeaseRecallTest {
  private static final String READ_ROOT = "open { inode: 1 }";
  private static final String CHANGE_ROOT = "set_attributes { inode: 1 mode: 0700 }";

  private final LeaseRig rig = new LeaseRig();
  private final Holder reader = rig.mount();
  private final Holder writer = rig.mount();

  @BeforeEach
  void leaseTheRoot() {
    reader.ask(READ_ROOT);
  }

  private static String make(String name) {
    return "make { parent: 1 name: '%s' mode: 040755 }".formatted(name);
  }

  @Test
  void aLeaseLastsUntilItIsRecalled() {
    rig.loop.advance(Duration.ofMinutes(5));
    assertThat(reader.cache.attributes(ROOT_INODE)).isPresent();

    assertThat(rig.time(writer, CHANGE_ROOT)).isZero();

    reader.ask(READ_ROOT);
    assertThat(reader.cache.attributes(ROOT_INODE)).as("just after a change").isEmpty();
    rig.loop.advance(Duration.ofSeconds(1));
    reader.ask(READ_ROOT);
    assertThat(reader.cache.attributes(ROOT_INODE)).isPresent();
  }

  @Test
  void f34ALateRenewalCountsFromItsSending() {
    long sentNanos = rig.loop.nanoTime();
    reader.connected = new CompletableFuture<>();
    writer.ask(CHANGE_ROOT);

    reader.cache.renew(reader.cache.term(), reader.cache.term(), sentNanos);

    assertThat(reader.cache.attributes(ROOT_INODE)).as("after the expiry").isEmpty();
  }

  @Test
  void f36AGrantThatArrivesAfterItsNoticeIsIgnored() {
    FileRequest request = reader.request(READ_ROOT);
    FileReply grant = rig.await(reader.send(request));
    writer.ask(CHANGE_ROOT);

    reader.cache.learn(request, grant);

    assertThat(reader.cache.attributes(ROOT_INODE)).as("after the notice").isEmpty();
  }

  @Test
  void f37EachNameNeedsANoticeWhileTheKernelMayHaveNames() {
    reader.lifetimeMillis = 1250;
    writer.ask(make("a"));
    writer.ask(make("b"));
    rig.loop.advance(Duration.ofSeconds(3));
    writer.ask(make("c"));

    assertThat(reader.notices)
        .map(one -> one.getName().toStringUtf8())
        .containsExactly("", "a", "b");
  }

  @Test
  void f37ALifetimeThatARenameMovesIsRecalledInADirectoryWithoutALease() {
    writer.ask(make("a"));
    reader.ask(
        "renamed_lifetime_millis: 1250 rename { parent: 1 name: 'a' new_parent: 1 new_name: 'b' }");

    writer.ask("remove { parent: 1 name: 'b' directory: true }");

    assertThat(reader.notices).map(one -> one.getName().toStringUtf8()).contains("b");
  }

  @Test
  void f40AnUnresponsiveHolderDelaysChangesOnce() {
    reader.connected = new CompletableFuture<>();

    assertThat(rig.time(writer, make("a"))).isEqualTo(Duration.ofSeconds(4));
    assertThat(rig.time(writer, make("b"))).isZero();
  }

  @Test
  void f40AHolderThatNeverAgreesIsNotRenewed() {
    rig.delay = () -> Duration.ofMillis(10);
    reader.agrees = false;

    assertThat(rig.time(writer, CHANGE_ROOT)).isLessThan(Duration.ofSeconds(4));
  }

  @Test
  void f41ASuccessorWaitsOnlyForHoldersThatHaveNotReported() {
    rig.failOver();
    assertThat(rig.time(writer, CHANGE_ROOT)).isZero();
    rig.loop.advance(Duration.ofSeconds(2));
    reader.ask(READ_ROOT);
    reader.connected = new CompletableFuture<>();

    rig.failOver();
    assertThat(reader.cache.attributes(ROOT_INODE)).isPresent();
    writer.ask(CHANGE_ROOT);

    assertThat(reader.cache.attributes(ROOT_INODE)).as("the predecessor's lease").isEmpty();
  }

  @Test
  void f41ASuccessorWaitsForAHolderThatWasFencedJustBefore() {
    reader.connected = new CompletableFuture<>();
    rig.evict(reader);

    rig.failOver();
    assertThat(reader.cache.attributes(ROOT_INODE)).isPresent();
    writer.ask(CHANGE_ROOT);
    assertThat(reader.cache.attributes(ROOT_INODE)).as("the fenced holder's lease").isEmpty();

    rig.failOver();
    assertThat(rig.time(writer, make("a"))).as("after the lease has ended").isZero();
  }

  @Test
  void aRepeatedChangeEndsTheTermBecauseItsReplyLacksTheChanges() {
    FileRequest change = reader.request(make("a"));
    rig.await(reader.send(change));

    assertThat(rig.await(reader.send(change)).getErrno()).isZero();

    assertThat(reader.cache.attributes(ROOT_INODE)).isEmpty();
  }

  @Test
  void holdersLearnOfAnAccessTimeAndKeepTheirLeases() {
    writer.ask(
        "note_accesses { accesses { inode: 1 replaces { seconds: 1000 } time { seconds: 2000 } } }");

    assertThat(reader.cache.attributes(ROOT_INODE))
        .map(root -> root.getAtime().getSeconds())
        .contains(2000L);
  }

  @Test
  void theOldestLeasesMakeWayForNewOnes() {
    writer.maxLeases = 16;
    for (int i = 0; i < 100; i++) {
      rig.loop.advance(Duration.ofSeconds(1));
      long made = writer.ask(make("d" + i)).getAttributes().getInode();

      assertThat(writer.cache.find(made, copyFromUtf8("absent"))).contains(0L);
      assertThat(writer.cache.size()).isLessThanOrEqualTo(16);
    }
  }
}
