package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.maintenance.Family.Member;
import io.kurve.metaserver.maintenance.Family.Snapshot;
import io.kurve.metaserver.store.ReserveUse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class PinsTest {
  private final Family family = new Family();
  private final Member files = family.create();
  private final long file = files.makeFile();

  private SliceId overwrite() {
    return files.write(file, 0, new byte[100]);
  }

  @Test
  void f25ASliceStaysUntilTheLastPinThatNeedsItIsReleased() {
    overwrite();
    SliceId shared = overwrite();
    Snapshot first = files.snapshot();
    Snapshot second = files.snapshot();
    overwrite();
    SliceId late = overwrite();
    Snapshot third = files.snapshot();
    SliceId live = overwrite();

    files.settle();
    assertThat(files.rig.stored()).containsExactlyInAnyOrder(shared, late, live);
    assertThat(files.heldBytes()).isEqualTo(200);

    second.release();
    third.release();
    files.settle();
    assertThat(files.rig.stored()).containsExactlyInAnyOrder(shared, live);

    first.release();
    files.settle();
    assertThat(files.rig.stored()).containsExactly(live);
    assertThat(files.heldBytes()).isZero();
  }

  @Test
  void f25APinThatTheMdsHasForgottenHoldsItsSlicesAndIsReported() {
    SliceId old = overwrite();
    Snapshot forgotten = files.snapshot();
    files.crash();
    overwrite();
    files.settle();

    assertThat(files.rig.stored()).contains(old);
    assertThat(files.rig.await(files.rig.snapshots.pins()).ids()).containsExactly(forgotten.pin);
  }

  @Test
  void f25APinThatIsOpenedAgainProtectsBothCuts() {
    SliceId first = overwrite();
    Snapshot snapshot = files.snapshot();
    SliceId second = overwrite();
    snapshot.open();
    snapshot.close();
    SliceId live = overwrite();
    files.settle();

    assertThat(files.rig.stored()).containsExactlyInAnyOrder(first, second, live);
  }

  @Test
  void f25AReleaseWaitsForTheGuardAlsoAfterACrash() {
    SliceId old = overwrite();
    Snapshot kept = files.snapshot();
    SliceId unguarded = overwrite();
    Snapshot other = files.snapshot();
    overwrite();
    files.rig.guard = pin -> CompletableFuture.completedStage(pin != kept.pin);
    kept.release();
    other.release();
    files.settle();
    assertThat(files.rig.stored()).contains(old).doesNotContain(unguarded);

    files.crash();
    family.verify();
    assertThat(files.rig.stored()).doesNotContain(old);
  }

  @Test
  void heldBytesDoNotCountAgainstTheQuotaAndGoWhileTheMetadataVolumeIsFull() {
    long empty = usedBytes();
    for (int count = 0; count < 600; count++) {
      files.rig.write(file, (long) count << 22, new byte[1]);
    }
    Snapshot snapshot = files.snapshot();
    files.truncate(file, 0);
    files.rig.neededReserve = ReserveUse.ALL;
    files.settle();
    assertThat(files.heldBytes()).isEqualTo(600);
    assertThat(usedBytes()).isEqualTo(empty);

    snapshot.release();
    files.settle();
    assertThat(files.rig.stored()).isEmpty();
  }

  private long usedBytes() {
    return files
        .rig
        .call(files.rig.request().setGetUsage(Empty.getDefaultInstance()))
        .getUsage()
        .getUsedBytes();
  }
}
