package io.kurve.mds.topology;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.state.Image;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A pool's disks and copysets at one moment, and the rules for where its replicas may be (rule 54).
 * A copyset belongs to the pool of its disks.
 */
public final class PoolLayout {
  private final PoolRecord settings;
  private final List<ChunkserverRecord> disks = new ArrayList<>();
  private final List<CopysetRecord> copysets = new ArrayList<>();
  private final Set<String> servers = new TreeSet<>();
  private final Set<String> zones = new TreeSet<>();

  private PoolLayout(PoolRecord settings) {
    this.settings = settings;
  }

  /** By name. */
  public static NavigableMap<String, PoolLayout> all(Image image) {
    TopologyTable topology = image.table(TopologyTable.class);
    NavigableMap<String, PoolLayout> pools = new TreeMap<>();
    image
        .table(ClusterTable.class)
        .cluster()
        .map(cluster -> new PoolRecord(Pool.DEFAULT, cluster.replicas(), FailureDomain.SERVER))
        .ifPresent(settings -> pools.put(Pool.DEFAULT, new PoolLayout(settings)));
    topology.pools().forEach((name, settings) -> pools.put(name, new PoolLayout(settings)));
    for (ChunkserverRecord disk : topology.chunkservers().values()) {
      PoolLayout pool = pools.get(disk.pool());
      if (pool != null) {
        pool.add(disk, topology);
      }
    }
    for (CopysetRecord copyset : topology.copysets().values()) {
      PoolLayout pool = pools.get(topology.poolOf(copyset));
      if (pool != null) {
        pool.copysets.add(copyset);
      }
    }
    return pools;
  }

  /**
   * @throws KurveException INVALID_ARGUMENT for a bad name, NOT_FOUND
   */
  public static PoolLayout of(Image image, String name) {
    PoolLayout pool = all(image).get(Pool.checkName(name));
    if (pool == null) {
      throw Pool.notFound(name);
    }
    return pool;
  }

  private void add(ChunkserverRecord disk, TopologyTable topology) {
    disks.add(disk);
    boolean retired = disk.suspended().isPresent() || topology.drains().containsKey(disk.id());
    if (!retired || !topology.copysetsOf(disk.replica()).isEmpty()) {
      servers.add(disk.failureDomain());
      disk.zone().ifPresent(zones::add);
    }
  }

  public PoolRecord settings() {
    return settings;
  }

  public String name() {
    return settings.name();
  }

  public int replicas() {
    return settings.replicas();
  }

  /** For messages: a cluster that has only the default pool need not know that pools have names. */
  public String title() {
    return name().equals(Pool.DEFAULT) ? "the pool" : "pool " + name();
  }

  /** By id, including disks that were removed. */
  public List<ChunkserverRecord> disks() {
    return Collections.unmodifiableList(disks);
  }

  public List<CopysetRecord> copysets() {
    return Collections.unmodifiableList(copysets);
  }

  public boolean wantsZones() {
    return settings.failureDomain() == FailureDomain.ZONE;
  }

  /** How many different servers or zones the pool has, whether they are up or not. */
  public int failureDomains() {
    return (wantsZones() ? zones : servers).size();
  }

  /** Whether the pool wants zones and has one for each replica. */
  public boolean spansZones() {
    return wantsZones() && zones.size() >= replicas();
  }

  /** What new copysets are spread over; empty for a disk that may get no replica. */
  public Optional<String> domainOf(ChunkserverRecord disk) {
    return spansZones() ? disk.zone() : Optional.of(disk.failureDomain());
  }

  /** How many of these disks are in the disk's zone; 0 in a pool that ignores zones. */
  public int zoneMates(ChunkserverRecord disk, List<ChunkserverRecord> others) {
    if (!wantsZones() || disk.zone().isEmpty()) {
      return 0;
    }
    int mates = 0;
    for (ChunkserverRecord other : others) {
      mates += other.zone().equals(disk.zone()) ? 1 : 0;
    }
    return mates;
  }

  /**
   * How many {@link #zoneMates} a new replica may have: no more than the one that it replaces.
   * While a zone is down, its replicas therefore never crowd into the other zones.
   */
  public int toleratedZoneMates(
      Optional<ChunkserverRecord> leaving, List<ChunkserverRecord> staying) {
    return leaving
        .filter(disk -> disk.zone().isPresent())
        .map(disk -> zoneMates(disk, staying))
        .orElse(spansZones() ? 0 : Integer.MAX_VALUE);
  }

  /** A voter in the zone that has the most voters; empty if no two share a zone. */
  public Optional<ChunkserverRecord> mostCrowded(List<ChunkserverRecord> voters) {
    return voters.reversed().stream()
        .filter(disk -> zoneMates(disk, voters) > 1)
        .max(Comparator.comparingInt(disk -> zoneMates(disk, voters)));
  }

  public static boolean sharesServer(ChunkserverRecord disk, List<ChunkserverRecord> others) {
    return others.stream().anyMatch(other -> other.failureDomain().equals(disk.failureDomain()));
  }
}
