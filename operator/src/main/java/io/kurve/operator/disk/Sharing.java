package io.kurve.operator.disk;

import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.operator.disk.DiskInventory.ObservedDevice;
import io.kurve.operator.engine.Answer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Tells one disk that several nodes see from several disks that look alike (ADR 076).
 *
 * <pre>
 *   mark ─> fingerprints of the others ─> own fingerprint again ─> unmark
 * </pre>
 *
 * A disk with data, whose wipe must have been confirmed, is first compared as it is. It is marked
 * only if that can't tell it from another device, and that device is not in use (ADR 097). No
 * result outlives the pass, so a test that is cut off at any step is simply run again.
 */
final class Sharing {

  sealed interface Verdict {
    /** No other node sees the disk. */
    record Alone() implements Verdict {}

    /** The marker showed at this place. */
    record Shared(String place) implements Verdict {}

    /** The device at this place is in use and has the same data: it is this disk or a clone. */
    record SameData(String place) implements Verdict {}

    record Undecided(String why) implements Verdict {}
  }

  private final Map<String, DiskAgent> agents;

  /**
   * @param agents by site
   */
  Sharing(Map<String, DiskAgent> agents) {
    this.agents = agents;
  }

  Verdict test(ObservedDevice own, List<ObservedDevice> others) {
    if (others.isEmpty()) {
      return new Verdict.Alone();
    }
    boolean hasData = own.disk().obstacle().isPresent();
    if (hasData) {
      List<ObservedDevice> inUse = others.stream().filter(ObservedDevice::isInUse).toList();
      // Those in use come first, so any other match means that none of them matches.
      List<ObservedDevice> ordered =
          Stream.concat(inUse.stream(), others.stream()).distinct().toList();
      Verdict unmarked = compare(own, fingerprint(own), ordered, Verdict.SameData::new);
      if (!(unmarked instanceof Verdict.SameData(String place))
          || inUse.stream().anyMatch(other -> other.place().equals(place))) {
        return unmarked;
      }
    }
    String identity = own.disk().names().identity();
    Verdict verdict = compare(own, agent(own).mark(identity, hasData), others, Verdict.Shared::new);
    Optional<KurveException> failure = Answer.failureOf(agent(own).unmark(identity));
    return failure.isPresent() && verdict instanceof Verdict.Alone
        ? undecided(own, failure.get())
        : verdict;
  }

  private Verdict compare(
      ObservedDevice own,
      CompletionStage<String> first,
      List<ObservedDevice> others,
      Function<String, Verdict> same) {
    ObservedDevice asked = own;
    try {
      String expected = Stages.await(first);
      List<CompletionStage<String>> answers = others.stream().map(this::fingerprint).toList();
      for (int i = 0; i < others.size(); i++) {
        asked = others.get(i);
        if (Stages.await(answers.get(i)).equals(expected)) {
          return same.apply(asked.place());
        }
      }
      asked = own;
      // Had it been overwritten meanwhile, the others would have missed it on a shared disk too.
      return Stages.await(fingerprint(own)).equals(expected)
          ? new Verdict.Alone()
          : new Verdict.Undecided("something else is writing to the disk — find out what uses it");
    } catch (KurveException e) {
      return undecided(asked, e);
    }
  }

  private static Verdict undecided(ObservedDevice asked, KurveException failure) {
    return new Verdict.Undecided(asked.place() + " could not be tested: " + failure.oneLine());
  }

  private CompletionStage<String> fingerprint(ObservedDevice device) {
    return agent(device).fingerprint(device.disk().names().path());
  }

  private DiskAgent agent(ObservedDevice device) {
    return Objects.requireNonNull(agents.get(device.site()), device.site());
  }
}
