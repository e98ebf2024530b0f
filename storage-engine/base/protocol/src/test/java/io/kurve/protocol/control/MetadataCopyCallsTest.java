package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metastore.Bytes;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.v1.MetadataCopyPiece;
import io.kurve.testkit.golden.GoldenFile;
import org.junit.jupiter.api.Test;

/**
 * The calls for the disks' copies of the metadata arrive as they were made, and keep their
 * encoding.
 */
final class MetadataCopyCallsTest extends ControlFixture {
  private static final CopyHeader HEADER = new CopyHeader(1L << 40, DiskCopies.PIECE_BYTES + 3, -2);
  private static final CopyPiece LAST = new CopyPiece(HEADER, 1, Bytes.ofText("end"));

  @Test
  void piecesCrossTheWireUnchanged() throws Exception {
    RecordedCalls server = new RecordedCalls();
    ChunkserverCommands commands = commandsTo(server);
    CopyPiece full = new CopyPiece(HEADER, 0, Bytes.copyOf(new byte[DiskCopies.PIECE_BYTES]));

    server.assertCall(
        null,
        () -> commands.writeMetadataCopy(Samples.REPLICA, Samples.AUTHORITY, full),
        "writeMetadataCopy",
        Samples.REPLICA,
        Samples.AUTHORITY,
        full);
    server.assertCall(
        LAST,
        () -> commands.readMetadataCopy(Samples.REPLICA, 1),
        "readMetadataCopy",
        Samples.REPLICA,
        1);
  }

  @Test
  void aPieceKeepsItsEncodingAndMustFitItsHeader() throws Exception {
    GoldenFile golden = new GoldenFile(getClass(), "metadata-copy-piece-v1.hex");
    golden.assertWrites(ChunkserverMessages.copyPiece(LAST).toByteArray());
    MetadataCopyPiece read = MetadataCopyPiece.parseFrom(golden.read());

    assertThat(ChunkserverMessages.copyPiece(read)).isEqualTo(LAST);
    assertThatThrownBy(() -> ChunkserverMessages.copyPiece(read.toBuilder().setIndex(0).build()))
        .isInstanceOf(BadMessage.class);
  }
}
