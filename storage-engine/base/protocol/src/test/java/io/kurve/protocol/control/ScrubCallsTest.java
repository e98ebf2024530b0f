package io.kurve.protocol.control;

import static io.kurve.protocol.control.Samples.AUTHORITY;
import static io.kurve.protocol.control.Samples.COPYSET;
import static io.kurve.protocol.control.Samples.MOMENT;
import static io.kurve.protocol.control.Samples.REPLICA;
import static io.kurve.protocol.control.Samples.VOLUME_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.convert.ScrubMessages;
import io.kurve.protocol.convert.ScrubStepMessages;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.ChangeScrubPolicyRequest;
import io.kurve.protocol.v1.VerifyRequest;
import io.kurve.testkit.golden.GoldenFile;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The calls of the scrub and of rule 53 arrive as they were made, and keep their encoding. */
class ScrubCallsTest extends ControlFixture {
  private static final ChunkAddress CHUNK = new ChunkAddress(VOLUME_ID, 65, new ChunkId(700));
  private static final ScrubPolicy.Change NO_SCHEDULE =
      new ScrubPolicy.Change(Optional.of(Duration.ZERO), Optional.empty());
  private static final ScrubStatus.Counts COUNTS = new ScrubStatus.Counts(1L << 40, 2, 3, 4, 5, 6);
  private static final ScrubStatus STATUS =
      new ScrubStatus(
          ScrubPolicy.STANDARD,
          true,
          List.of(
              new ScrubStatus.OfDisk(
                  REPLICA.chunkserver(),
                  "a",
                  "b",
                  Optional.of(new ScrubStatus.Pass(0, Optional.of("down"))),
                  Optional.empty(),
                  Optional.empty(),
                  COUNTS),
              new ScrubStatus.OfDisk(
                  REPLICA.chunkserver(),
                  "a",
                  "c",
                  Optional.empty(),
                  Optional.of(MOMENT),
                  Optional.of(MOMENT.plusSeconds(1)),
                  COUNTS)),
          List.of(new Reason("A", "b", "c", "d")),
          List.of(new Reason("E", "f", "g", "h")));
  private static final Verify VERIFY = new Verify(new Position(700, 5), ScrubSteps.END, 1 << 25);
  private static final Verified VERIFIED =
      new Verified(new Position(701, 6), 2, 1 << 24, 3, List.of(new Damage(CHUNK, 4, 5)));
  private static final Digests DIGESTS =
      new Digests(
          9,
          800,
          List.of(
              new ChunkDigest(CHUNK, OptionalLong.of(0)),
              new ChunkDigest(CHUNK, OptionalLong.empty())));
  private static final DamagedStore DAMAGED =
      new DamagedStore(
          Samples.STORE, Optional.of(REPLICA.chunkserver()), Samples.SEEN, "at offset 9");

  private final RecordedCalls server = fake.snapshots;

  @Test
  void callsToTheMdsCrossTheWireUnchanged() throws Exception {
    Scrubbing scrub = client(identity(Role.CLI), mds()).scrubbing();

    server.assertCall(ScrubPolicy.STANDARD, scrub::scrubPolicy, "scrubPolicy");
    server.assertCall(
        ScrubPolicy.STANDARD,
        () -> scrub.changeScrubPolicy(NO_SCHEDULE),
        "changeScrubPolicy",
        NO_SCHEDULE);
    server.assertCall(STATUS, scrub::startScrub, "startScrub");
    server.assertCall(STATUS, scrub::scrubStatus, "scrubStatus");
    assertThat(ChunkserverMessages.damagedStore(ChunkserverMessages.damagedStore(DAMAGED)))
        .isEqualTo(DAMAGED);
  }

  @Test
  void stepsCrossTheWireUnchanged() throws Exception {
    ChunkserverCommands commands = commandsTo(server);

    server.assertCall(
        VERIFIED,
        () -> commands.verify(REPLICA, COPYSET, VERIFY),
        "verify",
        REPLICA,
        COPYSET,
        VERIFY);
    server.assertCall(
        new Prepared(-5, true),
        () -> commands.prepareComparison(REPLICA, COPYSET, 7, 700),
        "prepareComparison",
        REPLICA,
        COPYSET,
        7L,
        700L);
    for (OptionalLong id : List.of(OptionalLong.of(0), OptionalLong.empty())) {
      server.assertCall(
          null,
          () -> commands.mark(REPLICA, AUTHORITY, COPYSET, id),
          "mark",
          REPLICA,
          AUTHORITY,
          COPYSET,
          id);
    }
    server.assertCall(
        DIGESTS,
        () -> commands.digests(REPLICA, COPYSET, 7, -5),
        "digests",
        REPLICA,
        COPYSET,
        7L,
        -5L);
  }

  @Test
  void valuesOutOfRangeAreRefused() {
    assertThatThrownBy(() ->
            ScrubMessages.change(
                ChangeScrubPolicyRequest.newBuilder().setBytesPerSecond(0).build()))
        .isInstanceOf(BadMessage.class);
    assertThatThrownBy(
            () -> ScrubStepMessages.verify(VerifyRequest.newBuilder().setFirstBlock(4096).build()))
        .isInstanceOf(BadMessage.class);
  }

  @TestFactory
  Stream<DynamicTest> messagesAreAsInVersion1() {
    return Map.<String, MessageLite>of(
            "scrub-change", ScrubMessages.change(NO_SCHEDULE),
            "scrub-status", ScrubMessages.status(STATUS),
            "scrub-verify", ScrubStepMessages.verify(VERIFY).build(),
            "scrub-verified", ScrubStepMessages.verified(VERIFIED),
            "scrub-prepared", ScrubStepMessages.prepared(new Prepared(-5, true)),
            "scrub-digests", ScrubStepMessages.digests(DIGESTS),
            "permit-erase", ChunkserverMessages.damagedStore(DAMAGED))
        .entrySet()
        .stream()
        .map(message ->
            DynamicTest.dynamicTest(
                message.getKey(),
                () ->
                    new GoldenFile(ScrubCallsTest.class, "control-" + message.getKey() + "-v1.hex")
                        .assertWrites(message.getValue().toByteArray())));
  }
}
