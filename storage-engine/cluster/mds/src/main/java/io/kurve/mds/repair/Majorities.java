package io.kurve.mds.repair;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.unit.Count;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.TopologyTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Which copysets can go on without a server: those that keep a majority of replicas which answer
 * their leader and lack next to nothing. To be online is not enough: a replica that has to catch up
 * first holds all writes up until then.
 */
record Majorities(Image image, FailureDetector detector) {

  Stream<CopysetRecord> copysetsOf(ReplicaId replica) {
    return image.table(TopologyTable.class).copysetsOf(replica).stream();
  }

  /** What speaks against stopping it, for people; empty when nothing does. */
  Optional<String> missingWithout(String server) {
    List<CopysetId> copysets = new ArrayList<>();
    TreeSet<String> missing = new TreeSet<>();
    for (CopysetRecord copyset : image.table(TopologyTable.class).copysets().values()) {
      if (memberships(copyset).anyMatch(voters -> needs(server, voters, copyset))) {
        copysets.add(copyset.copyset().id());
        memberships(copyset)
            .flatMap(List::stream)
            .filter(voter -> !isOn(server, voter) && !detector.hasCaughtUp(voter, copyset))
            .flatMap(
                voter -> image.table(TopologyTable.class).chunkserver(voter.chunkserver()).stream())
            .map(Names::of)
            .forEach(missing::add);
      }
    }
    if (copysets.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "without %s, %d of %s (%s) would have no up-to-date majority"
                .formatted(
                    server,
                    copysets.size(),
                    Count.of(image.table(TopologyTable.class).copysets().size(), "copyset"),
                    Names.of(copysets))
            + (missing.isEmpty()
                ? ""
                : "; these disks are down or lagging: " + String.join(", ", missing)));
  }

  private boolean needs(String server, List<ReplicaId> voters, CopysetRecord copyset) {
    long others =
        voters.stream()
            .filter(voter -> !isOn(server, voter) && detector.hasCaughtUp(voter, copyset))
            .count();
    return voters.stream().anyMatch(voter -> isOn(server, voter)) && others <= voters.size() / 2;
  }

  private boolean isOn(String server, ReplicaId replica) {
    return image
        .table(TopologyTable.class)
        .chunkserver(replica.chunkserver())
        .map(ChunkserverRecord::failureDomain)
        .filter(server::equals)
        .isPresent();
  }

  /** While a replica changes places the copyset needs the majorities of before and after. */
  private Stream<List<ReplicaId>> memberships(CopysetRecord copyset) {
    return Stream.concat(
        Stream.of(copyset.membership().voters()),
        Optional.ofNullable(image.table(RepairTable.class).moves().get(copyset.copyset().id()))
            .filter(move -> move.step() == MoveStep.SWAP || move.step() == MoveStep.BACK)
            .map(move -> Moves.after(copyset, move).voters())
            .stream());
  }
}
