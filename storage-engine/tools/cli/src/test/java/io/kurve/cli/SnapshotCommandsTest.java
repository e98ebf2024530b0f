package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.SpaceUsage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands for snapshots, clones, used space and the cluster's format. */
class SnapshotCommandsTest extends CommandLineFixture {
  private static final long GIB = 1L << 30;
  private static final VolumeId DB = new VolumeId(1);

  /** Of db@a. */
  private static final SnapshotId FIRST = new SnapshotId(101);

  private final FakeSnapshots snapshots = fake.snapshots;

  @BeforeEach
  void createVolumesAndASnapshot() {
    ok("volume create db --size 2GiB");
    ok("volume create log --size 1GiB");
    ok("snapshot create db@a");
    fake.changes.clear();
  }

  private int exitOf(String command) {
    return cluster(command.split(" "));
  }

  /** Returns the output, with single spaces between the columns of a table. */
  private String ok(String command) {
    assertThat(exitOf(command)).as(this::said).isZero();
    return printed().replaceAll(" +", " ");
  }

  @ParameterizedTest
  @CsvSource({
    "2, snapshot create, VOLUME@NAME",
    "2, snapshot create db, write VOLUME@NAME",
    "2, snapshot create db@, is not the name of a snapshot",
    "2, snapshot delete db@a@b, is not the name of a snapshot",
    "2, snapshot create db@b log@c, their names differ",
    "3, snapshot create db@b nobody@b, volume nobody does not exist",
    "3, snapshot list nobody, volume nobody does not exist",
    "3, snapshot info db@b, no such snapshot",
    "3, snapshot delete db@b, no such snapshot",
    "3, snapshot delete log@a --id 101, no snapshot log@a has the id 101",
    "3, snapshot delete db@a --id 0, no snapshot db@a has the id 0",
    "3, snapshot rollback db@b, no such snapshot",
    "2, snapshot diff db@a db@a db@a, db@a",
    "2, volume create new, give --size",
    "2, volume create new --from db@, is not the name of a snapshot",
    "2, volume create new --from db --block-size 4096, omit --block-size",
    "2, volume create new --from db --size 0, is 0",
    "2, volume create new --from db --snapshot-id 101, add --from VOLUME@NAME",
    "3, volume create new --from db@b, no such snapshot",
    "3, volume create new --from nobody, volume nobody does not exist",
    "3, volume flatten nobody, volume nobody does not exist"
  })
  void aMistakeIsOneLineAndChangesNothing(int exit, String command, String text) {
    assertThat(exitOf(command)).isEqualTo(exit);
    assertThat(said().lines()).singleElement().asString().contains(text);
    assertThat(fake.changes).isEmpty();
    assertThat(snapshots.all).map(Snapshot::fullName).containsExactly("db@a");
  }

  @Test
  void severalVolumesFormAGroupAndOneDoesNot() throws IOException {
    assertThat(ok("snapshot create db@b log@b").lines())
        .containsExactly("snapshot db@b created", "snapshot log@b created");
    ok("snapshot list -o json");
    assertThat(json().findValuesAsText("group")).containsExactly("null", "102", "102");
  }

  @Test
  void theListShowsTheSpaceOfEachSnapshotThatHasAFigure() throws IOException {
    ok("snapshot create db@b log@b");
    snapshots.usage = new SpaceUsage.Report(Map.of(), Map.of(FIRST, 3L << 20));

    assertThat(ok("snapshot list db"))
        .contains("db@a 101 2 GiB 3 MiB", "db@b 102 2 GiB unknown")
        .doesNotContain("log@b");
    assertThat(ok("snapshot info db@a")).contains("used 3 MiB", "volume active");
    ok("snapshot info db@a -o json");
    assertThat(json().toString())
        .isEqualTo(
            """
            {"volume":"db","name":"a","id":101,"volume_id":1,"volume_deleted":false,\
            "size_bytes":2147483648,"used_bytes":3145728,"created":"2026-11-01T10:00:00Z",\
            "group":null,"synced":null,"sync_problem":null}\
            """);
  }

  @Test
  void deletingAVolumeSaysThatItsSnapshotsRemain() throws IOException {
    assertThat(ok("volume delete db"))
        .contains("undelete db", "1 snapshot remains", "`kurve snapshot list db --cluster ");
    assertThat(ok("volume purge db")).contains("1 snapshot remains").doesNotContain("reclaimed");
    assertThat(ok("snapshot list db")).contains("db@a", "deleted");
    ok("volume delete log --retention 0 -o json");
    assertThat(json().get("snapshots").toString()).isEqualTo("0");
  }

  @Test
  void theIdSelectsASnapshotOfAnEarlierVolumeOfTheSameName() {
    ok("volume delete db");
    ok("volume create db --size 1GiB");
    ok("snapshot create db@a");

    ok("volume create old --from db@a --snapshot-id 101");
    assertThat(snapshots.clones)
        .map(NewClone::source)
        .containsExactly(new Source.OfSnapshot(FIRST));
    ok("snapshot delete db@a --id 101");
    assertThat(snapshots.all).map(Snapshot::id).containsExactly(new SnapshotId(102));
    ok("snapshot delete db@a");
    assertThat(snapshots.all).isEmpty();
  }

