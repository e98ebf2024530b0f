package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Seek;
import io.kurve.fsprotocol.v1.SeekResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * SEEK_DATA and SEEK_HOLE over committed and pending data, without waiting for an upload. The
 * pending ranges are taken before the metaserver is asked, so a commit in between hides nothing.
 */
public record Seeks(MountContext mount, Inodes inodes) {
  private record Range(long start, long end) {}

  /** Fails with ENXIO if no data follows. */
  public long nextData(FileState file, long offset) {
    List<Range> pending = pendingRanges(file);
    SeekResult committed = ask(file, offset, false);
    long data = committed.getOffset();
    for (Range range : pending) {
      if (range.end() > offset) {
        data = Math.min(data, Math.max(offset, range.start()));
      }
    }
    requireBelow(data, size(committed));
    return data;
  }

  /** Fails with ENXIO from the file's end on. */
  public long nextHole(FileState file, long offset) {
    List<Range> pending = pendingRanges(file);
    long hole = offset;
    while (true) {
      SeekResult committed = ask(file, hole, true);
      long size = size(committed);
      requireBelow(offset, size);
      hole = committed.getOffset();

      for (Range range : pending) {
        if (range.start() <= hole) {
          hole = Math.max(hole, range.end());
        }
      }
      if (hole >= size || (hole == committed.getOffset() && !committed.getUnfinished())) {
        return Math.min(hole, size);
      }
    }
  }

  /**
   * Whole pages, by their start. Pending appends may come to lie anywhere after the placed data.
   */
  private List<Range> pendingRanges(FileState file) {
    List<Range> ranges = new ArrayList<>();
    synchronized (mount.ledger()) {
      for (PendingSlice slice : file.pending) {
        if (!slice.logged.isTentative() && !slice.logged.isAppend()) {
          slice.logged.extents().forEach(extent -> ranges.add(pagesOf(extent)));
        }
      }
      if (file.hasPendingAppends()) {
        ranges.add(new Range(startOfPage(file.placedSize()), Long.MAX_VALUE));
      }
    }
    ranges.sort(Comparator.comparingLong(Range::start));
    return ranges;
  }

  private static Range pagesOf(Extent extent) {
    long last = extent.getFileOffset() + extent.getLength() - 1;
    return new Range(startOfPage(extent.getFileOffset()), startOfPage(last) + PAGE_BYTES);
  }

  private static long startOfPage(long offset) {
    return offset / PAGE_BYTES * PAGE_BYTES;
  }

  private SeekResult ask(FileState file, long offset, boolean hole) {
    if (offset < 0) {
      throw new ErrnoException(Errno.ENXIO);
    }
    Seek.Builder seek = Seek.newBuilder().setInode(file.inode).setOffset(offset).setHole(hole);
    FileReply reply = mount.session().call(FileRequest.newBuilder().setSeek(seek));
    if (reply.getErrno() != Errno.ENOSYS.number()) {
      return ErrnoException.check(reply).getSeek();
    }
    // An older metaserver (F21): the whole file counts as data.
    SeekResult.Builder dense = SeekResult.newBuilder().setAttributes(inodes.attributes(file.inode));
    return dense.setOffset(hole ? Long.MAX_VALUE : offset).build();
  }

  private long size(SeekResult committed) {
    return inodes.complete(committed.getAttributes()).getSize();
  }

  private static void requireBelow(long offset, long size) {
    if (offset >= size) {
      throw new ErrnoException(Errno.ENXIO);
    }
  }
}
