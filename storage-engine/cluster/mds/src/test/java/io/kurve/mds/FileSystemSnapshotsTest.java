package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.object.Bucket;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeRecord;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots, clones and rollback of shared file systems at the MDS. */
class FileSystemSnapshotsTest extends FileSystemFixture {
  private static final Optional<Bucket> BUCKET = Optional.of(Bucket.parse("http://s3.example/b"));
  private static final Duration A_WHILE = Duration.ofSeconds(10);

  @Test
  void f24AGroupCutsAllVolumesTogetherAndListsOnlyWhatUsersNamed() {
    SharedFileSystem home = create("home", Optional.empty());
    SharedFileSystem web = create("web", BUCKET);
    Volume db = new SnapshotUser(cluster).volume("db", 64 * MIB, "x", 0);
    NewSnapshots group =
        new NewSnapshots("s", List.of(web.id(), home.id()), List.of(db.id()), true, Kind.USER);

    Taken taken = cluster.await(files().createFileSystemSnapshots("r", group));

    assertThat(taken.fileSystems())
        .extracting(FileSystemSnapshot::fullName)
        .containsExactly("web@s", "home@s");
    FileSystemSnapshot ofHome = taken.fileSystems().getLast();
    assertThat(ofHome.data()).as("the cut of the data").isPresent();
    Snapshot data = ofHome.data().orElseThrow();
    assertThat(data.volume()).isEqualTo(home.dataVolume().orElseThrow().id());
    assertThat(List.of(ofHome.group(), data.group(), ofHome.metadata().orElseThrow().group()))
        .containsOnly(Optional.of(taken.volumes().getFirst().group().orElseThrow()));
    assertThat(cluster.await(blocks().listSnapshots(Optional.empty()))).isEqualTo(taken.volumes());
    assertThat(cluster.await(files().createFileSystemSnapshots("r", group)).volumes())
        .isEqualTo(taken.volumes());
    assertThat(cluster.await(files().fileSystemSnapshotByName("home", "s")).id())
        .isEqualTo(ofHome.id());
    assertThat(cluster.await(blocks().createReader("reader", data.id())).sizeBytes())
        .isEqualTo(data.sizeBytes());
    assertThat(
            List.of(
                code(blocks().deleteSnapshot(data.id())),
                code(blocks().rollback("b", data.id())),
                code(blocks().cloneVolume("c", SnapshotUser.cloneOf(data, "c")))))
        .containsOnly(ErrorCode.UNSUPPORTED);
    assertThat(
            List.of(code(startSnapshot("r", home, "s")), code(startSnapshot("other", home, "s"))))
        .containsOnly(ErrorCode.ALREADY_EXISTS);
  }

  @Test
  void f25NothingIsCutBeforeThePinIsOpenAndAFailureLeavesNoPin() {
    SharedFileSystem web = create("web", BUCKET);
    server.confirmsPins = false;

    CompletionStage<Taken> attempt = startSnapshot("r", web, "s");
    cluster.run(Duration.ofSeconds(2));
    assertThat(records(SnapshotRecord.class)).as("cuts without a pin").isEmpty();
    assertThat(server.pinsOf(web)).hasSize(1);
    assertThat(code(attempt)).isEqualTo(ErrorCode.UNAVAILABLE);

    server.confirmsPins = true;
    cluster.run(A_WHILE);
    assertThat(server.pinsOf(web)).isEmpty();
    assertThat(records(FileSystemSnapshotRecord.class)).isEmpty();
  }

