package io.kurve.metaserver.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.store.Transaction;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FrozenTreeTest {
  @Test
  void aSnapshotShowsItsPagesAndItsJournalAndIsNeverWritten() {
    StoreRig rig = new StoreRig();
    TreeStore store = rig.open();
    for (int number = 0; number < 450; number++) {
      rig.await(StoreRig.put(store, StoreRig.key(number), new byte[200]));
    }
    StoreRig snapshot = rig.restarted();

    FrozenTree frozen = snapshot.await(FrozenTree.open(snapshot.loop, snapshot.volume));
    snapshot.await(StoreRig.put(frozen, StoreRig.key(1000), new byte[1]));

    List<Transaction.Entry> entries = snapshot.entries(frozen);
    assertThat(entries).hasSize(450);
    assertThat(entries.getLast().key()).isEqualTo(StoreRig.key(449));
    assertThat(snapshot.volume.writes()).isZero();
  }

  @Test
  void aBlankVolumeIsRefused() {
    StoreRig rig = new StoreRig();

    assertThat(rig.outcome(FrozenTree.open(rig.loop, rig.volume))).contains(ErrorCode.BAD_STORE);
  }
}
