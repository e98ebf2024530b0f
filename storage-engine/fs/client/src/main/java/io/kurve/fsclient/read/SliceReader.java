package io.kurve.fsclient.read;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.SliceParts;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads committed slices: from memory, the disk cache, or else from the store. Verifies all (F16).
 */
final class SliceReader {
  private static final Logger LOG = LoggerFactory.getLogger(SliceReader.class);
  private static final int ATTEMPTS_ON_DAMAGE = 3;

  private final MountContext mount;
  private final Lifetime lifetime;

  /** A fetch ahead stays here until its slice is cached. {@link ReadAhead} bounds their bytes. */
  private final Map<SliceId, CompletableFuture<Optional<ByteBuffer>>> prefetching =
      new ConcurrentHashMap<>();

  SliceReader(MountContext mount) {
    this.mount = mount;
    this.lifetime = mount.lifetime();
  }

  /**
   * Fills the buffer with the slice's bytes from the offset on, which must lie in the parts.
   *
   * @return false if the store does not have the slice, as after a compaction
   */
  boolean read(SliceParts parts, int offset, ByteBuffer into) {
    return read(parts, fetchedAhead(parts), offset, into);
  }

  private boolean read(SliceParts parts, Optional<ByteBuffer> held, int offset, ByteBuffer into) {
    boolean onDisk = held.isEmpty() && mount.sliceFiles().readCached(parts, offset, into);
    mount.metrics().dataLookup(onDisk || held.isPresent());
    if (onDisk) {
      return true;
    }
    Optional<ByteBuffer> content = held.or(() -> fetchAndCache(parts, Retries.STORE_TIMEOUT));
    content.ifPresent(bytes -> into.put(0, bytes, offset - parts.from(), into.limit()));
    return content.isPresent();
  }

  /** Brings a slice into the disk cache. Returns false if the store does not have it. */
  boolean warm(Slice slice) {
    SliceParts all = SliceParts.all(slice);
    Optional<ByteBuffer> held = fetchedAhead(all);
    held.ifPresent(bytes -> cache(all, bytes));
    return read(all, held, 0, ByteBuffer.allocate(all.length()));
  }

  private Optional<ByteBuffer> fetchedAhead(SliceParts parts) {
    CompletableFuture<Optional<ByteBuffer>> prefetch = prefetching.get(parts.slice().getId());
    Optional<ByteBuffer> arrived =
        prefetch == null || isCached(parts)
            ? Optional.empty()
            : lifetime.await("read-ahead", prefetch);
    // The memory comes first, because it must learn which slices are consumed.
    return mount
        .cache()
        .memory()
        .read(parts)
        .or(() -> arrived.map(all -> all.slice(parts.from(), parts.length())));
  }

  boolean isCached(SliceParts parts) {
    return mount.cache().has(parts);
  }

  /** A slice that is missing again after the map was fetched anew is lost. */
  void noteMissing(long inode, Set<SliceId> missing, Set<SliceId> missedBefore) {
    for (SliceId slice : missing) {
      if (!missedBefore.add(slice)) {
        mount.metrics().storeError("get");
        LOG.error(
            "Slice {} of inode {} in {} is missing from the store; restore the file from a backup",
            slice.getId(),
            inode,
            mount.settings().fileSystem());
        throw new ErrnoException(Errno.EIO);
      }
    }
  }

  /** Tries once to fetch a whole slice ahead. The reader reports what is wrong with it. */
  void prefetch(Slice slice) {
    SliceParts all = SliceParts.all(slice);
    CompletableFuture<Optional<ByteBuffer>> done = new CompletableFuture<>();
    if (mount.cache().has(all) || prefetching.putIfAbsent(slice.getId(), done) != null) {
      return;
    }
    try {
      if (mount.cache().suitsReadAhead()) {
        Optional<ByteBuffer> content = fetch(all, Duration.ZERO);
        mount.cache().memory().load(slice, () -> content);
        // Readers go on while the disk is written.
        done.complete(content);
        content.ifPresent(bytes -> cache(all, bytes));
      } else {
        mount.cache().memory().load(slice, () -> fetchAndCache(all, Duration.ZERO));
      }
    } finally {
      prefetching.remove(slice.getId(), done);
      done.complete(Optional.empty());
    }
  }

  /** An inline slice has one part. It may have moved to the store since the map was fetched. */
  private ByteBuffer get(SliceParts parts) {
    SliceId id = parts.slice().getId();
    if (parts.slice().getInlineSince() != 0) {
      FileReply reply = mount.session().call(FileRequest.newBuilder().setReadInline(id));
      if (reply.getErrno() != Errno.ENOENT.number()) {
        return ErrnoException.check(reply).getValue().asReadOnlyByteBuffer();
      }
    }
    return lifetime.await("fetch", mount.store().get(id, parts.from(), parts.length()));
  }

  private void cache(SliceParts parts, ByteBuffer content) {
    lifetime.inCache(() -> mount.sliceFiles().cache(parts, content));
  }

  private Optional<ByteBuffer> fetchAndCache(SliceParts parts, Duration timeout) {
    Optional<ByteBuffer> content = fetch(parts, timeout);
    content.ifPresent(bytes -> cache(parts, bytes));
    return content;
  }

  private Optional<ByteBuffer> fetch(SliceParts parts, Duration timeout) {
    SliceId id = parts.slice().getId();
    long since = lifetime.nanoTime();
    int damaged = 0;
    for (Backoff backoff = Retries.afterFailure(); ; lifetime.pause(backoff.next())) {
      String problem;
      try {
        ByteBuffer content = get(parts);
        if (parts.matches(content)) {
          mount.metrics().transferred("get", parts.length());
          return Optional.of(content.slice());
        }
        damaged++;
        problem = "the stored bytes do not match their checksums";
      } catch (KurveException e) {
        if (e.code() == ErrorCode.NOT_FOUND) {
          return Optional.empty();
        }
        if (e.code() == ErrorCode.DATA_LOST || e.code() == ErrorCode.BAD_STORE) {
          damaged++;
        }
        problem = e.oneLine();
      }
      mount.metrics().storeError("get");
      if (damaged == ATTEMPTS_ON_DAMAGE || lifetime.hasPassed(timeout, since)) {
        LOG.warn(
            "Slice {} of {} cannot be read: {}",
            id.getId(),
            mount.settings().fileSystem(),
            problem);
        throw new ErrnoException(Errno.EIO);
      }
    }
  }
}
