package io.kurve.mds.filesystem;

import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Ancestry.Ancestor;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The stored form of an {@link Ancestry}.
 *
 * @param parent until the file system is flattened
 * @param ancestors the MDS keeps each of these file systems and pins, if it has them (rule F26)
 * @param replaced by rollbacks, oldest first
 */
public record Descent(
    boolean cloned,
    Optional<Parent> parent,
    List<Ancestor> ancestors,
    boolean flattening,
    List<Replaced> replaced) {

  public static final Descent NONE =
      new Descent(false, Optional.empty(), List.of(), false, List.of());

  private static final int REMEMBERED_ROLLBACKS = 32;

  public Descent {
    ancestors = List.copyOf(ancestors);
    replaced = List.copyOf(replaced);
  }

  /**
   * @param snapshot 0 for a hidden one
   * @param name for people, as it was when the clone was made
   */
  public record Parent(long fileSystem, long snapshot, String name) {}

  /**
   * @param requestId that created it; a late retry of that request must do nothing
   */
  public record Replaced(long fileSystem, String requestId) {}

  /** The descent of a file system that a recovery has found only as volumes. */
  static Descent of(Ancestry copy) {
    return new Descent(
        copy.cloned(),
        copy.origin().map(name -> new Parent(0, 0, name)),
        copy.ancestors(),
        false,
        copy.formerIds().stream().map(id -> new Replaced(id, "")).toList());
  }

  Ancestry describe() {
    return new Ancestry(cloned, parent.map(Parent::name), ancestors, flattening, replacedIds());
  }

  List<Long> replacedIds() {
    return replaced.stream().map(Replaced::fileSystem).toList();
  }

  /**
   * The list for a successor. It keeps the first id for CSI handles, the latest for retries, and
   * those that still have a record.
   */
  List<Replaced> replacedAnd(Replaced last, LongPredicate hasRecord) {
    return Stream.concat(
            IntStream.range(0, replaced.size())
                .filter(index ->
                    index == 0
                        || index >= replaced.size() - REMEMBERED_ROLLBACKS
                        || hasRecord.test(replaced.get(index).fileSystem()))
                .mapToObj(replaced::get),
            Stream.of(last))
        .toList();
  }

  Descent withFlattening(boolean now) {
    return new Descent(cloned, parent, ancestors, now, replaced);
  }

  /** The objects are copied; the volumes may still depend on the parent. */
  Descent withoutAncestors() {
    return new Descent(cloned, parent, List.of(), flattening, replaced);
  }

  Descent independent() {
    return new Descent(cloned, Optional.empty(), List.of(), false, replaced);
  }
}
