package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.spi.Slices;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.security.MasterKeyName;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class FileSystemBackupsTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");
  private static final String DATA_PACK = ".*/file-systems/data/" + Rig.DATA;

  private Rig rig = new Rig();
  private MemoryFileSystem source = new MemoryFileSystem(rig, 1);
  private MemoryTarget target = new MemoryTarget();
  private final Map<String, Set<Slices.Slice>> slicesAt = new HashMap<>();
  private final Set<Slices.Slice> fetched = new HashSet<>();
  private final Map<Slices.Slice, ByteBuffer> restored = new HashMap<>();
  private final Set<Long> uploaded = new HashSet<>();
  private long failingId;
  private long lastId;
  private Optional<MasterKeyName> masterKey = Optional.empty();
  private boolean earlyReplies;
  private boolean hasSliceKey;

  private final class MemoryBuckets implements FileSystemBackups.Buckets, Slices {
    private final String snapshot;

    MemoryBuckets(String snapshot) {
      this.snapshot = snapshot;
    }

    @Override
    public Slices slicesOf(SharedFileSystem fileSystem) {
      return this;
    }

    @Override
    public Slices slicesIn(Bucket bucket, FileSystemPrefix prefix) {
      rig.put(prefix.folder(repository(bucket), "").key("slice"), new byte[0]);
      return this;
    }

    @Override
    public Repository repository(Bucket bucket) {
      return rig.repository(rig.bucket);
    }

    @Override
    public List<Slice> usedBy(BlockVolume metadata) {
      return List.copyOf(slicesAt.getOrDefault(snapshot, Set.of()));
    }

    @Override
    public void useKeyOf(BlockVolume metadata) {
      assertThat(restored).isEmpty();
      hasSliceKey = true;
    }

    @Override
    public CompletionStage<ByteBuffer> get(Slice slice, int offset, int length) {
      fetched.add(slice);
      return slice.token() < 0
          ? CompletableFuture.failedStage(new KurveException(ErrorCode.NOT_FOUND, "absent", ""))
          : CompletableFuture.completedStage(
              ByteBuffer.wrap(MemoryFileSystem.content(slice), offset, length));
    }

    @Override
    public CompletionStage<Void> put(Slice slice, ByteBuffer content) {
      assertThat(target.cluster.volumeNames())
          .as("an open volume, without which the MDS would let the restore expire")
          .anyMatch(name -> target.cluster.active(name).filter(one -> one.attached).isPresent());
      if (slice.id() == failingId) {
        return CompletableFuture.failedStage(new KurveException(ErrorCode.UNAVAILABLE, "down", ""));
      }
      uploaded.add(slice.id());
      restored.put(slice, content);
      return CompletableFuture.allOf();
    }

    @Override
    public Predicate<Slice> stored() {
      return Set.copyOf(restored.keySet())::contains;
    }
  }

  private FileSystemBackups backups(InspectableStore view) {
    return new FileSystemBackups(rig.repository(view));
  }

  /** Adds slices of these lengths, and takes a snapshot. */
  private void snapshot(String name, int... lengths) {
    for (int length : lengths) {
      source.slices.add(new Slices.Slice(++lastId, 5, length));
    }
    rig.volume.set(0, ++lastId);
    source.data.ifPresent(volume -> volume.set(4096 * lastId, lastId));
    slicesAt.put(name, new LinkedHashSet<>(source.slices));
    source.snapshot(name, FileSystemSnapshot.Kind.USER);
  }

  private Backup create(InspectableStore view, String name) {
    List<FileSystemSnapshot> all = List.copyOf(source.snapshots.values());
    return backups(view)
        .create(
            new BackupCreator.Request(named(name).name(), DAILY, rig.key, false),
            rig.cluster,
            all.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow(),
            all,
            new MemoryBuckets(name),
            rig.progress);
  }

  private static Selection named(String snapshot) {
    return new Selection(new BackupName("fs", snapshot), Optional.empty());
  }

  private void restore(String name, Optional<Bucket> bucket) {
    target = new MemoryTarget();
    restored.clear();
    resume(rig.bucket, name, bucket);
  }

  private void resume(InspectableStore view, String name, Optional<Bucket> bucket) {
    uploaded.clear();
    backups(view)
        .restore(
            named(name),
            target,
            new FileSystemBackups.Destination("new", Pool.DEFAULT, bucket, masterKey, earlyReplies),
            rig.key,
            new MemoryBuckets(name),
            rig.progress);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ruleS14AnEncryptedFileSystemNeedsABackupKeyAndIsRestoredEncrypted(boolean onVolume) {
    useVolumes(onVolume);
    source.encrypt(1);
    snapshot("a", 100);
    Rig.assertFails(ErrorCode.REFUSED, "--encryption-key-file", () -> create(rig.bucket, "a"));
    assertThat(rig.keys(".*")).isEmpty();
    rig.key = Rig.KEY;
    create(rig.bucket, "a");
    Rig.assertFails(ErrorCode.REFUSED, "add --master-key", () -> restore("a", Optional.empty()));
    masterKey = Optional.of(new MasterKeyName("other"));

    restore("a", Optional.empty());

    assertThat(hasSliceKey).isEqualTo(!onVolume);
    assertThat(target.adoptions.getFirst().fileSystem().masterKey()).isEqualTo(masterKey);
    assertThat(target.cluster.volumeNames())
        .hasSize(onVolume ? 2 : 1)
        .allMatch(
            name -> target.cluster.active(name).orElseThrow().record.masterKey().equals(masterKey));
  }

  @Test
  void aPlainFileSystemIsNotRestoredUnderAMasterKey() {
    snapshot("a", 100);
    create(rig.bucket, "a");
    masterKey = Optional.of(new MasterKeyName("default"));

    Rig.assertFails(ErrorCode.REFUSED, "omit --master-key", () -> restore("a", Optional.empty()));
  }

  private void assertRestores(String name) {
    restore(name, Optional.empty());
    assertIsRestored(name);
  }

  private void assertIsRestored(String name) {
    assertThat(target.content("metadata")).isEqualTo(rig.cluster.content(name));
    assertThat(target.adoptions.getFirst().fileSystem().bucket())
        .isEqualTo(source.record().bucket());
    if (source.data.isPresent()) {
      assertThat(target.content("-data")).isEqualTo(rig.cluster.content(name + "-data"));
    } else {
      assertThat(restored.keySet()).isEqualTo(slicesAt.get(name));
      restored.forEach((slice, content) ->
          assertThat(content).isEqualTo(ByteBuffer.wrap(MemoryFileSystem.content(slice))));
    }
  }

  private void useVolumes(boolean onVolumes) {
    if (onVolumes) {
      source.data =
          Optional.of(rig.cluster.add(VolumeFixture.builder().name("data").sizeBytes(Rig.GIB)));
    }
  }

  private List<Backup> listed() {
    return backups(rig.bucket).list(Optional.empty(), Map.of());
  }

  @Test
  void aBackupCopiesOnlyTheSlicesThatItsParentLacks() {
    rig.key = Rig.KEY;
    snapshot("a", 1, 4 << 20, 3 << 20, 4096, 4097, 2 << 20);
    Backup first = create(rig.bucket, "a");
    source.snapshots.clear();
    source.slices.removeIf(slice -> slice.id() == 4);
    fetched.clear();
    snapshot("b", 70_000);

    Backup second = create(rig.bucket, "b");

    assertThat(fetched).extracting(Slices.Slice::length).containsExactly(70_000);
    assertThat(first.description().orElseThrow().parent()).isEmpty();
    Description shown = second.description().orElseThrow();
    assertThat(shown.parent()).isPresent();
    assertThat(shown.labels()).isEqualTo(DAILY);
    assertThat(shown.shape().sizeBytes()).isEqualTo(Rig.GIB);
    assertThat(create(rig.bucket, "b").id()).isEqualTo(second.id());
    assertThat(rig.list()).as("backups of volumes").isEmpty();
    assertRestores("a");
    assertRestores("b");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 6, 7, 8})
  void anInterruptedRestoreResumesAtTheFirstMissingSlice(long missing) {
    snapshot("a", 1, 4 << 20, 3 << 20, 4097);
    create(rig.bucket, "a");
    snapshot("b", 2 << 20, 100, 70_000);
    create(rig.bucket, "b");
    failingId = missing;
    Rig.assertFails(ErrorCode.UNAVAILABLE, "down", () -> restore("b", Optional.empty()));
    failingId = 0;

    resume(rig.bucket, "b", Optional.empty());

    assertThat(uploaded).contains(missing).allMatch(id -> id >= missing);
    assertIsRestored("b");
  }

  @Test
  void aRestoreThatHasStoredAllSlicesDownloadsOnlyTheIndexAgain() {
    snapshot("a", 4 << 20, 4 << 20, 100, 5000);
    create(rig.bucket, "a");
    target.refusal = Optional.of(ErrorCode.UNAVAILABLE);
    Rig.assertFails(
        ErrorCode.UNAVAILABLE, "refused", () -> resume(rig.bucket, "a", Optional.empty()));
    target.refusal = Optional.empty();
    FaultyBucket view = rig.view();

    resume(view, "a", Optional.empty());

    assertThat(uploaded).isEmpty();
    assertThat(Set.copyOf(view.requests("GET " + DATA_PACK))).hasSize(1);
    assertIsRestored("a");
  }

  @Test
  void aLongChainWithDyingSlicesRestoresAfterEachPrune() {
    Random random = new Random(3);
    for (int round = 0; round < 20; round++) {
      source.slices.removeIf(_ -> random.nextInt(8) == 0);
      snapshot("s" + round, random.ints(round == 0 ? 0 : 4, 1, 400_000).toArray());
      create(rig.bucket, "s" + round);
      assertThat(backups(rig.bucket).prune(Optional.empty(), DAILY, 1, Rig.WEEK).warnings())
          .isEmpty();
      assertRestores("s" + round);
    }
    assertThat(listed()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f28AListedBackupRestoresWheneverItsCommandIsKilled(boolean onVolumes) {
    for (int put = 0; ; put++) {
      rig = new Rig();
      source = new MemoryFileSystem(rig, 1);
      useVolumes(onVolumes);
      snapshot("a", 5000, 100);
      create(rig.bucket, "a");
      snapshot("b", 9000);
      AtomicInteger left = new AtomicInteger(put);
      FaultyBucket dying =
          rig.view()
              .before(request -> {
                if ((request.startsWith("PUT") ? left.decrementAndGet() : left.get()) < 0) {
                  FaultyBucket.kill();
                }
              });
      boolean killed = Rig.isKilled(() -> create(dying, "b"));

      listed().stream()
          .filter(backup -> backup.state() == Backup.State.COMPLETE)
          .forEach(backup -> assertRestores(backup.name().snapshot()));
      // The next run has another parent, and so other offsets.
      backups(rig.bucket).delete(named("a"), Rig.WEEK);
      create(rig.bucket, "b");
      assertRestores("b");

      backups(rig.bucket).delete(named("b"), Rig.WEEK);
      rig.now = rig.now.plus(Rig.WEEK).plusSeconds(1);
      backups(rig.bucket).prune(Optional.empty(), DAILY, 1, Rig.WEEK);
      assertThat(rig.keys("p/kurve-backups/.*")).isEmpty();
      if (!killed) {
        return;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePruneOfOneFileSystemListsOnlyItsOwnFolders(boolean onVolumes) {
    useVolumes(onVolumes);
    for (String name : List.of("a", "b", "c")) {
      snapshot(name, 5000);
      create(rig.bucket, name);
    }
    FaultyBucket view = rig.view();

    assertThat(backups(view).pruneOnly("fs", DAILY, 1).deleted()).hasSize(2);

    assertThat(view.requests("LIST .*"))
        .hasSizeLessThanOrEqualTo(50)
        .allMatch(request -> request.endsWith("/fs/"));
    assertThat(rig.keys(".*/catalog/.*")).hasSize(4).allMatch(key -> key.contains(".c."));
    assertRestores("c");
  }

  @Test
  void theCheckOfANeededBackupReadsOnlyItsTwoPartsAndMissesLostData() {
    for (String name : List.of("a", "b")) {
      snapshot(name, 5000);
      create(rig.bucket, name);
    }
    String id = backups(rig.bucket).list(Optional.of("fs"), Map.of()).getFirst().id().value();
    FaultyBucket view = rig.view();
    ClaimFinder finder =
        new ClaimFinder(
            rig.repository(view),
            new ClaimQuery(
                "bucket", List.of("*"), Map.of(), Optional.empty(), Optional.empty(), Set.of(id)),
            () -> {});
    ClaimFinder.Extent extent = new ClaimFinder.Extent.Needed(Set.of("fs"));

    assertThat(finder.search(extent, Optional.empty()).missing()).isEmpty();
    assertThat(view.requests("GET .*")).hasSize(2).allMatch(key -> key.endsWith(".a.manifest"));

    rig.keys(".*/data/catalog/.*[.]a[.]manifest").forEach(key -> rig.put(key, new byte[1]));
    assertThat(finder.search(extent, Optional.empty()).missing()).containsExactly(id);
  }

  @Test
  void aCollectionDeletesTheDataOfAnInterruptedBackupAfterAWeek() {
    snapshot("a", 5000);
    FaultyBucket dying = rig.view().at("PUT .*/metadata/.*manifest", FaultyBucket::kill);
    assertThat(Rig.isKilled(() -> create(dying, "a"))).isTrue();
    List<String> stored = rig.keys("p/kurve-backups/.*");

    assertThat(backups(rig.bucket).collectGarbage(Rig.WEEK)).isEmpty();
    assertThat(rig.keys("p/kurve-backups/.*")).isNotEmpty().isEqualTo(stored);

    rig.now = rig.now.plus(Rig.WEEK).plusSeconds(1);
    assertThat(backups(rig.bucket).collectGarbage(Rig.WEEK)).isEmpty();
    assertThat(rig.keys("p/kurve-backups/.*")).isEmpty();
  }

  @Test
  void anOrphanThatCannotBeDeletedKeepsNoOtherDataFromBeingCollected() {
    Repository data = rig.repository(rig.bucket).at("kurve-backups/file-systems/data/");
    rig.snapshot("a", 0);
    var _ =
        new BackupCreator(data, rig.cluster, rig.packing)
            .create(
                new BackupCreator.Request(Rig.named("a").name(), Map.of(), rig.key, true),
                rig.progress);
    Catalog catalog = new Catalog(data);
    catalog.entries("db").forEach(catalog::markDeleted);
    snapshot("a", 5000);
    FaultyBucket dying = rig.view().at("PUT .*/metadata/.*manifest", FaultyBucket::kill);
    assertThat(Rig.isKilled(() -> create(dying, "a"))).isTrue();
    rig.now = rig.now.plus(Rig.WEEK).plusSeconds(1);
    assertThat(rig.keys(".*/db/.*")).isNotEmpty();
    FaultyBucket view =
        rig.view().failing("PUT (?!.*/db/).*/file-systems/data/.*", ErrorCode.REFUSED);

    Rig.assertFails(ErrorCode.REFUSED, "403", () -> backups(view).collectGarbage(Rig.WEEK));

    assertThat(rig.keys(".*/db/.*")).isEmpty();
  }

  @Test
  void aResumedBackupTakesNoPacksThatWereLaidOutForAnotherParent() {
    snapshot("a", 4096, 4096);
    Set<Slices.Slice> later = Set.copyOf(source.slices);
    source.slices.clear();
    snapshot("older", 4096);
    source.slices.addAll(later);
    snapshot("b");
    FaultyBucket dying = rig.view().at("PUT.*manifest", FaultyBucket::kill);
    assertThat(Rig.isKilled(() -> create(dying, "b"))).isTrue();
    create(rig.bucket, "older");

    create(rig.bucket, "b");

    assertThat(
            new Backups(rig.repository(rig.bucket).at("kurve-backups/file-systems/data/"))
                .list(Optional.empty(), Map.of()))
        .allMatch(part -> part.description().orElseThrow().resumed().isEmpty());
    assertRestores("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f28AMissingObjectIsNamedAndPruningKeepsTheLastGoodBackup(boolean onVolumes) {
    useVolumes(onVolumes);
    snapshot("a", 5000);
    create(rig.bucket, "a");
    List<String> before = rig.keys(DATA_PACK);
    snapshot("b", 5000, 5000);
    create(rig.bucket, "b");
    assertThat(backups(rig.bucket).verify(named("b"), rig.key, rig.progress).state())
        .isEqualTo(Backup.State.COMPLETE);
    String lost =
        rig.keys(DATA_PACK).stream().filter(key -> !before.contains(key)).toList().getLast();
    await(rig.bucket.delete(lost));

    Rig.assertFails(ErrorCode.BAD_STORE, lost, () -> restore("b", Optional.empty()));
    assertThat(target.cluster.volumeNames()).isEmpty();
    assertThat(rig.keys(".*/slice")).isEmpty();
    Rig.assertFails(
        ErrorCode.BAD_STORE,
        lost,
        () -> backups(rig.bucket).verify(named("b"), rig.key, rig.progress));
    assertThat(backups(rig.bucket).prune(Optional.empty(), DAILY, 1, Rig.WEEK).deleted()).isEmpty();
    assertRestores("a");

    create(rig.bucket, "b");
    assertRestores("b");
  }

  @Test
  void aSliceThatTheFileSystemLacksFailsTheBackupWhichCanThenBeDeleted() {
    source.slices.add(new Slices.Slice(1, -1, 10));
    snapshot("a");
    Rig.assertFails(
        ErrorCode.DATA_LOST, "0000000000000001-ffffffffffffffff", () -> create(rig.bucket, "a"));
    backups(rig.bucket).delete(named("a"), Rig.WEEK);
    assertThat(rig.keys(".*")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestoreHasEarlyRepliesAsRequested(boolean requested) {
    earlyReplies = requested;
    snapshot("a", 100);
    create(rig.bucket, "a");
    restore("a", Optional.empty());

    assertThat(target.adoptions.getFirst().fileSystem().earlyReplies()).isEqualTo(requested);
  }

  @Test
  void earlyRepliesAreRefusedBeforeTheCopyIfTheClusterFormatLacksThem() {
    earlyReplies = true;
    target.clusterFormat = 3;
    snapshot("a", 100);
    create(rig.bucket, "a");

    Rig.assertFails(
        ErrorCode.UNSUPPORTED,
        "need cluster format 4",
        () -> resume(rig.bucket, "a", Optional.empty()));

    assertThat(target.cluster.volumeNames()).isEmpty();
  }

  @Test
  void aBackupOfVolumesIsNotRestoredIntoABucket() {
    useVolumes(true);
    snapshot("a");
    create(rig.bucket, "a");
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT,
        "--data-s3",
        () -> restore("a", Optional.of(MemoryFileSystem.BUCKET)));
  }

  @Test
  void theIndexOfSlicesAndTheLabelsKeepTheirFormat() {
    SliceIndex index =
        SliceIndex.empty()
            .with(List.of(new Slices.Slice(2, -3, 4097), new Slices.Slice(9, 8, 7)))
            .orElseThrow();
    ByteBuffer encoded = ByteBuffer.allocate(80);
    index.copyTo(0, encoded);
    new GoldenFile(FileSystemBackupsTest.class, "slice-index-v2.hex").assertWrites(encoded.array());

    UUID uuid = new UUID(1, 2);
    FileSystemLabels labels =
        new FileSystemLabels(
            4,
            5,
            SharedFileSystem.CacheMode.BACK,
            Optional.of(MemoryFileSystem.BUCKET),
            List.of(new Ancestry.Ancestor(rig.cluster.id(), uuid, 6)));
    new GoldenFile(FileSystemBackupsTest.class, "file-system-labels-v2.hex")
        .assertWrites(labels.addTo(Map.of()).toString().getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aDeletionWhileTheMetadataIsReadSparesTheData(boolean onVolumes, boolean onlyVerify) {
    useVolumes(onVolumes);
    snapshot("a", 5000, 100);
    create(rig.bucket, "a");
    FaultyBucket view =
        rig.view()
            .at(
                "GET .*/file-systems/metadata/" + Rig.DATA,
                () -> backups(rig.bucket).delete(named("a"), Rig.WEEK));

    if (onlyVerify) {
      assertThat(backups(view).verify(named("a"), rig.key, rig.progress).state())
          .isEqualTo(Backup.State.COMPLETE);
    } else {
      resume(view, "a", Optional.empty());
      assertIsRestored("a");
    }

    assertThat(listed()).isEmpty();
    backups(rig.bucket).prune(Optional.empty(), DAILY, 1, Rig.WEEK);
    assertThat(rig.keys("p/kurve-backups/.*")).isEmpty();
  }
}
