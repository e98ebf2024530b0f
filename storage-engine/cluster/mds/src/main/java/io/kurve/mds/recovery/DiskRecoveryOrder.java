package io.kurve.mds.recovery;

import io.kurve.core.id.ClusterId;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.topology.ChunkserverRecord;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An administrator's order to fill an empty metadata store from the disks.
 *
 * <p>Options stay in unit files and annotations for years, so each permission of a loss applies to
 * one recovery (rule 58). A recovery stores the options that it was given, and later recoveries
 * ignore them. To give such an option again, the administrator adds the {@link Occasion}'s number.
 *
 * @param lost the names or ids of disks that will never return, each with an optional {@code
 *     "@NUMBER"}
 * @param acceptLoss continue even if a copyset has no majority without those disks
 * @param acceptLossFor the same for the occasion with this number only
 */
public record DiskRecoveryOrder(
    ClusterId cluster, Set<String> lost, boolean acceptLoss, OptionalLong acceptLossFor) {
  private static final String LOST = "--lost ";
  private static final String ACCEPT_LOSS = "--accept-loss";

  public DiskRecoveryOrder {
    lost = Set.copyOf(lost);
  }

  public DiskRecoveryOrder(ClusterId cluster, Set<String> lost, boolean acceptLoss) {
    this(cluster, lost, acceptLoss, OptionalLong.empty());
  }

  /**
   * One recovery from the disks.
   *
   * @param number differs from that of every earlier recovery
   * @param findings of the previous recovery
   */
  record Occasion(long number, List<String> findings) {
    /** The value for {@code --lost} that applies to this occasion only. */
    String name(ChunkserverRecord disk) {
      return disk.id() + suffix();
    }

    private String suffix() {
      return "@" + number;
    }

    private boolean isSpent(String option) {
      return findings.contains(RecoveryRecord.spentOptionFinding(option));
    }

    /** The shortest value for {@code --lost} that applies. */
    String shortName(ChunkserverRecord disk) {
      return isSpent(LOST + disk.id()) ? name(disk) : disk.id().toString();
    }

    /** The shortest option that accepts the loss. */
    String acceptance() {
      return isSpent(ACCEPT_LOSS) ? "--accept-loss-for " + number : ACCEPT_LOSS;
    }
  }

  /** Only what applies to the occasion, without numbers. */
  DiskRecoveryOrder on(Occasion occasion) {
    Set<String> applying =
        lost.stream()
            .filter(name -> !occasion.isSpent(LOST + name))
            .map(name ->
                name.endsWith(occasion.suffix()) ? name.substring(0, name.lastIndexOf('@')) : name)
            .collect(Collectors.toSet());
    return new DiskRecoveryOrder(
        cluster,
        applying,
        (acceptLoss && !occasion.isSpent(ACCEPT_LOSS))
            || acceptLossFor.equals(OptionalLong.of(occasion.number())));
  }

  /** The options that permit a loss and have no number. */
  List<String> options() {
    return Stream.concat(
            lost.stream().filter(name -> !name.matches(".*@\\d+")).sorted().map(LOST::concat),
            acceptLoss ? Stream.of(ACCEPT_LOSS) : Stream.empty())
        .toList();
  }

  List<String> spentOptions(Occasion occasion) {
    return options().stream().filter(occasion::isSpent).toList();
  }

  /**
   * A replaced disk and its successor may have one name. That name counts only if just one of them
   * is missing.
   */
  boolean givesUp(ChunkserverRecord disk, List<ChunkserverRecord> missing) {
    return namesById(disk)
        || (lost.contains(disk.diskName())
            && missing.stream().filter(other -> other.diskName().equals(disk.diskName())).count()
                == 1);
  }

  /** Unlike a name, an id that is left from an earlier order can't mean the disk's replacement. */
  boolean namesById(ChunkserverRecord disk) {
    return lost.contains(disk.id().toString()) || lost.contains(Long.toString(disk.id().value()));
  }
}
