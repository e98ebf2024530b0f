package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ClaimBackupsTest {
  private final Rig rig = new Rig();
  private MemoryCluster cluster = rig.cluster;
  private String schedule = "often";
  private Map<String, String> moreLabels = Map.of();

  /** A size of 0 stands for a schedule without groups. */
  private void backUp(int run, int groupSize, String... claims) {
    cluster.time = Optional.of(Instant.ofEpochSecond(run));
    for (String claim : claims) {
      cluster.snapshot(
          cluster.active(claim).orElseGet(() -> cluster.add(VolumeFixture.builder().name(claim))),
          "" + run);
      Map<String, String> labels =
          new TreeMap<>(
              Map.of(
                  BackupLabelKeys.NAMESPACE,
                  "shop",
                  BackupLabelKeys.CLAIM,
                  claim,
                  BackupLabelKeys.SCHEDULE,
                  schedule));
      labels.putAll(moreLabels);
      if (groupSize > 0) {
        labels.put(BackupLabelKeys.GROUP_SIZE, "" + groupSize);
      }
      rig.create(
          rig.bucket,
          cluster,
          new BackupCreator.Request(new BackupName(claim, "" + run), labels, rig.key, true));
    }
  }

  private List<ClaimBackups.Candidate> candidates() {
    return rig.list().stream().map(backup -> new ClaimBackups.Candidate(backup, false)).toList();
  }

  private List<String> sharingWarnings(String namespace) {
    SharingWarnings sharing = new SharingWarnings(new NamespacePatterns(List.of(namespace)));
    candidates().forEach(sharing::add);
    return sharing.warnings();
  }

  private List<String> chosen() {
    return chosen(Optional.empty());
  }

  private List<String> chosen(Optional<Instant> asOf) {
    return ClaimBackups.choose(
            rig.list().stream().map(BackupSummary::of).toList(),
            new Chronology(rig.list(), rig.now),
            asOf)
        .stream()
        .map(choice ->
            choice
                .backup()
                .map(one -> one.name().toString())
                .orElse(choice.claim() + " " + choice.state()))
        .toList();
  }

  @Test
  void r1OnlyACompleteGroupIsChosen() {
    backUp(1, 2, "data");
    assertThat(chosen()).as("the chosen backups").containsExactly("data INCOMPLETE");
    backUp(2, 3, "data", "left", "wal");
    backUp(3, 2, "data", "wal");
    backUp(4, 2, "wal", "wal");
    backUp(5, 2, "data", "wal");
    rig.put(rig.keys(".*/data/.*\\.5\\.manifest").getFirst(), new byte[1]);

    assertThat(chosen()).containsExactly("data@3", "left SKIPPED", "wal@3");
  }

  @Test
  void withoutGroupsEachClaimGetsItsNewestBackupOfAnySchedule() {
    cluster.time = Optional.of(Instant.EPOCH);
    rig.backUp("unlabelled", 0);
    backUp(1, 0, "data", "wal");
    schedule = "nightly";
    backUp(2, 0, "data");

    assertThat(chosen()).containsExactly("data@2", "wal@1");
  }

  @Test
  void aStandbysSearchPassesOverAMisdatedGroupWhenThatDateArrives() {
    backUp(9000, 1, "data");
    backUp(3000, 1, "data");
    rig.now = Instant.ofEpochSecond(9000);

    assertThat(chosen(Optional.of(rig.now.plusSeconds(900)))).containsExactly("data@3000");
    assertThat(chosen(Optional.of(rig.now))).as("of the past").containsExactly("data@9000");
  }

  @Test
  void r3ASecondScheduleOrClusterFailsTheSearch() {
    backUp(1, 2, "data", "wal");
    schedule = "nightly";
    backUp(2, 0, "data");
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "source.schedule", this::chosen);

    cluster = new MemoryCluster(2);
    backUp(3, 0, "data");
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT, "several clusters: " + rig.cluster.id(), this::chosen);
  }

  @Test
  void r1AGroupFromTheFutureHidesNoLaterOne() {
    backUp(1, 2, "data", "wal");
    backUp(Integer.MAX_VALUE, 2, "data", "left");
    backUp(3, 2, "data", "wal");

    assertThat(chosen()).containsExactly("data@3", "left SKIPPED", "wal@3");
  }

  @Test
  void anotherClaimsLateUploadAndAReadersWrongClockHideNoNewestBackup() {
    cluster.time = Optional.of(Instant.ofEpochSecond(3600));
    cluster.snapshot(cluster.add(VolumeFixture.builder().name("queued")), "1");
    backUp(2 * 3600, 0, "data");
    backUp(3 * 3600, 0, "data");
    rig.now = rig.now.plusSeconds(60);
    rig.create(
        rig.bucket,
        cluster,
        new BackupCreator.Request(new BackupName("queued", "1"), Map.of(), rig.key, true));
    rig.now = Instant.ofEpochSecond(2 * 3600);

    assertThat(chosen()).containsExactly("data@10800");
  }

  @Test
  void aRestoreOfEitherNamespaceSaysThatAFileSystemIsNotSharedAgain() {
    moreLabels = Map.of(BackupLabelKeys.SHARED_WITH, "audit/old:reports/files");
    backUp(1, 1, "files");

    for (String namespace : List.of("shop", "reports")) {
      assertThat(sharingWarnings(namespace))
          .singleElement()
          .asString()
          .contains("shop/files with audit/old, reports/files");
    }
    assertThat(sharingWarnings("other")).isEmpty();
  }
}
