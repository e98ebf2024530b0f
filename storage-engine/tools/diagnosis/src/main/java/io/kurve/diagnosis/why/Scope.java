package io.kurve.diagnosis.why;

import java.util.Set;

/** The part of a cluster that a question is about. */
sealed interface Scope {
  boolean hasPool(String name);

  /** Whether the node's volume host and CSI plugin matter. */
  boolean hasClient(String node);

  boolean hasFileSystem(String name);

  record Everything() implements Scope {
    @Override
    public boolean hasPool(String name) {
      return true;
    }

    @Override
    public boolean hasClient(String node) {
      return true;
    }

    @Override
    public boolean hasFileSystem(String name) {
      return true;
    }
  }

  /**
   * @param volume the name in Kurve of the claim's volume or file system
   * @param nodes that have it attached, or run its pods
   */
  record Claim(String pool, String volume, Set<String> nodes) implements Scope {
    @Override
    public boolean hasPool(String name) {
      return pool.equals(name);
    }

    @Override
    public boolean hasClient(String node) {
      return nodes.contains(node);
    }

    @Override
    public boolean hasFileSystem(String name) {
      return volume.equals(name);
    }
  }
}
