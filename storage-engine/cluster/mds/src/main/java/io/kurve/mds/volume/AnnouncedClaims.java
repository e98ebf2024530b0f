package io.kurve.mds.volume;

import io.kurve.core.metadata.Claim;
import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The operator's latest list of claims, in this leader's memory only (ADR 122). */
final class AnnouncedClaims {
  private final LeaderContext context;
  private List<Claim> claims = List.of();
  private Optional<Long> announcedNanos = Optional.empty();

  AnnouncedClaims(LeaderContext context) {
    this.context = context;
  }

  void replace(List<Claim> announced) {
    claims = List.copyOf(announced);
    announcedNanos = Optional.of(context.loop().nanoTime());
  }

  /** A handle keeps a volume's first id, and a rollback gives the volume a new one. */
  Claim.Listing list() {
    SnapshotTable snapshots = context.table(SnapshotTable.class);
    return new Claim.Listing(
        claims.stream()
            .map(claim ->
                new Claim(
                    snapshots.currentId(claim.volume()),
                    claim.namespace(),
                    claim.name(),
                    claim.backups()))
            .toList(),
        announcedNanos.map(nanos -> Duration.ofNanos(context.loop().nanoTime() - nanos)));
  }
}