  @Test
  void f25APinIsClosedAfterTheCutAndStaysUntilTheLastCloneIsFlattened() {
    SharedFileSystem web = create("web", BUCKET);
    FileSystemSnapshot snapshot = snapshot(web, "s");
    SharedFileSystem copy = cloneOf(snapshot, "copy");
    cluster.await(files().deleteFileSystemSnapshot(snapshot.id()));
    cluster.run(A_WHILE);

    long pin = snapshot.id().value();
    assertThat(copy.ancestry().origin()).contains("web@s");
    assertThat(copy.ancestry().ancestors())
        .extracting(Ancestor::uuid, Ancestor::pin)
        .containsExactly(tuple(web.uuid(), pin));
    assertThat(server.pinsOf(web)).isEqualTo(Map.of(pin, Step.CLOSE));
    assertThat(code(files().releasePin(web.id(), pin))).isEqualTo(ErrorCode.IN_USE);
    assertThat(snapshots()).isEmpty();

    cluster.await(files().flattenFileSystem(copy.id()));
    eventually(() -> server.pinsOf(web).isEmpty() && records(SnapshotRecord.class).isEmpty());
    cluster.run(A_WHILE);
    assertThat(cluster.await(files().fileSystemById(copy.id())).ancestry())
        .isEqualTo(new Ancestry(true, Optional.empty(), List.of(), false, List.of()));
    assertThat(reasons()).isEmpty();
  }

  @Test
  void f25APinThatARestoredMdsHasForgottenStaysUntilAnOperatorReleasesIt() {
    SharedFileSystem web = create("web", BUCKET);
    MetadataCopy before = cluster.exportMetadata();
    long pin = snapshot(web, "s").id().value();
    cluster.importMetadata(before);
    cluster.run(Duration.ofSeconds(4));
    cluster.until(() ->
        persist(() -> cluster.mds.services().recovery().recover(Set.of(), true))
            .waitsFor()
            .isEmpty());
    cluster.run(A_WHILE.multipliedBy(2));

    assertThat(server.pinsOf(web)).containsOnlyKeys(pin);
    assertThat(reasons())
        .extracting(Reason::cure)
        .anyMatch(cure -> cure.contains("release-pin web " + pin));
    // Its block snapshot is found again, and users can delete it.
    cluster.await(
        blocks()
            .deleteSnapshot(
                cluster.await(blocks().listSnapshots(Optional.empty())).getFirst().id()));
    cluster.await(files().releasePin(web.id(), pin));
    cluster.run(A_WHILE);
    assertThat(server.pinsOf(web)).isEmpty();
    assertThat(reasons()).extracting(Reason::code).doesNotContain("FILE_SYSTEM_PROBLEM");
  }

  @Test
  void f26APrefixIsEmptiedOnlyAfterThoseOfAllItsHeirs() {
    List.of("abc", "acb", "bac", "bca", "cab", "cba").forEach(this::deleteThreeGenerations);
  }

