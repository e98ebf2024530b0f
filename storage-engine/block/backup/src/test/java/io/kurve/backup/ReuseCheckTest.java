package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.InspectableStore.Listed;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in a bucket whose lifecycle rules expire or archive objects. */
final class ReuseCheckTest {
  private final Rig rig = new Rig();

  private void assertFullAndRestorable(FaultyBucket view, String snapshot) {
    assertThat(rig.create(view, snapshot).description().orElseThrow().parent()).isEmpty();
    assertThat(rig.restore(view, Rig.named(snapshot), new MemoryCluster(2)).blocks)
        .isEqualTo(rig.cluster.content(snapshot));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void rule51NoBackupBuildsOnAMissingObject(int object) {
    rig.backUp("a", 0, MIB, GIB);
    rig.backUp("b", 2 * MIB);
    String lost = rig.keys(DATA).get(object);
    await(rig.bucket.delete(lost));
    rig.snapshot("c", 3 * MIB);

    assertFullAndRestorable(rig.view(), "c");
    assertThat(rig.backUp("d", 0).description().orElseThrow().parent()).isPresent();
    assertThat(rig.warnings).singleElement().asString().contains("db@b", lost + " is missing");
  }

  @Test
  void rule51NoBackupBuildsOnAnObjectThatIsListedAsArchived() {
    rig.backUp("a", 0, MIB, 2 * MIB);
    String archived = rig.keys(DATA).get(1);
    rig.snapshot("b", GIB);

    assertFullAndRestorable(
        rig.view()
            .listing(one -> new Listed(one.key(), one.sizeBytes(), one.key().equals(archived))),
        "b");
    assertThat(rig.warnings).singleElement().asString().contains("archive storage class");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 6})
  void rule51AnArchivedObjectAmongSmallOnesIsFoundByReading(int object) {
    for (int range = 0; range < 7; range++) {
      rig.backUp("a" + range, range * MIB);
    }
    String large = rig.keys(DATA).get(object);
    rig.snapshot("b", GIB);

    assertFullAndRestorable(
        rig.view()
            .listing(one -> one.key().equals(large) ? new Listed(large, MIB, false) : one)
            .failing("GET " + large, ErrorCode.BAD_STORE),
        "b");
  }

  @Test
  void aRepeatedCommandReplacesABackupThatCannotBeRestored() {
    rig.backUp("a", 0);

    assertFullAndRestorable(
        rig.view().failing("GET " + rig.keys(DATA).getFirst(), ErrorCode.BAD_STORE), "a");
    assertThat(rig.warnings).hasSize(1);
  }

  @Test
  void archivedObjectsOfAnInterruptedBackupAreNotAdopted() {
    rig.snapshot("a", 0);
    assertThat(
            Rig.isKilled(() -> rig.create(rig.view().at("PUT.*manifest", FaultyBucket::kill), "a")))
        .isTrue();

    assertFullAndRestorable(
        rig.view().failing("GET " + rig.keys(DATA).getFirst(), ErrorCode.BAD_STORE), "a");
  }

  @Test
  void anOutageIsNotTakenForDamage() {
    rig.backUp("a", 0);
    rig.snapshot("b", MIB);

    Rig.assertFails(
        ErrorCode.UNAVAILABLE,
        "GET",
        () -> rig.create(rig.view().failing("GET" + DATA, ErrorCode.UNAVAILABLE), "b"));
  }
}
