package io.kurve.mds.record;

import java.util.HexFormat;

/**
 * The keys of the metadata store. docs/internals/on-disk-format.md lists the key of every kind of
 * record.
 */
public final class Keys {
  /** The prefix of all records and of {@link #GATE}. */
  public static final String ALL = "kurve/";

  public static final String CLUSTER = of("cluster");

  /** The prefix of all segment records. */
  public static final String SEGMENTS = of("segment") + "/";

  /**
   * Not a record. Each leader rewrites this key when it starts and after each unknown outcome. Its
   * revision is a condition of every transaction, so a delayed transaction is rejected.
   */
  public static final String GATE = of("gate");

  /** A new leader reads this record first, because the leader's term is derived from it. */
  public static final String REVISIONS = of("revisions");

  /** The election that MDS processes take part in. */
  public static final String ELECTION = "mds";

  /** Present while an import runs: the store's contents are incomplete. */
  public static final String IMPORT = "import";

  private Keys() {}

  /**
   * {@code kurve/NAME/ID/...}, with each id as 16 hexadecimal digits so that keys sort as ids do.
   */
  public static String of(String name, long... ids) {
    StringBuilder key = new StringBuilder(ALL).append(name);
    for (long id : ids) {
      key.append('/').append(HexFormat.of().toHexDigits(id));
    }
    return key.toString();
  }
}
