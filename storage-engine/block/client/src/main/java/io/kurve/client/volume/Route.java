package io.kurve.client.volume;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.CopysetPlacement.Member;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The members of one copyset and the one that we believe to lead it. */
final class Route {
  private final CopysetId copyset;
  private final Set<Member> probed = new HashSet<>();
  private Optional<CopysetPlacement> placement = Optional.empty();
  private int believed;

  Route(CopysetId copyset) {
    this.copyset = copyset;
  }

  CopysetId copyset() {
    return copyset;
  }

  /** Takes what the MDS says, unless it is of an older generation; keeps a leader that stays. */
  void learn(CopysetPlacement present) {
    if (placement.isPresent() && present.copyset().compareTo(placement.get().copyset()) < 0) {
      return;
    }
    Optional<ReplicaId> kept = target().map(Target::member).map(Member::replica);
    placement = Optional.of(present);
    believed = 0;
    if (kept.isEmpty() || !follow(kept.get())) {
      present.leader().ifPresent(this::follow);
    }
  }

  /** Takes a replica's new address, if it is a member. */
  void readdress(Member moved) {
    placement =
        placement.map(known ->
            new CopysetPlacement(
                known.copyset(),
                known.members().stream()
                    .map(member -> member.replica().equals(moved.replica()) ? moved : member)
                    .toList(),
                known.leader()));
  }

  /** Whether that replica is known at another address by now. */
  boolean hasMoved(Member asked) {
    for (Member member : members()) {
      if (member.replica().equals(asked.replica())) {
        return !member.equals(asked);
      }
    }
    return false;
  }

  /** Whether the MDS has said that the copyset has lost every replica. */
  boolean isDead() {
    return placement.isPresent() && placement.get().isDead();
  }

  int size() {
    return members().size();
  }

  /** Whom to ask next; empty until the MDS has named the members. */
  Optional<Target> target() {
    return members().isEmpty()
        ? Optional.empty()
        : placement.map(p -> new Target(p.copyset(), p.members().get(believed)));
  }

  /** All members but this one. */
  List<Target> others(Member member) {
    return placement.stream()
        .flatMap(known -> known.members().stream().map(one -> new Target(known.copyset(), one)))
        .filter(target -> !target.member().replica().equals(member.replica()))
        .toList();
  }

  /** False while an earlier probe is unanswered: probes would pile up on a slow connection. */
  boolean startProbe(Member member) {
    return probed.add(member);
  }

  void endProbe(Member member) {
    probed.remove(member);
  }

  /** The first member that is on one of these disks. */
  Optional<Target> memberOn(Set<ChunkserverId> disks) {
    for (Member member : members()) {
      if (disks.contains(member.replica().chunkserver())) {
        return placement.map(known -> new Target(known.copyset(), member));
      }
    }
    return Optional.empty();
  }

  /** Believes that the replica leads; false if it is no member that we know. */
  boolean follow(ReplicaId leader) {
    List<Member> members = members();
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).replica().equals(leader)) {
        believed = i;
        return true;
      }
    }
    return false;
  }

  /** Believes in the next member; does nothing if somebody else's try already moved on. */
  void moveOnFrom(Member member) {
    List<Member> members = members();
    if (!members.isEmpty() && members.get(believed).equals(member)) {
      believed = (believed + 1) % members.size();
    }
  }

  private List<Member> members() {
    return placement.map(CopysetPlacement::members).orElse(List.of());
  }

  record Target(CopysetKey copyset, Member member) {}
}
