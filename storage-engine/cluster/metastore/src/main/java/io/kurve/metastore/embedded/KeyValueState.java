package io.kurve.metastore.embedded;

import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore.Change;
import io.kurve.core.metastore.MetaStore.Page;
import io.kurve.core.metastore.MetaStore.RevisionCompacted;
import io.kurve.core.metastore.Transaction.Absent;
import io.kurve.core.metastore.Transaction.Condition;
import io.kurve.core.metastore.Transaction.CreatedAt;
import io.kurve.core.metastore.Transaction.Delete;
import io.kurve.core.metastore.Transaction.LeaseId;
import io.kurve.core.metastore.Transaction.ModifiedAt;
import io.kurve.core.metastore.Transaction.Put;
import io.kurve.core.metastore.Transaction.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keys, their revisions and a bounded history, from which a scan at an older revision is answered
 * by undoing what came after it. Pure: no file, no clock, no thread.
 */
final class KeyValueState {
  /** An entry and the lease that it dies with. */
  record Held(Entry entry, Optional<LeaseId> lease) {}

  private record Step(String key, @Nullable Held before, @Nullable Held after) {}

  private record Revised(long revision, List<Step> steps) {}

  private final NavigableMap<String, Held> entries = new TreeMap<>();
  private final Deque<Revised> history = new ArrayDeque<>();
  private final int historyLimit;
  private long revision;
  private long oldestScan;

  KeyValueState(long revision, Collection<Held> entries, int historyLimit) {
    this.revision = revision;
    this.oldestScan = revision;
    this.historyLimit = historyLimit;
    entries.forEach(held -> this.entries.put(held.entry().key(), held));
  }

  long revision() {
    return revision;
  }

  Collection<Held> entries() {
    return entries.values();
  }

  Optional<Entry> get(String key) {
    return Optional.ofNullable(entries.get(key)).map(Held::entry);
  }

  boolean holds(List<Condition> conditions) {
    return conditions.stream().allMatch(this::holds);
  }

  private boolean holds(Condition condition) {
    @Nullable Held held = entries.get(condition.key());
    return switch (condition) {
      case Absent _ -> held == null;
      case CreatedAt(_, long created) -> held != null && held.entry().createRevision() == created;
      case ModifiedAt(_, long modified) ->
          held != null && held.entry().modifyRevision() == modified;
    };
  }

  /** Writes at the next revision; the changes are what watchers hear. */
  List<Change> apply(List<Write> writes) {
    revision++;
    List<Step> steps = new ArrayList<>();
    List<Change> changes = new ArrayList<>();
    for (Write write : writes) {
      @Nullable Held before = entries.get(write.key());
      @Nullable Held after =
          switch (write) {
            case Put(String key, Bytes value, Optional<LeaseId> lease) ->
                new Held(
                    new Entry(
                        key,
                        value,
                        before == null ? revision : before.entry().createRevision(),
                        revision),
                    lease);
            case Delete _ -> null;
          };
      if (before == null && after == null) {
        continue;
      }
      set(write.key(), after);
      steps.add(new Step(write.key(), before, after));
      changes.add(
          new Change(
              write.key(), Optional.ofNullable(after).map(held -> held.entry().value()), revision));
    }
    remember(new Revised(revision, steps));
    return changes;
  }

  private void set(String key, @Nullable Held held) {
    if (held == null) {
      entries.remove(key);
    } else {
      entries.put(key, held);
    }
  }

  private void remember(Revised revised) {
    history.addLast(revised);
    while (history.size() > historyLimit) {
      oldestScan = history.removeFirst().revision();
    }
  }

  Page scan(String prefix, String after, int limit, long atRevision) {
    long wanted = atRevision == 0 ? revision : atRevision;
    if (wanted < oldestScan || wanted > revision) {
      throw new RevisionCompacted(atRevision, oldestScan);
    }
    Map<String, Step> changed = firstStepsAfter(wanted);
    NavigableMap<String, Entry> found = new TreeMap<>();
    // One more than the limit shows whether another page follows.
    String start = after.compareTo(prefix) > 0 ? after : prefix;
    for (Held held : entries.tailMap(start, after.isEmpty()).values()) {
      if (found.size() > limit || !held.entry().key().startsWith(prefix)) {
        break;
      }
      if (!changed.containsKey(held.entry().key())) {
        found.put(held.entry().key(), held.entry());
      }
    }
    for (Step step : changed.values()) {
      if (step.before() != null
          && step.key().startsWith(prefix)
          && step.key().compareTo(after) > 0) {
        found.put(step.key(), step.before().entry());
      }
    }
    return new Page(found.values().stream().limit(limit).toList(), wanted, found.size() > limit);
  }

  /** For each key that has changed since the revision, the step that knows its value of then. */
  private Map<String, Step> firstStepsAfter(long then) {
    Map<String, Step> steps = new HashMap<>();
    for (Revised revised : history.reversed()) {
      if (revised.revision() <= then) {
        break;
      }
      revised.steps().reversed().forEach(step -> steps.put(step.key(), step));
    }
    return steps;
  }

  private static NavigableMap<String, Held> withPrefix(
      NavigableMap<String, Held> entries, String prefix) {
    return entries.subMap(prefix, true, prefix + Character.MAX_VALUE, true);
  }

  /** Empty when some of the changes from this revision on are forgotten. */
  Optional<List<Change>> changesFrom(String prefix, long fromRevision) {
    if (fromRevision <= oldestScan) {
      return Optional.empty();
    }
    List<Change> changes = new ArrayList<>();
    for (Revised revised : history) {
      if (revised.revision() >= fromRevision) {
        for (Step step : revised.steps()) {
          if (step.key().startsWith(prefix)) {
            changes.add(
                new Change(
                    step.key(),
                    Optional.ofNullable(step.after()).map(held -> held.entry().value()),
                    revised.revision()));
          }
        }
      }
    }
    return Optional.of(changes);
  }

  /** What dies with a lease. */
  List<Write> deletesOf(LeaseId lease) {
    return entries.values().stream()
        .filter(held -> held.lease().filter(lease::equals).isPresent())
        .<Write>map(held -> new Delete(held.entry().key()))
        .toList();
  }

  /** The key that won an election: the oldest of its candidates. */
  Optional<Entry> oldest(String prefix) {
    return withPrefix(entries, prefix).values().stream()
        .map(Held::entry)
        .min((a, b) -> Long.compare(a.createRevision(), b.createRevision()));
  }
}
