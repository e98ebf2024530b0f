package io.kurve.fsclient;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.v1.Attributes;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/** Decides which names and attributes the kernel may cache, and has them invalidated (ADR 207). */
public interface KernelCache {
  /** How long the kernel keeps a name or attributes. */
  Duration LIFETIME = Duration.ofSeconds(1);

  /** What one reply may let the kernel cache. No call waits for a server. */
  interface Grants {
    /** If present, the name and these attributes may be cached. Inode 0 means an absent name. */
    Optional<Attributes> name(long parent, ByteString name);

    /** If present, these attributes may be cached, even across a lock's grant. */
    Optional<Attributes> attributes(long inode);

    /** Whether other attributes may be cached, because each path to the inode needs a lookup. */
    boolean allowsUnleased(long inode);
  }

  /**
   * @param invalidateAttributes returns false if the kernel does not know the inode
   */
  void attach(LongPredicate invalidateAttributes);

  /**
   * Every reply with attributes must be built and sent within this call. Returns false, and runs
   * nothing, while such replies are withheld (F38).
   */
  boolean tryReply(Consumer<Grants> send);

  /** Waits until {@link #tryReply} may succeed again. */
  void awaitReplies();

  /** Waits until the names have expired that the kernel now has in the directory. */
  void awaitNames(long directory);
}
