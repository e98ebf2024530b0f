package io.kurve.metaserver.namespace;

import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.records.v1.SlotRecord;

/**
 * Tells whether any mount has changed a clone's files (ADR 202). It records what was harmless, not
 * what was changed, so whatever a metaserver of an earlier release has done counts as a change.
 */
record CloneChanges(Records records) {
  void begin() {
    records.header().setReadingSessions(records.header().getLastSession());
  }

  /**
   * Whether neither this request nor an earlier one in its slot changes a file of a clone. A
   * request for credit or slice ids counts as a change, because its writes may never be committed.
   */
  boolean keepsFiles(SlotRecord earlier, FileRequest request) {
    return records.header().hasReadingSessions()
        && (earlier.getSequence() == 0 || earlier.getKeptFiles())
        && (request.hasNoteAccesses() || request.hasLock() || request.hasUnlock());
  }

  /** Not for a session that is fenced, whose host may still have writes to salvage. */
  void closing(SessionRecord session) {
    if (records.header().hasReadingSessions()
        && records.scan(Table.SLOTS.key(session.getId()), FileLimits.SLOTS).stream()
            .allMatch(slot -> slot.as(SlotRecord.parser()).getKeptFiles())) {
      records.header().setReadingSessions(records.header().getReadingSessions() + 1);
    }
  }

  boolean isUnchanged() {
    return records.header().hasReadingSessions()
        && records.header().getReadingSessions() == records.header().getLastSession()
        && records.scan(Table.PUBLICATIONS.key(), 1).isEmpty();
  }
}
