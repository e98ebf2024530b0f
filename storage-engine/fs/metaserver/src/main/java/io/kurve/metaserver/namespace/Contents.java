package io.kurve.metaserver.namespace;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static io.kurve.fsprotocol.FileLimits.FILE_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FallocateModes;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.ReadMap;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import java.util.Optional;

/**
 * The operations on a file's extents. A long range is removed in several transactions, from its
 * end, so that each leaves a consistent file without extents beyond its size (F13, ADR 082).
 */
final class Contents {

  private final Records records;
  private final Quota quota;
  private final Blocks blocks;

  Contents(Records records, Quota quota) {
    this.records = records;
    this.quota = quota;
    this.blocks = new Blocks(records);
  }

  FileReply.Builder readMap(ReadMap read) {
    Inode inode = Inodes.require(records, read.getInode());
    requireRegular(inode, Errno.EINVAL);
    Refusals.when(Errno.EINVAL, read.getChunk() < 0);
    ChunkMap.Builder map = ChunkMap.newBuilder().setAttributes(inode.attributes());
    long start = Math.min(read.getChunk(), FILE_BYTES / CHUNK_BYTES) * CHUNK_BYTES;
    long end = Math.min(start + CHUNK_BYTES, inode.attributes().getSize());
    for (long offset = start; offset < end; offset += BLOCK_BYTES) {
      Block block = blocks.get(inode.id(), offset / BLOCK_BYTES);
      map.addAllExtents(block.extents()).addAllSlices(block.slices());
    }
    return FileReply.newBuilder().setMap(map);
  }

  /** False if another transaction must follow. The caller saves the inode. */
  boolean truncate(Inode inode, long size) {
    requireRegular(inode, Errno.EINVAL);
    Refusals.when(Errno.EINVAL, size < 0);
    Refusals.when(Errno.EFBIG, size > FILE_BYTES);
    if (size == inode.attributes().getSize()) {
      // A change all the same: the size does not include other mounts' pending data (F32).
      inode.contentChanged(records.now());
      return true;
    }
    records.transaction().useReserve();
    long reached = removeDownTo(inode, size, inode.attributes().getSize());
    inode.attributes().setSize(reached);
    inode.contentChanged(records.now());
    return reached == size;
  }

  /**
   * Punches a hole, and refuses the modes that promise space (ADR 201). Empty if another
   * transaction must follow.
   *
   * @param credit the quota that is set aside for the caller's writes
   */
  Optional<FileReply.Builder> fallocate(Fallocate request, long credit) {
    Inode inode = Inodes.require(records, request.getInode());
    Refusals.when(Errno.EINVAL, request.getOffset() < 0 || request.getLength() <= 0);
    requireRegular(inode, Errno.ENODEV);
    Refusals.when(Errno.EFBIG, request.getLength() > FILE_BYTES - request.getOffset());
    if (request.getMode() != FallocateModes.PUNCH_HOLE) {
      // After EOPNOTSUPP the caller writes the range, which must not fill the file system in vain.
      quota.require(request.getLength() - inode.attributes().getAllocated(), credit);
      throw Refusals.of(Errno.EOPNOTSUPP);
    }
    records.transaction().useReserve();
    long end = request.getOffset() + request.getLength();
    boolean done = removeDownTo(inode, request.getOffset(), end) == request.getOffset();
    inode.contentChanged(records.now());
    records.save(inode);
    return done ? Optional.of(Inodes.reply(inode)) : Optional.empty();
  }

  /**
   * Removes extents from {@code to} downwards, until {@code from} or until the step is full.
   *
   * @return the offset reached; {@code from} if nothing is left
   */
  private long removeDownTo(Inode inode, long from, long to) {
    long reached = to;
    while (reached > from) {
      Optional<Block> last =
          blocks.last(inode.id(), from / BLOCK_BYTES, (reached - 1) / BLOCK_BYTES);
      if (last.isEmpty()) {
        return from;
      }
      if (reached < to && records.stepIsFull()) {
        return reached;
      }
      Block before = last.get();
      Block after = before.without(from, to);
      if (!after.equals(before)) {
        // Only a range inside one extent adds an extent, so nothing has been written yet.
        if (after.extents().size() > before.extents().size()) {
          requireUncrowded(before, after);
        }
        blocks.replace(inode, before, after.withGeneration(records.nextPosition()));
      }
      reached = before.start();
    }
    return from;
  }

  static void requireUncrowded(Block before, Block after) {
    if (before.isCrowded() && after.isCrowded()) {
      throw new Interruption(new Interruption.Crowded(before));
    }
  }

  static void grow(Inode inode, long size) {
    inode.attributes().setSize(Math.max(inode.attributes().getSize(), size));
  }

  static void requireRegular(Inode inode, Errno otherwise) {
    Refusals.when(Errno.EISDIR, inode.isDirectory());
    Refusals.unless(otherwise, inode.type() == Inode.REGULAR);
  }
}
