package io.kurve.metaserver.namespace;

import io.kurve.fsprotocol.v1.Feature;
import io.kurve.metaserver.records.Lineage;
import io.kurve.metaserver.records.Pins;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import java.util.List;
import java.util.UUID;

/**
 * A clone's first start: one transaction drops what only the origin may use (F26, F27). The
 * counters go on, so that no inherited session, inode or slice id is given out again.
 */
record Inheritance(Admission admission) {
  /** Returns false if an earlier start has done it. */
  boolean take(UUID clone, List<String> ancestors) {
    Records records = admission.records();
    Lineage lineage = new Lineage(records);
    if (lineage.isOf(clone)) {
      return false;
    }
    var _ = records.upgrade();
    lineage.descend(clone, ancestors);
    if (!ancestors.isEmpty() && !records.isEnabled(Feature.ANCESTORS)) {
      records.header().addEnabled(Feature.ANCESTORS);
    }
    // This also returns their credit, and frees their locks and orphans.
    records.sessions().forEach(admission::fence);
    records
        .scan(Table.PUBLICATIONS.key(), Integer.MAX_VALUE)
        .forEach(publication -> records.delete(publication.key()));
    records.header().clearEverPublished();
    new CloneChanges(records).begin();
    new Pins(records).releaseAll();
    records.delete(Table.OWNER.key());
    records.delete(Table.SWEEP.key());
    return true;
  }
}
