package io.kurve.fsclient.mount;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.KernelCache;
import io.kurve.fsclient.lease.MountLeases;
import io.kurve.fsclient.session.AccessTimes;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsprotocol.v1.Attributes;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Gives the kernel leased names and attributes. A file that this mount is writing gets none,
 * because each commit changes its times without a request from the kernel.
 */
record LeasedKernelCache(MountLeases leases, Inodes inodes, AccessTimes accessTimes)
    implements KernelCache {
  @Override
  public void attach(LongPredicate invalidateAttributes) {
    leases.attach(invalidateAttributes);
  }

  @Override
  public void awaitReplies() {
    leases.awaitReplies();
  }

  @Override
  public boolean tryReply(Consumer<Grants> send) {
    return leases.tryReply(reply -> send.accept(new ReplyGrants(reply)));
  }

  @Override
  public void awaitNames(long directory) {
    leases.awaitNames(directory);
  }

  private final class ReplyGrants implements Grants {
    private final MountLeases.Reply reply;

    ReplyGrants(MountLeases.Reply reply) {
      this.reply = reply;
    }

    @Override
    public Optional<Attributes> name(long parent, ByteString name) {
      return reply.name(parent, name, this::attributes);
    }

    @Override
    public Optional<Attributes> attributes(long inode) {
      return isLeased(inode)
          ? reply.attributes(inode).map(inodes::complete).map(accessTimes::complete)
          : Optional.empty();
    }

    @Override
    public boolean allowsUnleased(long inode) {
      return !leases.hasLifetime(inode) && !isLeased(inode);
    }

    private boolean isLeased(long inode) {
      return reply.couldGrant(inode) && !inodes.test(inode, FileState::isBeingWritten);
    }
  }
}
