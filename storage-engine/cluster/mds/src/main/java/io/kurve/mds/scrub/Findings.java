package io.kurve.mds.scrub;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Verified;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What is still wrong with one disk's replicas. Each step replaces the findings of the chunks that
 * it has covered.
 *
 * @param unlisted how many passes must end before the findings for which the list had no space are
 *     known to be gone; 0 if there are none
 */
public record Findings(List<Finding> listed, long unlisted) {
  static final Findings NONE = new Findings(List.of(), 0);

  /** Bounds a disk's record to about 10 KiB. */
  static final int MOST_LISTED = 256;

  /** The running pass, and a whole one after it. */
  private static final int PASSES_TO_FORGET = 2;

  public enum Kind {
    /** Blocks are damaged on every replica. */
    LOST,
    /** Blocks are damaged, and no other replica can provide them now. */
    WAITING,
    /** The chunk differs from what a majority of the replicas has. */
    OUTVOTED,
    /** The chunk differs from another replica's, and no majority agrees. */
    DISPUTED;

    boolean isDifference() {
      return this == OUTVOTED || this == DISPUTED;
    }
  }

  /**
   * @param blocks 0 for a difference
   */
  public record Finding(CopysetId copyset, ChunkAddress chunk, Kind kind, int blocks) {
    boolean isIn(CopysetId other, long firstChunk, long endChunk) {
      long id = chunk.chunk().value();
      return copyset.equals(other) && id >= firstChunk && id < endChunk;
    }
  }

  public Findings {
    listed = List.copyOf(listed);
  }

  Stream<Finding> of(Kind kind) {
    return listed.stream().filter(finding -> finding.kind() == kind);
  }

  long blocks(Kind kind) {
    return of(kind).mapToLong(Finding::blocks).sum();
  }

  /** A step that continues within a chunk adds to what the step before it found there. */
  Findings afterVerifying(CopysetId copyset, Position from, Verified step) {
    long first = firstWhole(from);
    long end = firstWhole(step.next());
    Findings next = without(old -> !old.kind().isDifference() && old.isIn(copyset, first, end));
    for (Damage damage : step.damage()) {
      if (damage.lostBlocks() > 0) {
        next = next.plus(new Finding(copyset, damage.chunk(), Kind.LOST, damage.lostBlocks()));
      }
      if (damage.waitingBlocks() > 0) {
        next =
            next.plus(new Finding(copyset, damage.chunk(), Kind.WAITING, damage.waitingBlocks()));
      }
    }
    return next;
  }

  /** The first chunk that begins at or after the position. */
  private static long firstWhole(Position position) {
    return position.block() == 0 ? position.chunk() : position.chunk() + 1;
  }

  Findings afterComparing(CopysetId copyset, long firstChunk, Comparison.Result result) {
    Findings next =
        without(old ->
            old.kind().isDifference()
                && old.isIn(copyset, firstChunk, result.endChunk())
                && !result.undecided().contains(old.chunk().chunk()));
    for (Finding difference : result.differences()) {
      next = next.plus(difference);
    }
    return next;
  }

  Findings afterPass() {
    return new Findings(listed, Math.max(0, unlisted - 1));
  }

  Findings without(Predicate<Finding> outdated) {
    return new Findings(listed.stream().filter(outdated.negate()).toList(), unlisted);
  }

  private Findings plus(Finding found) {
    List<Finding> all = new ArrayList<>();
    int blocks = found.blocks();
    for (Finding old : listed) {
      if (old.kind() == found.kind()
          && old.copyset().equals(found.copyset())
          && old.chunk().equals(found.chunk())) {
        blocks += old.blocks();
      } else {
        all.add(old);
      }
    }
    if (all.size() == MOST_LISTED) {
      return new Findings(listed, PASSES_TO_FORGET);
    }
    all.add(new Finding(found.copyset(), found.chunk(), found.kind(), blocks));
    return new Findings(all, unlisted);
  }
}