  private void deleteThreeGenerations(String order) {
    server.emptied.clear();
    SharedFileSystem a = create("a", BUCKET);
    SharedFileSystem b = cloneOf(new Source.OfFileSystem(a.id()), "b");
    SharedFileSystem c = cloneOf(new Source.OfFileSystem(b.id()), "c");

    for (int i = 0; i < order.length(); i++) {
      delete(List.of(a, b, c).get(order.charAt(i) - 'a'));
      cluster.run(A_WHILE);
    }

    assertThat(server.emptied).as("the order of purges").containsExactly(c.id(), b.id(), a.id());
    assertNothingIsLeft();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSnapshotOutlivesItsFileSystemAndCanStillBeCloned(boolean inS3) {
    SharedFileSystem home = create("home", BUCKET.filter(_ -> inS3));
    FileSystemSnapshot snapshot = snapshot(home, "s");
    delete(home);
    cluster.run(A_WHILE);

    assertThat(all()).extracting(SharedFileSystem::state).containsExactly(State.RETAINED);
    assertThat(
            List.of(
                code(files().fileSystemById(home.id())),
                code(files().restoreFileSystem(home.id(), "home"))))
        .containsOnly(ErrorCode.NOT_FOUND);
    SharedFileSystem again = cloneOf(snapshot, "home");
    assertThat(again.uuid()).isNotEqualTo(home.uuid());
    assertThat(code(files().fileSystemSnapshotByName("home", "s"))).isEqualTo(ErrorCode.NOT_FOUND);

    cluster.await(files().purgeFileSystem(home.id(), true));
    cluster.await(files().deleteFileSystemSnapshot(snapshot.id()));
    assertThat(cloneOf(snapshot, "home").id()).isEqualTo(again.id());
    delete(again);
    assertNothingIsLeft();
    assertThat(server.emptied).doesNotContain(home.id());
  }

  @Test
  void f27OnVolumesARollbackFencesTheOldIdAndKeepsTheNameAndTheSnapshots() {
    rollBackAndForth(create("home", Optional.empty()));
  }

  @Test
  void f27InS3ARollbackFencesTheOldIdAndKeepsTheNameAndTheSnapshots() {
    rollBackAndForth(create("home", BUCKET));
  }

  private void rollBackAndForth(SharedFileSystem old) {
    FileSystemSnapshot first = snapshot(old, "first");
    FileSystemSnapshot second = snapshot(old, "second");
    cluster.await(files().resizeFileSystem(old.id(), 128 * MIB));
    server.sessions = List.of(new Session(1, "node-1", Duration.ZERO));
    assertThat(code(files().rollbackFileSystem("back", first.id()))).isEqualTo(ErrorCode.IN_USE);

    server.sessions = List.of(new Session(1, "paused", Duration.ofMinutes(5)));
    SharedFileSystem now = persist(() -> files().rollbackFileSystem("back", first.id()));
    server.sessions = List.of();
    cluster.run(A_WHILE);

    assertThat(List.of(now.name(), now.quotaBytes(), now.firstId()))
        .isEqualTo(List.of("home", 128 * MIB, old.id()));
    assertThat(now.uuid()).isNotEqualTo(old.uuid());
    assertThat(server.open.keySet())
        .as("served file systems")
        .extracting(AssignmentId::fileSystem)
        .containsExactly(now.id());
    assertThat(code(files().locate(old.id()))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(cluster.await(files().listFileSystemSnapshots(Optional.of(old.id()))))
        .extracting(FileSystemSnapshot::fileSystem)
        .containsExactly(now.id(), now.id());

    SharedFileSystem forward = persist(() -> files().rollbackFileSystem("forward", second.id()));
    assertThat(persist(() -> files().rollbackFileSystem("back", first.id())).id())
        .isEqualTo(forward.id());
    assertThat(code(files().rollbackFileSystem("forward", first.id())))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(cluster.await(files().currentFileSystem(now.id())).id()).isEqualTo(forward.id());

    snapshots().forEach(one -> cluster.await(files().deleteFileSystemSnapshot(one.id())));
    eventually(() -> all().size() == 1 && records(SnapshotRecord.class).isEmpty());
    delete(old);
    assertNothingIsLeft();
  }

  @Test
  void f28ASecondRollbackKeepsTheRecoveryPointsUntilANewerOneIsComplete() {
    FileSystemSnapshot snapshot = snapshot(create("web", BUCKET), "s");
    SharedFileSystem second = persist(() -> files().rollbackFileSystem("one", snapshot.id()));
    SnapshotId point = beginPoint(second, "p");
    SharedFileSystem third = persist(() -> files().rollbackFileSystem("two", snapshot.id()));
    cluster.await(files().deleteFileSystemSnapshot(snapshot.id()));
    var _ = beginPoint(third, "q");
    cluster.run(A_WHILE);
    assertThat(server.emptied).isEmpty();

    // The metaserver does this once the newer point is in the bucket.
    cluster.await(files().dropBlockSnapshots(point));
    eventually(() -> all().size() == 1);
    assertThat(server.emptied).containsExactly(second.id(), snapshot.fileSystem());
  }

  @Test
  void f28OlderRecoveryPointsStayUntilASuccessorWithoutAnyIsPurged() {
    SharedFileSystem old = create("web", BUCKET);
    FileSystemSnapshot snapshot = snapshot(old, "s");
    cluster.await(files().dropBlockSnapshots(beginPoint(old, "p")));
    long now = persist(() -> files().rollbackFileSystem("back", snapshot.id())).id();
    cluster.await(files().deleteFileSystemSnapshot(snapshot.id()));
    eventually(() -> cluster.await(files().fileSystemById(now)).ancestry().origin().isEmpty());
    persist(() -> files().deleteFileSystem(now, Optional.of(Duration.ofDays(1)), false));
    cluster.run(A_WHILE);
    assertThat(server.emptied).isEmpty();

    cluster.await(files().purgeFileSystem(now, false));
    assertNothingIsLeft();
  }

  private SnapshotId beginPoint(SharedFileSystem of, String name) {
    NewSnapshots point = NewSnapshots.of(of.id(), name, Kind.RECOVERY_POINT);
    return persist(() -> files().createFileSystemSnapshots(name, point))
        .fileSystems()
        .getFirst()
        .id();
  }

  @Test
  void onlyDamageLetsARollbackSkipTheCheckForMounts() {
    FileSystemSnapshot snapshot = snapshot(create("home", Optional.empty()), "s");
    for (ErrorCode passing :
        EnumSet.complementOf(EnumSet.of(ErrorCode.BAD_STORE, ErrorCode.DATA_LOST))) {
      server.openingFailure = Optional.of(passing);
      cluster.run(Duration.ofSeconds(2));
      assertThat(code(files().rollbackFileSystem("back", snapshot.id())))
          .as("with %s", passing)
          .isEqualTo(ErrorCode.IN_USE);
    }
    assertThat(all()).extracting(SharedFileSystem::id).containsExactly(snapshot.fileSystem());
    server.openingFailure = Optional.of(ErrorCode.BAD_STORE);
    cluster.run(A_WHILE);

    assertThat(persist(() -> files().rollbackFileSystem("back", snapshot.id())).id())
        .isNotEqualTo(snapshot.fileSystem());
  }

  @Test
  void aFailedFirstStartDestroysOnlyACloneThatACallerWaitsFor() {
    Source source = new Source.OfSnapshot(snapshot(create("web", BUCKET), "s").id());
    server.paused = true;
    assertThat(code(files().cloneFileSystem("r", newClone(source, "kept"))))
        .isEqualTo(ErrorCode.UNAVAILABLE);
    cluster.killMdsAndRestart();
    server.bucketFailure = Optional.of("403");
    server.paused = false;
    cluster.run(A_WHILE);

    var _ = code(files().cloneFileSystem("other", newClone(source, "failed")));
    cluster.run(A_WHILE);

    assertThat(all()).extracting(SharedFileSystem::name).containsExactly("web", "kept");
  }

  @Test
  void aRollbackWhoseFirstStartFailsIsTriedAgain() {
    FileSystemSnapshot snapshot = snapshot(create("web", BUCKET), "s");
    server.bucketFailure = Optional.of("403");
    KurveException waiting = cluster.refusal(files().rollbackFileSystem("back", snapshot.id()));
    assertThat(waiting.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(waiting.text()).startsWith("the rollback is committed");
    cluster.run(A_WHILE);
    assertThat(code(files().deleteFileSystem(snapshot.fileSystem(), Optional.empty(), false)))
        .isEqualTo(ErrorCode.UNAVAILABLE);

    server.bucketFailure = Optional.empty();
    cluster.run(A_WHILE);
    assertThat(cluster.await(files().fileSystemByName("web")).state()).isEqualTo(State.READY);
  }

  @Test
  void aRecoveryPointKeepsItsPinWithoutBlockSnapshotsAndGoesWithItsFileSystem() {
    SharedFileSystem web = create("web", BUCKET);
    SnapshotId user = snapshot(web, "s").id();
    SnapshotId point = beginPoint(web, "p");
    assertThat(code(files().dropBlockSnapshots(user))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    cluster.await(files().deleteFileSystemSnapshot(user));
    cluster.await(files().dropBlockSnapshots(point));
    cluster.run(A_WHILE);

    assertThat(records(SnapshotRecord.class)).isEmpty();
    assertThat(server.pinsOf(web)).containsOnlyKeys(point.value());
    assertThat(cluster.await(files().fileSystemSnapshotById(point)).metadata()).isEmpty();
    assertThat(cluster.refusal(files().rollbackFileSystem("r", point)).cure())
        .contains("kurve fs import");
    delete(web);
    assertNothingIsLeft();
  }

  @Test
  void f21FormatTwoGoesOnlyToMetaserversThatReadIt() {
    server.paused = true;
    cluster.run(A_WHILE);
    assertThat(code(files().createFileSystem("early", wanted("early", BUCKET))))
        .isEqualTo(ErrorCode.UNAVAILABLE);
    server.newestFormat = 1;
    server.paused = false;
    assertThat(create("early", BUCKET).format()).isEqualTo(1);
    delete(cluster.await(files().fileSystemByName("early")));
    SharedFileSystem old = create("old", BUCKET);
    assertThat(old.format()).isEqualTo(1);
    assertThat(cluster.refusal(startSnapshot("r", old, "s")).cure())
        .contains("kurve fs upgrade old");
    assertThat(code(files().upgradeFileSystem(old.id(), 2))).isEqualTo(ErrorCode.UNSUPPORTED);

    server.paused = true;
    FakeMetaserver newer = new FakeMetaserver(cluster, "m-2");
    cluster.run(A_WHILE);
    assertThat(cluster.await(files().upgradeFileSystem(old.id(), 2)).report().map(Report::format))
        .contains(2);

    newer.paused = true;
    server.paused = false;
    cluster.run(A_WHILE);
    assertThat(server.assignments).isEmpty();
    assertThat(reasons())
        .extracting(Reason::cure)
        .anyMatch(cure -> cure.startsWith("upgrade the metaservers"));
    assertThat(code(startSnapshot("r", old, "s"))).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(records(FileSystemSnapshotRecord.class)).isEmpty();
  }

  @Test
  void f21FormatThreeGoesOnlyToMetaserversThatReadIt() {
    server.paused = true;
    cluster.run(A_WHILE);
    assertThat(code(files().createFileSystem("early", wanted("early", BUCKET))))
        .isEqualTo(ErrorCode.UNAVAILABLE);
    server.newestFormat = 2;
    server.paused = false;
    assertThat(create("early", BUCKET).format()).isEqualTo(2);

    SharedFileSystem old = create("old", BUCKET);
    assertThat(old.format()).isEqualTo(2);
    assertThat(code(files().upgradeFileSystem(old.id(), 3))).isEqualTo(ErrorCode.UNSUPPORTED);
  }

  @Test
  void f21FormatThreeNeedsClusterFormatFourAndACallerThatAsksForIt() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    server = new FakeMetaserver(cluster, "m-1");
    long old = create("old", BUCKET).id();
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(3));
    assertThat(create("second", BUCKET).format()).isEqualTo(2);
    Adoption restored =
        new Adoption(
            wanted("restored", BUCKET),
            new UUID(1, 2),
            cluster.create("m", 64 * MIB).id(),
            Optional.empty(),
            List.of());
    assertThat(persist(() -> files().adoptFileSystem("r", restored)).format()).isEqualTo(2);
    assertThat(cluster.await(files().upgradeFileSystem(old, 3)).format()).isEqualTo(2);

    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(4));
    assertThat(create("third", BUCKET).format()).isEqualTo(3);
    assertThat(cluster.await(files().upgradeFileSystem(old, 2)).format()).isEqualTo(2);
    assertThat(cluster.await(files().upgradeFileSystem(old, 3)).format()).isEqualTo(3);
    assertThat(cluster.await(files().upgradeFileSystem(old, 2)).format()).isEqualTo(3);
  }

  @Test
  void f21AClusterOfAnOlderFormatKeepsItsFileSystemsInFormatOne() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    server = new FakeMetaserver(cluster, "m-1");
    SharedFileSystem old = create("old", BUCKET);

    assertThat(old.format()).isEqualTo(1);
    assertThat(cluster.refusal(files().upgradeFileSystem(old.id(), 2)).cure())
        .contains("kurve cluster upgrade");
  }

