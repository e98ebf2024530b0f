package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command.BlockChange;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.DataReply;
import java.util.Optional;
import java.util.function.Consumer;

/** A change of blocks on its way through the leader. One object for each arrival. */
final class PendingChange {
  /** What the block must hold. Released clients send no digest. */
  record Expected(int checksum, Optional<Digest128> digest) {}

  /**
   * As it arrived.
   *
   * @param answer told exactly once
   */
  record Asked(
      BlockChange change,
      Optional<Expected> expected,
      Arrival arrival,
      Consumer<DataReply> answer) {}

  private final Asked asked;
  private final SpaceGate.Reserved reserved;
  private volatile long proposedNanos;

  PendingChange(Asked asked, SpaceGate.Reserved reserved) {
    this.asked = asked;
    this.reserved = reserved;
    this.proposedNanos = asked.arrival().atNanos();
  }

  BlockChange change() {
    return asked.change();
  }

  SpaceGate.Reserved reserved() {
    return reserved;
  }

  boolean comparesFirst() {
    return asked.expected().isPresent();
  }

  boolean expects(int checksum) {
    return asked.expected().isPresent() && asked.expected().get().checksum() == checksum;
  }

  Optional<Digest128> expectedDigest() {
    return asked.expected().flatMap(Expected::digest);
  }

  /** A range of blocks in one chunk. */
  record BlockRange(int firstBlock, int blockCount) {
    boolean overlaps(BlockRange other) {
      return firstBlock < other.firstBlock + other.blockCount
          && other.firstBlock < firstBlock + blockCount;
    }
  }

  BlockRange blocks() {
    return new BlockRange(change().firstBlock(), change().blockCount());
  }

  /** Both are of one chunk. */
  boolean overlaps(PendingChange other) {
    return blocks().overlaps(other.blocks());
  }

  void proposed(long nowNanos) {
    proposedNanos = nowNanos;
  }

  long arrivedNanos() {
    return asked.arrival().atNanos();
  }

  Arrival arrival() {
    return asked.arrival();
  }

  long proposedNanos() {
    return proposedNanos;
  }

  void answer(DataReply reply) {
    asked.answer().accept(reply);
  }
}
