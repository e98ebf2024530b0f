package io.kurve.client.volume;

import static io.kurve.core.unit.Geometry.BLOCK_BYTES;
import static io.kurve.core.unit.Geometry.CHUNK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.client.Resumption;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.DataKey;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class EncryptionTest {
  static final DataKey KEY = new DataKey(counting(DataKey.BYTES));

  private static final GoldenFile GOLDEN =
      new GoldenFile(EncryptionTest.class, "encrypted-block-v1.hex");

  private final TestVolume test =
      new TestVolume(1, AccessMode.SHARED, VolumeLimits.defaults(), Optional.of(KEY));
  private final VolumeOpener opener =
      new VolumeOpener(
          new ClusterId(new UUID(1, 1)),
          "host-a",
          new VolumePorts(test.loop, test.random.fork(), test.mds, test.chunkservers, test.metrics),
          VolumeLimits.defaults());

  /** The golden file was computed with OpenSSL. */
  @Test
  void ruleS12AStoredBlockHasTheDocumentedFormat() {
    test.write(65L * CHUNK_BYTES + 3 * BLOCK_BYTES, counting(BLOCK_BYTES));

    assertThat(test.chunkservers.blockOf(test.chunk(65), 3 * BLOCK_BYTES)).isEqualTo(GOLDEN.read());
  }

  @Test
  void ruleS12ACloneReadsTheBlocksOfItsOrigin() {
    ChunkAddress ofClone = new ChunkAddress(new VolumeId(99), 65, new ChunkId(12_345));
    ByteBuffer plain = ByteBuffer.allocate(BLOCK_BYTES);

    new XtsBlocks(KEY).decrypt(ofClone, 3 * BLOCK_BYTES, ByteBuffer.wrap(GOLDEN.read()), 0, plain);

    assertThat(plain.array()).isEqualTo(counting(BLOCK_BYTES));
  }

  @Test
  void ruleS12WrittenZerosAreEncryptedAndTheSourceIsUnchanged() {
    byte[] zeros = new byte[2 * BLOCK_BYTES];

    test.write(0, zeros);

    assertThat(zeros).containsOnly(0);
    assertThat(stored(0)).isNotEqualTo(new byte[BLOCK_BYTES]).isNotEqualTo(stored(1));
    assertThat(test.read(0, zeros.length)).containsOnly(0);
  }

  @Test
  void ruleS12ADiscardFreesWholeBlocksAndEncryptsTheEdges() {
    byte[] expected = test.bytes(3 * BLOCK_BYTES);
    test.write(0, expected);

    test.end(test.volume.discard(512, 2 * BLOCK_BYTES));

    Arrays.fill(expected, 512, 512 + 2 * BLOCK_BYTES, (byte) 0);
    assertThat(test.read(0, expected.length)).isEqualTo(expected);
    assertThat(stored(1)).containsOnly(0);
    assertThat(Arrays.copyOfRange(stored(0), 512, 528)).isNotEqualTo(new byte[16]);
  }

  @Test
  void ruleS12TwoHostsChangeOneBlockAtTheSameTime() {
    OpenVolume other = test.open(AccessMode.SHARED, VolumeLimits.defaults());
    byte[] expected = test.bytes(BLOCK_BYTES);

    List<CompletionStage<Void>> writes =
        IntStream.range(0, 8)
            .mapToObj(sector ->
                (sector % 2 == 0 ? test.volume : other)
                    .write(sector * 512L, ByteBuffer.wrap(expected, sector * 512, 512)))
            .toList();
    writes.forEach(test::end);

    assertThat(test.read(0, BLOCK_BYTES)).isEqualTo(expected);
    assertThat(test.retries("mismatch")).isPositive();
  }

  @Test
  void ruleS12AGrownVolumeReadsZerosInItsNewPart() {
    test.write(TestVolume.SIZE - 1, new byte[] {7});
    test.mds.sizeBytes += CHUNK_BYTES;
    var _ = test.await(test.volume.refresh());

    test.write(TestVolume.SIZE + 2, new byte[] {9});

    assertThat(test.read(TestVolume.SIZE - 2, 6)).containsExactly(0, 7, 0, 0, 9, 0);
  }

  @Test
  void ruleS13AnAttachmentResumesWithItsOwnKey() {
    test.write(0, counting(BLOCK_BYTES));
    test.mds.dataKey = Optional.empty();
    ByteBuffer read = ByteBuffer.allocate(BLOCK_BYTES);

    BlockVolume resumed = test.await(resume(asKept(), test.volume.dataKey()));
    test.end(resumed.read(0, read));

    assertThat(read.array()).isEqualTo(counting(BLOCK_BYTES));
  }

  @Test
  void ruleS13AnEncryptedVolumeDoesNotResumeWithoutItsKey() {
    assertThat(test.awaitFailure(resume(test.volume.volume(), Optional.empty())))
        .isEqualTo(ErrorCode.KEY_UNAVAILABLE);

    BlockVolume takenForPlain = test.await(resume(asKept(), Optional.empty()));

    assertThat(test.awaitFailure(takenForPlain.read(0, ByteBuffer.allocate(BLOCK_BYTES))))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void ruleS13AnAttachmentWithoutACipherIsReleased() {
    test.mds.dataKey = Optional.empty();

    assertThat(test.awaitFailure(opener.open("db", AccessMode.EXCLUSIVE)))
        .isEqualTo(ErrorCode.KEY_UNAVAILABLE);
    assertThat(test.mds.countAsked("close")).isOne();
    assertThat(opener.openVolumes()).isZero();
  }

  /** The keeper's record of a volume names no master key. */
  private Volume asKept() {
    return VolumeFixture.from(test.volume.volume()).masterKey(Optional.empty()).build();
  }

  private CompletionStage<BlockVolume> resume(Volume volume, Optional<DataKey> key) {
    return opener.resume(new Resumption(volume, test.volume.attachment(), 1, List.of(), key));
  }

  private byte[] stored(int block) {
    return test.chunkservers.blockOf(test.chunk(0), block * BLOCK_BYTES);
  }

  private static byte[] counting(int length) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) i;
    }
    return bytes;
  }
}
