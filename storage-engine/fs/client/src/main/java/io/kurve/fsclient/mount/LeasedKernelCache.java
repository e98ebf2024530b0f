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
 * The {@link KernelCache} of a mount. It offers the kernel the names and attributes that {@link
 * MountLeases} holds, and adds what only this mount knows, such as access times that are not sent
 * yet.
 *
 * <p>A file that this mount is writing gets neither a leased name nor leased attributes. Each
 * commit changes the file's times without a request from the kernel, so cached attributes would go
 * stale.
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

    /** Whether this reply may give the kernel the inode's attributes under a lease. */
    private boolean isLeased(long inode) {
      return reply.couldGrant(inode) && !inodes.test(inode, FileState::isBeingWritten);
    }
  }
}
