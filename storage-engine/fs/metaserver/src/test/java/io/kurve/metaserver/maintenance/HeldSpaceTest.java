package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.ReserveCredit;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.store.ReserveUse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** One host is paused while another runs out of space. */
final class HeldSpaceTest {
  private static final int ENOSPC = Errno.ENOSPC.number();
  private static final int QUOTA_BYTES = 256 << 10;
  private static final int FILE_BYTES = 200 << 10;

  private static final class Hosts {
    final Rig rig;
    final long paused;
    final long file;

    Hosts(CacheMode mode) {
      rig = new Rig(mode);
      rig.namespace.setQuota(QUOTA_BYTES);
      paused = rig.openSession("paused");
      file = rig.make(Rig.ROOT, "new", Inode.REGULAR);
    }

    long writeAndRemove() {
      long old = rig.make(Rig.ROOT, "old", Inode.REGULAR);
      rig.write(old, 0, new byte[FILE_BYTES]);
      rig.call(rig.removing(Rig.ROOT, "old", false));
      return old;
    }

    void renew(long session, long... openInodes) {
      Renew.Builder renewal =
          Renew.newBuilder().setSeenPosition(rig.lookup(Rig.ROOT, "new").getPosition());
      for (long inode : openInodes) {
        renewal.addOpenInodes(inode);
      }
      rig.call(FileRequest.newBuilder().setSession(session).setRenew(renewal));
    }

    /** Only the writing host renews its session. */
    void pass(int seconds, long... openInodes) {
      for (int second = 0; second < seconds; second += 3) {
        rig.loop.advance(Duration.ofSeconds(3));
        renew(rig.session, openInodes);
      }
    }

    int write() {
      return rig.call(rig.committing(file, 0, rig.upload(new byte[FILE_BYTES]))).getErrno();
    }

    boolean isFenced() {
      return rig
          .call(FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()))
          .getSessions()
          .getSessionsList()
          .stream()
          .noneMatch(session -> session.getId() == paused);
    }

    boolean isNamed() {
      return rig.namespace.blocksWrites(paused);
    }
  }

  private final Hosts hosts = new Hosts(CacheMode.THROUGH);
  private final Rig rig = hosts.rig;

  @Test
  void f20APausedHostIsNamedForFiveMinutesAndThenFenced() {
    hosts.writeAndRemove();
    hosts.pass(3);
    assertThat(hosts.write()).isEqualTo(ENOSPC);
    assertThat(hosts.isNamed()).isTrue();
    hosts.pass(285);
    assertThat(hosts.write()).isEqualTo(ENOSPC);
    hosts.pass(6);
    assertThat(hosts.isFenced()).as("before the space is needed").isFalse();

    assertThat(hosts.write()).isZero();

    assertThat(hosts.isFenced()).isTrue();
    assertThat(hosts.isNamed()).isFalse();
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void aWriteWaitsForAFileThatWasOpenOnlyBeforeItsRemoval() {
    long old = rig.make(Rig.ROOT, "old", Inode.REGULAR);
    rig.write(old, 0, new byte[FILE_BYTES]);
    hosts.renew(rig.session, old);
    rig.call(rig.removing(Rig.ROOT, "old", false));
    hosts.renew(hosts.paused);

    var write =
        rig.namespace.call(rig.committing(hosts.file, 0, rig.upload(new byte[FILE_BYTES])).build());
    hosts.pass(6);

    assertThat(write).isCompletedWithValueMatching(reply -> reply.getErrno() == 0);
  }

  @Test
  void creditIsReclaimed() {
    rig.call(
        rig.request()
            .setSession(hosts.paused)
            .setReserveCredit(ReserveCredit.newBuilder().setBytes(QUOTA_BYTES)));
    hosts.pass(300);

    assertThat(hosts.write()).isZero();
    assertThat(hosts.isFenced()).isTrue();
  }

  @Test
  void aRemovedFileThatOnlyThePausedHostHasOpenIsReclaimed() {
    hosts.renew(hosts.paused, hosts.writeAndRemove());
    hosts.pass(300);

    assertThat(hosts.write()).isZero();
  }

  @Test
  void aFullMetadataVolumeFencesToo() {
    hosts.writeAndRemove();
    hosts.pass(300);
    rig.neededReserve = ReserveUse.FOR_WRITES;

    rig.make(Rig.ROOT, "another", Inode.REGULAR);

    assertThat(hosts.isFenced()).isTrue();
  }

  @Test
  void aHostIsNeitherFencedNorNamedForAFileThatTheWriterHasOpen() {
    hosts.pass(600, hosts.writeAndRemove());

    assertThat(hosts.write()).isEqualTo(ENOSPC);
    assertThat(hosts.isFenced()).isFalse();
    assertThat(hosts.isNamed()).isFalse();
  }

  @Test
  void aRequestForMoreThanTheQuotaFencesNobody() {
    hosts.writeAndRemove();
    hosts.pass(300);
    Fallocate.Builder tooMuch =
        Fallocate.newBuilder().setInode(hosts.file).setLength(QUOTA_BYTES + 1);

    assertThat(rig.call(rig.request().setFallocate(tooMuch)).getErrno()).isEqualTo(ENOSPC);
    assertThat(hosts.isFenced()).isFalse();
  }

  @Test
  void anOutageOfTheMetaserverFencesNobody() {
    hosts.writeAndRemove();
    rig.loop.advance(Duration.ofMinutes(10));
    hosts.pass(30);

    assertThat(hosts.write()).isEqualTo(ENOSPC);
    assertThat(hosts.isFenced()).isFalse();
  }

  @Test
  void aHostInModeBackIsOnlyNamedUntilItReturns() {
    Hosts back = new Hosts(CacheMode.BACK);
    back.writeAndRemove();
    back.pass(600);

    assertThat(back.write()).isEqualTo(ENOSPC);
    assertThat(back.isNamed()).isTrue();

    back.renew(back.paused);
    assertThat(back.isNamed()).isFalse();
    assertThat(back.write()).isZero();
  }
}
