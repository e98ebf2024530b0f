package io.kurve.fsclient.session;

import io.kurve.fsclient.Lifetime;
import io.kurve.fsprotocol.v1.Attributes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Attributes as the metaserver gave them, for one second. The kernel forgets a directory's
 * attributes after each change in it, and a file's after each write; this cache saves those round
 * trips. Of two replies that overlap in time and differ, neither is kept.
 */
final class AttributeCache {
  private static final Duration LIFE = Duration.ofSeconds(1);
  private static final int MOST_ENTRIES = 16_384;

  /** Drawn before a request is sent. */
  record Ticket(long stamp, long nanos) {}

  private record Cached(
      Optional<Attributes> attributes, long stamp, long askedNanos, long storedNanos) {}

  private final Lifetime lifetime;
  private final SequencedMap<Long, Cached> entries = new LinkedHashMap<>();
  private long stamp;
  private long forgottenUpTo;

  AttributeCache(Lifetime lifetime) {
    this.lifetime = lifetime;
  }

  synchronized Ticket ticket() {
    return new Ticket(stamp, lifetime.nanoTime());
  }

  synchronized Optional<Attributes> get(long inode) {
    Cached cached = entries.get(inode);
    return cached == null || lifetime.hasPassed(LIFE, cached.askedNanos())
        ? Optional.empty()
        : cached.attributes();
  }

  synchronized void put(Attributes attributes, Ticket ticket) {
    Optional<Attributes> given = Optional.of(attributes);
    Cached old = entries.get(attributes.getInode());
    boolean inDoubt =
        ticket.stamp() < forgottenUpTo
            || (old != null && old.stamp() > ticket.stamp() && !old.attributes().equals(given));
    store(attributes.getInode(), inDoubt ? Optional.empty() : given, ticket.nanos());
  }

  synchronized void forget(long inode) {
    store(inode, Optional.empty(), 0);
  }

  synchronized void forgetAll() {

    entries.clear();
    forgottenUpTo = ++stamp;
  }

  /** The replies that this puts in doubt were requested even earlier, so they have expired too. */
  synchronized void dropExpired() {
    while (!entries.isEmpty()
        && lifetime.hasPassed(LIFE, entries.firstEntry().getValue().storedNanos())) {
      dropOldest();
    }
  }

  private void store(long inode, Optional<Attributes> attributes, long askedNanos) {
    entries.putLast(inode, new Cached(attributes, ++stamp, askedNanos, lifetime.nanoTime()));
    if (entries.size() > MOST_ENTRIES) {
      dropOldest();
    }
  }

  private void dropOldest() {
    forgottenUpTo = entries.pollFirstEntry().getValue().stamp();
  }
}
