package io.kurve.mds.topology;

import io.kurve.core.id.CopysetId;
import io.kurve.core.unit.Count;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** What things are called in texts for people. */
public final class Names {
  private static final int NAMED = 4;

  private Names() {}

  /** By its own name first, which people know it by. */
  public static String of(ChunkserverRecord disk) {
    String place =
        disk.diskName().equals(disk.failureDomain()) ? "" : " on " + disk.failureDomain();
    return disk.diskName() + place + " (" + disk.id() + ")";
  }

  /** Unlike {@link PoolLayout#title}, also names the default pool. */
  public static String ofPools(Collection<String> pools) {
    return Count.form(pools.size(), "pool ", "pools ") + String.join(", ", pools);
  }

  /** The first of them. */
  public static String of(List<CopysetId> copysets) {
    String first =
        copysets.stream().limit(NAMED).map(CopysetId::toString).collect(Collectors.joining(", "));
    return copysets.size() <= NAMED ? first : first + ", …";
  }
}
