package io.kurve.mds.state;

import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.RecordKind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * The contents of the metadata store in memory, as the tables of the features. Only {@link #replay}
 * changes the tables, and only with committed changes. The image is therefore the same whether one
 * leader's transactions built it or a new leader loaded it.
 */
public final class Image {
  private final Map<Class<?>, Table> tables = new LinkedHashMap<>();
  private final Map<RecordKind<?>, Table.Handler<?>> handlers = new LinkedHashMap<>();
  private final Map<Class<?>, Long> changedAt = new LinkedHashMap<>();
  private final RecordCodec codec;
  private long revision;

  public Image(List<Table> all) {
    List<RecordKind<?>> kinds = new ArrayList<>();
    for (Table table : all) {
      tables.put(table.getClass(), table);
      for (Table.Handler<?> handler : table.handlers()) {
        handlers.put(handler.kind(), handler);
        kinds.add(handler.kind());
      }
    }
    codec = new RecordCodec(kinds);
  }

  /** The same instance for the life of the image. */
  public <T extends Table> T table(Class<T> type) {
    return type.cast(Objects.requireNonNull(tables.get(type), () -> "the image has no " + type));
  }

  /** Decodes the records of all tables. */
  public RecordCodec codec() {
    return codec;
  }

  /** Empties all tables before a load. */
  public void clear() {
    tables.values().forEach(Table::clear);
  }

  /**
   * @param atRevision of the transaction that made the change
   */
  public void replay(Change change, long atRevision) {
    RecordKind<?> kind = change.record().kind();
    Objects.requireNonNull(handlers.get(kind), () -> "no table holds " + kind.type())
        .apply(change, atRevision);
    changedAt.merge(kind.type(), atRevision, Math::max);
    reached(atRevision);
  }

  /** Notes that the image holds every change up to this revision. */
  public void reached(long atRevision) {
    revision = Math.max(revision, atRevision);
  }

  public long revision() {
    return revision;
  }

  /** The revision of the last replayed change to a record of these types. */
  public long lastChange(Predicate<Class<?>> types) {
    return changedAt.entrySet().stream()
        .filter(last -> types.test(last.getKey()))
        .mapToLong(Map.Entry::getValue)
        .max()
        .orElse(0);
  }
}
