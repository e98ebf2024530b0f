package io.kurve.metaserver.namespace;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Seek;
import io.kurve.fsprotocol.v1.SeekResult;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;

/** Finds data and holes in a file. A page is data if any extent touches it. */
record Seeks(Records records) {
  private static final int MAX_BLOCKS_PER_SEEK = 64;

  FileReply.Builder seek(Seek seek) {
    Inode inode = Inodes.require(records, seek.getInode());
    Contents.requireRegular(inode, Errno.EINVAL);
    long offset = seek.getOffset();
    Refusals.when(Errno.EINVAL, offset < 0);
    long end = Math.ceilDiv(inode.attributes().getSize(), PAGE_BYTES) * PAGE_BYTES;
    SeekResult.Builder result = SeekResult.newBuilder().setAttributes(inode.attributes());
    if (offset >= end) {
      result.setOffset(seek.getHole() ? offset : Long.MAX_VALUE);
    } else if (inode.attributes().getAllocated() == end) {
      result.setOffset(seek.getHole() ? end : offset);
    } else if (seek.getHole()) {
      findHole(inode, offset, result);
    } else {
      result.setOffset(findData(inode, offset));
    }
    return FileReply.newBuilder().setSeek(result);
  }

  private void findHole(Inode inode, long offset, SeekResult.Builder result) {
    long hole = offset;
    for (int count = 0; count < MAX_BLOCKS_PER_SEEK; count++) {
      Block block = new Blocks(records).get(inode.id(), hole / BLOCK_BYTES);
      for (Extent extent : block.extents()) {
        if (firstPage(extent) <= hole) {
          hole = Math.max(hole, endOfPages(extent));
        }
      }
      if (hole < block.start() + BLOCK_BYTES) {
        result.setOffset(hole);
        return;
      }
    }
    result.setOffset(hole).setUnfinished(true);
  }

  private long findData(Inode inode, long offset) {
    Blocks blocks = new Blocks(records);
    for (Extent extent : blocks.get(inode.id(), offset / BLOCK_BYTES).extents()) {
      if (endOfPages(extent) > offset) {
        return Math.max(offset, firstPage(extent));
      }
    }
    // A file's blocks are stored last to first, so the next one takes a binary search.
    long data = Long.MAX_VALUE;
    long lowest = offset / BLOCK_BYTES + 1;
    long highest = inode.attributes().getSize() / BLOCK_BYTES;
    while (lowest <= highest) {
      long middle = (lowest + highest) / 2;
      Block found = blocks.last(inode.id(), lowest, middle).orElse(null);
      if (found == null) {
        lowest = middle + 1;
      } else {
        data = firstPage(found.extents().getFirst());
        highest = found.index() - 1;
      }
    }
    return data;
  }

  private static long firstPage(Extent extent) {
    return extent.getFileOffset() / PAGE_BYTES * PAGE_BYTES;
  }

  private static long endOfPages(Extent extent) {
    return Math.ceilDiv(Block.end(extent), PAGE_BYTES) * PAGE_BYTES;
  }
}
