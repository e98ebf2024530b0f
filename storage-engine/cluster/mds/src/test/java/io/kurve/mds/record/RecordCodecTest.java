package io.kurve.mds.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.Tables;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.FormatRecord;
import io.kurve.mds.cluster.IdCounterRecord;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.cluster.RevisionsRecord.Gap;
import io.kurve.mds.filesystem.Descent;
import io.kurve.mds.filesystem.FileSystemRecord;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord;
import io.kurve.mds.filesystem.Phase;
import io.kurve.mds.repair.MoveRecord;
import io.kurve.mds.repair.MoveStep;
import io.kurve.mds.repair.RebuildLimitsRecord;
import io.kurve.mds.repair.RetiredRecord;
import io.kurve.mds.repair.StopPermitRecord;
import io.kurve.mds.scrub.DiskScrubRecord;
import io.kurve.mds.scrub.Findings;
import io.kurve.mds.scrub.Pass;
import io.kurve.mds.scrub.ScrubSettingsRecord;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DrainRecord;
import io.kurve.mds.topology.DurableRecord;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.volume.AttachmentEntry;
import io.kurve.mds.volume.AttachmentsRecord;
import io.kurve.mds.volume.Binned;
import io.kurve.mds.volume.ClaimRecord;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.FormerCopysetsRecord;
import io.kurve.mds.volume.PolicyRecord;
import io.kurve.mds.volume.ProvisionRecord;
import io.kurve.mds.volume.RetentionClockRecord;
import io.kurve.mds.volume.RollbacksRecord;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotAuditRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeKeyRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

public class RecordCodecTest {
  private static final Instant WHEN = Instant.parse("2026-11-01T10:20:30.456Z");
  private static final StoreId STORE = StoreId.parse("11111111-2222-3333-4444-555555555555");
  private static final CopysetKey COPYSET =
      new CopysetKey(new CopysetId(4), new CopysetGeneration(1));

  /** Kind, type and version of each, as docs/internals/on-disk-format.md has them. */
  private static final Pattern DOCUMENTED =
      Pattern.compile("\\| (\\d+) \\| `(\\w+Record)` \\| (\\d+) \\|");

  @Test
  void allKindsAreDocumented() throws IOException {
    Set<String> written = new TreeSet<>();
    Set<Class<?>> types = new HashSet<>();
    records()
        .map(arguments -> (StoredRecord) arguments.get()[1])
        .forEach(record -> {
          byte[] bytes = RecordCodec.encode(record).toArray();
          types.add(record.getClass());
          written.add(
              bytes[1] + " " + record.getClass().getSimpleName() + " " + record.kind().version());
        });
    assertThat(types)
        .containsExactlyInAnyOrderElementsOf(
            Tables.codec().kinds().stream().map(RecordKind::type).toList());
    String page = Files.readString(Path.of("../../../docs/internals/on-disk-format.md"));
    assertThat(
            DOCUMENTED
                .matcher(page)
                .results()
                .map(row -> row.group(1) + " " + row.group(2) + " " + row.group(3)))
        .containsExactlyInAnyOrderElementsOf(written);
  }

  public static Stream<Arguments> records() {
    return Stream.of(
            fixedLayouts(),
            fileSystems(),
            snapshots(),
            scrubs(),
            Stream.of(
                Arguments.of("format-v1.hex", new FormatRecord(2)),
                Arguments.of(
                    "claim-v1.hex",
                    new ClaimRecord(
                        new SavedClaim(
                            SavedClaim.Kind.SNAPSHOT, "shop", "data", "stamp", true, "{}"))),
                Arguments.of(
                    "rebuild-limits-v1.hex",
                    new RebuildLimitsRecord(new RebuildLimits(100L << 20, 8))),
                Arguments.of(
                    "volume-key-v1.hex",
                    new VolumeKeyRecord(
                        new VolumeId(20),
                        new WrappedKey(
                            new MasterKeyName("default"),
                            2,
                            new UUID(3, 4),
                            Bytes.ofText("sealed")),
                        true)),
                Arguments.of(
                    "former-copysets-v1.hex",
                    new FormerCopysetsRecord(
                        new VolumeId(20), List.of(new CopysetId(5), new CopysetId(4))))))
        .flatMap(records -> records);
  }

