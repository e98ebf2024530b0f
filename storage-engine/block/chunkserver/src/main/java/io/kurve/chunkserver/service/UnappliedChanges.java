package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.Command.BlockChange;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.layer.ExtentSlots;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.ReplicatedLog;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * The blocks that a replica's log changes behind the last entry applied. After a power cut they may
 * be torn: they had been changed before, and will be again.
 *
 * <p>Entries that will be refused (their writer is fenced, or they repeat others) count, too:
 * telling them apart would take applying all before them. They tore nothing, for the same state
 * refused them before the power cut, so what is bad under them has rotted. Whoever is installed
 * from here has such a block as damaged then, never as it was earlier: no read returns wrong data.
 * The third replica, which can't be waited for, still has the block, and a read gets it from there:
 * it is lost only with that one's disk.
 */
final class UnappliedChanges {
  private final ReplicatedLog<CommandReply> log;
  private final LongSupplier applied;

  /** Guards what follows; held while the log is read. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Map<ChunkId, BitSet> blocks = new HashMap<>();

  /** Only applying shows which extent a change goes to, so all extents of these volumes count. */
  private final Set<VolumeId> volumes = new HashSet<>();

  private LogPosition readAt = LogPosition.BEFORE_ALL;

  /**
   * @param applied the index of the last entry applied
   */
  UnappliedChanges(ReplicatedLog<CommandReply> log, LongSupplier applied) {
    this.log = log;
    this.applied = applied;
  }

  /**
   * Reads the log when something was applied, or another term began, since the last question: not
   * to be asked often. While somebody else reads it the answer is no.
   */
  boolean include(ChunkAddress chunk, int block) {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      long term = log.status().indexes().durable().term();
      LogPosition now = new LogPosition(term, applied.getAsLong());
      if (!now.equals(readAt)) {
        blocks.clear();
        volumes.clear();
        log.unapplied(this::add);
        readAt = now;
      }
      if (ExtentSlots.isOne(chunk)) {
        return volumes.contains(chunk.volume());
      }
      BitSet changed = blocks.get(chunk.chunk());
      return changed != null && changed.get(block);
    } finally {
      lock.unlock();
    }
  }

  private void add(ByteBuffer bytes) {
    Command command = CommandCodec.read(bytes).orElse(null);
    if (command instanceof BlockChange change) {
      add(change.address(), change.firstBlock(), change.blockCount());
    } else if (command instanceof Command.Copy copy) {
      add(copy.address(), copy.piece() * Pieces.BLOCKS, Pieces.BLOCKS);
    }
  }

  private void add(ChunkAddress address, int firstBlock, int count) {
    volumes.add(address.volume());
    blocks.computeIfAbsent(address.chunk(), _ -> new BitSet()).set(firstBlock, firstBlock + count);
  }
}
