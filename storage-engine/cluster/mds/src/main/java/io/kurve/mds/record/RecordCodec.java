package io.kurve.mds.record;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The envelope of every record.
 *
 * <pre>
 *   byte 0     1        2         3 ...            length-4
 *   +-------+---------+---------+------ ... ------+--------+
 *   | 0x4B  | kind    | version | fields          | CRC32C |   CRC over all bytes before it
 *   +-------+---------+---------+------ ... ------+--------+
 * </pre>
 *
 * The {@link RecordKind} encodes the fields. An unknown kind or a newer version is refused.
 */
public final class RecordCodec {
  private static final int MAGIC = 0x4B;
  private static final int HEAD_BYTES = 3;
  private static final int CRC_BYTES = 4;

  private final Map<Integer, RecordKind<?>> kinds = new TreeMap<>();

  /**
   * @param known the kinds that this codec decodes
   */
  public RecordCodec(Collection<? extends RecordKind<?>> known) {
    for (RecordKind<?> kind : known) {
      RecordKind<?> other = kinds.put(kind.code(), kind);
      if (other != null) {
        throw new IllegalArgumentException(
            kind.type() + " and " + other.type() + " both have the record kind " + kind.code());
      }
    }
  }

  Collection<RecordKind<?>> kinds() {
    return kinds.values();
  }

  public static Bytes encode(StoredRecord record) {
    RecordKind<?> kind = record.kind();
    int version = record.writtenVersion();
    RecordWriter out = new RecordWriter().u8(MAGIC).u8(kind.code()).u8(version);
    kind.write(record, out);
    byte[] body = out.toBytes();
    return Bytes.copyOf(out.i32(crc(body, body.length)).toBytes());
  }

  /**
   * @throws KurveException BAD_STORE when the value is damaged or newer than this release
   */
  public StoredRecord decode(String key, Bytes value) {
    byte[] content = value.toArray();
    int bodyBytes = content.length - CRC_BYTES;
    if (bodyBytes < HEAD_BYTES
        || (content[0] & 0xff) != MAGIC
        || ByteBuffer.wrap(content).getInt(bodyBytes) != crc(content, bodyBytes)) {
      throw damaged(key, "its checksum does not match");
    }
    int code = content[1] & 0xff;
    RecordKind<?> kind = kinds.get(code);
    if (kind == null) {
      throw newer("record " + key + " is of the unknown kind " + code);
    }
    int version = content[2] & 0xff;
    if (version > kind.version()) {
      throw newer(
          "record "
              + key
              + " has version "
              + version
              + "; this release reads up to version "
              + kind.version());
    }
    RecordReader in =
        new RecordReader(ByteBuffer.wrap(content, HEAD_BYTES, bodyBytes - HEAD_BYTES));
    StoredRecord record;
    try {
      record = kind.read(in, version);
    } catch (RecordKind.UnknownFields _) {
      throw newer("record " + key + " has fields that this release does not know");
    } catch (BufferUnderflowException _) {
      throw damaged(key, "it ends too early");
    } catch (IllegalArgumentException invalid) {
      throw damaged(key, String.valueOf(invalid.getMessage()));
    }
    if (in.remaining() != 0) {
      throw damaged(key, "it has bytes after its last field");
    }
    if (!record.key().equals(key)) {
      throw damaged(key, "it is the record of " + record.key());
    }
    return record;
  }

  /** The CRC32C of the first {@code length} bytes. */
  public static int crc(byte[] content, int length) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, length);
    return (int) crc.getValue();
  }

  private static KurveException newer(String what) {
    return new KurveException(
        ErrorCode.BAD_STORE, what, "start the newer version of Kurve that wrote the record");
  }

  private static KurveException damaged(String key, String why) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "record " + key + " in the metadata store is damaged: " + why,
        "restore the metadata store from a backup");
  }
}
