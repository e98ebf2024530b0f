package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Batch;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.volume.Checksums;

/**
 * Applies several commits of one file in one transaction, with their inline bytes and their times
 * (F23, ADR 173). The batch ends before the first step that cannot be applied now. If that is its
 * first step, the request is refused or waits, like a single commit.
 */
record Batches(Records records, Quota quota, long session, long maxInlineBytes) {
  /** Leaves space for one more step of any size. */
  private static final int MAX_WRITTEN_BYTES = KeyValueStore.MAX_TRANSACTION_BYTES / 2;

  static FileReply.Builder readInline(Records records, SliceId slice) {
    ByteString content = new InlineSlices(records).read(slice);
    Refusals.when(Errno.ENOENT, content.isEmpty());
    return FileReply.newBuilder().setValue(content);
  }

  FileReply.Builder apply(Batch batch) {
    Refusals.unless(Errno.ENOSYS, records.isEnabled(Feature.INLINE_SLICES));
    Refusals.when(
        Errno.EINVAL,
        batch.getStepsCount() == 0 || batch.getStepsCount() > FileLimits.STEPS_PER_BATCH);
    long id = inodeOf(batch.getSteps(0));
    long version = Inodes.require(records, id).attributes().getDataVersion();
    int applied = 0;
    for (Batch.Step step : batch.getStepsList()) {
      if (records.writtenBytes() > MAX_WRITTEN_BYTES) {
        break;
      }
      int writtenBefore = records.writtenBytes();
      try {
        apply(id, step);
      } catch (Interruption interruption) {
        if (applied == 0 || records.writtenBytes() != writtenBefore) {
          throw interruption;
        }
        break;
      }
      applied++;
    }
    // Nobody can see the versions in between, and the mount takes a gap for another mount's change.
    Inode inode = Inodes.require(records, id);
    if (inode.attributes().getDataVersion() > version + 1) {
      inode.attributes().setDataVersion(version + 1);
      records.save(inode);
    }
    return Inodes.reply(inode).setAppliedSteps(applied);
  }

  private void apply(long id, Batch.Step step) {
    Refusals.unless(
        Errno.EINVAL,
        inodeOf(step) == id
            && Inodes.isValid(step.getTimes().getAtime())
            && Inodes.isValid(step.getTimes().getMtime()));
    if (!step.getContent().isEmpty()) {
      admit(
          step.hasCommit() ? step.getCommit().getSlice() : step.getAppend().getSlice(),
          step.getContent());
    }
    Commits commits =
        new Commits(records, quota, records.session(session).orElseThrow(), step.getContent());
    switch (step.getChangeCase()) {
      case COMMIT -> commits.commit(step.getCommit());
      case APPEND -> commits.append(step.getAppend());
      case CHANGE_NOT_SET -> throw Refusals.of(Errno.EINVAL);
    }
    if (step.hasTimes()) {
      setTimes(id, step.getTimes());
    }
  }

  private void setTimes(long id, SetAttributes times) {
    Inode inode = Inodes.require(records, id);
    if (times.hasAtime()) {
      inode.attributes().setAtime(times.getAtime());
    }
    if (times.hasMtime()) {
      inode.attributes().setMtime(times.getMtime());
    }
    records.save(inode);
  }

  private void admit(Slice slice, ByteString content) {
    Refusals.unless(
        Errno.EINVAL,
        content.size() <= FileLimits.INLINE_BYTES
            && content.size() == slice.getLength()
            && slice.getChecksumsCount() == 1
            && slice.getChecksums(0) == Checksums.of(content.asReadOnlyByteBuffer()));
    Refusals.when(
        Errno.EBUSY,
        records.header().getInlineBytes() + InlineSlices.charge(slice) > maxInlineBytes);
  }

  static long inodeOf(Batch.Step step) {
    return step.hasCommit() ? step.getCommit().getInode() : step.getAppend().getInode();
  }
}