  @Test
  void d12TheMetadataVolumeHasItsFullReserveForAsLongAsItHasASnapshot() {
    SharedFileSystem web = create("web", BUCKET);
    long before = room();
    SnapshotId snapshot = snapshot(web, "s").id();
    long reserve = before - room();
    assertThat(reserve).isGreaterThanOrEqualTo(web.metadataVolume().sizeBytes());

    cluster.create("big", room() - 64 * MIB);
    AssignmentId assignment = server.assignments.getFirst().id();
    assertThat(code(cluster.mds.services().metaservers().growMetadataVolume(assignment, 128 * MIB)))
        .isEqualTo(ErrorCode.NO_SPACE);

    cluster.await(files().deleteFileSystemSnapshot(snapshot));
    cluster.run(A_WHILE);
    cluster.create("rest", room() - 48 * MIB);
    assertThat(code(startSnapshot("r", web, "t"))).isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void rule55ARollbackNeedsSpaceOnlyForTheChunksThatTheDataVolumeHolds() {
    cluster = TestCluster.started(3, 4, new VolumePolicy(100, Duration.ZERO));
    server = new FakeMetaserver(cluster, "m-1");
    cluster.resizeDisks(200);
    long id = create("home", Optional.empty()).id();
    SharedFileSystem home = persist(() -> files().resizeFileSystem(id, 640 * MIB));
    SnapshotUser user = new SnapshotUser(cluster);
    Opened data = openData(home);
    user.write(data, 0, "one");
    cluster.await(cluster.mds.services().metadata().close(server.name, data.attachment()));
    SnapshotId snapshot = snapshot(home, "s").id();
    PoolAdmin admin = new PoolAdmin(cluster);
    admin.fill(cluster.create("filler", room() - 192 * MIB));

    SharedFileSystem back = persist(() -> files().rollbackFileSystem("r", snapshot));

    Opened restored = openData(back);
    SegmentMap segment = user.segment(restored, 0, false).orElseThrow();
    assertThat(user.copyset(segment, 0).layers.read(segment.volume(), 0)).isEqualTo("one");
    eventually(() -> room() >= 96 * MIB);
    admin.fill(cluster.create("rest", room()));
  }

  private Opened openData(SharedFileSystem of) {
    return cluster.open(of.dataVolume().orElseThrow().name(), server.name);
  }

  @Test
  void otherVolumesAreNotOfferedTheSlotsOfTheMetadataReserve() {
    cluster = TestCluster.started(3, 1);
    server = new FakeMetaserver(cluster, "m-1");
    SharedFileSystem web = create("web", BUCKET);
    int unused = heartbeatReply().spareSlots().values().iterator().next();
    SnapshotId snapshot = snapshot(web, "s").id();

    HeartbeatReply reply = heartbeatReply();
    assertThat(reply.spareSlots().values()).containsExactly(unused - 4 - 1);
    assertThat(reply.metadataReserves().values())
        .containsExactly(new MetadataReserve(Set.of(web.metadataVolume().id()), unused));

    cluster.await(files().deleteFileSystemSnapshot(snapshot));
    assertThat(heartbeatReply().spareSlots().values()).containsExactly(unused);
  }

  private HeartbeatReply heartbeatReply() {
    cluster.run(A_WHILE);
    return cluster.await(cluster.heartbeat(cluster.disk(1)));
  }

  @Test
  void restoredVolumesBecomeAFileSystemThatIsNeverFormatted() {
    Volume metadata = cluster.create("m", 64 * MIB);
    Volume data = cluster.create("d", 64 * MIB);
    UUID uuid = new UUID(1, 2);
    NewFileSystem wanted = wanted("home", Optional.empty());
    assertThat(
            code(
                files()
                    .adoptFileSystem(
                        "r",
                        new Adoption(wanted, uuid, metadata.id(), Optional.empty(), List.of()))))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    Adoption adoption =
        new Adoption(wanted, uuid, metadata.id(), Optional.of(data.id()), List.of());
    SnapshotId snapshot = new SnapshotUser(cluster).snapshot(data, "s").id();
    assertThat(code(files().adoptFileSystem("r", adoption))).isEqualTo(ErrorCode.IN_USE);
    cluster.await(blocks().deleteSnapshot(snapshot));
    cluster.run(A_WHILE);

    SharedFileSystem home = persist(() -> files().adoptFileSystem("r", adoption));

    assertThat(home.ancestry().cloned()).isTrue();
    assertThat(home.format()).isEqualTo(3);
    assertThat(home.uuid()).isEqualTo(uuid);
    assertThat(home.dataVolume().orElseThrow().sizeBytes()).isEqualTo(144 * MIB);
    assertThat(cluster.await(cluster.mds.services().volumes().list())).isEmpty();
    assertThat(persist(() -> files().adoptFileSystem("r", adoption)).id()).isEqualTo(home.id());
  }

  @Test
  void aRequestThatCannotWorkLeavesNothing() {
    SharedFileSystem home = create("home", Optional.empty());
    Source source = new Source.OfFileSystem(home.id());
    assertThat(
            List.of(
                code(startSnapshot("r", home, "a/b")),
                code(
                    files()
                        .createFileSystemSnapshots(
                            "r",
                            new NewSnapshots(
                                "s", List.of(home.id(), home.id()), List.of(), true, Kind.USER))),
                code(
                    files()
                        .createFileSystemSnapshots(
                            "r", new NewSnapshots("s", List.of(), List.of(), true, Kind.USER))),
                code(files().releasePin(home.id(), 7)),
                code(
                    files()
                        .cloneFileSystem(
                            "r",
                            new NewClone(
                                "c",
                                source,
                                Optional.of(MIB),
                                Optional.empty(),
                                Optional.empty())))))
        .containsOnly(ErrorCode.INVALID_ARGUMENT);
    assertThat(
            code(
                files()
                    .cloneFileSystem(
                        "r",
                        new NewClone(
                            "c",
                            source,
                            Optional.of(1L << 40),
                            Optional.empty(),
                            Optional.empty()))))
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(code(files().cloneFileSystem("r", newClone(source, "home"))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(
            code(
                files()
                    .cloneFileSystem(
                        "r", newClone(new Source.OfSnapshot(new SnapshotId(9999)), "c"))))
        .isEqualTo(ErrorCode.NOT_FOUND);
    cluster.run(A_WHILE);

    assertThat(records(SnapshotRecord.class)).isEmpty();
    assertThat(records(VolumeRecord.class)).hasSize(2);
  }

  @Test
  void aSnapshotOfTheOtherKindIsRefusedWithTheRightCommands() {
    snapshot(create("home", Optional.empty()), "s");
    cluster.create("disk", 64 * MIB);

    assertThat(cluster.refusal(blocks().snapshotByName("home", "s")).cure())
        .contains("`kurve fs --help`");
    assertThat(cluster.refusal(files().fileSystemSnapshotByName("disk", "s")).cure())
        .contains("`kurve backup --help`");
  }

  /** The leader dies after each 400 ms of the whole story in turn. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retriesAcrossLeaderChangesMakeOneSnapshotOneCloneAndOneRollback(boolean inS3) {
    for (int millis = 0; millis < 8000; millis += 400) {
      cluster = TestCluster.started(3, 4);
      server = new FakeMetaserver(cluster, "m-1");
      SharedFileSystem home = create("home", BUCKET.filter(_ -> inS3));
      cluster.loop.schedule(
          Duration.ofMillis(millis),
          () -> {
            cluster.cutMdsOff();
            cluster.startMds();
          });

      FileSystemSnapshot snapshot = snapshot(home, "s");
      SharedFileSystem copy = cloneOf(snapshot, "copy");
      SharedFileSystem back = persist(() -> files().rollbackFileSystem("back", snapshot.id()));
      cluster.run(A_WHILE);

      assertThat(all())
          .extracting(SharedFileSystem::id)
          .containsExactly(home.id(), copy.id(), back.id());
      assertThat(snapshots()).hasSize(1);
      persist(() -> files().deleteFileSystemSnapshot(snapshot.id()));
      delete(copy);
      delete(back);
      assertNothingIsLeft();
    }
  }

  private List<FileSystemSnapshot> snapshots() {
    return persist(() -> files().listFileSystemSnapshots(Optional.empty()));
  }

  private long room() {
    return persist(() -> cluster.mds.services().provisioning().room());
  }

  private List<Reason> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  private Snapshots blocks() {
    return cluster.mds.services().snapshots();
  }
}