  private static Stream<Arguments> scrubs() {
    ChunkAddress chunk = new ChunkAddress(new VolumeId(20), 3, new ChunkId(700));
    Pass.Remaining rest = new Pass.Remaining(COPYSET.id(), new ScrubSteps.Position(701, 5));
    return Stream.of(
        Arguments.of("scrub-settings-v1.hex", new ScrubSettingsRecord(ScrubPolicy.STANDARD, 2)),
        Arguments.of(
            "scrub-v1.hex",
            new DiskScrubRecord(
                new ChunkserverId(1),
                new Pass(WHEN, 2, true, List.of(rest), 30, 1L << 33, 4),
                Optional.of(WHEN.minusSeconds(9)),
                6,
                Optional.of(WHEN.plusSeconds(9)),
                new Findings(
                    Stream.of(Findings.Kind.values())
                        .map(kind -> new Findings.Finding(COPYSET.id(), chunk, kind, 7))
                        .toList(),
                    8))));
  }

  private static Stream<Arguments> snapshots() {
    VolumeId volume = new VolumeId(20);
    SnapshotRecord ready =
        new SnapshotRecord(
            new SnapshotId(31),
            volume,
            3,
            new SnapshotRecord.Request(
                "request-1", "nightly", Optional.of(new SnapshotId(30)), WHEN),
            new SnapshotRecord.Content(
                4L << 30, 4096, true, Optional.of(new Volume.Formatted("xfs", "0-1")), true),
            SnapshotRecord.State.READY,
            Optional.of("copyset-7 missed it"));
    SnapshotRecord taking =
        new SnapshotRecord(
            new SnapshotId(32),
            volume,
            4,
            new SnapshotRecord.Request("", "", Optional.empty(), WHEN),
            new SnapshotRecord.Content(4L << 30, 512, false, Optional.empty(), false),
            SnapshotRecord.State.TAKING,
            Optional.empty());
    CloneRecord clone =
        new CloneRecord(new VolumeId(40), ready.asOrigin(), CloneRecord.Phase.MAPPING);
    return Stream.of(
        Arguments.of("snapshot-taking-v1.hex", taking),
        Arguments.of("snapshot-ready-v1.hex", ready),
        Arguments.of("snapshot-synced-v1.hex", ready.withSync(VolumeSync.Result.SYNCED)),
        Arguments.of("snapshot-hidden-v1.hex", taking.in(SnapshotRecord.State.HIDDEN)),
        Arguments.of("snapshot-dropping-v1.hex", taking.in(SnapshotRecord.State.DROPPING)),
        Arguments.of("clone-mapping-v1.hex", clone),
        Arguments.of("clone-ready-v1.hex", clone.in(CloneRecord.Phase.READY)),
        Arguments.of(
            "clone-unchanged-v1.hex", clone.in(CloneRecord.Phase.READY).withUnchanged(true)),
        Arguments.of("clone-flattening-v1.hex", clone.in(CloneRecord.Phase.FLATTENING)),
        Arguments.of(
            "rollbacks-v1.hex",
            new RollbacksRecord(List.of(volume, clone.volume()), List.of("request-2"))),
        Arguments.of("snapshot-audit-v1.hex", new SnapshotAuditRecord(COPYSET.id())));
  }

