package io.kurve.metaserver.records;

import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.NameState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The inodes and names that one transaction has changed, which mounts may have cached. */
public final class VisibleChanges {
  private final Map<Long, Attributes> inodes = new LinkedHashMap<>();
  private final List<NameState> names = new ArrayList<>();

  void add(Attributes inode) {
    inodes.put(inode.getInode(), inode);
  }

  public void add(NameState name) {
    names.add(name);
  }

  public Collection<Attributes> inodes() {
    return inodes.values();
  }

  public List<NameState> names() {
    return names;
  }
}
