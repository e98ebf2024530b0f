package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SweepTest {
  private final Rig rig = new Rig();

  /**
   * Backups "a" and "b", which share objects, and snapshot "c", whose backup absorbs the generation
   * of "b".
   */
  private static Rig chain() {
    Rig rig = new Rig();
    rig.packing = new Packing(1, 2);
    rig.backUp("a", 0, MIB, GIB);
    rig.backUp("b", MIB);
    rig.snapshot("c", 2 * MIB);
    return rig;
  }

  /** Runs the scenario once for each request of its victim, with an action before that request. */
  private static void atEveryRequest(Consumer<Rig> action, BiConsumer<Rig, FaultyBucket> victim) {
    for (int request = 0; ; request++) {
      Rig rig = chain();
      FaultyBucket view = rig.view().withPagesOf(3).at(request, () -> action.accept(rig));
      victim.accept(rig, view);
      rig.assertSoundAndCollectable();
      if (view.requests(".*").size() < request) {
        assertThat(request).isGreaterThan(15);
        return;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"abc", "acb", "bac", "bca", "cab", "cba"})
  void rule51BackupsAreDeletedInAnyOrderWithExactlyTheirGarbage(String order) {
    Rig rig = chain();
    rig.create(rig.bucket, "c");
    List<String> left = new ArrayList<>(List.of("a", "b", "c"));
    for (String name : order.split("", 3)) {
      assertThat(rig.delete(rig.bucket, name).warnings()).isEmpty();
      left.remove(name);

      FaultyBucket reads = rig.view();
      left.forEach(
          other -> new Backups(rig.repository(reads)).verify(Rig.named(other), rig.key, Rig.QUIET));
      assertThat(reads.requests("GET .*/data/.*").stream().map(get -> get.substring(4)).distinct())
          .containsExactlyInAnyOrderElementsOf(rig.keys(".*/data/.*"));
      rig.assertRestores(left.toArray(String[]::new));
    }
    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void rule51ADeleteKilledAtAnyRequestIsFinishedByTheSameCommand() {
    atEveryRequest(
        _ -> FaultyBucket.kill(),
        (rig, view) -> {
          if (Rig.isKilled(() -> rig.delete(view, "a")) && !rig.keys(".*\\.a\\..*").isEmpty()) {
            rig.assertRestores("b");
            rig.delete(rig.bucket, "a");
          }
          assertThat(rig.keys(DATA)).hasSize(3);
          assertThat(rig.list()).hasSize(1);
        });
  }

  @Test
  void rule51ItsParentsAreDeletedAtAnyRequestOfABackup() {
    atEveryRequest(
        rig -> List.of("b", "a").forEach(name -> rig.delete(rig.bucket, name)),
        (rig, view) -> {
          rig.create(view, "c");
          rig.assertRestores("c");
        });
  }

  @Test
  void rule51ABackupIsMadeAndItsParentDeletedAtAnyRequestOfASweep() {
    atEveryRequest(
        rig -> {
          rig.create(rig.bucket, "c");
          rig.delete(rig.bucket, "b");
        },
        (rig, view) -> rig.delete(view, "a"));
  }

  @Test
  void rule51ABackupStartsAtAnyRequestOfItsParentsDeletion() {
    atEveryRequest(
        rig ->
            assertThat(
                    Rig.isKilled(
                        () -> rig.create(rig.view().at("PUT.*manifest", FaultyBucket::kill), "c")))
                .isTrue(),
        (rig, view) -> {
          rig.delete(view, "b");
          rig.create(rig.bucket, "c");
        });
  }

  @Test
  void rule51ABackupThatIsAbandonedAtAnyRequestFailsOrStays() {
    atEveryRequest(
        rig -> {
          rig.now = rig.now.plus(Rig.WEEK.multipliedBy(2));
          rig.sweep(rig.bucket);
        },
        (rig, view) -> {
          try {
            rig.create(view, "c");
          } catch (KurveException cancelled) {
            assertThat(cancelled.code()).isEqualTo(ErrorCode.IN_USE);
            assertThat(rig.list()).hasSize(2);
            return;
          }
          rig.assertRestores("c");
        });
  }

  @Test
  void rule51AnUploadThatFinishesWhileItIsBeingAbandonedStays() {
    rig.snapshot("a", 0);
    rig.create(rig.bucket, "a");
    String manifest = rig.keys(".*manifest").getFirst();
    byte[] content = rig.get(manifest);
    await(rig.bucket.delete(manifest));
    rig.now = rig.now.plus(Rig.WEEK.multipliedBy(2));

    rig.sweep(rig.view().at("PUT.*abandoned", () -> rig.put(manifest, content)));

    rig.assertRestores("a");
  }

  @Test
  void rule51DelayedDeletesHitNothingOfALaterBackupOfTheSameSnapshot() {
    rig.backUp("a", 0, GIB);
    FaultyBucket view = rig.view();
    rig.delete(view, "a");
    rig.create(rig.bucket, "a");

    assertThat(view.requests("DELETE.*"))
        .hasSize(12)
        .allSatisfy(request -> await(rig.bucket.delete(request.substring("DELETE ".length()))));

    rig.assertRestores("a");
  }

  @Test
  void objectsThatArriveAfterTheirBackupIsGoneAreCollected() {
    rig.backUp("a", 0);
    String key = rig.keys(DATA).getFirst();
    byte[] content = rig.get(key);
    rig.delete(rig.bucket, "a");
    rig.put(key, content);

    rig.sweep(rig.bucket);

    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void anInterruptedUploadIsKeptForAWeekOrUntilItIsDeleted() {
    for (String name : List.of("a", "b")) {
      rig.snapshot(name, 0);
      assertThat(
              Rig.isKilled(
                  () -> rig.create(rig.view().at("PUT.*manifest", FaultyBucket::kill), name)))
          .isTrue();
    }
    rig.now = rig.now.plus(Rig.WEEK);
    rig.delete(rig.bucket, "a");
    assertThat(rig.keys(DATA)).hasSize(1);

    rig.now = rig.now.plusSeconds(1);
    rig.sweep(rig.bucket);
    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void rule51AnUnreadableBackupProtectsTheObjectsOfItsVolume() {
    Rig rig = chain();
    String manifest = rig.keys(".*b\\.manifest").getFirst();
    byte[] good = rig.get(manifest);
    rig.put(manifest, new byte[3]);

    assertThat(rig.delete(rig.bucket, "a").warnings())
        .singleElement()
        .asString()
        .contains(manifest);

    rig.put(manifest, good);
    rig.assertRestores("b");
    rig.put(manifest, new byte[3]);
    assertThat(rig.delete(rig.bucket, "b").warnings()).isEmpty();
    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void foreignObjectsStay() {
    List<String> foreign =
        List.of(
            "other",
            "p/00000000-0000-0000-0000-000000000001/fs/00/0000000000000001-0000000000000002",
            "p/kurve-backups/catalog/db/notes.deleted",
            "p/kurve-backups/data/README",
            "p/kurve-backups/data/db/00000/notes",
            "p/kurve-backups/data/db/~~",
            "p/kurve-backups/data/photos/1.jpg");
    foreign.forEach(key -> rig.put(key, new byte[1]));
    rig.backUp("a", 0);

    rig.delete(rig.bucket, "a");

    assertThat(rig.keys(".*")).isEqualTo(foreign);
    Rig.assertFails(ErrorCode.NOT_FOUND, "no backup db@a", () -> rig.delete(rig.bucket, "a"));
  }

  @Test
  void pruningKeepsTheNewestSnapshotsOfEachVolumeAndClusterWithTheLabel() {
    Map<String, String> daily = Map.of("schedule", "daily");
    MemoryCluster twin = new MemoryCluster(9);
    twin.snapshot(twin.add(VolumeFixture.builder().name("db")), "twin");
    rig.cluster.snapshot(rig.cluster.add(VolumeFixture.builder().name("logs")), "one");
    rig.backUp("manual", 0);
    List.of("a", "b", "c", "unfinished").forEach(name -> rig.snapshot(name, 0));
    Function<BackupName, BackupCreator.Request> request =
        name -> new BackupCreator.Request(name, daily, rig.key, false);
    rig.create(rig.bucket, twin, request.apply(new BackupName("db", "twin")));
    rig.create(rig.bucket, rig.cluster, request.apply(new BackupName("logs", "one")));
    List.of("b", "c", "a")
        .forEach(
            name -> rig.create(rig.bucket, rig.cluster, request.apply(new BackupName("db", name))));
    FaultyBucket dying = rig.view().at("PUT.*manifest", FaultyBucket::kill);
    assertThat(
            Rig.isKilled(() ->
                rig.create(dying, rig.cluster, request.apply(new BackupName("db", "unfinished")))))
        .isTrue();

    Backups.Deletion pruned = rig.backups().prune(Optional.empty(), daily, 2, Rig.WEEK);

    assertThat(pruned.deleted())
        .extracting(backup -> backup.name().toString())
        .containsExactly("db@a");
    assertThat(rig.list()).hasSize(6);
    rig.assertRestores("manual", "b", "c");
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT,
        "--label",
        () -> rig.backups().prune(Optional.empty(), Map.of(), 1, Rig.WEEK));
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT,
        "--keep",
        () -> rig.backups().prune(Optional.empty(), daily, 0, Rig.WEEK));
  }
}
