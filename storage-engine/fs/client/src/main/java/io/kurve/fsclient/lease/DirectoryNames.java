package io.kurve.fsclient.lease;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.NameState;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a mount knows about the names in one leased directory, from lookups, listings and its own
 * changes. Once a listing has covered the whole directory, the names are <em>complete</em>, and any
 * other name is known to be absent.
 *
 * <p>A <em>cookie</em> is an entry's position in the directory's listing; "." has 1, and ".." has
 * 2. Guarded by the {@link LeaseCache} that holds this object.
 */
final class DirectoryNames {
  static final ByteString DOT = ByteString.copyFromUtf8(".");
  static final ByteString DOT_DOT = ByteString.copyFromUtf8("..");
  static final long PARENT_COOKIE = 2;

  /** The value of {@link #listedUpToCookie} once all names are known. */
  private static final long COMPLETE = Long.MAX_VALUE;

  /** The known names, both present and absent. */
  private final Map<ByteString, NameState> byName = new HashMap<>(2);

  /** The present names whose cookies are known. A lookup does not tell the cookie. */
  private final NavigableMap<Long, NameState> byCookie = new TreeMap<>();

  /** All names up to this cookie are known. */
  private long listedUpToCookie;

  /**
   * The sequence number of the lease's grant, or of the mount's latest change in this directory.
   * Older replies are out of date.
   */
  private long changeSequence;

  DirectoryNames(long grantSequence) {
    this.changeSequence = grantSequence;
  }

  int size() {
    return byName.size();
  }

  /**
   * Returns the name's inode, 0 if the name is absent, or empty if only the metaserver can tell.
   */
  Optional<Long> find(ByteString name) {
    if (name.equals(DOT) || name.equals(DOT_DOT) || name.size() > FileLimits.NAME_BYTES) {
      return Optional.empty();
    }
    NameState known = byName.get(name);
    if (known == null) {
      return isComplete() ? Optional.of(0L) : Optional.empty();
    }
    return Optional.of(known.getInode());
  }

  boolean isComplete() {
    return listedUpToCookie == COMPLETE;
  }

  Collection<NameState> after(long cookie) {
    return byCookie.tailMap(cookie, false).values();
  }

  void lookedUp(NameState name, long sequence) {
    if (sequence >= changeSequence && !isComplete()) {
      byName.putIfAbsent(name.getName(), name);
    }
  }

  /**
   * Adds one page of a listing. Only pages that leave no gap bring the names closer to complete.
   */
  void listed(long afterCookie, DirectoryPage page, long sequence) {
    if (sequence < changeSequence) {
      return;
    }
    long end = afterCookie;
    for (DirectoryEntry entry : page.getEntriesList()) {
      end = entry.getCookie();
      if (end > PARENT_COOKIE) {
        put(
            NameState.newBuilder()
                .setName(entry.getName())
                .setInode(entry.getAttributes().getInode())
                .setCookie(end)
                .build());
      }
    }
    if (afterCookie <= listedUpToCookie) {
      listedUpToCookie = page.getLast() ? COMPLETE : Math.max(listedUpToCookie, end);
    }
  }

  /** Applies the mount's own change. If its reply arrives out of order, all names are forgotten. */
  void changed(NameState name, long sequence) {
    if (sequence < changeSequence) {
      clear();
    } else {
      changeSequence = sequence;
      put(name);
    }
  }

  private void put(NameState name) {
    NameState old =
        name.getInode() == 0 && isComplete()
            ? byName.remove(name.getName())
            : byName.put(name.getName(), name);
    if (old != null) {
      byCookie.remove(old.getCookie(), old);
    }
    if (name.getInode() != 0) {
      byCookie.put(name.getCookie(), name);
    }
  }

  void clear() {
    byName.clear();
    byCookie.clear();
    listedUpToCookie = 0;
  }
}
