package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.ReadDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ListingsTest {
  private static final int ENTRIES = 2500;
  private static final long HANDLE = 8;

  private final List<Long> fetchedAfter = new ArrayList<>();
  private long grants;
  private long nanos;
  private final Listings listings = new Listings(this::fetch, () -> grants, () -> nanos);

  private DirectoryPage fetch(ReadDirectory request) {
    fetchedAfter.add(request.getAfterCookie());
    long last = Math.min(ENTRIES, request.getAfterCookie() + request.getLimit());
    DirectoryPage.Builder page = DirectoryPage.newBuilder().setLast(last == ENTRIES);
    LongStream.rangeClosed(request.getAfterCookie() + 1, last)
        .forEach(cookie -> page.addEntriesBuilder().setCookie(cookie));
    return page.build();
  }

  private void read(long handle, long afterCookie) {
    assertThat(listings.read(1, handle, afterCookie).getFirst().getCookie())
        .isEqualTo(afterCookie + 1);
  }

  @Test
  void aListingCostsOneCallFor1024Entries() {
    List<Long> seen = new ArrayList<>();
    List<DirectoryEntry> next = listings.read(1, HANDLE, 0);
    while (!next.isEmpty()) {
      next.stream().limit(25).forEach(entry -> seen.add(entry.getCookie()));
      next = listings.read(1, HANDLE, seen.getLast());
    }
    assertThat(seen).isEqualTo(LongStream.rangeClosed(1, ENTRIES).boxed().toList());
    assertThat(fetchedAfter).containsExactly(0L, 1024L, 2048L);
  }

  @Test
  void f22ALockGrantDiscardsFetchedEntries() {
    read(HANDLE, 0);
    grants++;
    read(HANDLE, 10);
    assertThat(fetchedAfter).containsExactly(0L, 10L);
  }

  @Test
  void rewindsOldPagesAndOtherHandlesFetchAnew() {
    read(HANDLE, 0);
    read(HANDLE, 0);
    read(HANDLE, 20);
    read(HANDLE, 10);
    read(HANDLE + 2, 30);
    nanos += 1_000_000_000;
    read(HANDLE, 40);
    listings.release(HANDLE);
    read(HANDLE, 50);
    read(0, 60);
    read(0, 70);
    assertThat(fetchedAfter).containsExactly(0L, 0L, 10L, 30L, 40L, 50L, 60L, 70L);
  }
}