  private static Stream<Arguments> fileSystems() {
    return Stream.of(
        fileSystem("creating", true, new Phase.Creating()),
        fileSystem("ready", false, new Phase.Ready()),
        fileSystem("early-replies", false, new Phase.Ready(), 3, Descent.NONE),
        fileSystem("deleted", false, new Phase.Deleted(new Binned(WHEN, 7, Duration.ofHours(1)))),
        fileSystem(
            "retained",
            true,
            new Phase.Retained(true),
            2,
            new Descent(
                true,
                Optional.of(new Descent.Parent(30, 35, "home@s")),
                List.of(new Ancestry.Ancestor(new ClusterId(STORE.value()), STORE.value(), 35)),
                true,
                List.of(new Descent.Replaced(30, "first")))),
        Arguments.of(
            "filesystem-snapshot-v1.hex",
            new FileSystemSnapshotRecord(
                new SnapshotId(50),
                40,
                new FileSystemSnapshotRecord.Request(
                    "request", "s", FileSystemSnapshotRecord.Purpose.RECOVERY_POINT),
                FileSystemSnapshotRecord.State.READY,
                FileSystemSnapshotRecord.Pin.CLOSED,
                new FileSystemSnapshotRecord.Content(
                    1 << 30,
                    WHEN,
                    Optional.of(new SnapshotId(51)),
                    List.of(new SnapshotId(52), new SnapshotId(53))))),
        fileSystem("emptying", true, new Phase.Emptying()),
        fileSystem("destroying", true, new Phase.Destroying(Optional.of("403"))));
  }

  private static Arguments fileSystem(String name, boolean onS3, Phase phase) {
    return fileSystem(name, onS3, phase, 1, Descent.NONE);
  }

  private static Arguments fileSystem(
      String name, boolean onS3, Phase phase, int format, Descent descent) {
    FileSystemRecord.Origin origin =
        new FileSystemRecord.Origin(
            STORE.value(),
            "request",
            WHEN,
            Optional.of(Bucket.parse("https://s3.example/b/p?region=r")).filter(_ -> onS3),
            onS3 ? SharedFileSystem.CacheMode.BACK : SharedFileSystem.CacheMode.THROUGH,
            format == SharedFileSystem.FORMAT_WITH_LEASES,
            Optional.of(Duration.ZERO).filter(_ -> onS3),
            new VolumeId(41),
            Optional.of(new VolumeId(42)).filter(_ -> !onS3));
    return Arguments.of(
        "filesystem-" + name + "-v1.hex",
        new FileSystemRecord(40, origin, "home", 1 << 30, phase, format, descent));
  }

