package io.kurve.mds.topology;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SlotUseTest {
  private static final List<ReplicaId> DISKS =
      IntStream.rangeClosed(1, 3)
          .mapToObj(n -> new ReplicaId(new ChunkserverId(n), new StoreId(new UUID(0, n))))
          .toList();

  @Test
  void theReplicaThatHasAppliedTheMostDecidesEvenIfItHasNoExtents() {
    List<CopysetRecord> copysets = copysets(1);
    CopysetId id = copysets.getFirst().copyset().id();
    ChunkserverReport withExtents = report(0, copysets, 2, 7);

    SlotUse ahead = new SlotUse(copysets, List.of(report(1, copysets, 1, 0), withExtents));
    SlotUse behind = new SlotUse(copysets, List.of(report(1, copysets, 3, 0), withExtents));

    assertThat(ahead.extentSlots(id)).isEqualTo(7);
    assertThat(ahead.extentSlots(DISKS.get(2).chunkserver())).isEqualTo(7);
    assertThat(behind.extentSlots(id)).isZero();
  }

  @Test
  void copysetsWithoutExtentsGetNoEntries() {
    List<CopysetRecord> copysets = copysets(10_000);
    List<ChunkserverReport> reports =
        IntStream.range(0, 3).mapToObj(disk -> report(disk, copysets, 1, 0)).toList();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    SlotUse use = new SlotUse(copysets, reports);
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(use.extentSlots()).isZero();
    // One entry of a map takes 32 bytes.
    assertThat(bytes).isLessThan(32L * copysets.size());
  }

  private static List<CopysetRecord> copysets(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(n -> new CopysetKey(new CopysetId(n), CopysetGeneration.FIRST))
        .map(key ->
            new CopysetRecord(key, Membership.ofVoters(DISKS), DISKS.getFirst().chunkserver(), 0))
        .toList();
  }

  private static ChunkserverReport report(
      int disk, List<CopysetRecord> copysets, long applied, int extents) {
    return new ChunkserverReport(
        DISKS.get(disk),
        new StoreStart(new StoreGeneration(1), 1),
        new ChunkserverReport.Seen(new MdsTerm(1), 0, 0, new AttachmentId(1)),
        new Capacity(1000, 0, 0, 0, ClusterFormat.NEWEST, 0, 1000, 0),
        Optional.empty(),
        copysets.stream()
            .map(copyset ->
                new CopysetReport(
                    copyset.copyset(),
                    false,
                    1,
                    applied,
                    applied,
                    copyset.membership(),
                    List.of(),
                    0,
                    false,
                    List.of(),
                    new LogPosition(1, applied),
                    extents,
                    0))
            .toList(),
        List.of());
  }
}
