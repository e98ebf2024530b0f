package io.kurve.backup;

import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BackupVolumeTest {
  private final Rig rig = new Rig();
  private final FaultyBucket view = rig.view();

  private BackupVolume open(String snapshot) {
    return new BackupVolume(
        rig.repository(view), Rig.named(snapshot), rig.key, new AttachmentId(1), rig.progress);
  }

  static long numberAt(BlockVolume volume, long offset) {
    ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
    await(volume.read(offset, number));
    return number.getLong(0);
  }

  @Test
  void r11ReadsFetchOnlyTheirPacksAndWritesStayInMemory() {
    rig.key = Rig.KEY;
    rig.packing = new Packing(3, 16);
    rig.backUp("a", 0, 4096, MIB, GIB);
    rig.volume.set(0, 0);
    rig.backUp("b", 4096);
    List<String> before = rig.keys(".*");
    BackupVolume volume = open("b");

    assertThat(Stream.of(0L, 4096L, 8192L, MIB).map(offset -> numberAt(volume, offset)))
        .as("the blocks")
        .containsExactly(0L, 5L, 0L, 3L);
    assertThat(view.requests("GET " + Rig.DATA)).hasSize(2);
    await(volume.write(MIB - 8, ByteBuffer.allocate(16).putLong(0, 7).putLong(8, 8)));
    await(volume.discard(MIB + 16, 8));
    assertThat(Stream.of(-8, 0, 8, 16).map(offset -> numberAt(volume, MIB + offset)))
        .containsExactly(7L, 8L, 3L, 0L);
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "outside", () -> numberAt(volume, 2 * GIB - 4));
    await(volume.close());

    assertThat(view.requests("(PUT|DELETE).*")).allMatch(request -> request.contains("/leases/"));
    assertThat(rig.keys(".*")).isEqualTo(before);
  }

  @Test
  void r11AnAlteredPackFailsItsReadsOnlyAndAnIdleMountKeepsItsBackup() {
    rig.backUp("a", 0, MIB);
    BackupVolume volume = open("a");
    List<String> packs = rig.keys(Rig.DATA);
    byte[] original = rig.get(packs.getFirst());
    rig.put(packs.getFirst(), rig.get(packs.getLast()));
    rig.now = rig.now.plus(Rig.WEEK);
    volume.renewLease();
    rig.delete(rig.bucket, "a");

    Rig.assertFails(ErrorCode.BAD_STORE, "SHA-256", () -> numberAt(volume, 0));
    assertThat(numberAt(volume, MIB)).isEqualTo(2);
    rig.put(packs.getFirst(), original);
    assertThat(numberAt(volume, 0)).isEqualTo(1);
  }
}
