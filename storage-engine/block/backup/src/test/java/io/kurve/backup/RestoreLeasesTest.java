package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.InspectableStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RestoreLeasesTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");

  private final Rig rig = new Rig();
  private boolean isFileSystem;

  /** A file system's metadata is backed up and pruned like a volume, in a folder of its own. */
  private Repository folder() {
    Repository root = rig.repository(rig.bucket);
    return isFileSystem ? root.at(FileSystemBackups.METADATA_FOLDER) : root;
  }

  private Backup backUp(String name) {
    rig.snapshot(name, 0);
    return new BackupCreator(folder(), rig.cluster)
        .create(new BackupCreator.Request(Rig.named(name).name(), DAILY, rig.key, true), Rig.QUIET);
  }

  private void search(InspectableStore view, String holder, Backup... needed) {
    RestoreLeases leases = new RestoreLeases(rig.repository(view), holder, rig.progress);
    leases.hold(
        Stream.of(needed).map(one -> new ClaimBackups.Candidate(one, isFileSystem)).toList());
    leases.endOthers();
  }

  private List<String> prune() {
    return new Backups(folder())
        .prune(Optional.empty(), DAILY, 1, Rig.WEEK).deleted().stream()
            .map(backup -> backup.name().toString())
            .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void r7ABackupStaysForAsLongAsTheSearchesNeedIt(boolean isFileSystem) {
    this.isFileSystem = isFileSystem;
    Backup first = backUp("1");
    Backup second = backUp("2");
    Backup newest = backUp("3");
    for (int hour = 0; hour < 12; hour++) {
      search(rig.bucket, "site", first, second);
      rig.now = rig.now.plus(Duration.ofHours(1));
      assertThat(prune()).isEmpty();
    }
    assertThat(rig.keys(".*/leases/.*")).hasSize(2);

    search(rig.bucket, "other", second);
    search(rig.bucket, "site", newest);
    assertThat(prune()).containsExactly("db@1");

    rig.now = rig.now.plus(Leases.LIFE).plusSeconds(1);
    assertThat(prune()).containsExactly("db@2");
  }

  @Test
  void r7TheRestoreEndsTheLeaseOfItsSearch() {
    Backup first = backUp("1");
    Backup _ = backUp("2");
    RestoreLeases.holdUntilRestored(
        folder(),
        new ClaimBackups.Candidate(first, false),
        rig.cluster.id() + "/new",
        rig.progress);
    assertThat(prune()).isEmpty();

    var _ =
        new BackupRestorer(folder(), rig.cluster)
            .restore(Selection.of(first), "new", rig.key, rig.progress);

    assertThat(prune()).containsExactly("db@1");
  }

  @Test
  void aFreshLeaseIsNotWrittenAgain() {
    Backup backup = backUp("1");
    search(rig.bucket, "site", backup);
    List<String> keys = rig.keys(".*/leases/.*");

    rig.now = rig.now.plusSeconds(30);
    search(rig.bucket, "site", backup);

    assertThat(rig.keys(".*/leases/.*")).isEqualTo(keys);
  }

  @Test
  void aRefusedRenewalWarnsOnceAndEndsNoLease() {
    Backup first = backUp("1");
    Backup second = backUp("2");
    search(rig.bucket, "site", first);
    rig.now = rig.now.plus(Duration.ofHours(1));

    search(rig.view().failing("PUT .*", ErrorCode.REFUSED), "site", first, second);

    assertThat(rig.warnings).singleElement().asString().contains("suspend pruning");
    assertThat(prune()).isEmpty();
  }
}