  private static Stream<Arguments> fixedLayouts() {
    ReplicaId replica = new ReplicaId(new ChunkserverId(1), STORE);
    ReplicaId learner = new ReplicaId(new ChunkserverId(2), STORE);
    return Stream.of(
        Arguments.of(
            "cluster-v1.hex",
            new ClusterRecord(
                ClusterId.parse("aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee"), 3, 5, 16, WHEN)),
        Arguments.of(
            "policy-v1.hex", new PolicyRecord(new VolumePolicy(150, Duration.ofHours(24)))),
        Arguments.of(
            "revisions-v1.hex",
            new RevisionsRecord(5_000, List.of(new Gap(7, 90), new Gap(95, 5_000)))),
        Arguments.of("recovery-v1.hex", new RecoveryRecord(77, WHEN, true, List.of("a", "ü"))),
        Arguments.of("ids-general-v1.hex", new IdCounterRecord(IdKind.GENERAL, 4096)),
        Arguments.of("ids-attachment-v1.hex", new IdCounterRecord(IdKind.ATTACHMENT, 4097)),
        Arguments.of("chunkserver-v2.hex", chunkserver(replica, DiskLabels.DEFAULT)),
        Arguments.of(
            "chunkserver-v3.hex",
            chunkserver(replica, new DiskLabels("ssd", Optional.of("rack-1")))),
        Arguments.of(
            "volume-v4.hex",
            VolumeRecord.create(
                    new VolumeId(20),
                    "request-1",
                    new VolumeAdmin.NewVolume("demo", 4L << 30, 512, false, "ssd"),
                    WHEN)
                .withLimits(new RateLimits(500, 1 << 20))),
        Arguments.of(
            "volume-v3.hex",
            VolumeRecord.create(
                new VolumeId(20),
                "request-1",
                new VolumeAdmin.NewVolume("demo", 4L << 30, 512, false, "ssd"),
                WHEN)),
        Arguments.of(
            "pool-with-reserve-v1.hex",
            new PoolRecord("ssd", 2, FailureDomain.ZONE).withSnapshotReserve(20)),
        Arguments.of("pool-v1.hex", new PoolRecord("ssd", 2, FailureDomain.ZONE)),
        Arguments.of(
            "durable-v2.hex",
            new DurableRecord(
                new ChunkserverId(1),
                new StoreGeneration(7),
                new TreeMap<>(Map.of(COPYSET, 123_456_789_012L)),
                4_321)),
        Arguments.of(
            "copyset-v2.hex",
            new CopysetRecord(
                COPYSET,
                new Membership(List.of(replica), List.of(learner)),
                learner.chunkserver(),
                3)),
        Arguments.of(
            "move-v1.hex",
            new MoveRecord(COPYSET.id(), replica, learner, MoveStep.LEARN, "disk-1 is gone", WHEN)),
        Arguments.of(
            "provision-v1.hex",
            new ProvisionRecord(
                new VolumeId(20),
                Optional.of(Duration.ofHours(2)),
                true,
                5,
                List.of(new Publication(4, "node-ä", new Access(true, false))))),
        Arguments.of("retired-v1.hex", new RetiredRecord(COPYSET, replica)),
        Arguments.of(
            "stop-permit-v1.hex",
            new StopPermitRecord(
                "server-ä",
                Duration.ofMinutes(10),
                WHEN,
                new TreeMap<>(Map.of(replica.chunkserver(), new StoreGeneration(7))))),
        Arguments.of("drain-v2.hex", new DrainRecord(replica.chunkserver(), WHEN, true)),
        Arguments.of(
            "volume-v2.hex",
            volume(
                Volume.State.DELETED, Optional.of(new Binned(WHEN, 90_000, Duration.ofHours(24))))),
        Arguments.of(
            "retention-clock-v1.hex",
            new RetentionClockRecord(90_000, Optional.of("it went forth"))),
        Arguments.of(
            "attachments-v1.hex",
            new AttachmentsRecord(
                new VolumeId(20),
                List.of(
                    new AttachmentEntry(
                        new AttachmentId(2), "h1", "r1", AccessMode.EXCLUSIVE, WHEN, true),
                    new AttachmentEntry(
                        new AttachmentId(3), "h2", "r2", AccessMode.SHARED, WHEN, false)))),
        Arguments.of(
            "segment-v1.hex",
            new SegmentRecord(
                new SegmentMap(
                    new VolumeId(20),
                    2,
                    new ChunkId(21),
                    List.of(new CopysetId(4), new CopysetId(5))))));
  }

  @ParameterizedTest
  @MethodSource("records")
  void everyRecordIsReadAndWrittenAsItsGoldenFile(String golden, StoredRecord record) {
    GoldenFile file = new GoldenFile(RecordCodecTest.class, golden);
    file.assertWrites(RecordCodec.encode(record).toArray());
    assertThat(Tables.codec().decode(record.key(), Bytes.copyOf(file.read()))).isEqualTo(record);
  }

  @Test
  void aRecordOfVersionOneOfWhatIsDurableSaysNothingOfTheRevision() {
    byte[] old = new GoldenFile(RecordCodecTest.class, "durable-v1.hex").read();
    DurableRecord read =
        (DurableRecord) Tables.codec().decode("kurve/durable/0000000000000001", Bytes.copyOf(old));
    assertThat(read.seenRevision()).isZero();
    assertThat(read.durableIndexes()).containsEntry(COPYSET, 123_456_789_012L);
  }

  private static ChunkserverRecord chunkserver(ReplicaId replica, DiskLabels labels) {
    return new ChunkserverRecord(
        replica,
        new StoreStart(new StoreGeneration(7), 0x1122334455667788L),
        new Addresses(
            new HostAndPort("10.0.0.1", 7500),
            new HostAndPort("10.0.0.1", 7501),
            new HostAndPort("10.0.0.1", 7502)),
        "server-ä",
        "disk-1",
        500,
        WHEN,
        Optional.of("it is old"),
        labels);
  }

