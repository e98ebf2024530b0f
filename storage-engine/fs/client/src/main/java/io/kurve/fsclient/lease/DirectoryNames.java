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

/** What a mount knows about the names of a leased directory. Guarded by its {@link LeaseCache}. */
final class DirectoryNames {
  static final ByteString DOT = ByteString.copyFromUtf8(".");
  static final ByteString DOT_DOT = ByteString.copyFromUtf8("..");
  static final long PARENT_COOKIE = 2;

  private static final long COMPLETE = Long.MAX_VALUE;

  private final Map<ByteString, NameState> byName = new HashMap<>(2);
  private final NavigableMap<Long, NameState> byCookie = new TreeMap<>();

  /** All names up to this cookie are known. */
  private long listedUpToCookie;

  /** The sequence number of the mount's latest change. Older replies are out of date. */
  private long changeSequence;

  DirectoryNames(long grantSequence) {
    this.changeSequence = grantSequence;
  }

  int size() {
    return byName.size();
  }

  /** The name's inode, or 0 if the name is absent. */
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
