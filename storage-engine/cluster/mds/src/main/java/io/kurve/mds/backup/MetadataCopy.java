package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Transaction;
import io.kurve.mds.backup.EncodedRecords.Encoded;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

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

  public MetadataCopy {
    records = records instanceof EncodedRecords ? records : List.copyOf(records);
  }

  /**
   * @throws KurveException REFUSED when there is no cluster in it
   */
  public ClusterRecord cluster() {
    return find(Keys.CLUSTER, ClusterRecord.class)
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.REFUSED,
                "the metadata store has no cluster in it",
                "name the metadata store that holds the cluster"));
  }

  public RevisionsRecord revisions() {
    return find(Keys.REVISIONS, RevisionsRecord.class).orElse(RevisionsRecord.START);
  }

  private <R> Optional<R> find(String key, Class<R> type) {
    return encoded()
        .filter(record -> record.key().equals(key))
        .map(record -> type.cast(ClusterTable.codec().decode(key, record.value())))
        .findFirst();
  }

  public long volumes() {
    String prefix = Keys.of("volume") + "/";
    return encoded().filter(record -> record.key().startsWith(prefix)).count();
  }

  /** Without the segments, which are most of a large copy. */
  public Stream<StoredRecord> recordsExceptSegments(RecordCodec codec) {
    return encoded()
        .filter(record -> !record.key().startsWith(Keys.SEGMENTS))
        .map(record -> codec.decode(record.key(), record.value()));
  }

  Stream<Encoded> encoded() {
    return records instanceof EncodedRecords stored
        ? stored.encoded().stream()
        : records.stream().map(record -> new Encoded(record.key(), RecordCodec.encode(record)));
  }

  /** The length of what {@link #encode} returns. */
  public long sizeBytes() {
    return new MetadataCopy(revision, made, List.of()).encode().length
        + encoded()
            .mapToLong(record ->
                2L * Integer.BYTES
                    + record.key().getBytes(StandardCharsets.UTF_8).length
                    + record.value().size())
            .sum();
  }

  public byte[] encode() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      write(out);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return out.toByteArray();
  }

  public void write(OutputStream target) throws IOException {
    CheckedOutputStream out = new CheckedOutputStream(target, new CRC32C());
    out.write(encodeHead(revision, made, records.size()));
    for (Iterator<Encoded> all = encoded().iterator(); all.hasNext(); ) {
      Encoded record = all.next();
      out.write(encodeRecord(record.key(), record.value()));
    }
    out.write(new RecordWriter().i32((int) out.getChecksum().getValue()).toBytes());
  }

  static byte[] encodeHead(long revision, Instant made, int records) {
    return new RecordWriter()
        .plain(MAGIC)
        .i32(VERSION)
        .i64(revision)
        .instant(made)
        .i32(records)
        .toBytes();
  }

  static byte[] encodeRecord(String key, Bytes value) {
    return new RecordWriter().text(key).bytes(value.toArray()).toBytes();
  }

  /** As {@link #read}. */
  @SuppressWarnings("JdkObsolete") // SequenceInputStream takes only an Enumeration.
  public static MetadataCopy decode(String name, List<Bytes> pieces, RecordCodec codec) {
    Iterator<Bytes> left = pieces.iterator();
    // One piece at a time, because the heap may not hold another copy.
    Enumeration<InputStream> streams =
        new Enumeration<>() {
          @Override
          public boolean hasMoreElements() {
            return left.hasNext();
          }

          @Override
          public InputStream nextElement() {
            return new ByteArrayInputStream(left.next().toArray());
          }
        };
    return decode(name, new SequenceInputStream(streams), codec);
  }

  /** As {@link #read}. */
  public static MetadataCopy decode(String name, byte[] file, RecordCodec codec) {
    return decode(name, new ByteArrayInputStream(file), codec);
  }

  private static MetadataCopy decode(String name, InputStream memory, RecordCodec codec) {
    try {
      return read(name, memory, codec);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /**
   * @param name of the file, for errors
   * @throws KurveException BAD_STORE when it is no such file, damaged, or newer than this software
   */
  public static MetadataCopy read(String name, InputStream source, RecordCodec codec)
      throws IOException {
    CheckedInputStream checked = new CheckedInputStream(source, new CRC32C());
    DataInputStream in = new DataInputStream(checked);
    if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
      throw unusable(name + " is not a copy of a cluster's metadata", "name another file");
    }
    try {
      int version = in.readInt();
      if (version > VERSION) {
        throw unusable(
            name + " has version " + version + "; this software knows " + VERSION,
            "use the newer version of Kurve that wrote it");
      }
      long revision = in.readLong();
      Instant made = Instant.ofEpochMilli(in.readLong());
      List<Encoded> found = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        String key = new String(readField(in), StandardCharsets.UTF_8);
        found.add(new Encoded(key, Bytes.copyOf(readField(in))));
      }
      if ((int) checked.getChecksum().getValue() != in.readInt()) {
        throw damaged(name, "its checksum does not match");
      }
      if (in.read() >= 0) {
        throw damaged(name, "it has extra data after its records");
      }
      EncodedRecords records = new EncodedRecords(codec);
      found.forEach(record -> records.append(record.key(), record.value()));
      return new MetadataCopy(revision, made, records);
    } catch (EOFException cutOff) {
      throw damaged(name, "it is truncated, or the length of a record is wrong");
    }
  }

  private static byte[] readField(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0 || length > Transaction.MAX_BYTES) {
      throw new EOFException();
    }
    byte[] field = new byte[length];
    in.readFully(field);
    return field;
  }

  private static KurveException damaged(String name, String why) {
    return unusable(name + " is damaged: " + why, "use another copy");
  }

  private static KurveException unusable(String what, String cure) {
    return new KurveException(ErrorCode.BAD_STORE, what, cure);
  }
}
