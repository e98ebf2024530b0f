package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Which file systems the MDS records with early replies. */
class EarlyRepliesSettingTest extends FileSystemFixture {
  private static final NewFileSystem EARLY =
      new NewFileSystem(
          "home",
          64 * MIB,
          Optional.empty(),
          CacheMode.THROUGH,
          Optional.empty(),
          Pool.DEFAULT,
          Optional.empty(),
          true);

  private SharedFileSystem createEarly() {
    return persist(() -> files().createFileSystem("r", EARLY));
  }

  private static NewClone earlyClone(SharedFileSystem source) {
    return new NewClone(
        "copy",
        new Source.OfFileSystem(source.id()),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        true);
  }

  @Test
  void aRollbackAndTheRecycleBinKeepTheSettingButACloneMustAsk() {
    FileSystemSnapshot snapshot = snapshot(createEarly(), "s");
    assertThat(server.assignments.getFirst().fileSystem().earlyReplies()).isTrue();
    assertThat(cloneOf(snapshot, "copy").earlyReplies()).isFalse();

    long id = persist(() -> files().rollbackFileSystem("back", snapshot.id())).id();
    persist(() -> files().deleteFileSystem(id, Optional.of(Duration.ofHours(1)), false));

    assertThat(persist(() -> files().restoreFileSystem(id, "home")).earlyReplies()).isTrue();
  }

  @Test
  void aRepeatedRequestWithAnotherValueConflicts() {
    SharedFileSystem home = createEarly();
    cloneOf(new Source.OfFileSystem(home.id()), "copy");

    assertThat(createEarly().id()).isEqualTo(home.id());
    assertThat(code(files().createFileSystem("r", wanted("home", Optional.empty()))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(code(files().cloneFileSystem("clone-copy", earlyClone(home))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
  }

  @Test
  void aRecoveryFromTheDisksKeepsTheSetting() {
    var backup = cluster.exportMetadata();
    SharedFileSystem home = createEarly();
    cluster.run(Duration.ofSeconds(11)); // Heartbeats tell the disks that the backup is old.
    server.paused = true;
    cluster.importMetadata(backup);
    cluster.recoverMetadata();

    assertThat(persist(() -> files().recoverFileSystem(home, "home")).earlyReplies()).isTrue();
  }

  @Test
  void everyKindOfCreationNeedsClusterFormatFour() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    server = new FakeMetaserver(cluster, "m-1");
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(3));
    NewClone clone = earlyClone(create("old", Optional.empty()));
    Adoption adoption =
        new Adoption(
            EARLY,
            new UUID(1, 2),
            cluster.create("m", 64 * MIB).id(),
            Optional.of(cluster.create("d", 64 * MIB).id()),
            List.of());

    assertThat(
            List.of(
                cluster.refusal(files().createFileSystem("r", EARLY)),
                cluster.refusal(files().cloneFileSystem("c", clone)),
                cluster.refusal(files().adoptFileSystem("a", adoption))))
        .allMatch(one -> one.text().contains("need cluster format 4"));

    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(4));
    assertThat(
            List.of(
                persist(() -> files().cloneFileSystem("c", clone)),
                persist(() -> files().adoptFileSystem("a", adoption))))
        .allMatch(one -> one.earlyReplies() && one.format() == 3);
  }

  @Test
  void anOlderMetaserverPreventsTheCreation() {
    server.newestFormat = 2;
    cluster.run(Duration.ofSeconds(30));

    assertThat(cluster.refusal(files().createFileSystem("r", EARLY)).text())
        .contains("m-1 is too old");
  }

  @Test
  void theFormatIsNotLoweredForAnOlderMetaserverThatAppearsLater() {
    server.paused = true;
    cluster.run(Duration.ofSeconds(30));
    assertThat(code(files().createFileSystem("r", EARLY))).isEqualTo(ErrorCode.UNAVAILABLE);
    server.newestFormat = 2;
    server.paused = false;
    cluster.run(Duration.ofSeconds(30));
    assertThat(server.assignments).isEmpty();

    server.newestFormat = 3;
    assertThat(createEarly().format()).isEqualTo(3);
  }
}
