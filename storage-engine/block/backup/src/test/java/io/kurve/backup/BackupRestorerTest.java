package io.kurve.backup;

import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupRestorerTest {
  private final Rig rig = new Rig();
  private final MemoryCluster target = new MemoryCluster(2);

  private void assertRefused(ErrorCode code, String text, String snapshot) {
    Rig.assertFails(code, text, () -> rig.restore(Rig.named(snapshot), target));
    assertThat(target.volumeNames()).isEmpty();
  }

  @Test
  void theVolumeKeepsItsSizeBlockSizeSharingAndFileSystem() {
    Rig formatted =
        new Rig(
            VolumeFixture.builder()
                .sizeBytes(48 * MIB)
                .logicalBlockBytes(4096)
                .shared(true)
                .formatted(Optional.of(new Volume.Formatted("xfs", "1234"))));
    formatted.backUp("a", 47 * MIB);

    MemoryVolume restored = formatted.restore(Rig.named("a"), target);

    assertThat(restored.record)
        .isEqualTo(VolumeFixture.from(formatted.volume.record).name("new").build());
    assertThat(restored.attached).isFalse();
    assertThat(target.volumeNames()).containsExactly("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rule51ALostOrAlteredObjectGivesAnErrorAndNoVolume(boolean encrypted) {
    rig.key = encrypted ? Rig.KEY : Optional.empty();
    rig.backUp("a", 0, MIB, GIB);
    List<String> keys = rig.keys(".*(/data/.*|manifest)");
    assertThat(keys).hasSize(9);
    for (String key : keys) {
      byte[] good = rig.get(key);
      List<byte[]> spoiled =
          new ArrayList<>(
              List.of(
                  new byte[0],
                  Arrays.copyOf(good, good.length - 1),
                  Arrays.copyOf(good, good.length + 1)));
      for (int at : new int[] {0, 4, good.length / 2, good.length - 1}) {
        spoiled.add(good.clone());
        spoiled.getLast()[at] ^= 2;
      }
      keys.stream().filter(other -> !other.equals(key)).map(rig::get).forEach(spoiled::add);
      for (byte[] content : spoiled) {
        rig.put(key, content);
        assertRefused(ErrorCode.BAD_STORE, key, "a");
        Rig.assertFails(
            ErrorCode.BAD_STORE,
            key,
            () -> rig.backups().verify(Rig.named("a"), rig.key, Rig.QUIET));
      }
      await(rig.bucket.delete(key));
      if (key.endsWith("manifest")) {
        assertRefused(ErrorCode.NOT_FOUND, "has no manifest", "a");
      } else {
        assertRefused(ErrorCode.BAD_STORE, key + " is missing", "a");
      }
      rig.put(key, good);
    }
    assertThat(rig.backups().verify(Rig.named("a"), rig.key, Rig.QUIET).state())
        .isEqualTo(Backup.State.COMPLETE);
  }

  @Test
  void aBackupWithoutItsStartRecordRestoresButFailsVerification() {
    rig.backUp("a", 0);
    await(rig.bucket.delete(rig.keys(".*start").getFirst()));

    rig.assertRestores("a");
    Rig.assertFails(
        ErrorCode.BAD_STORE,
        "start is missing",
        () -> rig.backups().verify(Rig.named("a"), rig.key, Rig.QUIET));
    assertThat(rig.backUp("b").description().orElseThrow().parent()).isEmpty();
  }

  @Test
  void aManifestUnderAnotherBackupsKeyIsRefused() {
    rig.backUp("a", 0);
    rig.backUp("b", 0);
    rig.put(rig.keys(".*b\\.manifest").getFirst(), rig.get(rig.keys(".*a\\.manifest").getFirst()));

    assertRefused(ErrorCode.BAD_STORE, "belongs to another backup", "b");
  }

  @Test
  void aWrongAMissingAndANeedlessKeyAreRefused() {
    rig.backUp("plain", 0);
    rig.key = Rig.KEY;
    rig.backUp("secret");

    assertRefused(ErrorCode.REFUSED, "is not encrypted", "plain");
    rig.key = Rig.OTHER_KEY;
    assertRefused(ErrorCode.REFUSED, "but the given key is", "secret");
    rig.key = Optional.empty();
    assertRefused(ErrorCode.REFUSED, "no key is given", "secret");
  }

  @Test
  void aManifestThatWasAlteredWithoutTheKeyIsNeitherRestoredNorBuiltOn() {
    rig.key = Rig.KEY;
    rig.backUp("a", 0);
    rig.forge(
        rig.keys(".*manifest").getFirst(),
        content -> content[content.length - 2 * Sha256.BYTES - 2] ^= 2);

    assertRefused(ErrorCode.BAD_STORE, "altered without the key", "a");
    Rig.assertFails(ErrorCode.BAD_STORE, "altered without the key", () -> rig.backUp("b", MIB));
  }

  @Test
  void aNewerFormatIsListedButNeitherRestoredNorDeleted() {
    rig.backUp("a", 0);
    rig.forge(rig.keys(".*manifest").getFirst(), content -> content[4] = 3);

    assertThat(rig.list())
        .singleElement()
        .matches(backup -> backup.state() == Backup.State.UNREADABLE);
    assertRefused(ErrorCode.UNSUPPORTED, "format 3", "a");
    Rig.assertFails(ErrorCode.UNSUPPORTED, "newer release", () -> rig.delete(rig.bucket, "a"));
  }

  @Test
  void noBackupIsTheNewestWhileALaterOneHasNoReadableRecord() {
    Backup before = rig.backUp("a", 0);
    Backup damaged = rig.backUp("b", 0);
    Backup after = rig.backUp("c", 0);
    rig.put(rig.keys(".*b.manifest").getFirst(), new byte[1]);
    rig.backups().requireNoUnknownAfter("db", before.id());

    rig.put(rig.keys(".*b.start").getFirst(), new byte[1]);

    Rig.assertFails(
        ErrorCode.BAD_STORE,
        "db@b (" + damaged.id() + ") may be the newest",
        () -> rig.backups().requireNoUnknownAfter("db", before.id()));
    rig.backups().requireNoUnknownAfter("db", after.id());
    rig.backups().delete(Rig.exactly(damaged), Rig.WEEK);
    rig.backups().requireNoUnknownAfter("db", before.id());
  }

  @Test
  void aRepeatedNameNeedsAnId() {
    Backup first = rig.backUp("a", 0);
    Map<Long, Long> firstContent = rig.cluster.content("a");
    rig.cluster.drop("a");
    Backup second = rig.backUp("a", 0);

    assertRefused(ErrorCode.INVALID_ARGUMENT, first.id().value(), "a");
    assertRefused(ErrorCode.INVALID_ARGUMENT, second.id().value(), "a");
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "--id", () -> rig.delete(rig.bucket, "a"));
    assertThat(rig.restore(Rig.exactly(first)).blocks).isEqualTo(firstContent);
    assertThat(rig.restore(Rig.exactly(second)).blocks).isEqualTo(rig.cluster.content("a"));

    await(rig.bucket.delete(rig.keys(".*manifest").getLast()));
    assertRefused(ErrorCode.INVALID_ARGUMENT, "incomplete", "a");
  }

  @Test
  void aFullPoolAndAMissingBackupLeaveNothing() {
    rig.backUp("a", 0);
    target.freeBytes = GIB;

    assertRefused(ErrorCode.NO_SPACE, "", "a");
    assertRefused(ErrorCode.NOT_FOUND, "no backup db@other", "other");
  }

  @ParameterizedTest
  @ValueSource(strings = {"list", "write"})
  void aVolumeThatHasOrTakesTheNameIsNotTouched(String takenBefore) {
    rig.backUp("a", 0);
    target.beforeCall =
        call -> {
          if (call.equals(takenBefore) && target.active("new").isEmpty()) {
            target.add(VolumeFixture.builder().name("new"));
          }
        };

    Rig.assertFails(ErrorCode.ALREADY_EXISTS, "", () -> rig.restore(Rig.named("a"), target));
    assertThat(target.volumeNames()).containsExactly("new");
    assertThat(target.active("new").orElseThrow().blocks).isEmpty();
  }

  @Test
  void rule51ARestoreKilledAtAnyCallLeavesNoVolumeOfTheNameAndCanBeRepeated() {
    rig.volume.record =
        VolumeFixture.from(rig.volume.record)
            .formatted(Optional.of(new Volume.Formatted("ext4", "1")))
            .build();
    rig.backUp("a", 0, GIB);
    rig.backUp("other", MIB);
    for (int calls = 0; ; calls++) {
      MemoryCluster cluster = new MemoryCluster(2);
      AtomicInteger left = new AtomicInteger(calls);
      cluster.beforeCall =
          _ -> {
            if (left.getAndDecrement() <= 0) {
              throw new FaultyBucket.Killed();
            }
          };
      if (!Rig.isKilled(() -> rig.restore(Rig.named("other"), cluster))) {
        assertThat(calls).isGreaterThan(8);
        return;
      }
      assertThat(cluster.active("new")).isEmpty();
      cluster.beforeCall = _ -> {};

      assertThat(rig.restore(Rig.named("a"), cluster).blocks).isEqualTo(rig.cluster.content("a"));
      assertThat(cluster.volumeNames()).containsExactly("new");
    }
  }
}
