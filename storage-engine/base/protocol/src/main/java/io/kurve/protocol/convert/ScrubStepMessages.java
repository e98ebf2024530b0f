package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import io.kurve.protocol.v1.DigestsReply;
import io.kurve.protocol.v1.PrepareComparisonReply;
import io.kurve.protocol.v1.VerifyReply;
import io.kurve.protocol.v1.VerifyRequest;
import java.util.OptionalLong;

/** The steps of the scrub between the MDS and chunkservers. */
public final class ScrubStepMessages {
  private ScrubStepMessages() {}

  public static VerifyRequest.Builder verify(Verify step) {
    return VerifyRequest.newBuilder()
        .setFirstChunk(step.from().chunk())
        .setFirstBlock(step.from().block())
        .setEndChunk(step.endChunk())
        .setBytes(step.bytes());
  }

  public static Verify verify(VerifyRequest request) {
    return new Verify(
        checked(() -> new Position(request.getFirstChunk(), request.getFirstBlock())),
        request.getEndChunk(),
        request.getBytes());
  }

  public static VerifyReply verified(Verified verified) {
    VerifyReply.Builder reply =
        VerifyReply.newBuilder()
            .setNextChunk(verified.next().chunk())
            .setNextBlock(verified.next().block())
            .setSlots(verified.slots())
            .setReadBytes(verified.readBytes())
            .setRepairedBlocks(verified.repairedBlocks());
    for (Damage damage : verified.damage()) {
      reply
          .addDamageBuilder()
          .setChunk(ChunkserverMessages.chunk(damage.chunk()))
          .setLostBlocks(damage.lostBlocks())
          .setWaitingBlocks(damage.waitingBlocks());
    }
    return reply.build();
  }

  public static Verified verified(VerifyReply reply) {
    return checked(() ->
        new Verified(
            new Position(reply.getNextChunk(), reply.getNextBlock()),
            reply.getSlots(),
            reply.getReadBytes(),
            reply.getRepairedBlocks(),
            reply.getDamageList().stream().map(ScrubStepMessages::damage).toList()));
  }

  private static Damage damage(VerifyReply.Damage in) {
    return new Damage(
        ChunkserverMessages.chunk(in.getChunk()), in.getLostBlocks(), in.getWaitingBlocks());
  }

  public static PrepareComparisonReply prepared(Prepared prepared) {
    return PrepareComparisonReply.newBuilder()
        .setTicket(prepared.ticket())
        .setEmpty(prepared.empty())
        .build();
  }

  public static Prepared prepared(PrepareComparisonReply reply) {
    return new Prepared(reply.getTicket(), reply.getEmpty());
  }

  public static DigestsReply digests(Digests digests) {
    DigestsReply.Builder reply =
        DigestsReply.newBuilder().setLogIndex(digests.logIndex()).setEndChunk(digests.endChunk());
    for (ChunkDigest chunk : digests.chunks()) {
      DigestsReply.OfChunk.Builder out =
          reply.addChunksBuilder().setChunk(ChunkserverMessages.chunk(chunk.chunk()));
      chunk.digest().ifPresent(out::setDigest);
    }
    return reply.build();
  }

  public static Digests digests(DigestsReply reply) {
    return checked(() ->
        new Digests(
            reply.getLogIndex(),
            reply.getEndChunk(),
            reply.getChunksList().stream().map(ScrubStepMessages::digest).toList()));
  }

  private static ChunkDigest digest(DigestsReply.OfChunk in) {
    return new ChunkDigest(
        ChunkserverMessages.chunk(in.getChunk()),
        in.hasDigest() ? OptionalLong.of(in.getDigest()) : OptionalLong.empty());
  }
}
