package io.kurve.chunkserver.server;

import io.kurve.chunkserver.store.ClusterMemory;
import io.kurve.chunkserver.store.StoreErasure;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.consensus.wal.WalCheck;
import io.kurve.consensus.wal.WalConfig;
import io.kurve.core.disk.Disk;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.time.RandomSource;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store that cannot start because its WAL is damaged. The store is erased once the MDS permits it
 * (rule 53, ADR 114), and the disk then joins under a new identity: the votes and acknowledgements
 * of the old store are forgotten, so nothing may ever speak for that store again.
 */
final class DamagedWal {
  private static final Logger log = LoggerFactory.getLogger(DamagedWal.class);

  private final Disk disk;
  private final StoreErasure erasure;
  private final WalCheck check;
  private final String damage;
  private volatile String waitsFor = "the MDS has not answered yet";

  private DamagedWal(Disk disk, StoreErasure erasure, WalCheck check, String damage) {
    this.disk = disk;
    this.erasure = erasure;
    this.check = check;
    this.damage = damage;
  }

  /**
   * Reads only. Empty if the store belongs to another cluster, or its WAL is intact.
   *
   * @throws KurveException BAD_STORE for other trouble, such as a store of newer software
   */
  static Optional<DamagedWal> find(Disk disk, ClusterId cluster) {
    StoreErasure erasure = StoreErasure.of(disk);
    if (!erasure.identity().cluster().equals(cluster)) {
      return Optional.empty();
    }
    WalConfig wal =
        WalConfig.withDefaults(
            erasure.walRegion(), erasure.identity().store(), new StoreGeneration(1));
    WalCheck check = new WalCheck(disk, wal);
    Optional<String> damage =
        erasure.hasBegun()
            ? Optional.of("the erasure of " + disk.name() + " was interrupted")
            : check.damage();
    return damage.map(found -> new DamagedWal(disk, erasure, check, found));
  }

  /** For the readiness probe. Any thread may ask. */
  String state() {
    return damage + "; " + waitsFor;
  }

  /**
   * Reads the WAL again, because a read error can pass, and asks the MDS once if it is still
   * damaged. A permit is used at once and never kept, so a restart asks again.
   *
   * @return whether the disk has a store to open now: the old one, or a new and empty one
   */
  boolean resolve(ChunkserverRegistry mds, RandomSource random, Instant now) throws IOException {
    if (!erasure.hasBegun() && check.damage().isEmpty()) {
      log.warn(
          "the WAL of {} is intact now, and nothing was erased; before: {}", disk.name(), damage);
      return true;
    }
    if (!erasure.hasBegun() && !isPermitted(mds)) {
      return false;
    }
    StoreIdentity old = erasure.identity();
    StoreId next = old.store().successor(random.nextLong());
    waitsFor = "the disk is being erased";
    log.warn(
        "{}; erasing store {}: the disk rejoins empty, as store {}", damage, old.store(), next);
    erasure.run(
        new StoreIdentity(old.cluster(), next, now.truncatedTo(ChronoUnit.MILLIS)),
        region -> StoreCreation.formatWal(disk, region, next));
    return true;
  }

  private boolean isPermitted(ChunkserverRegistry mds) {
    ClusterMemory memory = erasure.memory();
    try {
      Stages.await(
          mds.permitErase(
              new DamagedStore(
                  erasure.identity().store(),
                  memory.chunkserver(),
                  StoreMemory.seen(memory),
                  damage)));
      return true;
    } catch (KurveException refusal) {
      String why = "nothing is erased yet, because " + refusal.oneLine();
      if (!why.equals(waitsFor)) {
        waitsFor = why;
        log.warn("{}", state());
      }
      return false;
    }
  }
}
