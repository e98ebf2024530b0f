package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

/**
 * All that a cluster's metadata store held at one revision, as one file.
 *
 * <pre>
 *   bytes 0-7   8-11      12 ...                                            length-4
 *   +---------+---------+----------+---------+-------+--------- ... -------+--------+
 *   | KURVEMDC| version | revision | made    | count | records             | CRC32C |  CRC over all
 *   +---------+---------+----------+---------+-------+--------- ... -------+--------+  before it
 *
 *   record: key (text), length (4 bytes), value as the store has it; see {@link RecordCodec}
 * </pre>
 *
 * @param revision as everybody outside the store knows it
 * @param made for people
 * @param records the cluster's among them
 */
public record MetadataCopy(long revision, Instant made, List<StoredRecord> records) {
  private static final byte[] MAGIC = {'K', 'U', 'R', 'V', 'E', 'M', 'D', 'C'};
  private static final int VERSION = 1;
  private static final int CRC_BYTES = 4;

  public MetadataCopy {
    records = List.copyOf(records);
  }

  /**
   * @throws KurveException REFUSED when there is no cluster in it
   */
  public ClusterRecord cluster() {
    return records.stream()
        .filter(ClusterRecord.class::isInstance)
        .map(ClusterRecord.class::cast)
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.REFUSED,
                "the metadata store has no cluster in it",
                "name the metadata store that holds the cluster"));
  }

  public RevisionsRecord revisions() {
    return records.stream()
        .filter(RevisionsRecord.class::isInstance)
        .map(RevisionsRecord.class::cast)
        .findFirst()
        .orElse(RevisionsRecord.START);
  }

  public byte[] encode() {
    RecordWriter out = new RecordWriter().plain(MAGIC).i32(VERSION).i64(revision).instant(made);
    out.list(
        records, (w, record) -> w.text(record.key()).bytes(RecordCodec.encode(record).toArray()));
    byte[] body = out.toBytes();
    return out.i32(RecordCodec.crc(body, body.length)).toBytes();
  }

  /**
   * @param name of the file, for errors
   * @throws KurveException BAD_STORE when it is no such file, damaged, or newer than this software
   */
  public static MetadataCopy decode(String name, byte[] file, RecordCodec codec) {
    int bodyBytes = file.length - CRC_BYTES;
    if (bodyBytes < MAGIC.length + Integer.BYTES
        || !Arrays.equals(file, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
      throw unusable(name + " is not a copy of a cluster's metadata", "name another file");
    }
    int version = ByteBuffer.wrap(file).getInt(MAGIC.length);
    if (version > VERSION) {
      throw unusable(
          name + " has version " + version + "; this software knows " + VERSION,
          "use the newer version of Kurve that wrote it");
    }
    if (ByteBuffer.wrap(file).getInt(bodyBytes) != RecordCodec.crc(file, bodyBytes)) {
      throw damaged(name, "its checksum does not match");
    }
    int head = MAGIC.length + Integer.BYTES;
    RecordReader in = new RecordReader(ByteBuffer.wrap(file, head, bodyBytes - head));
    try {
      MetadataCopy copy =
          new MetadataCopy(
              in.i64(),
              in.instant(),
              in.list(r -> codec.decode(r.text(), Bytes.copyOf(r.bytes()))));
      if (in.remaining() != 0) {
        throw damaged(name, "it has extra data after its records");
      }
      return copy;
    } catch (BufferUnderflowException cutOff) {
      throw damaged(name, "it is truncated");
    }
  }

  private static KurveException damaged(String name, String why) {
    return unusable(name + " is damaged: " + why, "use another copy");
  }

  private static KurveException unusable(String what, String cure) {
    return new KurveException(ErrorCode.BAD_STORE, what, cure);
  }
}
