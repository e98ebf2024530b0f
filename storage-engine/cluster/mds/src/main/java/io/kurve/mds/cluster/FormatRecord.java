package io.kurve.mds.cluster;

import io.kurve.core.metadata.ClusterFormat;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredFormat;

/**
 * The cluster's {@link ClusterFormat}. A cluster of format 1 has no such record. An MDS that knows
 * only format 1 refuses the record's kind, and therefore cannot lead a cluster of a later format.
 */
public record FormatRecord(int version) implements StoredRecord {

  static final RecordKind<FormatRecord> KIND =
      RecordKind.protobuf(
          19,
          FormatRecord.class,
          StoredFormat.parser(),
          record -> StoredFormat.newBuilder().setVersion(record.version()).build(),
          stored -> new FormatRecord(stored.getVersion()));

  public FormatRecord {
    if (version <= ClusterFormat.FIRST || version > ClusterFormat.NEWEST) {
      throw new IllegalArgumentException("this software does not know cluster format " + version);
    }
  }

  @Override
  public String key() {
    return Keys.of("format");
  }

  @Override
  public RecordKind<FormatRecord> kind() {
    return KIND;
  }
}
