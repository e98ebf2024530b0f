package io.kurve.protocol.control;

import static io.kurve.protocol.control.Samples.AUTHORITY;
import static io.kurve.protocol.control.Samples.COPYSET;
import static io.kurve.protocol.control.Samples.MOMENT;
import static io.kurve.protocol.control.Samples.REPLICA;
import static io.kurve.protocol.control.Samples.VOLUME;
import static io.kurve.protocol.control.Samples.VOLUME_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.convert.LineageMessages;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.convert.RangeMessages;
import io.kurve.protocol.convert.SnapshotMessages;
import io.kurve.protocol.convert.UsageMessages;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.BlockRanges;
import io.kurve.protocol.v1.ChangedBlocksRequest;
import io.kurve.protocol.v1.CloneVolumeRequest;
import io.kurve.protocol.v1.FormatReply;
import io.kurve.protocol.v1.GrantRequest;
import io.kurve.protocol.v1.HeartbeatAnswer;
import io.kurve.protocol.v1.HeartbeatRequest;
import io.kurve.protocol.v1.RegisterRequest;
import io.kurve.protocol.v1.SnapshotStepReply;
import io.kurve.protocol.v1.SnapshotStepRequest;
import io.kurve.protocol.v1.UpgradeFormatRequest;
import io.kurve.testkit.golden.GoldenFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The calls that format 2 adds arrive as they were made, and their encoding stays as it is. */
class SnapshotCallsTest extends ControlFixture {
  private static final SnapshotId EARLIER = new SnapshotId(60);
  private static final SnapshotId LATER = new SnapshotId(61);
  private static final List<VolumeId> VOLUMES = List.of(VOLUME_ID, new VolumeId(9));
  private static final Snapshot ALONE =
      new Snapshot(
          EARLIER,
          VOLUME_ID,
          "demo",
          "a",
          1L << 30,
          512,
          Optional.empty(),
          MOMENT,
          Optional.empty());
  private static final Snapshot GROUPED =
      new Snapshot(
          LATER,
          VOLUME_ID,
          "demo",
          "b",
          1L << 40,
          4096,
          Optional.of(new Volume.Formatted("xfs", "uuid")),
          MOMENT,
          Optional.of(new Snapshot.Group(LATER, "b")));
  private static final List<Snapshot> SNAPSHOTS = List.of(ALONE, GROUPED);
  private static final NewClone PLAIN_CLONE =
      new NewClone(
          "c",
          new Source.OfVolume(VOLUME_ID),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  /** False and zero must not be mistaken for absent values. */
  private static final NewClone PROVISIONED_CLONE =
      new NewClone(
          "c",
          new Source.OfSnapshot(LATER),
          Optional.of(1L << 41),
          Optional.of(false),
          Optional.of(new NewClone.Provisioned(Optional.of(Duration.ZERO))));

  private static final Optional<CloneOrigin> FLATTENING =
      Optional.of(new CloneOrigin("demo@b", Optional.of(0)));
  private static final List<ByteRange> RANGES =
      List.of(
          new ByteRange(1L << 40, 8192),
          new ByteRange((1L << 40) + 8192, 4096),
          new ByteRange((1L << 40) + (16 << 20), 16 << 20));
  private static final SpaceUsage.Report USAGE =
      new SpaceUsage.Report(
          Map.of(VOLUME_ID, new SpaceUsage.OfVolume(1 << 18, 1 << 24)),
          Map.of(EARLIER, 0L, LATER, 1L << 18));
  private static final List<VolumeUsage> COPYSET_USAGE =
      List.of(new VolumeUsage(VOLUME_ID, 1 << 20, 1 << 24, Map.of(1L, 1L << 18, 4L, 1L << 19)));
  private static final Lineage.Origin ORIGIN = new Lineage.Origin(new VolumeId(9), 3);
  private static final Lineage.Origin SNAPSHOT = new Lineage.Origin(VOLUME_ID, 4);
  private static final Lineage LINEAGE =
      new Lineage(VOLUME_ID, 5, List.of(1L, 4L), Optional.of(ORIGIN));
  private static final Map<String, SnapshotStep> STEPS =
      Map.of(
          "cut",
          new SnapshotStep.Cut(4),
          "release",
          new SnapshotStep.Release(4),
          "drop",
          new SnapshotStep.Drop(1),
          "flatten",
          new SnapshotStep.Flatten(new ChunkAddress(VOLUME_ID, 65, new ChunkId(700))),
          "drop-origin",
          new SnapshotStep.DropOrigin());
  private static final Grant GRANT =
      new Grant(VOLUME_ID, 12, Set.of(), false, Optional.of(LINEAGE));
  private static final CopysetContents CONTENTS =
      new CopysetContents(
          List.of(),
          List.of(),
          Set.of(),
          false,
          List.of(new Lineage(ORIGIN.volume(), 4, List.of(3L), Optional.empty()), LINEAGE));
  private static final ChunkserverReport REPORT =
      new ChunkserverReport(
          REPLICA,
          Samples.START,
          Samples.SEEN,
          new Capacity(512, 17, 1L << 30, 12345, 2, 3, 400),
          Optional.empty(),
          List.of(),
          List.of());
  private static final ChunkserverReport WITH_LAYERS =
      new ChunkserverReport(
          REPLICA,
          Samples.START,
          Samples.SEEN,
          REPORT.capacity(),
          Optional.empty(),
          List.of(
              new ChunkserverReport.CopysetReport(
                  COPYSET,
                  true,
                  5,
                  100,
                  99,
                  Samples.MEMBERSHIP,
                  List.of(),
                  0,
                  false,
                  List.of(),
                  new LogPosition(5, 100),
                  3,
                  81)),
          List.of());
  private static final HeartbeatReply HEARTBEAT =
      new HeartbeatReply(
          AUTHORITY, Map.of(), List.of(), Map.of(), true, 2, Map.of(COPYSET, 40), 0, Map.of());

  private final RecordedCalls server = fake.snapshots;

  @Test
  void everyCallToTheMdsAndItsAnswerCrossTheWireUnchanged() throws Exception {
    MdsClient client = client(identity(Role.CLIENT), mds());
    Snapshots snapshots = client.snapshots();

    server.assertCall(
        SNAPSHOTS,
        () -> snapshots.createSnapshots("r", VOLUMES, "b", true),
        "createSnapshots",
        "r",
        VOLUMES,
        "b",
        true);
    for (Optional<VolumeId> volume : List.of(Optional.of(VOLUME_ID), Optional.<VolumeId>empty())) {
      server.assertCall(SNAPSHOTS, () -> snapshots.listSnapshots(volume), "listSnapshots", volume);
    }
    server.assertCall(ALONE, () -> snapshots.snapshotById(EARLIER), "snapshotById", EARLIER);
    server.assertCall(
        GROUPED, () -> snapshots.snapshotByName("demo", "b"), "snapshotByName", "demo", "b");
    server.assertCall(null, () -> snapshots.deleteSnapshot(LATER), "deleteSnapshot", LATER);
    for (NewClone clone : List.of(PLAIN_CLONE, PROVISIONED_CLONE)) {
      server.assertCall(VOLUME, () -> snapshots.cloneVolume("r", clone), "cloneVolume", "r", clone);
    }
    server.assertCall(VOLUME, () -> snapshots.rollback("r", LATER), "rollback", "r", LATER);
    server.assertCall(null, () -> snapshots.flatten(VOLUME_ID), "flatten", VOLUME_ID);
    for (Optional<CloneOrigin> origin :
        List.of(
            FLATTENING,
            Optional.of(new CloneOrigin("demo", Optional.empty())),
            Optional.<CloneOrigin>empty())) {
      server.assertCall(origin, () -> snapshots.originOf(VOLUME_ID), "originOf", VOLUME_ID);
    }
    server.assertCall(Map.of(VOLUME_ID, FLATTENING.orElseThrow()), snapshots::origins, "origins");
    for (Optional<SnapshotId> since : List.of(Optional.of(EARLIER), Optional.<SnapshotId>empty())) {
      server.assertCall(
          RANGES,
          () -> snapshots.changedBlocks(LATER, since, 1024),
          "changedBlocks",
          LATER,
          since,
          1024L);
    }
    server.assertCall(VOLUME, () -> snapshots.createReader("r", LATER), "createReader", "r", LATER);
    server.assertCall(new ClusterFormat(1, 2), client.formatUpgrade()::format, "format");
    server.assertCall(
        new ClusterFormat(2, 2), () -> client.formatUpgrade().upgradeFormat(2), "upgradeFormat", 2);
    server.assertCall(USAGE, client.spaceUsage()::usage, "usage");
  }

  @Test
  void everyCommandAndItsAnswerCrossTheWireUnchanged() throws Exception {
    ChunkserverCommands commands = commands();

    for (SnapshotStep step : STEPS.values()) {
      server.assertCall(
          step instanceof SnapshotStep.Cut,
          () -> commands.snapshotStep(REPLICA, AUTHORITY, COPYSET, LINEAGE, step),
          "snapshotStep",
          REPLICA,
          AUTHORITY,
          COPYSET,
          LINEAGE,
          step);
    }
    for (Optional<Lineage.Origin> since :
        List.of(Optional.of(ORIGIN), Optional.<Lineage.Origin>empty())) {
      server.assertCall(
          RANGES,
          () -> commands.changedBlocks(REPLICA, COPYSET, SNAPSHOT, since, 1024),
          "changedBlocks",
          REPLICA,
          COPYSET,
          SNAPSHOT,
          since,
          1024L);
    }
    server.assertCall(
        COPYSET_USAGE, () -> commands.usage(REPLICA, COPYSET), "usage", REPLICA, COPYSET);
    server.assertCall(
        null,
        () -> commands.grant(REPLICA, AUTHORITY, COPYSET, GRANT),
        "grant",
        REPLICA,
        AUTHORITY,
        COPYSET,
        GRANT);
    server.assertCall(
        CONTENTS, () -> commands.contents(REPLICA, COPYSET), "contents", REPLICA, COPYSET);
  }

  @Test
  void contentsCarryTheFormat() {
    CopysetContents sent = new CopysetContents(List.of(), List.of(), Set.of(), false, List.of(), 3);
    assertThat(ChunkserverMessages.contents(ChunkserverMessages.contents(sent))).isEqualTo(sent);
  }

  @Test
  void heartbeatsCarryTheFormatAndTheSlots() {
    assertThat(ChunkserverMessages.report(ChunkserverMessages.report(REPORT))).isEqualTo(REPORT);
    assertThat(ChunkserverMessages.report(ChunkserverMessages.report(WITH_LAYERS)))
        .isEqualTo(WITH_LAYERS);
    ChunkserverReport slow = REPORT.withHost("node-1").withWriteLatency(Duration.ofMillis(250));
    assertThat(ChunkserverMessages.report(ChunkserverMessages.report(slow))).isEqualTo(slow);
    assertThat(ChunkserverMessages.answer(ChunkserverMessages.answer(HEARTBEAT)))
        .isEqualTo(HEARTBEAT);
  }

  @Test
  void theMessagesOfOlderPeersMeanFormat1() throws Exception {
    assertThat(
            ChunkserverMessages.report(HeartbeatRequest.parseFrom(file("heartbeat").read()))
                .capacity()
                .format())
        .isEqualTo(1);
    assertThat(
            ChunkserverMessages.newcomer(RegisterRequest.parseFrom(file("register").read()))
                .capacity()
                .format())
        .isEqualTo(1);
    assertThat(
            ChunkserverMessages.answer(HeartbeatAnswer.parseFrom(file("heartbeat-answer").read()))
                .format())
        .isEqualTo(1);
    assertThat(ChunkserverMessages.grant(GrantRequest.parseFrom(file("grant").read())).lineage())
        .isEmpty();
  }

  @Test
  void aServerThatLacksACallSaysSoAndNamesTheRemedy() throws Exception {
    // Like an older MDS, a chunkserver completes the handshake and has none of these services.
    HostAndPort address = chunkserver();
    MdsClient client = client(identity(Role.CLIENT), address);

    KurveException failure = failure(client.snapshots().snapshotById(LATER));
    assertThat(failure.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(failure.text())
        .contains(address + " does not support this call", "Snapshots/SnapshotById");
    assertThat(failure.cure()).startsWith("upgrade the server");
    assertThat(failure(client.formatUpgrade().format()).code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(failure(client.spaceUsage().usage()).code()).isEqualTo(ErrorCode.UNSUPPORTED);
  }

  @Test
  void everyOtherBlockOfASegmentTakesTwoBytesARange() throws Exception {
    List<ByteRange> ranges =
        LongStream.range(0, 131_072)
            .mapToObj(i -> new ByteRange((255L << 40) + i * 8192, 4096))
            .toList();
    server.answer = ranges;

    assertThat(RangeMessages.ranges(ranges).getSerializedSize()).isLessThan(2 * 131_072 + 16);
    assertThat(get(commands().changedBlocks(REPLICA, COPYSET, SNAPSHOT, Optional.empty(), 0)))
        .isEqualTo(ranges);
  }

  @Test
  void rangesThatCannotBeEncodedExactlyAreRefused() {
    for (List<ByteRange> wrong :
        List.of(
            RANGES.reversed(), List.of(new ByteRange(512, 4096)), List.of(new ByteRange(0, 512)))) {
      assertThatThrownBy(() -> RangeMessages.ranges(wrong))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void malformedMessagesAreRefused() {
    for (List<Long> runs :
        List.of(List.of(1L), List.of(1L, 0L), List.of(8L, 1L, -4L, 1L), List.of(1L << 51, 1L))) {
      assertThatThrownBy(
              () -> RangeMessages.ranges(BlockRanges.newBuilder().addAllRuns(runs).build()))
          .as("%s", runs)
          .isInstanceOf(BadMessage.class);
    }
    assertThatThrownBy(() -> LineageMessages.step(SnapshotStepRequest.getDefaultInstance()))
        .isInstanceOf(BadMessage.class);
    assertThatThrownBy(() ->
            LineageMessages.lineage(
                LineageMessages.lineage(LINEAGE).toBuilder().setEpoch(4).build()))
        .isInstanceOf(BadMessage.class);
    assertThatThrownBy(() -> SnapshotMessages.newClone(CloneVolumeRequest.getDefaultInstance()))
        .isInstanceOf(BadMessage.class);
  }

  @TestFactory
  List<DynamicTest> messagesAreAsInVersion1() {
    List<DynamicTest> tests =
        new ArrayList<>(
            List.of(
                golden(
                    "create-snapshots",
                    request(mds -> mds.createSnapshots("r", VOLUMES, "b", true))),
                golden("list-snapshots", request(mds -> mds.listSnapshots(Optional.of(VOLUME_ID)))),
                golden("snapshot-ref", request(mds -> mds.snapshotById(LATER))),
                golden("snapshot-by-name", request(mds -> mds.snapshotByName("demo", "b"))),
                golden("from-snapshot", request(mds -> mds.rollback("r", LATER))),
                golden(
                    "snapshot-diff",
                    request(mds -> mds.changedBlocks(LATER, Optional.of(EARLIER), 1024))),
                golden("clone-of-volume", request(mds -> mds.cloneVolume("r", PLAIN_CLONE))),
                golden(
                    "clone-of-snapshot", request(mds -> mds.cloneVolume("r", PROVISIONED_CLONE))),
                golden("snapshot-list", SnapshotMessages.snapshots(SNAPSHOTS)),
                golden("clone-origin", SnapshotMessages.origin(FLATTENING)),
                golden("block-ranges", RangeMessages.ranges(RANGES)),
                golden("format", FormatReply.newBuilder().setVersion(1).setSupported(2).build()),
                golden("upgrade-format", UpgradeFormatRequest.newBuilder().setVersion(2).build()),
                golden("space-usage", UsageMessages.report(USAGE)),
                golden("copyset-usage", UsageMessages.copyset(COPYSET_USAGE)),
                golden("step-reply", SnapshotStepReply.newBuilder().setSucceeded(true).build()),
                golden(
                    "changed-blocks",
                    ChangedBlocksRequest.newBuilder()
                        .setTarget(PlaceMessages.replica(REPLICA))
                        .setCopyset(PlaceMessages.copyset(COPYSET))
                        .setSnapshot(LineageMessages.origin(SNAPSHOT))
                        .setSince(LineageMessages.origin(ORIGIN))
                        .setSegmentIndex(1024)
                        .build()),
                golden("grant-lineage", ChunkserverMessages.grant(GRANT).build()),
                golden("contents-lineages", ChunkserverMessages.contents(CONTENTS)),
                golden("heartbeat-format", ChunkserverMessages.report(REPORT)),
                golden("heartbeat-layers", ChunkserverMessages.report(WITH_LAYERS)),
                golden("heartbeat-answer-format", ChunkserverMessages.answer(HEARTBEAT))));
    STEPS.forEach((name, step) ->
        tests.add(
            golden(
                "step-" + name,
                LineageMessages.step(LINEAGE, step)
                    .setTarget(PlaceMessages.replica(REPLICA))
                    .setAuthority(ChunkserverMessages.authority(AUTHORITY))
                    .setCopyset(PlaceMessages.copyset(COPYSET))
                    .build())));
    return tests;
  }

  private HostAndPort chunkserver() {
    Identity store = Identity.ofStore(Samples.CLUSTER, key, Samples.STORE, new StoreGeneration(1));
    return opened(
            ControlServer.start(
                ANY_PORT,
                store,
                new ChunkserverServices(server.service(ChunkserverCommands.class))))
        .address();
  }

  private ChunkserverCommands commands() {
    HostAndPort address = chunkserver();
    return opened(
        new ChunkserverCommandsClient(
            _ -> Optional.of(address), identity(Role.MDS), Duration.ofSeconds(20)));
  }

  /** What the client stub sends. */
  private static MessageLite request(Function<Snapshots, CompletionStage<?>> call) {
    List<MessageLite> sent = new ArrayList<>();
    var _ =
        call.apply(
            new SnapshotMethods(
                new Caller() {
                  @Override
                  public <A, B> CompletableFuture<B> call(
                      MethodDescriptor<A, B> method, A request) {
                    sent.add((MessageLite) request);
                    return new CompletableFuture<>();
                  }
                }));
    return sent.getFirst();
  }

  private static DynamicTest golden(String name, MessageLite message) {
    return DynamicTest.dynamicTest(name, () -> file(name).assertWrites(message.toByteArray()));
  }

  private static GoldenFile file(String name) {
    return new GoldenFile(SnapshotCallsTest.class, "control-" + name + "-v1.hex");
  }
}
