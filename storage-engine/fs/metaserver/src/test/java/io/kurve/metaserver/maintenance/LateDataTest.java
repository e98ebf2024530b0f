package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Basis;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.records.Inode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LateDataTest {
  private static final int ESTALE = 116;

  private Rig rig = new Rig();
  private final long writer = rig.session;
  private final long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
  private final Slice pending = rig.upload(new byte[] {1});
  private final Basis basis = basisNow();

  private Basis basisNow() {
    FileReply reply =
        rig.call(
            rig.request()
                .setSession(writer)
                .setGetAttributes(InodeRef.newBuilder().setInode(file)));
    return Basis.newBuilder()
        .setPosition(reply.getPosition())
        .setDataVersion(reply.getAttributes().getDataVersion())
        .build();
  }

  private void mountOnAnotherHost() {
    OpenSession.Builder mount =
        OpenSession.newBuilder().setHost("other").setBootId("b").setMountId("m");
    rig.session = rig.call(FileRequest.newBuilder().setOpenSession(mount)).getSession();
  }

  private void pass(int seconds, long... renewing) {
    for (int second = 0; second < seconds; second++) {
      rig.loop.advance(Duration.ofSeconds(1));
      for (long session : renewing) {
        rig.call(FileRequest.newBuilder().setSession(session).setRenew(Renew.getDefaultInstance()));
      }
    }
  }

  private int commit(Basis of) {
    FileRequest.Builder commit = rig.committing(file, 0, pending).setSession(writer);
    commit.getSlotBuilder().setIndex(1);
    commit.getCommitBuilder().setBasis(of);
    return rig.call(commit).getErrno();
  }

  @Test
  void f32LateDataNeverReplacesAnotherHostsChange() {
    mountOnAnotherHost();
    pass(80, rig.session);
    rig.truncate(file, 0);
    assertThat(commit(basis)).isEqualTo(ESTALE);

    Basis afterTheReturn = basisNow();
    rig.truncate(file, 2);
    assertThat(commit(afterTheReturn)).isZero();
  }

  @Test
  void lateDataIsCommittedIfTheFileIsUnchanged() {
    mountOnAnotherHost();
    pass(80, rig.session);
    assertThat(commit(basis)).isZero();
    assertThat(rig.read(file)).containsExactly(1);
  }

  @Test
  void theNextMetaserverKnowsOfAnAbsence() {
    pass(80);
    mountOnAnotherHost();
    rig.truncate(file, 2);
    rig = rig.restarted(2);
    // The copied store counts its positions from zero again.
    assertThat(commit(basis.toBuilder().clearPosition().build())).isEqualTo(ESTALE);
  }

  @Test
  void dataIsLateAlsoIfTheOtherHostHasLeft() {
    mountOnAnotherHost();
    rig.truncate(file, 2);
    rig.call(rig.request().setCloseSession(Empty.getDefaultInstance()));
    pass(80);
    assertThat(commit(basis)).isEqualTo(ESTALE);
  }

  @Test
  void aSlowUploadAndAShortPauseMakeNothingLate() {
    mountOnAnotherHost();
    pass(300, rig.session, writer);
    pass(55, rig.session);
    rig.truncate(file, 2);
    assertThat(commit(basis)).isZero();
  }

  @Test
  void aMetaserverThatNoHostCanReachMakesNothingLate() {
    mountOnAnotherHost();
    pass(300);
    pass(3, rig.session);
    rig.truncate(file, 2);
    assertThat(commit(basis)).isZero();
  }
}
