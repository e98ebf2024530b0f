package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class BackupCreatorTest {
  private final Rig rig = new Rig();

  private static Optional<BackupId> parent(Backup backup) {
    return backup.description().orElseThrow().parent();
  }

  @Test
  void anIncrementalBackupReadsAndUploadsOnlyWhatChanged() {
    Backup first = rig.backUp("a", 0, 5 * MIB, GIB, 2 * GIB - 4096);
    rig.snapshot("b", 5 * MIB + 4096);
    rig.cluster.readBytes.set(0);
    FaultyBucket view = rig.view();

    Backup second = rig.create(view, "b");

    assertThat(parent(first)).isEmpty();
    assertThat(parent(second)).contains(first.id());
    assertThat(second.totals().orElseThrow().dataBytes()).isEqualTo(4 * MIB);
    assertThat(rig.cluster.readBytes).hasValue(4096);
    assertThat(view.requests("PUT" + DATA)).hasSize(1);
    assertThat(rig.cluster.volumeNames()).as("the reader is deleted").containsExactly("db");
    rig.assertRestores("a", "b");
  }

  @Test
  void theUploadsOfAnIncrementalBackupDoNotGrowWithTheVolume() {
    Rig large = new Rig(VolumeFixture.builder().sizeBytes(16L << 40));
    large.backUp("a", LongStream.range(0, 256).map(part -> part * 64 * GIB).toArray());
    rig.backUp("a", 0);
    large.snapshot("b", (16L << 40) - 4096, 15L << 40);
    rig.snapshot("b", 0, GIB);
    FaultyBucket ofLarge = large.view();
    FaultyBucket ofSmall = rig.view();

    large.create(ofLarge, "b");
    rig.create(ofSmall, "b");

    assertThat(ofLarge.requests("PUT.*")).hasSameSizeAs(ofSmall.requests("PUT.*"));
    assertThat(ofLarge.requests(".*").size() - ofSmall.requests(".*").size())
        .as("the check takes four requests for each further GiB with data, and one for each TiB")
        .isEqualTo(4 * 255 + 15);
    assertThat(large.keys(".*manifest")).hasSize(2).allMatch(key -> large.get(key).length < 2048);
    large.delete(large.bucket, "a");
    large.assertRestores("b");
  }

  @Test
  void zerosAreNotStoredAndReplaceEarlierData() {
    rig.backUp("a", 0, GIB);
    rig.volume.set(GIB, 0);
    rig.backUp("b");
    rig.volume.set(0, 0);
    Backup empty = rig.backUp("c");

    assertThat(rig.keys(DATA)).hasSize(2);
    assertThat(empty.totals().orElseThrow().uploadedBytes()).isZero();
    rig.assertRestores("a", "b", "c");
  }

  @Test
  void aGrownVolumeIsBackedUpIncrementally() {
    Backup first = rig.backUp("a", 0);
    rig.volume.record = VolumeFixture.from(rig.volume.record).sizeBytes(3 * GIB + 16 * MIB).build();

    assertThat(parent(rig.backUp("b", 3 * GIB))).contains(first.id());
    rig.assertRestores("a", "b");
  }

  @Test
  void rule51TheParentIsTheNewestBackupWhoseSnapshotIsAnExistingAncestor() {
    Backup a = rig.backUp("a", 0);
    rig.backUp("b", MIB);
    rig.cluster.drop("b");
    assertThat(parent(rig.backUp("c", 2 * MIB))).contains(a.id());

    rig.cluster.rollBack(rig.volume, "a");
    assertThat(parent(rig.backUp("d", 3 * MIB))).contains(a.id());

    rig.cluster.drop("a");
    rig.cluster.drop("d");
    assertThat(parent(rig.backUp("e", 4 * MIB))).isEmpty();
    rig.assertRestores("a", "b", "c", "d", "e");
  }

  @Test
  void rule51ASnapshotThatIsDeletedDuringTheComparisonIsNoParent() {
    rig.backUp("a", 0);
    rig.cluster.beforeCall =
        call -> {
          if (call.equals("changedBlocks")) {
            rig.cluster.drop("a");
          }
        };

    assertThat(parent(rig.backUp("b", GIB))).isEmpty();
    rig.assertRestores("b");
  }

  @Test
  void aBackupWithADamagedManifestKeepsItsDescriptionButIsNoParent() {
    Backup first = rig.backUp("a", 0);
    Backup damaged = rig.backUp("b", MIB);
    rig.put(rig.keys(".*manifest").getLast(), new byte[3]);

    assertThat(rig.list().getLast().description()).isEqualTo(damaged.description());
    assertThat(parent(rig.backUp("c"))).contains(first.id());
    rig.assertRestores("c");
  }

  @Test
  void aDamagedSnapshotIsNoParent() {
    rig.backUp("a", 0);
    rig.cluster.beforeCall =
        call -> {
          if (call.equals("changedBlocks")) {
            rig.cluster.beforeCall = _ -> {};
            throw new KurveException(ErrorCode.DATA_LOST, "snapshot db@a is damaged", "");
          }
        };

    assertThat(parent(rig.backUp("b", GIB))).isEmpty();
    rig.assertRestores("b");
  }

  @Test
  void backupsOfAnotherClusterOrKeyAreNoParents() {
    MemoryCluster twin = new MemoryCluster(9);
    twin.snapshot(twin.add(VolumeFixture.builder().name("db").sizeBytes(2 * GIB)), "twin");
    rig.create(
        rig.bucket,
        twin,
        new BackupCreator.Request(Rig.named("twin").name(), Map.of(), rig.key, false));
    rig.snapshot("same-id", 0);

    assertThat(parent(rig.backUp("plain", MIB))).isEmpty();
    rig.key = Rig.KEY;
    assertThat(parent(rig.backUp("first-key"))).isEmpty();
    rig.key = Rig.OTHER_KEY;
    assertThat(parent(rig.backUp("second-key"))).isEmpty();
    rig.assertRestores("second-key");
  }

  @Test
  void theSameCommandAgainReturnsTheSameBackup() {
    Backup first = rig.backUp("a", 0);
    FaultyBucket view = rig.view();

    assertThat(rig.create(view, "a")).isEqualTo(first);
    assertThat(view.requests("PUT.*")).isEmpty();
  }

  @Test
  void otherLabelsMakeAnotherBackupOfTheSameObjects() {
    Backup first = rig.backUp("a", 0);
    Backup second =
        rig.create(
            rig.bucket,
            rig.cluster,
            new BackupCreator.Request(first.name(), Map.of("k", "v"), rig.key, false));

    assertThat(rig.keys(DATA)).hasSize(1);
    assertThat(rig.backups().list(Optional.of("db"), Map.of("k", "v"))).containsExactly(second);
    rig.assertRestores("a");
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "--id", () -> rig.delete(rig.bucket, "a"));
    rig.assertSoundAndCollectable();
  }

  @Test
  void aDamagedParentIsReportedAndAFullBackupDoesWithoutIt() {
    rig.backUp("a", 0);
    rig.keys(Rig.TABLE).forEach(key -> await(rig.bucket.delete(key)));

    assertThat(parent(rig.backUp("b", MIB))).isEmpty();
    assertThat(rig.warnings).singleElement().asString().contains("db@a", "is missing");
    rig.assertRestores("b");
  }

  @Test
  void rule51ABackupKilledAtAnyRequestResumesAndUploadsNoRangeTwice() {
    int request = 0;
    for (boolean killed = true; killed; request++) {
      Rig run = new Rig();
      run.key = Rig.KEY;
      run.backUp("a", 0, MIB);
      run.snapshot("b", MIB, 2 * MIB, GIB);
      FaultyBucket dying = run.view().killedAt(request);
      killed = Rig.isKilled(() -> run.create(dying, "b"));
      if (run.keys(".*b\\.manifest").isEmpty()) {
        Rig.assertFails(ErrorCode.NOT_FOUND, "db@b", () -> run.restore(Rig.named("b")));
      }
      FaultyBucket dyingAgain = run.view().killedAt(request);
      var _ = Rig.isKilled(() -> run.create(dyingAgain, "b"));
      assertThat(run.sweep(run.bucket).warnings()).isEmpty();

      run.create(run.bucket, "b");

      assertThat(run.keys(DATA)).hasSize(5);
      assertThat(run.list()).hasSize(2).allMatch(backup -> backup.state() == Backup.State.COMPLETE);
      assertThat(run.sweep(run.bucket).warnings()).isEmpty();
      run.assertSoundAndCollectable();
    }
    assertThat(request).isGreaterThan(15);
  }

  @Test
  void aFailureOfTheBucketEndsAllParallelWorkAndDeletesTheReader() {
    rig.threads = Thread.ofVirtual()::start;
    rig.snapshot("a", LongStream.range(0, 200).map(range -> range * 10 * MIB).toArray());
    FaultyBucket failing =
        rig.view()
            .at(
                "PUT" + DATA,
                () -> {
                  throw new KurveException(ErrorCode.UNAVAILABLE, "S3 is down", "");
                });

    Rig.assertFails(ErrorCode.UNAVAILABLE, "S3 is down", () -> rig.create(failing, "a"));

    assertThat(rig.cluster.volumeNames()).containsExactly("db");
    assertThat(rig.list())
        .singleElement()
        .matches(backup -> backup.state() == Backup.State.INCOMPLETE);
    rig.create(rig.bucket, "a");
    assertThat(rig.keys(DATA)).hasSize(200);
    rig.assertSoundAndCollectable();
  }

  @Test
  void packsAreUploadedInParallelUpToALimit() {
    rig.threads = Thread.ofVirtual()::start;
    rig.snapshot("a", LongStream.range(0, 64).map(range -> range * 32 * MIB).toArray());
    AtomicInteger inFlight = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    CompletableFuture<Boolean> full = new CompletableFuture<>();
    FaultyBucket view =
        rig.view()
            .before(request -> {
              if (request.matches("PUT" + DATA)) {
                if (most.accumulateAndGet(inFlight.incrementAndGet(), Math::max)
                    == Workers.MAX_PACKS) {
                  full.complete(true);
                }
                var _ = full.join();
                inFlight.decrementAndGet();
              }
            });
    AtomicLong reported = new AtomicLong();

    new BackupCreator(rig.repository(view), rig.cluster, rig.packing)
        .create(
            new BackupCreator.Request(Rig.named("a").name(), Map.of(), rig.key, false),
            (done, total) -> reported.accumulateAndGet(100 * done / total, Math::max));

    assertThat(most).hasValue(Workers.MAX_PACKS);
    assertThat(reported).hasValue(100);
  }

  @Test
  void aChildSortsAfterItsParentEvenIfTheClockGoesBack() {
    Backup first = rig.backUp("a", 0);
    rig.now = rig.now.minus(Rig.WEEK);

    assertThat(rig.backUp("b", 0).id()).isGreaterThan(first.id());
  }

  @Test
  void aFullBackupSharesNoObjects() {
    rig.backUp("a", 0);
    Backup incremental = rig.backUp("b", 0);

    Backup full =
        rig.create(
            rig.bucket,
            rig.cluster,
            new BackupCreator.Request(incremental.name(), Map.of(), rig.key, true));

    assertThat(parent(full)).isEmpty();
    assertThat(rig.keys(DATA)).hasSize(3);
  }
}
