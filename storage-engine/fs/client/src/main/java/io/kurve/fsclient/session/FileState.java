package io.kurve.fsclient.session;

import static io.kurve.fsclient.session.Times.advance;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsprotocol.Writers;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.ChunkMap;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.locks.ReentrantLock;

/** What a mount knows about the data of one file. Guarded by the ledger. */
public final class FileState {
  private static final int MOST_MAPS = 256;
  static final long NO_VERSION = -1;

  public final long inode;

  /** Held by a write, and by a change that must follow all earlier writes. */
  public final ReentrantLock writer = new ReentrantLock();

  /** Held while a lock's owner is noted and the lock taken, or released and forgotten. */
  public final ReentrantLock locking = new ReentrantLock();

  /** In the order of their commits. */
  public final Deque<PendingSlice> pending = new ArrayDeque<>(1);

  public final ReadPattern reads = new ReadPattern();

  public final KernelPages pages = new KernelPages();

  /** Handles, pending slices and running calls. */
  int users;

  long idleSinceNanos;

  public int handles;

  /** The handles whose reads update the access time. */
  public int readers;

  final PageCacheUse cacheUse = new PageCacheUse();

  /** Whether a change was seen that may be another mount's. */
  public boolean hasOtherWriters;

  private final SequencedMap<Long, ChunkMap> maps = new LinkedHashMap<>();
  private Attributes committed = Attributes.newBuilder().setDataVersion(NO_VERSION).build();
  private final long session;

  /** That of the kernel's pages when an earlier state of this file was dropped. */
  private final long rememberedVersion;

  FileState(long inode, long session, long rememberedVersion) {
    this.rememberedVersion = rememberedVersion;
    this.session = session;
    this.inode = inode;
  }

  public boolean isKnown() {
    return dataVersion() != NO_VERSION;
  }

  public long dataVersion() {
    return committed.getDataVersion();
  }

  public long committedSize() {
    return committed.getSize();
  }

  /** Counts pending appends as if no other mount's came first. */
  public long size() {
    return size(true);
  }

  /** Whether the bytes up to this offset depend on where pending appends will be placed. */
  public boolean hasAppendsBelow(long end) {
    return hasPendingAppends() && end > placedSize();
  }

  /** The size without pending appends. */
  public long placedSize() {
    return size(false);
  }

  /** Appends are last in the queue, since a positioned write first commits them. */
  public boolean hasPendingAppends() {
    return !pending.isEmpty() && pending.getLast().logged.isAppend();
  }

  public boolean isBeingWritten() {
    return cacheUse.hasWriters() || !pending.isEmpty();
  }

  public boolean awaitsRest() {
    return !pending.isEmpty() && pending.getLast().awaitsRest;
  }

  private long size(boolean withAppends) {
    long size = committed.getSize();
    for (PendingSlice slice : pending) {
      LoggedSlice logged = slice.logged;
      if (logged.isTentative()) {
        continue;
      }
      if (!logged.isAppend()) {
        size = Math.max(size, logged.end());
      } else if (withAppends && !Writers.isApplied(committed, logged.writer(session))) {
        size += logged.length();
      }
    }
    return size;
  }

  /** Replies may be handled out of order, so only a higher data version counts. */
  void observe(Attributes attributes) {
    if (attributes.getDataVersion() > dataVersion()) {
      hasOtherWriters |= showsOtherWriters(attributes);
      if (isKnown() || attributes.getDataVersion() != rememberedVersion) {
        pages.invalidate();
      }
      committed = attributes;
      maps.clear();
    }
  }

  private boolean showsOtherWriters(Attributes newer) {
    boolean lastIsOther = newer.getLastWriter().getSession() != session;
    if (isKnown()) {
      return lastIsOther || newer.getDataVersion() > dataVersion() + 1;
    }
    // This mount may have read the file or appended to it before an earlier state was dropped.
    boolean readEarlier =
        rememberedVersion != NO_VERSION && rememberedVersion < newer.getDataVersion();
    boolean appendedEarlier =
        newer.getAppendersList().stream().anyMatch(one -> one.getSession() == session);
    return lastIsOther && (readEarlier || appendedEarlier);
  }

  /**
   * After this mount's own positioned write, what it and the kernel have cached stays valid. The
   * kernel has only guessed the place of an append.
   */
  public void observeCommit(Attributes attributes, List<LoggedSlice> slices) {
    if (slices.stream().noneMatch(LoggedSlice::isAppend)
        && attributes.getDataVersion() == dataVersion() + 1) {
      committed = attributes;
      slices.forEach(slice -> maps.remove(slice.block() * BLOCK_BYTES / CHUNK_BYTES));
    } else {
      observe(attributes);
    }
  }

  /** The data version of the kernel's pages, or NO_VERSION if they are stale. */
  long versionOfPages() {
    if (!pages.areValid()) {
      return NO_VERSION;
    }
    return isKnown() ? dataVersion() : rememberedVersion;
  }

  /** The attributes that the kernel is to see. */
  Attributes show(Attributes reply, long nowNanos) {
    Attributes complete = complete(reply);
    boolean timeWasSet =
        reply.getDataVersion() == dataVersion() && !reply.getMtime().equals(committed.getMtime());
    if (timeWasSet || !cacheUse.isWrittenAndCached()) {
      pages.mtime.release();
      return complete;
    }
    return complete.toBuilder().setMtime(pages.mtime.show(complete.getMtime(), nowNanos)).build();
  }

  /** Adds to a reply what is newer: later commits, and pending slices. */
  Attributes complete(Attributes reply) {
    if (pending.isEmpty() && reply.getDataVersion() >= dataVersion()) {
      return reply;
    }
    Attributes data = reply.getDataVersion() >= dataVersion() ? reply : committed;
    Attributes.Builder complete =
        reply.toBuilder().setSize(size()).setMtime(data.getMtime()).setCtime(data.getCtime());
    long allocated = data.getAllocated();
    for (PendingSlice slice : pending) {
      if (!slice.logged.isTentative()) {
        allocated += slice.logged.length();
        // Only a program sets an mtime beyond the ctime, and a write replaces that one.
        boolean future = Times.isAfter(complete.getMtime(), complete.getCtime());
        complete.setMtime(
            advance(future ? complete.getCtime() : complete.getMtime(), slice.logged.time()));
        complete.setCtime(advance(complete.getCtime(), slice.logged.time()));
        slice
            .logged
            .times()
            .ifPresent(set -> {
              complete.setMtime(set.getMtime());
              complete.setAtime(set.hasAtime() ? set.getAtime() : complete.getAtime());
            });
      }
    }
    long pages = Math.ceilDiv(Math.min(allocated, complete.getSize()), PAGE_BYTES);
    return complete.setAllocated(pages * PAGE_BYTES).build();
  }

  public Optional<ChunkMap> map(long chunk) {
    return Optional.ofNullable(maps.get(chunk));
  }

  /** A map from before a commit that is no longer pending would hide that commit's data. */
  public void offerMap(long chunk, ChunkMap map) {
    observe(map.getAttributes());
    if (map.getAttributes().getDataVersion() == dataVersion()) {
      maps.putLast(chunk, map);
      if (maps.size() > MOST_MAPS) {
        maps.pollFirstEntry();
      }
    }
  }

  void forgetMaps() {
    maps.clear();
  }
}
