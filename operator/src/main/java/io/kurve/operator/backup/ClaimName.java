package io.kurve.operator.backup;

/** A claim's namespace and name. */
record ClaimName(String namespace, String name) implements Comparable<ClaimName> {
  @Override
  public int compareTo(ClaimName other) {
    return toString().compareTo(other.toString());
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
