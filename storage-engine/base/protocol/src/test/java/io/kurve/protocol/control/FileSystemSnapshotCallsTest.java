package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Metaserver;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.Snapshot;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.handshake.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The calls about snapshots of file systems arrive as they were made. */
class FileSystemSnapshotCallsTest extends ControlFixture {
  private static final Instant WHEN = Instant.ofEpochSecond(1000);
  private static final SnapshotId ID = new SnapshotId(45);
  private static final AssignmentId ASSIGNMENT = new AssignmentId(40, 3);
  private static final List<Ancestor> ANCESTORS =
      List.of(new Ancestor(new ClusterId(new UUID(5, 6)), new UUID(7, 8), 35));
  private static final Report REPORT =
      Report.failed(new KurveException(ErrorCode.BAD_STORE, "no superblock", ""))
          .withFormat(2, new SharedFileSystem.Pins(Set.of(45L, 46L), 4096));
  private static final SharedFileSystem CLONE =
      new SharedFileSystem(
          40,
          new UUID(1, 2),
          "home",
          1 << 30,
          Optional.empty(),
          CacheMode.BACK,
          new BackingVolume(new VolumeId(41), "fs/40/metadata", 64 << 20),
          Optional.empty(),
          State.RETAINED,
          WHEN,
          Optional.empty(),
          Optional.empty(),
          Optional.of(REPORT),
          "fast",
          2,
          new Ancestry(true, Optional.of("home@s"), ANCESTORS, true, List.of(30L)));
  private static final Optional<Snapshot.Group> GROUP =
      Optional.of(new Snapshot.Group(new SnapshotId(47), "s"));
  private static final Snapshot BLOCKS =
      new Snapshot(
          new SnapshotId(47),
          new VolumeId(41),
          "fs/40/metadata",
          "s",
          64 << 20,
          4096,
          Optional.empty(),
          WHEN,
          GROUP);
  private static final FileSystemSnapshot SNAPSHOT =
      new FileSystemSnapshot(
          ID,
          40,
          "home",
          "s",
          Kind.RECOVERY_POINT,
          1 << 30,
          WHEN,
          GROUP,
          Optional.of(BLOCKS),
          Optional.empty(),
          CLONE);

  @Test
  void everyCallAndItsAnswerCrossTheWireUnchanged() throws Exception {
    FileSystems files = client(identity(Role.CLIENT), mds()).fileSystems();
    NewSnapshots group =
        new NewSnapshots("s", List.of(40L), List.of(new VolumeId(9)), true, Kind.USER);
    NewClone ofSnapshot =
        new NewClone(
            "c",
            new Source.OfSnapshot(ID),
            Optional.of(7L),
            Optional.of(CacheMode.BACK),
            Optional.of(Duration.ZERO));
    NewClone ofNow =
        new NewClone(
            "c", new Source.OfFileSystem(40), Optional.empty(), Optional.empty(), Optional.empty());
    Adoption adoption =
        new Adoption(
            new NewFileSystem("a", 7, Optional.empty(), CacheMode.THROUGH, Optional.empty()),
            new UUID(3, 4),
            new VolumeId(8),
            Optional.of(new VolumeId(9)),
            ANCESTORS);

    assertCall(
        new Taken(List.of(SNAPSHOT), List.of(BLOCKS)),
        () -> files.createFileSystemSnapshots("r", group),
        "createFileSystemSnapshots",
        "r",
        group);
    assertCall(
        List.of(SNAPSHOT),
        () -> files.listFileSystemSnapshots(Optional.empty()),
        "listFileSystemSnapshots",
        Optional.empty());
    assertCall(
        List.of(),
        () -> files.listFileSystemSnapshots(Optional.of(40L)),
        "listFileSystemSnapshots",
        Optional.of(40L));
    assertCall(SNAPSHOT, () -> files.fileSystemSnapshotById(ID), "fileSystemSnapshotById", ID);
    assertCall(
        SNAPSHOT,
        () -> files.fileSystemSnapshotByName("home", "s"),
        "fileSystemSnapshotByName",
        "home",
        "s");
    assertCall(
        CLONE, () -> files.cloneFileSystem("r", ofSnapshot), "cloneFileSystem", "r", ofSnapshot);
    assertCall(CLONE, () -> files.cloneFileSystem("r", ofNow), "cloneFileSystem", "r", ofNow);
    assertCall(CLONE, () -> files.adoptFileSystem("r", adoption), "adoptFileSystem", "r", adoption);
    assertCall(CLONE, () -> files.rollbackFileSystem("r", ID), "rollbackFileSystem", "r", ID);
    assertCall(CLONE, () -> files.currentFileSystem(30), "currentFileSystem", 30L);
    assertCall(CLONE, () -> files.upgradeFileSystem(40, 3), "upgradeFileSystem", 40L, 3);
    assertCall(null, () -> files.deleteFileSystemSnapshot(ID), "deleteFileSystemSnapshot", ID);
    assertCall(null, () -> files.dropBlockSnapshots(ID), "dropBlockSnapshots", ID);
    assertCall(null, () -> files.flattenFileSystem(40), "flattenFileSystem", 40L);
    assertCall(null, () -> files.releasePin(40, 45), "releasePin", 40L, 45L);
  }

  @ParameterizedTest
  @EnumSource
  void pinOrdersAndFormatsCrossTheWireUnchanged(PinOrder.Step step) throws Exception {
    MetaserverRegistry registry = client(identity(Role.CLIENT), mds()).metaservers();
    PinOrder order = new PinOrder(45, step);
    Heartbeat heartbeat =
        new Heartbeat(
            new Metaserver("m-1", new HostAndPort("m", 7600)),
            Map.of(ASSIGNMENT, REPORT),
            false,
            2,
            Optional.of("node-1"));

    assertCall(
        List.of(new Assignment(3, CLONE, List.of(order), 7)),
        () -> registry.metaserverHeartbeat(heartbeat),
        "metaserverHeartbeat",
        heartbeat);
    assertCall(
        null, () -> registry.pinOrderDone(ASSIGNMENT, order), "pinOrderDone", ASSIGNMENT, order);
    assertCall(null, () -> registry.flattened(ASSIGNMENT), "flattened", ASSIGNMENT);
  }

  @Test
  void aMetadataReserveCrossesTheWireUnchanged() {
    HeartbeatReply reply =
        new HeartbeatReply(
            Samples.AUTHORITY,
            Map.of(),
            List.of(),
            Map.of(),
            true,
            3,
            Map.of(Samples.COPYSET, 0),
            0,
            Map.of(Samples.COPYSET, new MetadataReserve(Set.of(new VolumeId(41)), 5)));

    assertThat(ChunkserverMessages.answer(ChunkserverMessages.answer(reply))).isEqualTo(reply);
  }

  private void assertCall(
      @Nullable Object answer, Supplier<CompletionStage<?>> call, Object... received)
      throws Exception {
    fake.fileSystems.answer = answer;
    Object result = get(call.get());
    assertThat(result).isEqualTo(answer);
    assertThat(fake.fileSystems.calls).last().isEqualTo(List.of(received));
  }
}
