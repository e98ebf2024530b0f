package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Access;
import io.kurve.fsprotocol.v1.Accesses;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import java.util.Optional;

/** The operations on one inode's attributes. */
record Inodes(Records records) {
  static final int PERMISSIONS = 07777;
  private static final int NANOS_PER_SECOND = 1_000_000_000;

  /** ESTALE makes the kernel look the path up again. */
  static Inode require(Records records, long id) {
    return records.inode(id).orElseThrow(() -> Refusals.of(Errno.ESTALE));
  }

  static FileReply.Builder reply(Inode inode) {
    return FileReply.newBuilder().setAttributes(inode.attributes());
  }

  FileReply.Builder get(long id) {
    return reply(require(records, id));
  }

  FileReply.Builder open(long id) {
    Inode inode = require(records, id);
    Refusals.when(Errno.ESTALE, inode.isOrphan());
    return reply(inode);
  }

  FileReply.Builder readLink(long id) {
    Refusals.unless(Errno.EINVAL, require(records, id).type() == Inode.SYMLINK);
    return FileReply.newBuilder().setValue(records.split(Table.SYMLINKS.key(id)));
  }

  /** Empty if a truncation needs another transaction. */
  Optional<FileReply.Builder> set(SetAttributes change, Contents contents) {
    Inode inode = require(records, change.getInode());
    Refusals.unless(Errno.EINVAL, isValid(change.getAtime()) && isValid(change.getMtime()));
    if (!change.hasSize()) {
      inode.changed(records.now());
    } else if (!contents.truncate(inode, change.getSize())) {
      records.save(inode);
      return Optional.empty();
    }
    if (change.hasMode()) {
      inode.attributes().setMode(inode.type() | (change.getMode() & PERMISSIONS));
    }
    if (change.hasUid()) {
      inode.attributes().setUid(change.getUid());
    }
    if (change.hasGid()) {
      inode.attributes().setGid(change.getGid());
    }
    Time now = inode.attributes().getCtime();
    if (change.getAtimeNow() || change.hasAtime()) {
      inode.attributes().setAtime(change.getAtimeNow() ? now : change.getAtime());
    }
    if (change.getMtimeNow() || change.hasMtime()) {
      inode.attributes().setMtime(change.getMtimeNow() ? now : change.getMtime());
    }
    records.save(inode);
    return Optional.of(reply(inode));
  }

  FileReply.Builder noteAccesses(Accesses accesses) {
    Refusals.unless(
        Errno.EINVAL,
        accesses.getAccessesCount() <= FileLimits.ACCESSES_PER_REQUEST
            && accesses.getAccessesList().stream().allMatch(access -> isValid(access.getTime())));
    for (Access access : accesses.getAccessesList()) {
      records
          .inode(access.getInode())
          .filter(inode -> inode.attributes().getAtime().equals(access.getReplaces()))
          .ifPresent(inode -> {
            inode.attributes().setAtime(access.getTime());
            records.save(inode);
          });
    }
    return FileReply.newBuilder();
  }

  static boolean isValid(Time time) {
    return time.getNanos() >= 0 && time.getNanos() < NANOS_PER_SECOND;
  }
}
