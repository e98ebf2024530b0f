package io.kurve.mds.record;

/** One value of the metadata store. Each feature declares its records in its own package. */
public interface StoredRecord {
  /** The record's key in the metadata store; see {@link Keys}. */
  String key();

  /** How the record is encoded. */
  RecordKind<?> kind();

  /** Whether the record leaves out the fields that only the newest version of its kind has. */
  default boolean fitsPreviousVersion() {
    return false;
  }

  /** The oldest version that holds all of the record, so that older releases can read it. */
  default int writtenVersion() {
    return kind().version() - (fitsPreviousVersion() ? 1 : 0);
  }
}
