package io.kurve.metaserver.records;

import io.kurve.fsprotocol.v1.Ancestor;
import io.kurve.fsprotocol.v1.Ancestors;
import io.kurve.metaserver.records.v1.LineageRecord;
import java.util.List;
import java.util.UUID;

/** Which slice ids of a clone lie in which ancestor's prefix (F26, ADR 167). */
public record Lineage(Records records) {
  public LineageRecord get() {
    return records.split(Table.LINEAGE.key(), LineageRecord.parser());
  }

  public Ancestors ancestors() {
    return Ancestors.newBuilder().addAllAncestors(get().getAncestorsList()).build();
  }

  /** Whether the records belong to that clone already, and no longer to its origin. */
  public boolean isOf(UUID clone) {
    return get().getUuid().equals(clone.toString());
  }

  /**
   * All ids so far become the parent's. The ids of an ancestor that is no longer listed fall to the
   * next younger prefix, into which their objects were copied.
   *
   * @param folders of the ancestors, with the parent last
   */
  public void descend(UUID clone, List<String> folders) {
    LineageRecord.Builder lineage = LineageRecord.newBuilder().setUuid(clone.toString());
    if (!folders.isEmpty()) {
      get().getAncestorsList().stream()
          .filter(ancestor -> folders.contains(ancestor.getFolder()))
          .forEach(lineage::addAncestors);
      lineage.addAncestors(
          Ancestor.newBuilder().setFolder(folders.getLast()).setIdsBelow(SliceIds.end(records)));
    }
    save(lineage);
  }

  public void save(LineageRecord.Builder lineage) {
    records.transaction().useReserve();
    records.putSplit(Table.LINEAGE.key(), lineage.build().toByteString());
  }
}
