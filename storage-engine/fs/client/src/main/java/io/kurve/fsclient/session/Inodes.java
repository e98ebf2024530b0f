package io.kurve.fsclient.session;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The inodes that a mount knows: the files in use, those used lately, and cached attributes. */
public final class Inodes {
  private static final int MOST_IDLE = 32_768;

  /** A file's state takes about 1 KiB, and the file may have been deleted. */
  private static final Duration MAX_IDLE_TIME = Duration.ofMinutes(2);

  private final Session session;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final AttributeCache cache;
  private final RemovedInodes removed = new RemovedInodes();
  private final ClientMetrics metrics;
  // Guarded by the ledger. An idle file still knows whether the kernel's pages are valid.
  private final Map<Long, FileState> used = new HashMap<>();
  private final SequencedMap<Long, FileState> idle = new LinkedHashMap<>();
  private final PageVersions displaced = new PageVersions();
  private final SequencedSet<Long> displacedWithOtherWriters = new LinkedHashSet<>();

  public Inodes(Session session, Ledger ledger, Lifetime lifetime, ClientMetrics metrics) {
    this.session = session;
    this.ledger = ledger;
    this.lifetime = lifetime;
    this.cache = new AttributeCache(lifetime);
    this.metrics = metrics;
  }

  /** Renewals list a pinned file, so it outlives its last name (F18). */
  public FileState pin(long inode) {
    synchronized (ledger) {
      FileState file =
          used.computeIfAbsent(
              inode, _ -> Objects.requireNonNullElseGet(idle.remove(inode), () -> restore(inode)));
      file.users++;
      return file;
    }
  }

  private FileState restore(long inode) {
    FileState file = new FileState(inode, session.id(), displaced.remove(inode));
    file.hasOtherWriters = displacedWithOtherWriters.remove(inode);
    return file;
  }

  public void unpin(FileState file) {
    synchronized (ledger) {
      if (--file.users == 0) {
        used.remove(file.inode);
        file.forgetMaps();
        file.reads.clear();
        file.idleSinceNanos = lifetime.nanoTime();
        idle.putLast(file.inode, file);
        if (idle.size() > MOST_IDLE) {
          displaceOldest();
        }
      }
    }
  }

  /** Frees the memory of files that have not been used lately. */
  public void dropExpired() {
    cache.dropExpired();
    synchronized (ledger) {
      while (!idle.isEmpty()
          && lifetime.hasPassed(MAX_IDLE_TIME, idle.firstEntry().getValue().idleSinceNanos)) {
        displaceOldest();
      }
    }
  }

  private void displaceOldest() {
    FileState oldest = idle.pollFirstEntry().getValue();
    if (oldest.versionOfPages() != FileState.NO_VERSION) {
      displaced.put(oldest.inode, oldest.versionOfPages());
    }
    if (oldest.hasOtherWriters) {
      displacedWithOtherWriters.addLast(oldest.inode);
      if (displacedWithOtherWriters.size() > MOST_IDLE) {
        displacedWithOtherWriters.removeFirst();
      }
    }
  }

  /** The kernel has dropped the inode, and with it the pages. */
  public void forgetPages(long inode) {
    synchronized (ledger) {
      var _ = displaced.remove(inode);
      // A closed file is still in use while it has pending slices.
      FileState file = used.getOrDefault(inode, idle.get(inode));
      if (file != null && file.handles == 0) {
        file.pages.invalidate();
      }
    }
  }

  public <T> T with(long inode, Function<FileState, T> work) {
    FileState file = pin(inode);
    try {
      return work.apply(file);
    } finally {
      unpin(file);
    }
  }

  /** False for a file that is not in use. */
  public boolean test(long inode, Predicate<FileState> condition) {
    synchronized (ledger) {
      FileState file = used.get(inode);
      return file != null && condition.test(file);
    }
  }

  public List<Long> pinned() {
    synchronized (ledger) {
      return List.copyOf(used.keySet());
    }
  }

  public Attributes attributes(long inode) {
    Optional<Attributes> cached = cached(inode);
    metrics.attributeLookup(cached.isPresent());
    return complete(cached.orElseGet(() -> fetch(inode)));
  }

  /** As the metaserver gave them. Never waits. */
  public Optional<Attributes> cached(long inode) {
    return leased(inode)
        .or(() -> session.leases().hasLifetime(inode) ? Optional.empty() : cache.get(inode));
  }

  /** What the metaserver would answer now. Never waits. */
  public Optional<Attributes> leased(long inode) {
    return session.leases().cache().attributes(inode);
  }

  private Attributes fetch(long inode) {
    InodeRef.Builder which = InodeRef.newBuilder().setInode(inode);
    FileReply reply =
        learnFrom(() -> session.call(FileRequest.newBuilder().setGetAttributes(which)));
    Optional<Attributes> last =
        reply.getErrno() == Errno.ESTALE.number() ? removed.find(inode) : Optional.empty();
    return last.orElseGet(() -> ErrnoException.check(reply).getAttributes());
  }

  /** Sends a request that changes nothing, and fails with its errno. */
  public FileReply ask(FileRequest.Builder request) {
    return ErrnoException.check(learnFrom(() -> session.call(request)));
  }

  /** Makes the call, and caches the attributes in its reply. */
  public FileReply learnFrom(Supplier<FileReply> call) {
    AttributeCache.Ticket ticket = cache.ticket();
    FileReply reply = call.get();
    if (reply.hasAttributes()) {
      cache.put(reply.getAttributes(), ticket);
      removed.seen(reply.getAttributes());
    }
    if (reply.hasMap()) {
      cache.put(reply.getMap().getAttributes(), ticket);
    }
    for (Attributes changed : reply.getChangedList()) {
      cache.put(changed, ticket);
      removed.seen(changed);
    }

    return reply;
  }

  /** Turns attributes from the metaserver into those that the kernel is to see. */
  public Attributes complete(Attributes reply) {
    removed.seen(reply);
    synchronized (ledger) {
      FileState file = used.getOrDefault(reply.getInode(), idle.get(reply.getInode()));
      if (file == null) {
        return reply;
      }
      file.observe(reply);
      return file.show(reply, lifetime.nanoTime());
    }
  }

  public void forgetAttributes(long inode) {
    cache.forget(inode);
  }

  public void forgetAllAttributes() {
    cache.forgetAll();
  }
}
