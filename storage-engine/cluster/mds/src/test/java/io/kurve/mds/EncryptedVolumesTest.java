package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.MasterKeyStore;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The life of data keys in the MDS. */
class EncryptedVolumesTest {
  private static final MasterKeyName MASTER = new MasterKeyName("default");
  private static final Duration NEXT_CHECK = Duration.ofSeconds(11);

  private TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);

  @BeforeEach
  void addMasterKey() {
    cluster.masterKeys.put(MASTER, 1, "first");
  }

  @Test
  void eachVolumeHasItsOwnKeyAndAPlainOneHasNone() {
    assertThat(create("a").masterKey()).contains(MASTER);
    create("b");
    assertThat(cluster.create("plain", GIB).masterKey()).isEmpty();

    assertThat(keyOf("a")).isEqualTo(keyOf("a")).isNotEqualTo(keyOf("b"));
    assertThat(open("plain").key()).isEmpty();
  }

  @Test
  void aRetriedCreationKeepsItsKeyAndCannotChangeItsEncryption() {
    Volume volume = create("a");
    DataKey key = keyOf("a");

    assertThat(create("a")).isEqualTo(volume);
    assertThat(keyOf("a")).isEqualTo(key);
    assertThat(cluster.refusal(user.volumes().create("a", VolumeFixture.request("a", GIB))).code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
  }

  @Test
  void encryptionNeedsFormat3() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    cluster.masterKeys.put(MASTER, 1, "first");

    KurveException refusal = cluster.refusal(startCreate("a"));

    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(refusal.cure()).contains("kurve cluster upgrade");
  }

  @Test
  void noKeyIsMadeOrHandedOutUnlessTlsIsRequired() {
    create("a");
    cluster.requiresTls = false;

    assertThat(cluster.refusal(startCreate("b")).code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(cluster.refusal(startOpen("a", TakeOver.FROM_NOBODY)).code())
        .isEqualTo(ErrorCode.UNSUPPORTED);
    cluster.run(NEXT_CHECK);
    assertThat(reasons()).singleElement().extracting(Reason::text).asString().contains("TLS");
  }

  @Test
  void ruleS13AClientWithoutEncryptionIsRefused() {
    create("a");

    KurveException refusal =
        cluster.refusal(
            cluster.mds.services().metadata().open("a", "old", "1", AccessMode.EXCLUSIVE));

    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(refusal.cure()).contains("upgrade");
    assertThat(cluster.await(user.volumes().info("a")).attachments()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "wrong", "unresponsive"})
  void ruleS13AnUnavailableKeyRefusesOpensAndLeavesTheHolderAlone(String fault) {
    create("a");
    Opened holder = open("a");
    switch (fault) {
      case "missing" -> cluster.masterKeys.remove(MASTER, 1);
      case "wrong" -> cluster.masterKeys.put(MASTER, 1, "other");
      default -> cluster.masterKeys.pause();
    }

    KurveException refusal =
        cluster.refusal(
            startOpen("a", new TakeOver(true, new TreeSet<>(Set.of(holder.attachment())))));

    assertThat(refusal.code()).isEqualTo(ErrorCode.KEY_UNAVAILABLE);
    assertThat(refusal.text()).contains("volume a", "master key default");
    assertThat(cluster.refusal(startCreate("b")).code()).isEqualTo(ErrorCode.KEY_UNAVAILABLE);
    assertThat(user.volumeNames()).containsExactly("a");
    assertThat(user.write(holder, 0, "still writable")).isTrue();
    close(holder);
    cluster.run(NEXT_CHECK.multipliedBy(2));
    assertThat(reasons()).extracting(Reason::code).containsExactly("KEY_UNAVAILABLE");
    assertThat(use().problem()).isPresent();

    cluster.masterKeys.put(MASTER, 1, "first");
    cluster.masterKeys.resume();
    assertThat(holder.key()).contains(keyOf("a"));
    cluster.run(NEXT_CHECK);
    assertThat(reasons()).isEmpty();
  }

  @Test
  void anOpenNeverGetsTheKeyOfAnEarlierVolumeWithTheName() {
    Volume first = create("a");
    cluster.masterKeys.pause();
    CompletionStage<Opened> opening = startOpen("a", TakeOver.FROM_NOBODY);
    user.destroy(first);
    cluster.create("a", GIB);

    cluster.masterKeys.resume();

    assertThat(cluster.refusal(opening).code()).isEqualTo(ErrorCode.UNAVAILABLE);
  }

  @Test
  void ruleS13EverythingThatSharesBlocksKeepsTheKey() {
    Volume volume = written("a");
    DataKey key = keyOf("a");
    Snapshot snapshot = user.snapshot(volume, "s");
    Volume clone = user.clone(snapshot, "of-snapshot");
    user.clone(volume, "of-volume");
    String reader = user.reader(snapshot).name();
    Volume rolledBack = user.rollBack(snapshot);
    cluster.await(user.volumes().resize("a", 2 * GIB));
    cluster.await(user.service().flatten(clone.id()));
    cluster.until(() -> user.originOf(clone).isEmpty());
    cluster.await(user.volumes().delete(rolledBack.id(), Optional.of(Duration.ofHours(1))));
    cluster.await(user.volumes().undelete(rolledBack.id(), "back"));
    cluster.killMdsAndRestart();

    assertThat(snapshot.masterKey()).contains(MASTER);
    assertThat(List.of("back", "of-snapshot", "of-volume", reader))
        .allSatisfy(name -> assertThat(keyOf(name)).isEqualTo(key));
  }

  @Test
  void aPurgeRemovesTheKey() {
    user.destroy(written("a"));

    user.awaitEmptyCluster();

    assertThat(user.records("volume-key")).isZero();
    assertThat(use().volumesByVersion()).isEmpty();
  }

  @Test
  void ruleS13OlderMetadataLosesTheKeyOfNoNewerVolume() {
    written("old");
    DataKey oldKey = keyOf("old");
    MetadataCopy copy = cluster.exportMetadata();
    Volume newer = written("newer");
    DataKey newerKey = keyOf("newer");
    Volume clone = user.clone(user.snapshot(newer, "s"), "never-opened");
    cluster.masterKeys.put(MASTER, 2, "second");
    awaitRotation();

    cluster.importMetadata(copy);
    cluster.recoverMetadata();

    assertThat(keyOf("old")).isEqualTo(oldKey);
    assertThat(keyOf("recovered-" + newer.id().value())).isEqualTo(newerKey);
    assertThat(keyOf("recovered-" + clone.id().value())).isEqualTo(newerKey);
    awaitRotation();
    assertThat(versionsInCopysets()).containsExactly(2);
  }

  @Test
  void rotationReachesUnusedVolumesAndTheSnapshotsOfDeletedOnes() {
    create("unused");
    Volume volume = written("a");
    DataKey key = keyOf("a");
    Snapshot snapshot = user.snapshot(volume, "s");
    user.destroy(volume);
    cluster.masterKeys.put(MASTER, 2, "second");

    assertThat(use().rewrapping()).isEqualTo(2);
    awaitRotation();

    assertThat(use().volumesByVersion()).isEqualTo(Map.of(2, 2));
    cluster.masterKeys.remove(MASTER, 1);
    user.clone(snapshot, "clone");
    assertThat(keyOf("clone")).isEqualTo(key);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"in the bin", "has a snapshot", "hidden origin", "rolled back", "recovered"})
  void ruleS13ARecoveryNeedsNoVersionThatIsListedAsUnused(String state) {
    MetadataCopy copy = cluster.exportMetadata();
    Volume volume = written("a");
    DataKey key = keyOf("a");
    switch (state) {
      case "in the bin" ->
          cluster.await(user.volumes().delete(volume.id(), Optional.of(Duration.ofHours(1))));
      case "has a snapshot" -> {
        user.snapshot(volume, "s");
        user.destroy(volume);
      }
      case "hidden origin" -> {
        user.clone(volume, "clone");
        user.destroy(volume);
      }
      case "rolled back" -> user.rollBack(user.snapshot(volume, "s"));
      default -> {
        cluster.run(NEXT_CHECK); // Heartbeats tell the disks that the copy is old.
        cluster.importMetadata(copy);
        cluster.recoverMetadata();
      }
    }

    cluster.masterKeys.put(MASTER, 2, "second");
    awaitRotation();
    assertThat(use().volumesByVersion()).containsOnlyKeys(2);
    assertThat(versionsInCopysets()).containsExactly(2);

    cluster.masterKeys.remove(MASTER, 1);
    cluster.importMetadata(copy);
    cluster.recoverMetadata();
    assertThat(keyOf("recovered-" + volume.id().value())).isEqualTo(key);
  }

  @Test
  void aVolumeThatWaitsForItsPurgeGetsNoGrantAndKeepsTheRotationUnfinished() {
    Volume early = written("early");
    Volume late = written("late");
    cluster.chunkservers.purgesFail = true;
    cluster.chunkservers.grantsFail = true;
    user.destroy(early);
    cluster.masterKeys.put(MASTER, 2, "second");
    cluster.run(NEXT_CHECK);
    user.destroy(late);
    cluster.run(NEXT_CHECK);
    cluster.chunkservers.grantsFail = false;
    cluster.run(NEXT_CHECK.multipliedBy(2));

    assertThat(versionsInCopysets()).containsExactly(1);
    assertThat(use().volumesByVersion()).containsKey(1);
    assertThat(use().rewrapping()).isEqualTo(2);

    cluster.chunkservers.purgesFail = false;
    awaitRotation();
    assertThat(versionsInCopysets()).isEmpty();
  }

  @Test
  void ruleS13AnotherLeaderFinishesAnInterruptedRotation() {
    List<String> names = List.of("a", "b", "c");
    names.forEach(this::written);
    List<DataKey> keys = names.stream().map(this::keyOf).toList();
    cluster.chunkservers.grantsFail = true;
    cluster.masterKeys.put(MASTER, 2, "second");
    cluster.run(NEXT_CHECK);
    assertThat(use().volumesByVersion()).isEqualTo(Map.of(2, 3));
    assertThat(use().rewrapping()).isEqualTo(3);
    assertThat(versionsInCopysets()).containsExactly(1);

    cluster.killMdsAndRestart();
    cluster.chunkservers.grantsFail = false;
    awaitRotation();

    assertThat(versionsInCopysets()).containsExactly(2);
    assertThat(names.stream().map(this::keyOf)).containsExactlyElementsOf(keys);
  }

  @Test
  void rotationKeepsAttachmentsAndNeverGoesBack() {
    create("a");
    Opened holder = open("a");
    user.write(holder, 0, "before");
    cluster.masterKeys.put(MASTER, 2, "second");
    awaitRotation();

    assertThat(versionsInCopysets()).containsExactly(2);
    assertThat(user.write(holder, 0, "after")).isTrue();
    cluster.masterKeys.remove(MASTER, 2);
    cluster.run(NEXT_CHECK);
    assertThat(use().volumesByVersion()).isEqualTo(Map.of(2, 1));
  }

  private CompletionStage<Volume> startCreate(String name) {
    return cluster
        .mds
        .services()
        .volumes()
        .create(name, VolumeFixture.request(name, GIB).withMasterKey(Optional.of(MASTER)));
  }

  private Volume create(String name) {
    return cluster.await(startCreate(name));
  }

  private Volume written(String name) {
    Volume volume = create(name);
    Opened opened = open(name);
    assertThat(user.write(opened, 0, name)).isTrue();
    close(opened);
    return volume;
  }

  private CompletionStage<Opened> startOpen(String name, TakeOver takeOver) {
    return cluster
        .mds
        .services()
        .metadata()
        .open(
            new OpenRequest(name, "host", user.requestId(), AccessMode.EXCLUSIVE, takeOver, true));
  }

  private Opened open(String name) {
    return cluster.await(startOpen(name, TakeOver.FROM_NOBODY));
  }

  private void close(Opened opened) {
    cluster.await(cluster.mds.services().metadata().close("host", opened.attachment()));
  }

  private DataKey keyOf(String name) {
    Opened opened = open(name);
    close(opened);
    assertThat(opened.key()).as("the key of " + name).isPresent();
    return opened.key().orElseThrow();
  }

  private MasterKeyUse use() {
    return cluster.await(user.volumes().masterKeys()).getFirst();
  }

  private void awaitRotation() {
    cluster.run(NEXT_CHECK.multipliedBy(2));
    assertThat(use().rewrapping()).isZero();
  }

  private List<Reason> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  private Set<Integer> versionsInCopysets() {
    return cluster.chunkservers.copysets.values().stream()
        .flatMap(copyset -> copyset.keys.values().stream())
        .map(WrappedKey::version)
        .collect(Collectors.toSet());
  }

  @Test
  void aVaultTokenThatEndsSoonShowsInTheStatus() {
    cluster.masterKeys.expireSoon(
        new MasterKeyStore.Expiry(new MasterKeyName("default"), TestCluster.BIRTH));

    assertThat(reasons()).extracting(Reason::code).containsExactly("VAULT_TOKEN_EXPIRING");
  }
}
