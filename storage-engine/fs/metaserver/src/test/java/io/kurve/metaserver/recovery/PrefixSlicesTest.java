package io.kurve.metaserver.recovery;

import static io.kurve.core.failure.Stages.await;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.backup.spi.Slices;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceList;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.ManualEventLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class PrefixSlicesTest {
  private static final int TAIL_BYTES = 100;
  private static final int SLICE_BYTES = CHECKSUM_BYTES + TAIL_BYTES;

  private final KeyValueStore metadata = new ImmediateStore();
  private final PrefixSlices slices = new PrefixSlices(new InMemoryObjectStore(), "cluster/uuid/");

  private static final class ImmediateStore implements KeyValueStore {
    private final ManualEventLoop loop = new ManualEventLoop();
    private final MemoryStore store = new MemoryStore(loop);

    @Override
    public <T> CompletionStage<T> run(Function<Transaction, T> operation) {
      CompletionStage<T> result = store.run(operation);
      loop.advance(Duration.ofMillis(1));
      return result;
    }
  }

  @Test
  void aBackupGetsTheWantedPartOfEachIntactObject() {
    for (Slices.Slice slice : snapshotOf(300)) {
      assertThat(await(slices.get(slice, 4096, 500)))
          .isEqualTo(content(slice.id()).slice(4096, 500));
    }
  }

  @Test
  void f28ABackupRefusesAnAlteredOrShortenedObject() {
    List<Slices.Slice> used = snapshotOf(2);
    await(slices.put(used.getFirst(), content(1).putLong(CHECKSUM_BYTES, 0)));
    await(slices.put(used.getLast(), content(2).limit(CHECKSUM_BYTES)));

    for (Slices.Slice slice : used) {
      assertThatThrownBy(() -> await(slices.get(slice, 0, SLICE_BYTES)))
          .isInstanceOfSatisfying(
              KurveException.class,
              failure -> assertThat(failure.code()).isEqualTo(ErrorCode.DATA_LOST))
          .hasMessageContaining("%016x-%016x", slice.id(), slice.token());
    }
  }

  @Test
  void aRestoreLearnsWhichObjectsAreStored() {
    List<Slices.Slice> all =
        LongStream.range(1, 3000).mapToObj(id -> new Slices.Slice(id, 7, 1)).toList();
    List<Slices.Slice> some = all.stream().filter(slice -> slice.id() % 7 != 0).toList();
    some.forEach(slice -> await(slices.put(slice, ByteBuffer.allocate(1))));

    assertThat(all.stream().filter(slices.stored()).toList()).isEqualTo(some);
  }

  private List<Slices.Slice> snapshotOf(int files) {
    for (long id : LongStream.rangeClosed(1, files).toArray()) {
      var _ =
          await(
              metadata.run(transaction ->
                  Records.within(
                      transaction,
                      Instant.EPOCH,
                      (_, _, _) -> {},
                      records -> addFile(records, id))));
    }
    List<Slices.Slice> used = slices.usedBy(new SliceList(metadata));
    assertThat(used).hasSize(files);
    used.forEach(slice -> await(slices.put(slice, content(slice.id()))));
    return used;
  }

  private static Inode addFile(Records records, long sliceId) {
    ByteBuffer content = content(sliceId);
    Slice slice =
        Slice.newBuilder()
            .setId(SliceId.newBuilder().setId(sliceId).setToken(7))
            .setLength(SLICE_BYTES)
            .addChecksums(Checksums.of(content.slice(0, CHECKSUM_BYTES)))
            .addChecksums(Checksums.of(content.slice(CHECKSUM_BYTES, TAIL_BYTES)))
            .build();
    Extent extent = Extent.newBuilder().setSlice(sliceId).setLength(SLICE_BYTES).build();
    Inode file = records.newInode(Inode.REGULAR);
    Blocks blocks = new Blocks(records);
    Block empty = blocks.get(file.id(), 0);
    blocks.replace(file, empty, empty.overlaid(List.of(slice), List.of(extent)));
    return file;
  }

  private static ByteBuffer content(long sliceId) {
    byte[] bytes = new byte[SLICE_BYTES];
    new Random(sliceId).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
