package io.kurve.mds.scrub;

import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Verified;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * One pass over all replicas of a disk.
 *
 * @param requests {@link ScrubSettingsRecord#requests} when the pass began
 * @param requested a request started the pass, so it runs without a schedule too
 * @param remaining the copysets that are not finished, in the order of their turns
 */
public record Pass(
    Instant started,
    long requests,
    boolean requested,
    List<Remaining> remaining,
    long slots,
    long readBytes,
    long skippedComparisons) {

  /** The rest of a replica. */
  public record Remaining(CopysetId copyset, Position from) {}

  public Pass {
    remaining = List.copyOf(remaining);
  }

  static Pass begin(Instant now, long requests, boolean requested, Collection<CopysetId> copysets) {
    List<Remaining> all = copysets.stream().map(id -> new Remaining(id, Position.START)).toList();
    return new Pass(now, requests, requested, all, 0, 0, 0);
  }

  boolean isOver() {
    return remaining.isEmpty();
  }

  /** After a step in the first remaining copyset. */
  Pass after(Verified step) {
    List<Remaining> rest = new ArrayList<>(remaining);
    Remaining first = rest.removeFirst();
    if (step.next().chunk() != ScrubSteps.END) {
      rest.addFirst(new Remaining(first.copyset(), step.next()));
    }
    return new Pass(
        started,
        requests,
        requested,
        rest,
        slots + step.slots(),
        readBytes + step.readBytes(),
        skippedComparisons);
  }

  Pass withSkippedComparison() {
    return new Pass(
        started, requests, requested, remaining, slots, readBytes, skippedComparisons + 1);
  }

  /** A replica that cannot be scrubbed now must not hold up the others. */
  Pass withFirstPostponed() {
    List<Remaining> rest = new ArrayList<>(remaining);
    Collections.rotate(rest, -1);
    return with(rest);
  }

  Pass withOnly(Predicate<CopysetId> onDisk) {
    return with(remaining.stream().filter(rest -> onDisk.test(rest.copyset())).toList());
  }

  private Pass with(List<Remaining> rest) {
    return new Pass(started, requests, requested, rest, slots, readBytes, skippedComparisons);
  }
}
