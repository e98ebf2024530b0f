package io.kurve.blockdev.fuse;

import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.ReadDirectory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The entries that open directories have fetched and the kernel has not asked for yet. POSIX lets a
 * listing miss the changes that are made while it runs. A new handle, a rewind, a seek backwards
 * and a lock's grant (rule F22) all fetch anew.
 */
final class Listings {
  private static final int PAGE_ENTRIES = 1024;
  private static final int MAX_PAGES = 16;
  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  /** All directories that an earlier release has opened share this handle. */
  private static final long NO_HANDLE = 0;

  /** The entries after a cookie, and what was true before they were fetched. */
  private record Page(
      long afterCookie, List<DirectoryEntry> entries, boolean last, long grants, long nanos) {
    Page after(long cookie) {
      int first = 0;
      while (first < entries.size() && entries.get(first).getCookie() <= cookie) {
        first++;
      }
      return new Page(cookie, entries.subList(first, entries.size()), last, grants, nanos);
    }
  }

  private final Function<ReadDirectory, DirectoryPage> fetch;
  private final LongSupplier lockGrants;
  private final LongSupplier nanoTime;
  // By handle. The least recently used comes first.
  private final SequencedMap<Long, Page> pages = new LinkedHashMap<>();

  Listings(
      Function<ReadDirectory, DirectoryPage> fetch,
      LongSupplier lockGrants,
      LongSupplier nanoTime) {
    this.fetch = fetch;
    this.lockGrants = lockGrants;
    this.nanoTime = nanoTime;
  }

  /** Returns the next entries, or none at the directory's end. */
  List<DirectoryEntry> read(long inode, long handle, long afterCookie) {
    return buffered(handle, afterCookie)
        .orElseGet(() -> {
          long grants = lockGrants.getAsLong();
          long nanos = nanoTime.getAsLong();
          DirectoryPage page =
              fetch.apply(
                  ReadDirectory.newBuilder()
                      .setInode(inode)
                      .setAfterCookie(afterCookie)
                      .setLimit(PAGE_ENTRIES)
                      .build());
          keep(handle, new Page(afterCookie, page.getEntriesList(), page.getLast(), grants, nanos));
          return page.getEntriesList();
        });
  }

  /** The same, if that needs no call. */
  synchronized Optional<List<DirectoryEntry>> buffered(long handle, long afterCookie) {
    Page page = pages.remove(handle);
    if (page == null
        || afterCookie <= page.afterCookie()
        || page.grants() != lockGrants.getAsLong()
        || nanoTime.getAsLong() - page.nanos() >= MAX_AGE.toNanos()) {
      return Optional.empty();
    }
    Page rest = page.after(afterCookie);
    keep(handle, rest);
    return rest.entries().isEmpty() && !rest.last()
        ? Optional.empty()
        : Optional.of(rest.entries());
  }

  synchronized void release(long handle) {
    pages.remove(handle);
  }

  private synchronized void keep(long handle, Page page) {
    if (handle != NO_HANDLE && !page.entries().isEmpty()) {
      pages.putLast(handle, page);
      if (pages.size() > MAX_PAGES) {
        pages.pollFirstEntry();
      }
    }
  }
}
