package io.kurve.backup;

import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The prune of one volume, and the collection that cleans up after all volumes. */
final class GarbageCollectionTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");

  private final Rig rig = new Rig();

  private Backup backUp(InspectableStore view, String name, String snapshot) {
    MemoryVolume volume =
        rig.cluster
            .active(name)
            .orElseGet(() -> rig.cluster.add(VolumeFixture.builder().name(name)));
    volume.set(0, snapshot.hashCode());
    rig.cluster.snapshot(volume, snapshot);
    return rig.create(
        view,
        rig.cluster,
        new BackupCreator.Request(new BackupName(name, snapshot), DAILY, rig.key, true));
  }

  private void verifyWithoutDeleting(Backup backup) {
    new Backups(rig.repository(rig.view().failing("DELETE .*", ErrorCode.REFUSED)))
        .verify(Rig.exactly(backup), rig.key, Rig.QUIET);
  }

  private void leaveGarbageOfOtherVolumes() {
    FaultyBucket dying = rig.view().at("PUT .*manifest", FaultyBucket::kill);
    assertThat(Rig.isKilled(() -> backUp(dying, "stale", "s"))).isTrue();
    Backup deleted = backUp(rig.bucket, "deleted", "d");
    verifyWithoutDeleting(deleted);
    Catalog catalog = new Catalog(rig.repository(rig.bucket));
    catalog.entries("deleted").forEach(catalog::markDeleted);
    backUp(rig.bucket, "unlisted", "u");
    catalog.entries("unlisted").forEach(catalog::remove);
  }

  @Test
  void thePruneOfOneVolumeMakesNoRequestAboutAnother() {
    leaveGarbageOfOtherVolumes();
    Backup old = backUp(rig.bucket, "db", "a");
    backUp(rig.bucket, "db", "b");
    verifyWithoutDeleting(old);
    FaultyBucket view = rig.view();

    Backups.Deletion deletion = new Backups(rig.repository(view)).pruneOnly("db", DAILY, 1);

    assertThat(deletion).isEqualTo(new Backups.Deletion(List.of(old), List.of()));
    assertThat(view.requests(".*")).allMatch(request -> request.contains("/db/"));
    assertThat(rig.keys(".*" + old.id() + ".*")).isEmpty();
    rig.assertRestores("b");
  }

  @Test
  void theNextPruneOfAVolumeFinishesAnInterruptedOne() {
    Backup old = backUp(rig.bucket, "db", "a");
    backUp(rig.bucket, "db", "b");
    Backups dying =
        new Backups(rig.repository(rig.view().at("LIST .*/data/.*", FaultyBucket::kill)));
    assertThat(Rig.isKilled(() -> dying.pruneOnly("db", DAILY, 1))).isTrue();

    rig.backups().pruneOnly("db", DAILY, 1);

    assertThat(rig.keys(".*" + old.id() + ".*")).isEmpty();
  }

  @Test
  void aCollectionDeletesStaleUploadsEndedLeasesAndTheGarbageOfDeletedVolumes() {
    backUp(rig.bucket, "db", "a");
    List<String> kept = rig.keys(".*");
    leaveGarbageOfOtherVolumes();
    List<String> upload = rig.keys(".*/stale/.*");
    assertThat(rig.keys(".*/leases/.*")).hasSize(2);

    assertThat(rig.backups().collectGarbage(Rig.WEEK)).isEmpty();
    assertThat(rig.keys("(?!.*/db/).*")).isNotEmpty().isEqualTo(upload);

    rig.now = rig.now.plus(Rig.WEEK).plusSeconds(1);
    assertThat(rig.backups().collectGarbage(Rig.WEEK)).isEmpty();
    assertThat(rig.keys(".*")).isEqualTo(kept);
  }

  @Test
  void aVolumeThatRefusesDeletionsFailsTheCollectionAfterTheOthersAreCollected() {
    leaveGarbageOfOtherVolumes();
    FaultyBucket view = rig.view().failing("DELETE .*/deleted/.*", ErrorCode.REFUSED);

    assertThatThrownBy(() -> new Backups(rig.repository(view)).collectGarbage(Rig.WEEK))
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> assertThat(failure.code()).isEqualTo(ErrorCode.REFUSED));

    assertThat(rig.keys(".*/deleted/.*")).isNotEmpty();
    assertThat(rig.keys(".*/unlisted/.*")).isEmpty();
  }

  @Test
  void aCollectionEndsWhenTheStoreIsDown() {
    leaveGarbageOfOtherVolumes();
    FaultyBucket view = rig.view().failing("DELETE .*/deleted/.*", ErrorCode.UNAVAILABLE);

    assertThatThrownBy(() -> new Backups(rig.repository(view)).collectGarbage(Rig.WEEK))
        .isInstanceOf(KurveException.class);

    assertThat(rig.keys(".*/unlisted/.*")).isNotEmpty();
  }

  @Test
  void rule51ACollectionAtEachRequestOfABackupHarmsNothing() {
    rig.backUp("a", 0, MIB);
    rig.snapshot("b", MIB);
    Catalog catalog = new Catalog(rig.repository(rig.bucket));
    FaultyBucket view =
        rig.view()
            .before(request -> {
              if (request.matches("PUT .*/data/.*")) {
                catalog.markDeleted(catalog.entries("db").getFirst());
              }
              rig.backups().collectGarbage(Rig.WEEK);
            });

    assertThat(rig.create(view, "b").description().flatMap(Description::parent)).isPresent();

    rig.assertRestores("b");
    rig.assertSoundAndCollectable();
  }

  @Test
  void rule51ACollectionAtEachRequestOfARestoreSparesItsDeletedBackup() {
    rig.backUp("a", 0, MIB);
    Catalog catalog = new Catalog(rig.repository(rig.bucket));
    FaultyBucket view =
        rig.view()
            .before(request -> {
              if (request.matches("GET .*/data/.*")) {
                catalog.entries("db").forEach(catalog::markDeleted);
              }
              rig.backups().collectGarbage(Rig.WEEK);
            });

    assertThat(rig.restore(view, Rig.named("a"), new MemoryCluster(2)).blocks)
        .isEqualTo(rig.cluster.content("a"));

    rig.backups().collectGarbage(Rig.WEEK);
    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void noBackupIsDividedBetweenTwoPagesOfTheCatalog() {
    rig.put("p/kurve-backups/catalog/a-foreign-object", new byte[0]);
    for (int index = 0; index < Repository.PAGE_KEYS + 100; index++) {
      for (String mark : List.of("manifest", "start")) {
        rig.put(
            "p/kurve-backups/catalog/v%d/%032x.s.%s".formatted(index / 700, index, mark),
            new byte[0]);
      }
    }
    Catalog catalog = new Catalog(rig.repository(rig.bucket));
    List<Catalog.Entry> entries = new ArrayList<>();

    catalog.forEachBatch(entries::addAll);

    assertThat(entries).hasSize(Repository.PAGE_KEYS + 100).isEqualTo(catalog.entries());
  }
}