  private static VolumeRecord volume(Volume.State state, Optional<Binned> binned) {
    return new VolumeRecord(
        new VolumeId(20),
        "demo",
        4L << 30,
        512,
        false,
        1,
        state,
        WHEN,
        Optional.of(new Volume.Formatted("ext4", "0-1")),
        "request-1",
        binned,
        Pool.DEFAULT,
        RateLimits.NONE);
  }

  @Test
  void aVolumeOfVersionOneHasNeverBeenInTheRecycleBin() {
    byte[] old = new GoldenFile(RecordCodecTest.class, "volume-v1.hex").read();
    VolumeRecord same = volume(Volume.State.DELETING, Optional.empty());
    assertThat(Tables.codec().decode(same.key(), Bytes.copyOf(old))).isEqualTo(same);
  }

  @Test
  void aRecordOfVersionOneOfAChunkserverNamesNoStart() {
    byte[] old = new GoldenFile(RecordCodecTest.class, "chunkserver-v1.hex").read();
    ChunkserverRecord read =
        (ChunkserverRecord)
            Tables.codec().decode("kurve/chunkserver/0000000000000001", Bytes.copyOf(old));
    assertThat(read.start()).isEqualTo(new StoreStart(new StoreGeneration(7), StoreStart.UNTOLD));
    assertThat(read.suspended()).contains("it is old");
  }

  @Test
  void aDiskThatIsDrainedByVersionOneComesBack() {
    DrainRecord drain =
        (DrainRecord) Tables.codec().decode("kurve/drain/0000000000000001", golden("drain-v1.hex"));
    assertThat(drain).isEqualTo(new DrainRecord(new ChunkserverId(1), WHEN, false));
  }

  @Test
  void aCopysetOfVersionOneHasItsFounders() {
    CopysetRecord copyset =
        (CopysetRecord) Tables.codec().decode(copysetKey(), golden("copyset-v1.hex"));
    assertThat(copyset.epoch()).isZero();
    assertThat(copyset.membership().learners()).hasSize(1);
  }

  private static String copysetKey() {
    return "kurve/copyset/%016x".formatted(COPYSET.id().value());
  }

  private static Bytes golden(String name) {
    return Bytes.copyOf(new GoldenFile(RecordCodecTest.class, name).read());
  }

  @ParameterizedTest
  @MethodSource("records")
  void aFlippedBitOrAMissingByteIsDamage(String golden, StoredRecord record) {
    byte[] good = RecordCodec.encode(record).toArray();
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      assertBad(record.key(), bad);
    }
    for (int length = 0; length < good.length; length++) {
      assertBad(record.key(), java.util.Arrays.copyOf(good, length));
    }
    assertBad("kurve/other", good);
  }

  @ParameterizedTest
  @MethodSource("records")
  void aNewerVersionIsRefusedWithTheCure(String golden, StoredRecord record) {
    byte[] newer = RecordCodec.encode(record).toArray();
    newer[2] = (byte) (record.kind().version() + 1);
    seal(newer);
    assertThatThrownBy(() -> Tables.codec().decode(record.key(), Bytes.copyOf(newer)))
        .hasMessageContaining("version " + newer[2])
        .hasMessageContaining(record.key())
        .extracting(failure -> ((KurveException) failure).cure())
        .asString()
        .contains("newer version");
  }

  @Test
  void aKindOrStateThatNobodyKnowsIsDamage() {
    IdCounterRecord record = new IdCounterRecord(IdKind.GENERAL, 1);
    for (int at : new int[] {1, 3}) {
      byte[] bad = RecordCodec.encode(record).toArray();
      bad[at] = 99;
      seal(bad);
      assertBad(record.key(), bad);
    }
  }

  private static void seal(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, content.length - 4);
    java.nio.ByteBuffer.wrap(content).putInt(content.length - 4, (int) crc.getValue());
  }

  private static void assertBad(String key, byte[] content) {
    assertThatThrownBy(() -> Tables.codec().decode(key, Bytes.copyOf(content)))
        .isInstanceOf(KurveException.class)
        .extracting(failure -> ((KurveException) failure).code())
        .isEqualTo(ErrorCode.BAD_STORE);
  }
}
