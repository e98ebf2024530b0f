package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a series of rollbacks leaves, and how flattening covers it. */
final class RollbackHistoryTest extends FileSystemFixture {
  private static final Optional<Bucket> BUCKET = Optional.of(Bucket.parse("http://s3.example/b"));
  private static final Ancestor FOREIGN =
      new Ancestor(new ClusterId(new UUID(5, 6)), new UUID(7, 8), 35);

  private int requests;

  private SharedFileSystem imported() {
    Adoption adoption =
        new Adoption(
            wanted("web", BUCKET),
            new UUID(1, 2),
            cluster.create("m", 64 << 20).id(),
            Optional.empty(),
            List.of(FOREIGN));
    return persist(() -> files().adoptFileSystem("import", adoption));
  }

  private SharedFileSystem rollBack(FileSystemSnapshot snapshot) {
    String request = "back-" + ++requests;
    return persist(() -> files().rollbackFileSystem(request, snapshot.id()));
  }

  @Test
  void flatteningFreesTheSnapshotsFromBeforeEachRollbackOfTheImportedPrefix() {
    FileSystemSnapshot first = snapshot(imported(), "first");
    SharedFileSystem now = rollBack(snapshot(rollBack(first), "second"));

    persist(() -> files().flattenFileSystem(now.id()));
    cluster.killMdsAndRestart();

    eventually(() -> all().stream().allMatch(one -> one.ancestry().ancestors().isEmpty()));
    eventually(() -> server.assignments.size() == 1);
    assertThat(rollBack(first).ancestry().ancestors()).hasSize(1).doesNotContain(FOREIGN);
    persist(() -> files().listFileSystemSnapshots(Optional.empty()))
        .forEach(one -> persist(() -> files().deleteFileSystemSnapshot(one.id())));
    delete(now);
    assertNothingIsLeft();
  }

  @Test
  void aRollbackDuringFlatteningStillEndsTheOldAssignment() {
    server.flattens = false;
    SharedFileSystem old = imported();
    persist(() -> files().flattenFileSystem(old.id()));
    AssignmentId before = server.assignments.getFirst().id();

    SharedFileSystem now = rollBack(snapshot(old, "s"));
    persist(() -> files().flattenFileSystem(now.id()));

    eventually(() -> server.open.size() == 2);
    assertThat(server.open).doesNotContainKey(before);

    FileSystemSnapshot last = cluster.await(files().fileSystemSnapshotByName("web", "s"));
    cluster.await(files().deleteFileSystemSnapshot(last.id()));
    eventually(() -> server.open.size() == 1);
  }

  @Test
  void theFormerIdsStayFewAndKeepTheHandleAndTheSnapshots() {
    SharedFileSystem first = create("web", BUCKET);
    FileSystemSnapshot snapshot = snapshot(first, "s");
    snapshot(rollBack(snapshot), "early");
    for (int count = 0; count < 40; count++) {
      rollBack(snapshot);
    }

    SharedFileSystem now = cluster.await(files().currentFileSystem(first.id()));
    assertThat(now.ancestry().formerIds()).hasSize(35).startsWith(first.id());
    assertThat(cluster.await(files().fileSystemSnapshotByName("web", "early")).fileSystem())
        .isEqualTo(now.id());
  }

  @Test
  void generationsThatOutrunFlatteningAreRefusedUntilItEnds() {
    server.flattens = false;
    SharedFileSystem now = create("web", BUCKET);
    while (now.ancestry().ancestors().size() < 20) {
      now = rollBack(snapshot(now, "s" + requests));
    }
    assertThat(code(startSnapshot("r", now, "last"))).isEqualTo(ErrorCode.REFUSED);

    server.flattens = true;
    cluster.run(Duration.ofSeconds(10));
    assertThat(snapshot(now, "last").source().ancestry().ancestors()).isEmpty();
  }

  @Test
  void aLateRecoveryPointOfTheReplacedFileSystemIsNotCutFromItsSuccessor() {
    SharedFileSystem old = create("web", BUCKET);
    rollBack(snapshot(old, "s"));

    NewSnapshots point = NewSnapshots.of(old.id(), "late", FileSystemSnapshot.Kind.RECOVERY_POINT);
    assertThat(code(files().createFileSystemSnapshots("late", point)))
        .isEqualTo(ErrorCode.NOT_FOUND);
  }
}
