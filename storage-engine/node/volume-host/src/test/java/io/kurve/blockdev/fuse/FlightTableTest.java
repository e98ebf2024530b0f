package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FlightTableTest {
  private static final DataKey KEY =
      new DataKey(HexFormat.of().parseHex("07".repeat(DataKey.BYTES)));

  @AutoClose private final MemoryFiles files = new MemoryFiles();
  private final RequestFile requests;
  private final MemorySegment memory;
  private final FlightTable table;

  FlightTableTest() throws IOException {
    requests = files.map(files.create());
    memory = requests.firstPage();
    table = FlightTable.fresh(memory);
  }

  @Test
  void rule13AnUnansweredChangeIsFoundWithItsNumberAndKeepsItsPlace() {
    FlightTable.Change first = table.change(1000);
    first.takes(1);
    table.reads().takes(2);
    FlightTable.Change second = table.change(1001);
    second.takes(3);
    second.takes(4); // a spare one
    first.answered();

    FlightTable next = FlightTable.left(memory);
    assertThat(next.highest()).isEqualTo(4);
    assertThat(next.unanswered()).containsExactly(3L);
    FlightTable.Change again = next.change(1001);
    assertThat(again.earlierNumber()).isEqualTo(3);
    assertThat(next.change(1002).earlierNumber()).isZero();

    FlightTable third = FlightTable.left(memory);
    assertThat(third.unanswered()).as("killed again").containsExactly(3L);
    again.answered();
    assertThat(again.isOver()).isTrue();
    assertThat(FlightTable.left(memory).unanswered()).isEmpty();
  }

  @Test
  void rule13WhatDoesNotComeAgainWasAnswered() {
    table.change(1000).takes(1);
    table.change(1001).takes(2);
    FlightTable next = FlightTable.left(memory);
    FlightTable.Change again = next.change(1001);
    next.allAskedAgain();
    assertThat(FlightTable.left(memory).unanswered()).containsExactly(again.earlierNumber());
  }

  @Test
  void aChangeThatWasNeverSentTakesNoPlace() {
    for (int i = 0; i < 10 * FlightTable.SLOTS; i++) {
      table.change(1 + i).answered();
      FlightTable.Change sent = table.change(100_000 + i);
      sent.takes(1 + i);
      sent.answered();
    }
    assertThat(FlightTable.left(memory).unanswered()).isEmpty();
  }

  @Test
  void theFirstVersionIsReadAndWrittenByteForByte() throws IOException {
    table.change(0x1122).takes(5);
    table.change(0x3344).takes(6);
    table.reads().takes(9);
    requests.markAllAnswered();
    byte[] golden = golden();
    assertThat(memory.asSlice(0, golden.length).toArray(ValueLayout.JAVA_BYTE)).isEqualTo(golden);
    RequestFile left = files.map(files.create());
    left.firstPage().copyFrom(MemorySegment.ofArray(golden));
    FlightTable read = FlightTable.left(left.firstPage());
    assertThat(read.unanswered()).containsExactly(5L, 6L);
    assertThat(read.highest()).isEqualTo(9);
    assertThat(read.key()).isEmpty();
    assertThat(left.unanswered()).isEqualTo(RequestFile.Unanswered.NONE);
  }

  @Test
  void ruleS13TheKeyOfAnEncryptedVolumeReachesTheSuccessor() {
    table.storeKey(KEY);
    table.change(0x1122).takes(5);
    new GoldenFile(FlightTableTest.class, "flight-table-v2.hex")
        .assertWrites(memory.asSlice(0, 80).toArray(ValueLayout.JAVA_BYTE));
    requests.format();
    requests.markAllAnswered();

    FlightTable next = FlightTable.left(memory);

    assertThat(next.key()).contains(KEY);
    assertThat(next.unanswered()).containsExactly(5L);
  }

  @Test
  void ruleS13ADamagedKeyIsRefused() {
    table.storeKey(KEY);
    memory.set(ValueLayout.JAVA_BYTE, 40, (byte) 0);

    assertThatThrownBy(() -> FlightTable.left(memory).key())
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> assertThat(failure.code()).isEqualTo(ErrorCode.KEY_UNAVAILABLE));
  }

  @Test
  void aNewerVersionIsRefused() {
    memory.set(ValueLayout.JAVA_INT, 8, 3);
    assertThatThrownBy(() -> FlightTable.left(memory))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("version 3");
  }

  private static byte[] golden() throws IOException {
    try (InputStream file =
        FlightTableTest.class.getResourceAsStream("/golden/flight-table-v1.hex")) {
      assertThat(file).isNotNull();
      return HexFormat.of()
          .parseHex(new String(file.readAllBytes(), StandardCharsets.US_ASCII).strip());
    }
  }
}
