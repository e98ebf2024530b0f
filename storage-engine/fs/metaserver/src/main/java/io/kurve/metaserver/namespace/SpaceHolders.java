package io.kurve.metaserver.namespace;

import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.time.Duration;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unresponsive sessions that hold space which the calling session needs: credit, or removed
 * files that they may have open. A holder is fenced if that is allowed, and otherwise marked for
 * the status (ADR 130).
 */
public final class SpaceHolders {
  public static final Duration FENCE_AFTER = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(SpaceHolders.class);

  private final Admission admission;
  private final Records records;
  private final Liveness liveness;
  private final Orphans orphans;
  private final CacheMode mode;
  private final long caller;

  SpaceHolders(Admission admission, CacheMode mode, long caller) {
    this.admission = admission;
    this.records = admission.records();
    this.liveness = admission.liveness();
    this.orphans = new Orphans(records, liveness);
    this.mode = mode;
    this.caller = caller;
  }

  /** Returns whether a session was fenced. */
  boolean reclaimQuota() {
    return reclaim(session -> session.getCreditBytes() > 0 || orphans.areKeptBy(session));
  }

  /** Returns whether a session was fenced. */
  boolean reclaimMetadataSpace() {
    return reclaim(orphans::areKeptBy);
  }

  private boolean reclaim(Predicate<SessionRecord> holdsSpace) {
    boolean fenced = false;
    for (SessionRecord session : records.sessions()) {
      long id = session.getId();
      if (id == caller || liveness.isResponsive(id) || !holdsSpace.test(session)) {
        continue;
      }
      if (mayFence(id)) {
        admission.fence(session);
        records
            .transaction()
            .whenApplied(() ->
                LOG.warn(
                    "Fenced session {} of unresponsive host {}, because another mount needs its space",
                    id,
                    session.getMount().getHost()));
        fenced = true;
      } else {
        records.transaction().whenApplied(() -> liveness.markBlockingWrites(id));
      }
    }
    return fenced;
  }

  private boolean mayFence(long session) {
    return switch (mode) {
      // The rule for locks gives a session time to reconnect after the metaserver's own outage.
      case THROUGH ->
          liveness.unresponsiveFor(session).compareTo(FENCE_AFTER) >= 0
              && liveness.mayLoseLocks(session);
      // The host may have the only copy of synced data.
      case BACK -> false;
    };
  }
}
