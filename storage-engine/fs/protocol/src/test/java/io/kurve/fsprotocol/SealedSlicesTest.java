package io.kurve.fsprotocol;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SealedSlicesTest {
  private static final DataKey KEY = new DataKey(new byte[DataKey.BYTES]);
  private static final SliceId ID = SliceId.newBuilder().setId(77).setToken(78).build();
  private static final int LENGTH = 2 * CHECKSUM_BYTES + 100;
  private static final int SEALED_PART = SliceCipher.sealedBytes(CHECKSUM_BYTES);

  private final BucketSlices bucket = new BucketSlices(new InMemoryObjectStore(), "");
  private final ManagedSlices slices = SealedSlices.managed(bucket, KEY);
  private final byte[] content = new byte[LENGTH];

  @BeforeEach
  void putSlice() {
    new Random(1).nextBytes(content);
    Stages.await(slices.put(ID, ByteBuffer.wrap(content).asReadOnlyBuffer()));
  }

  private static byte[] get(SliceStore store, SliceId id, int offset, int length) {
    ByteBuffer found = Stages.await(store.get(id, offset, length));
    byte[] bytes = new byte[found.remaining()];
    found.get(bytes);
    return bytes;
  }

  private byte[] object() {
    return get(bucket, ID, 0, 2 * LENGTH);
  }

  private void assertRefused(SliceId id, byte[] object) {
    Stages.await(bucket.put(id, ByteBuffer.wrap(object)));
    assertThatThrownBy(() -> get(slices, id, 0, LENGTH))
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_LOST));
  }

  @Test
  void everyRangeReadsAsInAPlainSlice() {
    int[] edges = {
      0, 1, CHECKSUM_BYTES - 1, CHECKSUM_BYTES, CHECKSUM_BYTES + 1, LENGTH - 1, LENGTH
    };
    for (int from : edges) {
      for (int length : edges) {
        assertThat(get(slices, ID, from, length + 1))
            .isEqualTo(Arrays.copyOfRange(content, from, Math.min(LENGTH, from + length + 1)));
      }
    }
    assertThat(get(slices, ID, 4 * CHECKSUM_BYTES, 1)).isEmpty();
    assertThat(object()).hasSize(LENGTH + 3 * 28);
  }

  @Test
  void ruleS15AnAlteredPartIsRefusedAndTheOthersStayReadable() {
    byte[] intact = object();
    for (int at : new int[] {0, 12, SEALED_PART - 1}) {
      byte[] altered = intact.clone();
      altered[at] ^= 1;
      assertRefused(ID, altered);
    }
    assertThat(get(slices, ID, LENGTH - 1, 1)).containsExactly(content[LENGTH - 1]);
  }

  @Test
  void ruleS15APartIsValidOnlyInItsPlaceAndItsSlice() {
    byte[] intact = object();
    byte[] swapped = intact.clone();
    System.arraycopy(intact, 0, swapped, SEALED_PART, SEALED_PART);
    System.arraycopy(intact, SEALED_PART, swapped, 0, SEALED_PART);

    assertRefused(ID, swapped);
    assertRefused(ID.toBuilder().setId(76).build(), intact);
    assertRefused(ID.toBuilder().setToken(79).build(), intact);
  }

  @Test
  void ruleS15ATruncatedObjectIsRefusedOrShort() {
    byte[] intact = object();
    assertRefused(ID, Arrays.copyOf(intact, intact.length - 1));
    assertRefused(ID, Arrays.copyOf(intact, SEALED_PART + 5));

    Stages.await(bucket.put(ID, ByteBuffer.wrap(intact, 0, SEALED_PART)));
    assertThat(get(slices, ID, 0, LENGTH)).hasSize(CHECKSUM_BYTES);
  }

  @Test
  void aMetaserverListsAndDeletesSealedSlices() {
    assertThat(Stages.await(slices.list(Optional.empty(), 10))).containsExactly(ID);
    Stages.await(slices.delete(ID));
    assertThat(Stages.await(slices.list(Optional.empty(), 10))).isEmpty();
  }

  @Test
  void theFormatIsStable() {
    byte[] part = new GoldenFile(SealedSlicesTest.class, "sealed-part-v1.hex").read();
    ByteBuffer plain = ByteBuffer.allocate(100);

    assertThat(new SliceCipher(KEY, ID).open(CHECKSUM_BYTES, ByteBuffer.wrap(part), plain))
        .isTrue();
    assertThat(StandardCharsets.US_ASCII.decode(plain.flip()).toString())
        .isEqualTo("the second part");
  }
}
