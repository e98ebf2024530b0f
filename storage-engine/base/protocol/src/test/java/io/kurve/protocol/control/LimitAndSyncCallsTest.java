package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.protocol.convert.RateLimitMessages;
import io.kurve.protocol.convert.SyncMessages;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.FinishedSyncs;
import io.kurve.protocol.v1.IoLoadRecord;
import io.kurve.protocol.v1.RateLimitsRecord;
import io.kurve.protocol.v1.SetSnapshotReserveRequest;
import io.kurve.protocol.v1.SnapshotInfo;
import io.kurve.protocol.v1.SyncVolumesReply;
import io.kurve.protocol.v1.SyncVolumesRequest;
import io.kurve.protocol.v1.VolumeRecord;
import io.kurve.protocol.v1.VolumeUseRecord;
import io.kurve.protocol.v1.WantedSyncs;
import io.kurve.testkit.golden.GoldenFile;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LimitAndSyncCallsTest extends ControlFixture {
  private static final AttachmentId ATTACHMENT = new AttachmentId(4);

  private static byte[] assertGolden(String name, MessageLite message) {
    GoldenFile file = new GoldenFile(LimitAndSyncCallsTest.class, name);
    file.assertWrites(message.toByteArray());
    return file.read();
  }

  @Test
  void theServerKnowsAnEmbeddedClientByItsRole() throws Exception {
    HostAndPort address = mds();
    for (Role role : List.of(Role.VOLUME_HOST, Role.CLIENT, Role.CLI)) {
      get(client(identity(role), address).metadata().renew("h", List.of(ATTACHMENT)));
      assertThat(fake.renewedByEmbedded).as(role.name()).isEqualTo(role != Role.VOLUME_HOST);
    }
  }

  @Test
  void limitsKeepTheirEncoding() {
    RateLimits.Update update = new RateLimits.Update(Optional.of(0L), Optional.of(8192L));
    Renewal.Reply reply =
        new Renewal.Reply(
            List.of(new AttachmentId(3)), Map.of(ATTACHMENT, new RateLimits(100, 8192)));
    VolumeRecord.Builder volume =
        VolumeRecord.newBuilder()
            .setLimits(RateLimitsRecord.newBuilder().setIops(100).setBytesPerSecond(8192));

    assertGolden("control-limit-volume-v1.hex", RateLimitMessages.update(new VolumeId(7), update));
    assertGolden("control-renewed-with-limits-v1.hex", RateLimitMessages.renewed(reply));
    assertGolden(
        "control-volume-throttled-v1.hex",
        VolumeUseRecord.newBuilder().setVolume(volume).setThrottled(true).build());
    assertGolden(
        "control-load-throttled-v1.hex",
        IoLoadRecord.newBuilder().setId(4).setThrottled(true).build());
    assertGolden(
        "control-set-snapshot-reserve-v1.hex",
        SetSnapshotReserveRequest.newBuilder().setPool("ssd").setPercent(35).build());
  }

  @Test
  void syncsKeepTheirEncoding() throws Exception {
    Map<Long, VolumeSync.Result> results = Map.of(9L, new VolumeSync.Result("EIO"));
    List<VolumeSync.Task> tasks = List.of(new VolumeSync.Task(9, "v", ATTACHMENT));

    byte[] finished =
        assertGolden("control-finished-syncs-v1.hex", SyncMessages.finished("h", results));
    byte[] wanted = assertGolden("control-wanted-syncs-v1.hex", SyncMessages.wanted(tasks));
    assertThat(SyncMessages.finished(FinishedSyncs.parseFrom(finished))).isEqualTo(results);
    assertThat(SyncMessages.wanted(WantedSyncs.parseFrom(wanted))).isEqualTo(tasks);
    assertGolden(
        "control-sync-volumes-v1.hex",
        SyncVolumesRequest.newBuilder().setRequestId("r").addVolumeIds(7).addVolumeIds(8).build());
    assertGolden(
        "control-sync-progress-v1.hex",
        SyncVolumesReply.newBuilder().setDone(true).addWarnings("w").build());
    assertGolden(
        "control-snapshot-not-synced-v1.hex",
        SnapshotInfo.newBuilder().setSyncProblem("EIO").build());
  }
}
