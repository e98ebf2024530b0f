package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Rights;
import io.kurve.protocol.handshake.Role;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RecoveryPointsTest {
  private static final Importer.Choice NEWEST =
      new Importer.Choice("fs", Optional.empty(), Optional.empty());
  private static final String MARK = ".*/keep/.*";

  private Rig rig = new Rig();
  private MemoryFileSystem source = new MemoryFileSystem(rig, 1);
  private MemoryTarget target = new MemoryTarget();
  private Optional<MasterKeyName> masterKey = Optional.empty();
  private boolean earlyReplies;

  private void reset() {
    rig = new Rig();
    source = new MemoryFileSystem(rig, 1);
    target = new MemoryTarget();
  }

  private Backup importPoint(InspectableStore view, Importer.Choice choice) {
    return new Importer(rig.repository(view))
        .importPoint(
            choice,
            MemoryFileSystem.BUCKET,
            target,
            "new",
            Pool.DEFAULT,
            rig.key,
            masterKey,
            earlyReplies,
            rig.progress)
        .backup();
  }

  @Test
  void ruleS14ThePointOfAnEncryptedFileSystemNeedsOnlyItsMasterKey() {
    rig.key = Rig.KEY;
    source.encrypt(1);
    source.addPoint(rig.bucket, 24);
    WrappedKey rotated = source.encrypt(2);
    source.addPoint(rig.bucket, 24);
    rig.key = Optional.empty();
    assertThat(listed()).allMatch(point -> point.description().orElseThrow().keyId().isPresent());
    assertThat(listed().getLast().description().orElseThrow().parent()).isPresent();
    Rig.assertFails(ErrorCode.KEY_UNAVAILABLE, "master key", () -> importPoint(rig.bucket, NEWEST));
    assertThat(target.cluster.volumeNames()).isEmpty();

    target.knownKeys.put(rotated, source.volumeKey.orElseThrow());
    importPoint(rig.bucket, NEWEST);

    assertThat(target.content("metadata")).isEqualTo(rig.volume.blocks);
    assertThat(target.adoptions.getFirst().fileSystem().masterKey()).contains(rotated.masterKey());
  }

  @Test
  void ruleS11NoPointOfAnEncryptedFileSystemIsMadeWithoutItsKey() {
    source.encrypt(1);
    source.volumeKey = Optional.empty();

    Rig.assertFails(ErrorCode.REFUSED, "is encrypted", () -> source.addPoint(rig.bucket, 24));

    assertThat(rig.keys(".*")).isEmpty();
  }

  @Test
  void ruleS2APointNeedsOnlyTheRightsOfAMetaserver() {
    Peer metaserver =
        new Peer(
            Role.CLIENT,
            Optional.empty(),
            Optional.empty(),
            "localhost",
            Optional.of(CertificateRole.METASERVER));
    List<String> allowed =
        Rights.calls().stream()
            .filter(call -> call.startsWith("kurve.v1.") && Rights.allows(metaserver, call))
            .map(call -> call.substring(call.indexOf('/') + 1).toLowerCase(Locale.ROOT))
            .toList();
    Set<String> made = ConcurrentHashMap.newKeySet();
    rig.cluster.beforeCall = call -> made.add(call.toLowerCase(Locale.ROOT));

    source.addPoint(rig.bucket, 1);
    source.addPoint(rig.bucket, 1);

    // A write is a data frame, not a call to the MDS.
    made.remove("write");
    assertThat(made).contains("createreader").isSubsetOf(allowed);
  }

  @Test
  void anImportGetsEarlyRepliesOnRequest() {
    source.addPoint(rig.bucket, 24);
    earlyReplies = true;
    importPoint(rig.bucket, NEWEST);

    assertThat(target.adoptions.getFirst().fileSystem().earlyReplies()).isTrue();
  }

  @Test
  void anImportWithAMasterKeyRefusesAPlainPoint() {
    source.addPoint(rig.bucket, 24);
    masterKey = Optional.of(new MasterKeyName("default"));

    Rig.assertFails(ErrorCode.REFUSED, "omit --master-key", () -> importPoint(rig.bucket, NEWEST));
  }

  @Test
  void r14AnAbandonedImportLeavesNothingWheneverItWasKilled() {
    for (int request = 0; ; request++) {
      reset();
      source.addPoint(rig.bucket, 24);
      List<String> before = rig.keys(".*");
      FaultyBucket dying = rig.view().killedAt(request);
      assertThat(Rig.isKilled(() -> importPoint(dying, NEWEST))).isTrue();
      AbandonedRestores restores = new AbandonedRestores(target);
      assertThat(restores.collect(rig.repository(rig.bucket)))
          .as("collected while it can resume")
          .isEmpty();
      assertThat(restores.deleteVolumesOf("ne")).isEmpty();

      var _ = request % 2 == 0 ? restores.deleteVolumesOf("new") : restores.deleteSuperseded("new");
      var _ = restores.collect(rig.repository(rig.bucket));

      if (!target.adoptions.isEmpty()) {
        assertThat(rig.keys(MARK)).as("the marks of the adopted file system").hasSize(1);
        return;
      }
      assertThat(target.cluster.volumeNames()).isEmpty();
      assertThat(rig.keys("(?!.*/leases/).*")).isEqualTo(before);
    }
  }

  @Test
  void r14APrefixStaysIfItHasAnOwnerOrNoMarkerOrAnotherCluster() {
    String own = "p/" + target.cluster.id() + "/";
    List<String> kept =
        List.of(
            "p/" + rig.cluster.id() + "/" + new UUID(0, 1) + "/restoring",
            own + new UUID(0, 1) + "/owner",
            own + new UUID(0, 1) + "/restoring",
            own + new UUID(0, 2) + "/slice");
    Stream.concat(
            kept.stream(),
            Stream.of(own + new UUID(0, 3) + "/restoring", own + new UUID(0, 3) + "/slice"))
        .forEach(key -> rig.put(key, new byte[0]));

    assertThat(new AbandonedRestores(target).collect(rig.repository(rig.bucket))).hasSize(1);

    assertThat(rig.keys(".*")).isEqualTo(kept);
  }

  private List<Backup> listed() {
    return new Importer(rig.repository(rig.bucket)).list(Optional.empty(), Map.of());
  }

  private static long pin(Backup point) {
    return Long.parseLong(point.name().snapshot());
  }

  @Test
  void anImportCopiesOnlyTheNewestMetadataAndNamesTheOriginalAsItsAncestor() {
    rig.key = Rig.KEY;
    source.addPoint(rig.bucket, 24);
    long newest = source.addPoint(rig.bucket, 24);
    FaultyBucket view = rig.view();

    assertThat(pin(importPoint(view, NEWEST))).isEqualTo(newest);

    assertThat(target.content("metadata")).isEqualTo(rig.volume.blocks);
    FileSystemSnapshots.Adoption adoption = target.adoptions.getFirst();
    assertThat(adoption.ancestors())
        .containsExactly(new Ancestry.Ancestor(rig.cluster.id(), source.prefix.uuid(), newest));
    assertThat(adoption.fileSystem().quotaBytes()).isEqualTo(Rig.GIB);
    assertThat(adoption.fileSystem().cacheMode()).isEqualTo(SharedFileSystem.CacheMode.BACK);
    assertThat(view.requests("PUT.*"))
        .allMatch(put -> put.matches(".*/(keep/.*|leases/.*|restoring)"));
    assertThat(listed().getLast().description().orElseThrow().parent()).isPresent();
    Rig.assertFails(ErrorCode.ALREADY_EXISTS, "new exists", () -> importPoint(view, NEWEST));
  }

  @Test
  void onlyTheNewestPointsStayAndOnlyTheLastHasItsBlockSnapshot() {
    List<Long> pins = IntStream.range(0, 5).mapToObj(_ -> source.addPoint(rig.bucket, 2)).toList();
    source.releasePins(rig.bucket);

    assertThat(listed().stream().map(RecoveryPointsTest::pin)).isEqualTo(pins.subList(3, 5));
    assertThat(source.snapshots.values().stream().map(one -> one.metadata().isPresent()))
        .containsExactly(false, true);
    assertThat(source.points(rig.bucket).newestTime()).contains(rig.now);
    Importer.Choice older =
        new Importer.Choice("fs", Optional.empty(), Optional.of(listed().getFirst().id()));
    assertThat(pin(importPoint(rig.bucket, older))).isEqualTo(pins.get(3));
  }

  @Test
  void f28APointIsImportableWheneverItsMakerIsKilled() {
    for (int request = 0; ; request++) {
      reset();
      source.addPoint(rig.bucket, 1);
      FaultyBucket dying = rig.view().killedAt(request);
      boolean killed =
          Rig.isKilled(() -> {
            source.addPoint(dying, 1);
            source.releasePins(dying);
          });

      long pin = pin(importPoint(rig.bucket, NEWEST));
      FileSystemSnapshot pinned = Objects.requireNonNull(source.snapshots.get(new SnapshotId(pin)));
      assertThat(target.content("metadata")).isEqualTo(rig.cluster.content(pinned.name()));

      long next = source.addPoint(rig.bucket, 1);
      source.releasePins(rig.bucket);
      assertThat(listed().stream().map(RecoveryPointsTest::pin)).containsExactly(next);
      if (!killed) {
        return;
      }
    }
  }

  /** The owner acts before each of the importer's requests, and after the last. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f29AnImportKeepsItsObjectsOrFails(boolean purge) {
    Set<Boolean> outcomes = new HashSet<>();
    for (int request = 0; ; request++) {
      reset();
      long pin = source.addPoint(rig.bucket, 24);
      List<Boolean> released = new ArrayList<>();
      Runnable owner =
          () -> released.add(purge ? mayPurge() : source.points(rig.bucket).retire(pin).isEmpty());
      try {
        importPoint(rig.view().at(request, owner), NEWEST);
      } catch (KurveException failure) {
        assertThat(failure.code()).as(failure.oneLine()).isEqualTo(ErrorCode.NOT_FOUND);
        assertThat(rig.keys(MARK)).isEmpty();
        assertThat(target.cluster.volumeNames()).isEmpty();
      }
      boolean last = released.isEmpty();
      if (last) {
        owner.run();
      }
      boolean imported = !target.adoptions.isEmpty();
      assertThat(imported && released.getFirst()).as("imported without its objects").isFalse();
      outcomes.add(imported);
      if (last) {
        break;
      }
    }
    assertThat(outcomes).containsExactlyInAnyOrder(true, false);
  }

  private boolean mayPurge() {
    try {
      source.points(rig.bucket).retireAll();
      // The purge begins.
      rig.keys(".*deleted").forEach(key -> await(rig.bucket.delete(key)));
      return true;
    } catch (KurveException failure) {
      assertThat(failure.code()).isEqualTo(ErrorCode.IN_USE);
      return false;
    }
  }

  @Test
  void f29TheImportOfACloneKeepsTheAncestorsPinUntilItsMarksAreRemoved() {
    MemoryFileSystem clone = new MemoryFileSystem(rig, 2);
    List<Ancestry.Ancestor> origin =
        List.of(new Ancestry.Ancestor(rig.cluster.id(), source.prefix.uuid(), 77));
    clone.ancestry = new Ancestry(true, Optional.empty(), origin, false, List.of());
    clone.addPoint(rig.bucket, 24);
    assertThat(source.points(rig.bucket).retire(77)).hasSize(1);
    importPoint(rig.bucket, NEWEST);

    clone.points(rig.bucket).release(origin);
    assertThat(source.points(rig.bucket).retire(77)).hasSize(1);
    assertThat(source.points(rig.bucket).retire(7)).isEmpty();
    Rig.assertFails(ErrorCode.IN_USE, "/keep/", clone.points(rig.bucket)::retireAll);

    FileSystemSnapshots.Adoption adoption = target.adoptions.getFirst();
    new RecoveryPoints(
            rig.repository(rig.bucket), new FileSystemPrefix(target.cluster.id(), adoption.uuid()))
        .release(adoption.ancestors());
    assertThat(rig.keys(MARK)).isEmpty();
  }

  @Test
  void aNameOfTwoFileSystemsIsRefusedButARollbackIsFollowed() {
    source.addPoint(rig.bucket, 24);
    MemoryFileSystem successor = new MemoryFileSystem(rig, 2);
    successor.ancestry = new Ancestry(true, Optional.empty(), List.of(), false, List.of(1L));
    long newest = successor.addPoint(rig.bucket, 24);
    assertThat(pin(importPoint(rig.bucket, NEWEST))).isEqualTo(newest);

    target = new MemoryTarget();
    MemoryFileSystem namesake = new MemoryFileSystem(rig, 3);
    long other = namesake.addPoint(rig.bucket, 24);
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "--uuid", () -> importPoint(rig.bucket, NEWEST));
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT,
        namesake.prefix.uuid().toString(),
        () -> new Importer(rig.repository(rig.bucket)).requireUnambiguous("fs"));
    Importer.Choice exact =
        new Importer.Choice("fs", Optional.of(namesake.prefix.uuid()), Optional.empty());
    assertThat(pin(importPoint(rig.bucket, exact))).isEqualTo(other);
    Importer.Choice unknown = new Importer.Choice("db", Optional.empty(), Optional.empty());
    Rig.assertFails(ErrorCode.NOT_FOUND, "file system db", () -> importPoint(rig.bucket, unknown));
  }

  @Test
  void findingTheFileSystemsSkipsTheirObjectsAndOtherFolders() {
    String start = "p/" + rig.cluster.id().value() + "/" + source.prefix.uuid() + "/00/";
    for (int number = 0; number < 5000; number++) {
      rig.put(start + number, new byte[0]);
      rig.put("p/0-other/" + number, new byte[0]);
    }
    MemoryFileSystem second = new MemoryFileSystem(rig, 2);
    second.addPoint(rig.bucket, 24);
    FaultyBucket view = rig.view();

    assertThat(FileSystemPrefix.allIn(rig.repository(view)))
        .containsExactly(source.prefix, second.prefix);
    assertThat(view.requests("LIST.*")).hasSizeLessThan(6);
  }

  @Test
  void f28AMissingOrDamagedObjectIsNamedAndNoOlderPointIsTaken() {
    source.addPoint(rig.bucket, 24);
    source.addPoint(rig.bucket, 24);
    String id = listed().getLast().id().value();
    for (String key :
        List.of(
            rig.keys(".*" + id + ".*manifest").getFirst(),
            rig.keys(Rig.DATA).stream()
                .filter(name -> name.contains(id))
                .findFirst()
                .orElseThrow())) {
      byte[] intact = rig.get(key);
      byte[] altered = intact.clone();
      altered[altered.length / 2] ^= 1;
      rig.put(key, altered);
      Rig.assertFails(ErrorCode.BAD_STORE, key, () -> importPoint(rig.bucket, NEWEST));
      assertThat(target.cluster.volumeNames()).isEmpty();
      rig.put(key, intact);
    }
  }

  @Test
  void aPurgeNamesTheMarkOfAnAbandonedImportAndProceedsWithoutIt() {
    source.addPoint(rig.bucket, 24);
    target.refusal = Optional.of(ErrorCode.UNAVAILABLE);
    Rig.assertFails(ErrorCode.UNAVAILABLE, "refused", () -> importPoint(rig.bucket, NEWEST));
    String mark = rig.keys(MARK).getFirst();

    assertThatThrownBy(source.points(rig.bucket)::retireAll)
        .isInstanceOfSatisfying(
            KurveException.class,
            blocked ->
                assertThat(blocked.oneLine())
                    .contains(mark, "unfinished import", "given up", "delete the mark"));

    await(rig.bucket.delete(mark));
    assertThat(mayPurge()).isTrue();
  }

  @Test
  void anInterruptedImportIsContinuedAndARefusedOneLeavesNothing() {
    source.addPoint(rig.bucket, 24);
    target.refusal = Optional.of(ErrorCode.INVALID_ARGUMENT);
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "refused", () -> importPoint(rig.bucket, NEWEST));
    assertThat(rig.keys(MARK)).isEmpty();
    assertThat(target.cluster.volumeNames()).isEmpty();

    target.refusal = Optional.of(ErrorCode.UNAVAILABLE);
    Rig.assertFails(ErrorCode.UNAVAILABLE, "refused", () -> importPoint(rig.bucket, NEWEST));
    target.refusal = Optional.empty();
    importPoint(rig.bucket, NEWEST);
    assertThat(rig.keys(MARK)).hasSize(1);
    assertThat(target.cluster.volumeNames()).hasSize(1);
  }
}
