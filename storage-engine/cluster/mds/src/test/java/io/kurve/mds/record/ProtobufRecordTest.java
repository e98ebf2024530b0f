package io.kurve.mds.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ListValue;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Every new kind of record is a protobuf message inside the common envelope. */
class ProtobufRecordTest {
  private static final int CODE = 200;
  private static final UnknownFieldSet LATER_FIELD =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();
  private static final RecordKind<Note> KIND =
      noteKind(CODE, note -> ListValue.newBuilder().addValues(text(note)).build());

  private final RecordCodec codec = new RecordCodec(List.of(KIND));

  private record Note(String text, RecordKind<?> kind) implements StoredRecord {
    @Override
    public String key() {
      return Keys.of("note", 1);
    }
  }

  private static Value.Builder text(Note note) {
    return Value.newBuilder().setStringValue(note.text());
  }

  private static RecordKind<Note> noteKind(int code, Function<Note, ListValue> toMessage) {
    return RecordKind.protobuf(
        code,
        Note.class,
        ListValue.parser(),
        toMessage,
        message -> new Note(message.getValues(0).getStringValue(), KIND));
  }

  @Test
  void aRecordIsItsMessageBetweenHeaderAndChecksum() {
    Note note = new Note("ü", KIND);

    Bytes stored = RecordCodec.encode(note);

    assertThat(stored.toArray())
        .startsWith(0x4B, CODE, 1, 0x0a, 4, 0x1a, 2, 0xc3, 0xbc)
        .hasSize(13);
    assertThat(codec.decode("kurve/note/0000000000000001", stored)).isEqualTo(note);
  }

  @Test
  void aFieldOfALaterReleaseIsRefusedAtAnyDepthInsteadOfDropped() {
    List<Function<Note, ListValue>> laterReleases =
        List.of(
            note ->
                ListValue.newBuilder().addValues(text(note)).setUnknownFields(LATER_FIELD).build(),
            note ->
                ListValue.newBuilder().addValues(text(note).setUnknownFields(LATER_FIELD)).build());

    for (Function<Note, ListValue> toMessage : laterReleases) {
      Note note = new Note("a", noteKind(CODE, toMessage));
      assertThatThrownBy(() -> codec.decode(note.key(), RecordCodec.encode(note)))
          .isInstanceOfSatisfying(
              KurveException.class,
              refusal -> {
                assertThat(refusal.code()).isEqualTo(ErrorCode.BAD_STORE);
                assertThat(refusal.cure()).contains("newer version");
              });
    }
  }

  @Test
  void bytesThatAreNoMessageAreDamage() {
    RecordWriter out = new RecordWriter().u8(0x4B).u8(CODE).u8(1).u8(0x0a).u8(9);
    Bytes truncated = Bytes.copyOf(out.i32(RecordCodec.crc(out.toBytes(), 5)).toBytes());

    assertThatThrownBy(() -> codec.decode(Keys.of("note", 1), truncated))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("damaged");
  }

  @Test
  void aNewKindCannotHaveAFixedLayoutAndAnOldKindCannotBecomeProtobuf() {
    assertThatThrownBy(() ->
            RecordKind.fixedLayout(18, 1, Note.class, (_, _) -> {}, (_, _) -> new Note("", KIND)))
        .hasMessageContaining("1 to 17");
    assertThatThrownBy(() -> noteKind(17, _ -> ListValue.getDefaultInstance()))
        .hasMessageContaining("18 to 255");
  }

  @Test
  void twoKindsCannotShareACode() {
    List<RecordKind<Note>> kinds =
        List.of(KIND, noteKind(CODE, _ -> ListValue.getDefaultInstance()));

    assertThatThrownBy(() -> new RecordCodec(kinds)).hasMessageContaining("kind " + CODE);
  }
}
