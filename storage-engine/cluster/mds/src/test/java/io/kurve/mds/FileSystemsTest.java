package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Metaserver;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.object.Bucket;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.filesystem.FileSystemRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shared file systems at the MDS: their life, their hidden volumes and their metaservers. */
class FileSystemsTest {
  private static final Optional<Bucket> BUCKET = Optional.of(Bucket.parse("http://s3.example/b"));
  private static final Optional<Duration> HOUR = Optional.of(Duration.ofHours(1));
  private static final Duration A_WHILE = Duration.ofSeconds(15);
  private static final Set<ErrorCode> ASK_AGAIN =
      Set.of(ErrorCode.UNAVAILABLE, ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME);

  private TestCluster cluster = TestCluster.started(3, 4);
  private FakeMetaserver first = new FakeMetaserver(cluster, "m-1");
  private boolean mdsKilled;

  @Test
  void aRepeatedCreationGetsTheSameFileSystem() {
    SharedFileSystem made = create("home");

    assertThat(made.state()).isEqualTo(State.READY);
    assertThat(made.metadataVolume().sizeBytes()).isEqualTo(64 * MIB);
    assertThat(made.dataVolume().map(BackingVolume::sizeBytes)).contains(384 * MIB);
    assertThat(create("home").id()).isEqualTo(made.id());
    assertThat(cluster.await(files().locate(made.id()))).isEqualTo(first.address);
    assertThat(code(files().createFileSystem("other", wanted("home", MIB, BUCKET))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(code(files().createFileSystem("home", wanted("home", MIB, BUCKET))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(reasons()).isEmpty();
  }

  @Test
  void theVolumesOfAFileSystemCannotBeSnapshotted() {
    List<VolumeId> volumes = List.of(create("home").metadataVolume().id());
    KurveException refusal =
        cluster.refusal(
            cluster.mds.services().snapshots().createSnapshots("r", volumes, "s", false));
    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(refusal.text()).contains("belongs to a shared file system");
  }

  @Test
  void aRequestThatCannotWorkStoresNothing() {
    for (NewFileSystem bad :
        List.of(
            wanted("Home", MIB, BUCKET),
            wanted("a/b", MIB, BUCKET),
            wanted("a", 0, BUCKET),
            wanted("a", Long.MAX_VALUE, Optional.empty()))) {
      assertThat(code(files().createFileSystem("r", bad))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
    cluster.run(A_WHILE);

    assertThat(export().records()).noneMatch(FileSystemRecord.class::isInstance);
    assertThat(reasons()).isEmpty();
  }

  @Test
  void onlyAFileSystemWithABucketGetsAQuotaAboveEightTebibytes() {
    long limit = 8L << 40;
    long home = create("home").id();

    assertThat(
            List.of(
                cluster.refusal(
                    files().createFileSystem("r", wanted("a", limit + 1, Optional.empty()))),
                cluster.refusal(files().resizeFileSystem(home, limit + 1))))
        .allSatisfy(refusal -> {
          assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
          assertThat(refusal.text()).endsWith("the limit without a bucket is 8 TiB");
        });
    assertThat(code(files().resizeFileSystem(home, limit))).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(cluster.await(files().resizeFileSystem(createOnS3().id(), limit + 1)).quotaBytes())
        .isEqualTo(limit + 1);
  }

  @Test
  void theSizeThatARefusalSuggestsFits() {
    KurveException refusal =
        cluster.refusal(files().createFileSystem("r", wanted("a", 100 * GIB, Optional.empty())));
    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);

    long most =
        ByteSize.parse(refusal.cure().replaceAll("ask for at most (\\w+),.*", "$1")).bytes();
    persist(() -> files().createFileSystem("r", wanted("a", most, Optional.empty())));

    assertThat(room()).isZero();
  }

  @Test
  void usersCanNeitherSeeNorChangeItsVolumes() {
    long before = room();
    BackingVolume data = create("home").dataVolume().orElseThrow();
    VolumeAdmin volumes = cluster.mds.services().volumes();
    Provisioning provisioning = cluster.mds.services().provisioning();

    assertThat(room()).isEqualTo(before - 448 * MIB);
    assertThat(cluster.await(volumes.list())).isEmpty();
    assertThat(cluster.await(provisioning.allProvisioned())).isEmpty();
    assertThat(
            List.<CompletionStage<?>>of(
                volumes.info(data.name()),
                volumes.resize(data.name(), GIB),
                volumes.delete(data.id(), Optional.empty()),
                volumes.purge(data.id()),
                volumes.undelete(data.id(), "mine"),
                provisioning.provisioned(data.id()),
                provisioning.publish(data.id(), 2, "h", new Access(false, false), 9),
                provisioning.unpublish(data.id(), 2, Optional.empty())))
        .allSatisfy(call -> assertThat(code(call)).isEqualTo(ErrorCode.NOT_FOUND));
    assertThat(code(open(data, "h"))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
  }

  @Test
  void aFailedCreationIsReportedLeavesNothingAndCanBeRepeated() {
    long before = room();
    first.bucketFailure = Optional.of("403 InvalidAccessKeyId");

    assertThat(cluster.refusal(attempts(() -> files().createFileSystem("s3", onS3()))).text())
        .contains("403 InvalidAccessKeyId");
    assertThat(all()).isEmpty();
    assertThat(room()).isEqualTo(before);

    first.bucketFailure = Optional.empty();
    cluster.run(A_WHILE);
    assertThat(createOnS3().dataVolume()).isEmpty();
  }

  @Test
  void withoutAMetaserverACreationWaitsAndCanBeWithdrawn() {
    first.paused = true;
    cluster.run(A_WHILE);

    assertThat(code(files().createFileSystem("s3", onS3()))).isEqualTo(ErrorCode.UNAVAILABLE);
    long id = all().getFirst().id();
    assertThat(code(files().locate(id))).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(reasons()).containsExactly("FILE_SYSTEM_UNSERVED");
    assertThat(cluster.status().reasons().getFirst().cure()).startsWith("on Kubernetes, wait");

    cluster.await(files().deleteFileSystem(id, HOUR, false));
    cluster.until(() -> all().isEmpty());
  }

  @Test
  void volumesGrowWithTheQuotaAndAtTheMetaserversRequest() {
    long id = create("home").id();
    AssignmentId assignment = first.assignments.getFirst().id();

    SharedFileSystem grown = cluster.await(files().resizeFileSystem(id, GIB));

    assertThat(grown.dataVolume().map(BackingVolume::sizeBytes)).contains(1344 * MIB);
    assertThat(code(files().resizeFileSystem(id, MIB))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(code(files().resizeFileSystem(id, 99 * GIB))).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(cluster.await(registry().growMetadataVolume(assignment, 127 * MIB)))
        .isEqualTo(128 * MIB);
    assertThat(cluster.await(registry().growMetadataVolume(assignment, MIB))).isEqualTo(128 * MIB);
    assertThat(code(registry().growMetadataVolume(assignment, 99 * GIB)))
        .isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void aFileSystemGoesToTheMetaserverWithTheFewest() {
    create("a");
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    List.of("b", "c", "d").forEach(this::create);

    assertThat(first.assignments).hasSize(2);
    assertThat(second.assignments).hasSize(2);
  }

  @Test
  void f4ASuccessorIsAssignedOnlyWhenItsPredecessorIsFenced() {
    SharedFileSystem home = create("home");
    AssignmentId old = first.assignments.getFirst().id();
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    first.paused = true;

    cluster.run(A_WHILE);
    assertThat(second.assignments).isEmpty();
    assertThat(reasons()).contains("FENCE_HELD_UP", "FILE_SYSTEM_UNSERVED");

    cluster.restart(cluster.disk(1));
    cluster.until(() -> !second.open.isEmpty());
    assertThat(cluster.await(files().locate(home.id()))).isEqualTo(second.address);
    assertThat(code(open(home.metadataVolume(), first.name)))
        .isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(code(registry().growMetadataVolume(old, GIB))).isEqualTo(ErrorCode.FENCED);
    first.paused = false;
    cluster.until(() -> first.assignments.isEmpty());
  }

  @Test
  void failoverBeginsAfterThreeSecondsWithoutAHeartbeat() {
    create("home");
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    cluster.run(A_WHILE);
    first.paused = true;

    cluster.run(Duration.ofMillis(2400));
    assertThat(all().getFirst().metaserver().map(Metaserver::name)).contains(first.name);
    cluster.run(Duration.ofMillis(1600));
    assertThat(second.assignments).hasSize(1);
  }

  @Test
  void anUnresponsiveMetaserverWithoutASuccessorKeepsItsFileSystems() {
    create("home");
    List<AttachmentId> attachments = List.copyOf(first.open.values());
    first.paused = true;
    cluster.run(A_WHILE);
    assertThat(reasons()).containsExactly("FILE_SYSTEM_UNSERVED");
    assertThat(all().getFirst().report().orElseThrow().problem())
        .contains("the metaserver does not respond");

    first.paused = false;
    cluster.run(A_WHILE);
    assertThat(all().getFirst().report().orElseThrow().problem()).isEmpty();
    assertThat(first.open.values()).containsExactlyElementsOf(attachments);
    assertThat(reasons()).isEmpty();
  }

  @Test
  void aMetaserverThatKeepsComingBackLateGetsMoreTimeUntilItIsPunctual() {
    create("home");
    AssignmentId before = first.assignments.getFirst().id();
    pauseFirst();
    cluster.run(Duration.ofMinutes(2));
    pauseFirst();
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    cluster.run(Duration.ofMinutes(2));

    pauseFirst();
    assertThat(first.assignments).map(one -> one.id()).containsExactly(before);

    cluster.run(Duration.ofMinutes(5));
    pauseFirst();
    assertThat(second.assignments).hasSize(1);
  }

  private void pauseFirst() {
    first.paused = true;
    cluster.run(Duration.ofSeconds(6));
    first.paused = false;
    cluster.run(Duration.ofSeconds(2));
  }

  @Test
  void aNewLeaderGivesMetaserversTimeToFindIt() {
    create("home");
    AssignmentId before = first.assignments.getFirst().id();
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    first.paused = true;
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(4));
    first.paused = false;
    cluster.run(A_WHILE);

    assertThat(first.open).containsOnlyKeys(before);
    assertThat(second.assignments).isEmpty();
  }

  @Test
  void aStoppingMetaserverHandsOverWhatItHasClosed() {
    create("home");
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    first.stopping = true;
    cluster.run(A_WHILE);
    assertThat(second.assignments).isEmpty();

    first.open.clear();
    cluster.run(Duration.ofMillis(1500));
    assertThat(second.assignments).hasSize(1);
  }

  @Test
  void deletionGoesByTheSessionsThatThereAreNow() {
    long id = create("home").id();
    first.sessions = List.of(new Session(1, "host-1", Duration.ZERO));
    KurveException refusal = cluster.refusal(files().deleteFileSystem(id, HOUR, false));
    assertThat(refusal.code()).isEqualTo(ErrorCode.IN_USE);
    assertThat(refusal.text()).contains("host-1");

    first.sessions = List.of(new Session(1, "host-1", Duration.ofMinutes(2)));
    cluster.await(files().deleteFileSystem(id, HOUR, false));
    assertThat(all()).extracting(SharedFileSystem::state).containsExactly(State.DELETED);
  }

  @Test
  void withoutAMetaserverOnlyForceDeletes() {
    long id = create("home").id();
    first.paused = true;
    cluster.run(A_WHILE);

    assertThat(code(files().deleteFileSystem(id, HOUR, false))).isEqualTo(ErrorCode.IN_USE);
    cluster.await(files().deleteFileSystem(id, Optional.empty(), true));
    cluster.until(() -> all().isEmpty());
  }

  @Test
  void theRecycleBinKeepsAFileSystemForItsRetention() {
    long before = room();
    long id = create("home").id();
    assertThat(code(files().purgeFileSystem(id, false))).isEqualTo(ErrorCode.IN_USE);
    cluster.await(files().deleteFileSystem(id, HOUR, false));
    cluster.await(files().deleteFileSystem(id, Optional.empty(), false));
    cluster.until(() -> first.open.isEmpty());
    assertThat(code(files().locate(id))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(cluster.refusal(files().fileSystemByName("home")).text())
        .isEqualTo("file system home is in the recycle bin");
    long namesake = persist(() -> files().createFileSystem("r", wanted("home", MIB, BUCKET))).id();
    assertThat(code(files().restoreFileSystem(id, "home"))).isEqualTo(ErrorCode.ALREADY_EXISTS);
    cluster.await(files().deleteFileSystem(namesake, Optional.of(Duration.ofSeconds(30)), false));

    cluster.await(files().restoreFileSystem(id, "old"));
    assertThat(persist(() -> files().locate(id))).isEqualTo(first.address);
    persist(() -> files().deleteFileSystem(id, Optional.of(Duration.ofSeconds(30)), false));
    cluster.run(Duration.ofSeconds(20));
    assertThat(all()).extracting(SharedFileSystem::state).containsOnly(State.DELETED).hasSize(2);
    cluster.until(() -> all().isEmpty());

    assertThat(first.emptied).containsExactly(namesake);
    assertThat(room()).isEqualTo(before);
    assertThat(code(files().restoreFileSystem(id, "old"))).isEqualTo(ErrorCode.NOT_FOUND);
  }

  @Test
  void f15VolumesStayUntilThePrefixIsEmptyOrIsGivenUp() {
    long id = createOnS3().id();
    first.bucketFailure = Optional.of("503 SlowDown");
    cluster.await(files().deleteFileSystem(id, Optional.empty(), false));
    cluster.run(A_WHILE);
    assertThat(all()).extracting(SharedFileSystem::state).containsExactly(State.PURGING);
    assertThat(reasons()).containsExactly("FILE_SYSTEM_PROBLEM");
    assertThat(code(files().restoreFileSystem(id, "s3"))).isEqualTo(ErrorCode.NOT_FOUND);

    cluster.await(files().purgeFileSystem(id, true));
    cluster.until(() -> all().isEmpty());
    assertThat(first.emptied).isEmpty();
  }

  @Test
  void aMountThatHasGoneQuietIsInTheStatus() {
    create("home");
    first.sessions = List.of(new Session(1, "host-1", Duration.ofMinutes(2)));
    cluster.run(Duration.ofSeconds(1));

    assertThat(reasons()).containsExactly("MOUNT_UNRESPONSIVE");
  }

  @Test
  void anImportedCopyServesItsFileSystems() {
    SharedFileSystem made = create("home");
    cluster.run(A_WHILE);
    importInto(export());

    assertThat(persist(() -> files().locate(made.id()))).isEqualTo(first.address);
    assertThat(all()).extracting(SharedFileSystem::uuid).containsExactly(made.uuid());
  }

  @Test
  void aRecoveryNeitherFormatsNorDestroysWhatAnOlderCopyGetsWrong() {
    long destroyed = create("destroyed").id();
    long restored = create("restored").id();
    cluster.await(files().deleteFileSystem(restored, Optional.of(Duration.ofMinutes(1)), false));
    first.paused = true;
    cluster.run(A_WHILE);
    assertThat(code(files().createFileSystem("s3", onS3()))).isEqualTo(ErrorCode.UNAVAILABLE);
    MetadataCopy copy = export();
    first.paused = false;
    createOnS3();
    cluster.await(files().restoreFileSystem(restored, "restored"));
    cluster.await(files().deleteFileSystem(destroyed, Optional.empty(), false));
    VolumeId later = create("later").metadataVolume().id();
    cluster.run(A_WHILE);

    recoverFrom(copy);
    cluster.run(Duration.ofMinutes(2));

    assertThat(all())
        .extracting(one -> one.name() + " " + one.state())
        .containsExactly("restored DELETED", "s3 READY");
    assertThat(cluster.await(cluster.mds.services().volumes().list()))
        .extracting(use -> use.volume().id())
        .containsExactly(later);
    first.paused = false;
    assertThat(persist(() -> files().locate(all().getLast().id()))).isEqualTo(first.address);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFileSystemThatIsNewerThanTheBackupIsRecoveredFromTheCopyOfItsRecord(boolean hasData) {
    MetadataCopy backup = export();
    SharedFileSystem copy = create("later");
    BackingVolume data = copy.dataVolume().orElseThrow();
    if (hasData) {
      cluster.await(first.attach(data, "data"));
    }
    cluster.run(A_WHILE);
    recoverFrom(backup);
    first.paused = false;
    create("taken");

    assertThat(code(attempts(() -> files().recoverFileSystem(copy, "taken"))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    String found = VolumeRecord.recoveredName(copy.metadataVolume().id());
    Opened reader =
        cluster.await(
            cluster.mds.services().metadata().open(found, "host", "o", AccessMode.EXCLUSIVE));
    assertThat(code(files().recoverFileSystem(copy, "later"))).isEqualTo(ErrorCode.IN_USE);
    cluster.await(cluster.mds.services().metadata().close("host", reader.attachment()));

    SharedFileSystem back = persist(() -> files().recoverFileSystem(copy, "later"));
    assertThat(back)
        .extracting(SharedFileSystem::id, SharedFileSystem::uuid, SharedFileSystem::metadataVolume)
        .containsExactly(copy.id(), copy.uuid(), copy.metadataVolume());
    assertThat(back.dataVolume().orElseThrow().sizeBytes()).isEqualTo(data.sizeBytes());
    assertThat(back.dataVolume().orElseThrow().id().equals(data.id())).isEqualTo(hasData);
    assertThat(persist(() -> files().recoverFileSystem(copy, "later")).id()).isEqualTo(copy.id());
    assertThat(persist(() -> files().locate(copy.id()))).isEqualTo(first.address);
    assertThat(cluster.await(cluster.mds.services().volumes().list())).isEmpty();
  }

  @Test
  void aDestroyedFileSystemIsNotRecovered() {
    SharedFileSystem copy = create("gone");
    persist(() -> files().deleteFileSystem(copy.id(), Optional.of(Duration.ZERO), true));
    eventually(() -> all().isEmpty());
    assertThat(code(files().recoverFileSystem(copy, "gone"))).isEqualTo(ErrorCode.NOT_FOUND);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNKNOWN_APPLIED", "UNKNOWN_NOT_APPLIED"})
  void aLeaderKilledAtAnyTransactionIsContinuedByTheNext(CommitFault fault) {
    int nth = 0;
    int[] count;
    do {
      int killAt = ++nth;
      int[] seen = new int[1];
      count = seen;
      cluster = TestCluster.started(3, 4);
      first = new FakeMetaserver(cluster, "m-1");
      cluster.store.failNext(
          fault,
          _ -> {
            boolean now = ++seen[0] == killAt;
            if (now) {
              mdsKilled = true;
              cluster.cutMdsOff();
            }
            return now;
          });
      live();
    } while (count[0] >= nth);
    assertThat(nth).isGreaterThan(15);
  }

  /** Creation, failover, the recycle bin and the purge. */
  private void live() {
    long before = room();
    long id = createOnS3().id();
    first.paused = true;
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    eventually(() -> !second.open.isEmpty());
    persist(() -> files().deleteFileSystem(id, HOUR, false));
    persist(() -> files().purgeFileSystem(id, false));
    eventually(() -> all().isEmpty());
    eventually(() -> export().records().stream().noneMatch(VolumeRecord.class::isInstance));

    assertThat(second.emptied).containsExactly(id);
    assertThat(room()).isEqualTo(before);
  }

  private void eventually(BooleanSupplier condition) {
    cluster.until(() -> {
      restartKilledMds();
      return condition.getAsBoolean();
    });
  }

  private void restartKilledMds() {
    if (mdsKilled) {
      mdsKilled = false;
      cluster.run(Duration.ofSeconds(4));
      cluster.restartMds();
    }
  }

  /** As a client does; the stage has ended. */
  private <T> CompletionStage<T> attempts(Supplier<CompletionStage<T>> call) {
    for (int attempt = 0; attempt < 100; attempt++) {
      restartKilledMds();
      CompletableFuture<T> answer = call.get().toCompletableFuture();
      cluster.until(() -> answer.isDone() || mdsKilled);
      if (answer.isDone()
          && (!answer.isCompletedExceptionally() || !ASK_AGAIN.contains(code(answer)))) {
        return answer;
      }
      cluster.run(Duration.ofMillis(200));
    }
    throw new AssertionError("the MDS never answered");
  }

  private <T> T persist(Supplier<CompletionStage<T>> call) {
    return cluster.await(attempts(call));
  }

  private SharedFileSystem create(String name) {
    return persist(() -> files().createFileSystem(name, wanted(name, 256 * MIB, Optional.empty())));
  }

  private SharedFileSystem createOnS3() {
    return persist(() -> files().createFileSystem("s3", onS3()));
  }

  private static NewFileSystem onS3() {
    return wanted("s3", 100 * GIB, BUCKET);
  }

  private static NewFileSystem wanted(String name, long bytes, Optional<Bucket> bucket) {
    return new NewFileSystem(name, bytes, bucket, CacheMode.THROUGH, Optional.empty());
  }

  private CompletionStage<Opened> open(BackingVolume volume, String host) {
    return cluster.mds.services().metadata().open(volume.name(), host, "o", AccessMode.EXCLUSIVE);
  }

  private List<SharedFileSystem> all() {
    return persist(() -> files().listFileSystems());
  }

  private long room() {
    return persist(() -> cluster.mds.services().provisioning().room());
  }

  private List<String> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
        .map(Reason::code)
        .toList();
  }

  private MetadataCopy export() {
    return cluster.await(
        CopyExport.read(cluster.store.connect(), Tables.codec(), cluster.loop, TestCluster.BIRTH));
  }

  private void recoverFrom(MetadataCopy copy) {
    first.paused = true;
    importInto(copy);
    cluster.run(Duration.ofSeconds(4));
    cluster.until(() ->
        persist(() -> cluster.mds.services().recovery().recover(Set.of(), true))
            .waitsFor()
            .isEmpty());
  }

  private void importInto(MetadataCopy copy) {
    cluster.cutMdsOff();
    cluster.store = new InMemoryMetaStore(cluster.loop);
    cluster.await(CopyImport.run(cluster.store.connect(), copy));
    cluster.restartMds();
  }

  private ErrorCode code(CompletionStage<?> refused) {
    return cluster.refusal(refused).code();
  }

  private FileSystems files() {
    return cluster.mds.services().fileSystems();
  }

  private MetaserverRegistry registry() {
    return cluster.mds.services().metaservers();
  }

  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE, OBJECT_STORE_UNAVAILABLE",
    "DENIED, OBJECT_STORE_DENIED",
    ", FILE_SYSTEM_PROBLEM"
  })
  void aFailingBucketHasItsOwnReasonWithTheMetaserversRemedy(
      @Nullable BucketFault fault, String code) {
    createOnS3();
    String cause =
        "collection fails: S3 at http://127.0.0.1:1/files: GET a/owner failed: any wording";
    first.bucketFault = Optional.ofNullable(fault);
    first.bucketFailure = Optional.of(cause + " — check it");
    cluster.run(A_WHILE);
    assertThat(cluster.await(cluster.mds.services().inspection().status()).reasons())
        .containsExactly(new Reason(code, "s3", "file system s3: " + cause, "check it"));
  }
}
