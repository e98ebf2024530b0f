package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Backup "a" has 30 ranges in three segments, and nothing in the first range. */
final class ResumedRestoreTest {
  private static final int RANGES = 30;

  private final Rig rig = new Rig(VolumeFixture.builder().sizeBytes(3 * GIB));
  private final MemoryCluster target = new MemoryCluster(2);

  ResumedRestoreTest() {
    rig.backUp("a", LongStream.rangeClosed(1, RANGES).map(step -> step * 100 * MIB).toArray());
  }

  private void interruptAtTheLastRange() {
    FaultyBucket down =
        rig.view().failing("GET " + rig.keys(DATA).getLast(), ErrorCode.UNAVAILABLE);
    Rig.assertFails(
        ErrorCode.UNAVAILABLE,
        "resume it, or delete volume restoring-new-",
        () -> rig.restore(down, Rig.named("a"), target));
  }

  private MemoryVolume partial() {
    return target.active(target.volumeNames().getFirst()).orElseThrow();
  }

  private void assertRestored(MemoryCluster cluster, String snapshot) {
    assertThat(cluster.volumeNames()).containsExactly("new");
    assertThat(cluster.active("new").orElseThrow().blocks)
        .as("the restored blocks")
        .isEqualTo(rig.cluster.content(snapshot));
  }

  @Test
  void aRestoreWithReadOnlyKeysDownloadsOnlyTheRest() {
    interruptAtTheLastRange();
    partial().attached = true;
    FaultyBucket readOnly = rig.view().failing("(PUT|DELETE).*", ErrorCode.REFUSED);
    List<Long> reported = new ArrayList<>();

    var _ =
        new BackupRestorer(rig.repository(readOnly), target)
            .restore(Rig.named("a"), "new", rig.key, (done, _) -> reported.add(done));

    int downloads = readOnly.requests("GET" + DATA).size();
    assertThat(downloads)
        .isLessThanOrEqualTo(RestoreWriter.MAX_WRITES + RestoreWriter.WRITES_PER_POINT);
    assertThat(reported.getFirst()).isEqualTo((RANGES - downloads) * MIB);
    assertThat(reported.getLast()).isEqualTo(RANGES * MIB);
    assertRestored(target, "a");
  }

  @Test
  void d3ARestoreResumesNoOtherBackup() {
    interruptAtTheLastRange();
    rig.volume.set(100 * MIB, 0);
    rig.backUp("b", 200 * MIB);

    rig.restore(Rig.named("b"), target);

    assertRestored(target, "b");
  }

  @Test
  void d3AResumePointPassesNoUnfinishedWrite() {
    rig.backUp("b", 0, 1600 * MIB + 4096);
    target.beforeCall =
        call -> {
          if (call.equals("open")) {
            partial().failingOffset = 1300 * MIB;
          }
        };
    Rig.assertFails(ErrorCode.FENCED, "is lost", () -> rig.restore(Rig.named("b"), target));
    target.beforeCall = _ -> {};
    MemoryVolume partial = partial();
    partial.failingOffset = -1;

    assertThat(rig.restore(Rig.named("b"), target)).isSameAs(partial);

    assertRestored(target, "b");
  }

  @Test
  void aRestoreThatCannotStartNamesItsUnfinishedVolumeAndKeepsIt() {
    interruptAtTheLastRange();
    MemoryVolume partial = partial();

    Rig.assertFails(ErrorCode.NOT_FOUND, "no backup", () -> rig.restore(Rig.named("typo"), target));

    assertThat(rig.restore(Rig.named("a"), target)).isSameAs(partial);
    assertThat(rig.warnings).singleElement().asString().contains("volume delete restoring-new-");
  }

  @Test
  void aRestoreUnderAnotherNameWarnsOfTheAbandonedVolume() {
    interruptAtTheLastRange();
    target.add(VolumeFixture.builder().name("restoring-furniture"));

    var _ =
        new BackupRestorer(rig.repository(rig.bucket), target)
            .restore(Rig.named("a"), "other", rig.key, rig.progress);

    assertThat(rig.warnings).singleElement().asString().contains("volume delete restoring-new-");
  }

  @Test
  void aRestoreIntoAnotherPoolStartsAgain() {
    interruptAtTheLastRange();
    MemoryVolume partial = partial();

    var _ =
        new BackupRestorer(rig.repository(rig.bucket), target)
            .restore(Rig.named("a"), "new", "fast", rig.key, Rig.QUIET);

    assertThat(target.active("new").orElseThrow()).isNotSameAs(partial);
    assertRestored(target, "a");
  }

  @Test
  @Tag("long")
  void aRestoreThatIsKilledTwiceAtAnyCallIsCompleted() {
    rig.packing = new Packing(7, 16);
    rig.backUp("b", LongStream.range(0, 20).map(step -> step * 150 * MIB).toArray());
    for (int calls = 0; calls < 60; calls++) {
      MemoryCluster cluster = new MemoryCluster(2);
      for (int allowed : new int[] {calls, calls, Integer.MAX_VALUE}) {
        AtomicInteger left = new AtomicInteger(allowed);
        cluster.beforeCall =
            _ -> {
              if (left.getAndDecrement() <= 0) {
                FaultyBucket.kill();
              }
            };
        if (!Rig.isKilled(() -> rig.restore(Rig.named("b"), cluster))) {
          break;
        }
      }
      assertRestored(cluster, "b");
    }
  }
}
