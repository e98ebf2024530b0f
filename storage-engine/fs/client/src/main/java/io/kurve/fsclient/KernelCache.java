package io.kurve.fsclient;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.v1.Attributes;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * The kernel's cache of one mount's names and attributes, as the FUSE server sees it. The server
 * asks here what each reply may let the kernel cache, and supplies the means to invalidate
 * attributes.
 *
 * <p>The kernel uses a cached name without asking, so it may cache a name only under a
 * <em>lease</em>: the metaserver's promise to tell this mount before another mount changes the
 * inode (ADR 207).
 */
public interface KernelCache {
  /** How long the kernel may use a name or attributes that a reply lets it cache. */
  Duration LIFETIME = Duration.ofSeconds(1);

  /** What one reply may let the kernel cache. No method waits for a server. */
  interface Grants {
    /**
     * Returns the attributes behind a name, if the kernel may cache the name under a lease. Inode 0
     * means that the name is absent.
     */
    Optional<Attributes> name(long parent, ByteString name);

    /**
     * Returns the inode's attributes, if the kernel may cache them under a lease. Unlike unleased
     * attributes, they need no invalidation when a file lock is granted.
     */
    Optional<Attributes> attributes(long inode);

    /**
     * Whether the kernel may cache attributes of the inode that no lease covers. It may do so only
     * while every path to the inode needs a lookup, which refreshes the attributes.
     */
    boolean allowsUnleased(long inode);
  }

  /**
   * Sets the function that invalidates an inode's attributes in the kernel.
   *
   * @param invalidateAttributes returns false if the kernel does not know the inode
   */
  void attach(LongPredicate invalidateAttributes);

  /**
   * Runs {@code send}, which builds one reply and writes it to the kernel. Every reply with
   * attributes must be sent in this way.
   *
   * <p>Returns false, and runs nothing, while the kernel may have a name that outlasts its lease.
   * Without attributes, the kernel cannot use that name (rule F38).
   */
  boolean tryReply(Consumer<Grants> send);

  /** Waits until {@link #tryReply} may succeed again. */
  void awaitReplies();

  /** Waits until the names that the kernel now has in the directory have expired. */
  void awaitNames(long directory);
}
