package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.data.ReplicaMessages.CheckpointManifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metastore.Bytes;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointCodecTest {
  private static Manifest manifest(long index, int chunks, int stateBytes) {
    byte[] state = new byte[stateBytes];
    new Random(1).nextBytes(state);
    return new Manifest(
        new LogPosition(1, index),
        ServiceWorld.MEMBERS,
        Bytes.copyOf(state),
        LongStream.range(101, 101 + chunks).mapToObj(Samples::chunk).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "0, 48, 1",
    "16384, 524288, 1",
    "16385, 48, 2",
    "1, 524289, 2",
    "400000, 9000000, 25"
  })
  void aCheckpointOfAnySizeTravelsInSmallPages(int chunks, int stateBytes, int pages)
      throws Exception {
    Manifest sent = manifest(5, chunks, stateBytes);
    List<Integer> sizes = new ArrayList<>();

    Manifest received =
        CheckpointCodec.fetch(query -> {
          CheckpointManifest page = CheckpointCodec.encode(sent, query);
          sizes.add(page.controlState().remaining());
          return page;
        });

    assertThat(received).isEqualTo(sent);
    assertThat(sizes).hasSize(pages).allMatch(bytes -> bytes < 1 << 20);
  }

  @Test
  void anOlderSourceAnswersWithEverything() throws Exception {
    Manifest sent = manifest(5, CheckpointCodec.PAGE_CHUNKS + 1, 48);
    assertThat(CheckpointCodec.fetch(_ -> CheckpointCodec.encode(sent, CheckpointQuery.EVERYTHING)))
        .isEqualTo(sent);
  }

  @Test
  void pagesOfTwoCheckpointsAreNotMixed() {
    int stateBytes = CheckpointCodec.PAGE_STATE_BYTES + 1;
    assertThatThrownBy(() ->
            CheckpointCodec.fetch(
                query -> CheckpointCodec.encode(manifest(query.page(), 1, stateBytes), query)))
        .isInstanceOf(IOException.class)
        .hasMessage("the source replaced its checkpoint at 1 while sending it");
  }

  @Test
  void emptyPagesEndTheTransfer() {
    CheckpointManifest beyond =
        CheckpointCodec.encode(manifest(5, 2, 48), new CheckpointQuery(Integer.MAX_VALUE));
    assertThatThrownBy(() -> CheckpointCodec.fetch(_ -> beyond))
        .isInstanceOf(IOException.class)
        .hasMessage("the checkpoint is malformed");
  }

  @ParameterizedTest
  @CsvSource({"0, checkpoint-payload-v1.hex", "1, checkpoint-payload-v2.hex"})
  void goldenFiles(int page, String name) throws Exception {
    Manifest sent = manifest(5, 2, 4);
    CheckpointManifest message = CheckpointCodec.encode(sent, new CheckpointQuery(page));
    new GoldenFile(getClass(), name).assertWrites(Bytes.copyOf(message.controlState()).toArray());
    assertThat(CheckpointCodec.fetch(_ -> message)).isEqualTo(sent);
  }

  private static Manifest withLayers(int stateBytes, int layerBytes) {
    Manifest plain = manifest(5, 2, stateBytes);
    byte[] layer = new byte[layerBytes];
    new Random(2).nextBytes(layer);
    List<StoredLayers> layers =
        LongStream.of(101, 102)
            .mapToObj(chunk -> StoredLayers.none(chunk).replace(0, 0, List.of(layer, layer)))
            .toList();
    return new Manifest(plain.at(), plain.membership(), plain.state(), plain.chunks(), layers);
  }

  @ParameterizedTest
  @CsvSource({"48, 18", "524286, 18", "524288, 18", "600000, 700000"})
  void layersContinueAcrossPages(int stateBytes, int layerBytes) throws Exception {
    Manifest sent = withLayers(stateBytes, layerBytes);
    assertThat(CheckpointCodec.fetch(query -> CheckpointCodec.encode(sent, query))).isEqualTo(sent);
  }

  @Test
  void layersHaveTheGoldenBytesAndDamageIsNoticed() {
    CheckpointManifest page = CheckpointCodec.encode(withLayers(4, 18), new CheckpointQuery(1));
    byte[] bytes = Bytes.copyOf(page.controlState()).toArray();
    new GoldenFile(getClass(), "checkpoint-payload-v3.hex").assertWrites(bytes);
    bytes[bytes.length - 8]++;
    CheckpointManifest damaged =
        new CheckpointManifest(page.at(), ServiceWorld.MEMBERS, ByteBuffer.wrap(bytes));
    assertThatThrownBy(() -> CheckpointCodec.fetch(_ -> damaged))
        .hasMessage("the checkpoint is malformed");
  }
}