  @Test
  void aRollbackNeedsADetachedVolumeAndNoConfirmation() {
    fake.attached("db", "host-7");
    assertThat(exitOf("snapshot rollback db@a")).isEqualTo(5);
    fake.attachments.clear();
    assertThat(ok("snapshot rollback db@a")).contains("volume db is rolled back to db@a");
    assertThat(fake.changes).containsExactly("roll back to snapshot-101");
  }

  @Test
  void aDiffCoversEverySegmentAndJoinsRangesAcrossThem() throws IOException {
    ok("snapshot create db@b");
    snapshots.changed.put(0L, List.of(new ByteRange(0, 4096), new ByteRange(GIB - 4096, 4096)));
    snapshots.changed.put(1L, List.of(new ByteRange(GIB, 8192)));

    assertThat(ok("snapshot diff db@b db@a").lines())
        .containsExactly("OFFSET LENGTH", "0 4096", "1073737728 12288");
    assertThat(said()).contains("16 KiB may differ between db@a and db@b");
    assertThat(fake.changes)
        .containsExactly(
            "segment 0 of snapshot-102 since snapshot-101",
            "segment 1 of snapshot-102 since snapshot-101");
    ok("snapshot diff db@a -o json");
    assertThat(fake.changes).endsWith("segment 1 of snapshot-101 since zeros");
    assertThat(json().toString())
        .isEqualTo(
            """
            {"snapshot":"db@a","since":null,"bytes":16384,\
            "ranges":[{"offset":0,"length":4096},{"offset":1073737728,"length":12288}]}\
            """);
  }

  @Test
  void aDiffPrintsEveryOtherBlockOfASegment() {
    snapshots.changed.put(
        0L, LongStream.range(0, 131_072).mapToObj(i -> new ByteRange(i * 8192, 4096)).toList());
    assertThat(ok("snapshot diff db@a").lines().count()).isEqualTo(1 + 131_072);
  }

  @Test
  void aCloneTakesFromItsSourceWhatTheOptionsLeaveOpen() {
    assertThat(ok("volume create one --from db@a")).contains("created from db@a");
    ok("volume create two --from db --size 3GiB --shared");

    assertThat(snapshots.clones)
        .containsExactly(
            new NewClone(
                "one",
                new Source.OfSnapshot(FIRST),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()),
            new NewClone(
                "two",
                new Source.OfVolume(DB),
                Optional.of(3 * GIB),
                Optional.of(true),
                Optional.empty()));
  }

  @Test
  void flatteningReportsEachStepOnceAndEndsWithTheOrigin() {
    ok("volume create clone --from db@a");
    snapshots.flattenProgress.addAll(List.of(0, 60, 60));

    assertThat(ok("volume flatten clone")).contains("volume clone is flattened");
    assertThat(said().lines()).containsExactly("flattening clone: 0 %", "flattening clone: 60 %");
    assertThat(snapshots.origins).isEmpty();
    assertThat(ok("volume flatten clone")).contains("has no origin");
  }

  @Test
  void aVolumeShowsItsOriginAndItsSpace() throws IOException {
    ok("volume create clone --from db@a");
    snapshots.usage =
        new SpaceUsage.Report(Map.of(DB, new SpaceUsage.OfVolume(1 << 20, 16 << 20)), Map.of());

    assertThat(ok("volume list")).contains("1 MiB active - -", "unknown active db@a -");
    assertThat(ok("volume info db")).contains("used 1 MiB", "allocated 16 MiB", "origin -");
    ok("volume info clone -o json");
    assertThat(json().get("origin").asText()).isEqualTo("db@a");
    assertThat(json().get("used_bytes").isNull()).isTrue();
  }

  @Test
  void aVolumeIsNotShownAsItsOwnOrigin() throws Exception {
    ok("volume info db -o json");
    snapshots.origins.put(
        new VolumeId(json().get("id").asLong()), new CloneOrigin("db", Optional.empty()));

    assertThat(ok("volume info db")).contains("origin an earlier state of db");
  }

  @Test
  void aMissingFigureIsReportedOnceAndFailsNoCommand() {
    snapshots.failure = ErrorCode.UNAVAILABLE;

    assertThat(ok("volume list")).contains("db 2 GiB", "log 1 GiB");
    assertThat(said().lines())
        .containsExactly("the origin of each clone is unknown: the call failed");
    assertThat(ok("cluster status")).contains("health: degraded", "format: unknown");
    assertThat(ok("volume delete db")).contains("volume db deleted");
  }

  @Test
  void anOlderMdsHasFormat1AndCausesNoWarning() {
    snapshots.failure = ErrorCode.UNSUPPORTED;

    assertThat(ok("volume info db")).contains("used unknown");
    assertThat(said()).isEmpty();
    assertThat(ok("cluster status").lines()).contains("format: 1");
    assertThat(exitOf("cluster upgrade")).isEqualTo(9);
  }

  @Test
  void theFormatRisesOnceAllDisksSupportIt() throws IOException {
    snapshots.format = new ClusterFormat(1, 1);
    assertThat(exitOf("cluster upgrade")).isEqualTo(8);
    snapshots.format = new ClusterFormat(1, 4);
    assertThat(ok("cluster status")).contains("NO_METADATA_COPY");
    assertThat(ok("cluster status")).contains("format: 1 (`kurve cluster upgrade --cluster ");

    assertThat(ok("cluster upgrade")).contains("raised from 1 to 4");
    assertThat(ok("cluster upgrade")).contains("has format 4 already");
    ok("cluster status -o json");
    assertThat(json().get("format").asInt()).isEqualTo(4);
  }
}
