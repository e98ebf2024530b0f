package io.kurve.mds.record;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The encoding of one kind of record, without the envelope that {@link RecordCodec} adds.
 *
 * <p>Kinds 1 to 17 belong to format 1 and keep their fixed layout. Every later kind is a protobuf
 * message.
 */
public final class RecordKind<R extends StoredRecord> {
  private static final int LAST_FIXED_LAYOUT = 17;

  /** The envelope has one byte for the code. */
  private static final int LAST_CODE = 255;

  private final int code;
  private final int version;
  private final Class<R> type;
  private final BiConsumer<R, RecordWriter> writer;
  private final Reader<R> reader;

  /** Reads a record's fields. */
  @FunctionalInterface
  public interface Reader<R> {
    /**
     * @param version the version that wrote the fields; never above the kind's own
     * @throws IllegalArgumentException when a field has an invalid value
     */
    R read(RecordReader in, int version);
  }

  /** The record has fields that only a later release knows. */
  static final class UnknownFields extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private RecordKind(
      int code, int version, Class<R> type, BiConsumer<R, RecordWriter> writer, Reader<R> reader) {
    this.code = code;
    this.version = version;
    this.type = type;
    this.writer = writer;
    this.reader = reader;
  }

  /**
   * A kind of format 1. A new field goes after the last one and raises the version.
   *
   * @param version the version that {@code writer} writes
   */
  public static <R extends StoredRecord> RecordKind<R> fixedLayout(
      int code, int version, Class<R> type, BiConsumer<R, RecordWriter> writer, Reader<R> reader) {
    requireBetween(code, 1, LAST_FIXED_LAYOUT);
    return new RecordKind<>(code, version, type, writer, reader);
  }

  /**
   * A kind that is stored as a protobuf message. A new field needs no new version: a release that
   * does not know the field refuses the records that have it, because rewriting such a record would
   * drop the field.
   *
   * @param fromMessage throws IllegalArgumentException when a field has an invalid value
   */
  public static <R extends StoredRecord, M extends Message> RecordKind<R> protobuf(
      int code,
      Class<R> type,
      Parser<M> parser,
      Function<R, M> toMessage,
      Function<M, R> fromMessage) {
    requireBetween(code, LAST_FIXED_LAYOUT + 1, LAST_CODE);
    return new RecordKind<>(
        code,
        1,
        type,
        (record, out) -> out.plain(toMessage.apply(record).toByteArray()),
        (in, _) -> fromMessage.apply(parse(parser, in.rest())));
  }

  private static <M extends Message> M parse(Parser<M> parser, byte[] bytes) {
    try {
      M message = parser.parseFrom(bytes);
      // Unlike getUnknownFields(), the comparison covers nested messages.
      if (!message.equals(DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes))) {
        throw new UnknownFields();
      }
      return message;
    } catch (InvalidProtocolBufferException invalid) {
      throw new IllegalArgumentException(invalid.getMessage(), invalid);
    }
  }

  private static void requireBetween(int code, int first, int last) {
    if (code < first || code > last) {
      throw new IllegalArgumentException(
          "this encoding is for the record kinds " + first + " to " + last + ", not " + code);
    }
  }

  public Class<R> type() {
    return type;
  }

  int code() {
    return code;
  }

  int version() {
    return version;
  }

  void write(StoredRecord record, RecordWriter out) {
    writer.accept(type.cast(record), out);
  }

  R read(RecordReader in, int writtenVersion) {
    return reader.read(in, writtenVersion);
  }
}
