package io.kurve.core.metadata;

import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import java.util.List;
import java.util.Optional;

/** A copyset's members with their addresses, and who led it when last heard of. */
public record CopysetPlacement(
    CopysetKey copyset, List<Member> members, Optional<ReplicaId> leader) {
  /** Above all others, so that every client replaces the members that it knows. */
  private static final CopysetGeneration DEAD = new CopysetGeneration(Long.MAX_VALUE);

  public record Member(ReplicaId replica, HostAndPort dataAddress) {}

  /** A copyset that has lost every replica. Clients before 0.7.0 keep waiting for its members. */
  public static CopysetPlacement dead(CopysetId copyset) {
    return new CopysetPlacement(new CopysetKey(copyset, DEAD), List.of(), Optional.empty());
  }

  public boolean isDead() {
    return copyset.generation().equals(DEAD);
  }
}
