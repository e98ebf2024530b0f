package io.kurve.metaserver.namespace;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.Writers;
import io.kurve.fsprotocol.v1.Append;
import io.kurve.fsprotocol.v1.Basis;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Adds one session's stored slices to files: at the mount's offsets, or at the file's end. */
final class Commits {
  private record Change(Block before, Block after) {}

  private final Records records;
  private final Quota quota;
  private final SessionRecord session;
  private final Blocks blocks;
  private final ByteString inline;

  Commits(Records records, Quota quota, SessionRecord session) {
    this(records, quota, session, ByteString.EMPTY);
  }

  /**
   * @param inline the bytes of a slice that is not stored; empty for a stored slice
   */
  Commits(Records records, Quota quota, SessionRecord session, ByteString inline) {
    this.inline = inline;
    this.records = records;
    this.quota = quota;
    this.session = session;
    this.blocks = new Blocks(records);
  }

  FileReply.Builder commit(Commit commit) {
    Inode inode = regular(commit.getInode());
    Change change = overlay(inode, commit.getSlice(), commit.getExtentsList());
    Refusals.when(
        Errno.ESTALE,
        commit.hasExpectedDataVersion()
            && commit.getExpectedDataVersion() != inode.attributes().getDataVersion());
    Refusals.when(Errno.ESTALE, commit.hasBasis() && isOvertaken(commit.getBasis(), inode));
    apply(inode, commit.getSlice(), List.of(change), commit.getCredit());
    if (commit.hasWriter()) {
      inode.attributes().setLastWriter(commit.getWriter());
    }
    records.save(inode);
    return Inodes.reply(inode);
  }

  /** Late data must not replace what another session has written (F32). */
  private boolean isOvertaken(Basis basis, Inode inode) {
    return basis.getPosition() < session.getReturnedAt()
        && Writers.isChangedByOthers(inode.attributes(), session.getId(), basis.getDataVersion());
  }

  /** One transaction chooses the place and changes both blocks (F31). */
  FileReply.Builder append(Append append) {
    Inode inode = regular(append.getInode());
    Refusals.when(Errno.EINVAL, append.getWriter().getSession() == 0);
    if (Writers.isApplied(inode.attributes(), append.getWriter())) {
      return Inodes.reply(inode);
    }
    Slice slice = append.getSlice();
    if (append.hasCopy()) {
      requireUnused(append.getCopy());
      Refusals.when(Errno.EINVAL, append.getCopy().equals(slice.getId()) || !inline.isEmpty());
    }
    long size = inode.attributes().getSize();
    int head = (int) Math.min(slice.getLength(), BLOCK_BYTES - size % BLOCK_BYTES);
    List<Change> changes = new ArrayList<>();
    changes.add(overlay(inode, slice, part(slice, size, 0, head)));
    if (head < slice.getLength()) {
      Refusals.unless(Errno.EXDEV, append.hasCopy());
      Slice copy = slice.toBuilder().setId(append.getCopy()).build();
      changes.add(overlay(inode, copy, part(copy, size, head, slice.getLength())));
    }
    apply(inode, slice, changes, append.getCredit());
    if (append.hasCopy() && head == slice.getLength()) {
      blocks.doom(append.getCopy());
    }
    Writers.recordAppend(inode.attributes(), append.getWriter());
    records.save(inode);
    return Inodes.reply(inode);
  }

  private static List<Extent> part(Slice slice, long place, int from, int to) {
    return List.of(
        Extent.newBuilder()
            .setFileOffset(place + from)
            .setLength(to - from)
            .setSlice(slice.getId().getId())
            .setSliceOffset(from)
            .build());
  }

  private Inode regular(long id) {
    Inode inode = Inodes.require(records, id);
    Contents.requireRegular(inode, Errno.EINVAL);
    return inode;
  }

  private Change overlay(Inode inode, Slice slice, List<Extent> extents) {
    Block before = blocks.get(inode.id(), blockOf(slice, extents));
    requireUnused(slice.getId());
    Slice recorded =
        slice.toBuilder().setInlineSince(inline.isEmpty() ? 0 : records.nextPosition()).build();
    Block after = before.overlaid(List.of(recorded), extents);
    return new Change(
        before, before.extents().isEmpty() ? after.withGeneration(records.nextPosition()) : after);
  }

  private void requireUnused(SliceId id) {
    Refusals.unless(
        Errno.EINVAL,
        SliceIds.holder(records, id).equals(Optional.of(session.getId()))
            && id.getId() >= session.getSettledBelow()
            && !SliceIds.isRecorded(records, id));
  }

  /** The caller saves the inode. */
  private void apply(Inode inode, Slice slice, List<Change> changes, long offeredCredit) {
    Refusals.when(Errno.EINVAL, offeredCredit < 0);
    long credit = Math.min(offeredCredit, session.getCreditBytes());
    quota.require(
        changes.stream().mapToLong(one -> one.after().allocated() - one.before().allocated()).sum()
            - credit);
    changes.forEach(one -> Contents.requireUncrowded(one.before(), one.after()));

    if (inline.isEmpty()) {
      // A full metadata volume refuses credit, and so new writes. These may have been answered.
      records.transaction().useReserveForWrites();
    } else {
      new InlineSlices(records).write(slice.getId(), inline);
    }
    for (Change change : changes) {
      blocks.replace(inode, change.before(), change.after());
      Contents.grow(inode, Block.end(change.after().extents().getLast()));
    }
    quota.changeCredit(session, -credit);
    inode.contentChanged(records.now());
  }

  /** Validates the slice and its extents. */
  private static long blockOf(Slice slice, List<Extent> extents) {
    Refusals.unless(
        Errno.EINVAL,
        slice.getLength() > 0
            && slice.getLength() <= BLOCK_BYTES
            && slice.getChecksumsCount()
                == Math.ceilDiv(slice.getLength(), FileLimits.CHECKSUM_BYTES)
            && !extents.isEmpty()
            && extents.size() <= FileLimits.EXTENTS_PER_COMMIT);
    long index = extents.getFirst().getFileOffset() / BLOCK_BYTES;
    for (Extent extent : extents) {
      Refusals.when(
          Errno.EFBIG, Long.compareUnsigned(extent.getFileOffset(), FileLimits.FILE_BYTES) >= 0);
      Refusals.unless(
          Errno.EINVAL,
          extent.getSlice() == slice.getId().getId()
              && extent.getLength() > 0
              && extent.getSliceOffset() >= 0
              && extent.getLength() <= slice.getLength() - extent.getSliceOffset()
              && extent.getFileOffset() / BLOCK_BYTES == index
              && (Block.end(extent) - 1) / BLOCK_BYTES == index);
    }
    return index;
  }
}
