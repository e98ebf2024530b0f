package io.kurve.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.store.FormatRequest.ExistingData;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.PowerLoss;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A store's copy of the metadata under power cuts, damage and wrong pieces. */
final class MetadataCopyStoreTest {
  private static final List<CopyPiece> OLD = copy(10, 5000);
  private static final List<CopyPiece> NEW = copy(11, DiskCopies.PIECE_BYTES + 77);

  private VolatileDisk disk = StoreFixture.formattedDisk(1);
  private ChunkStore store = open(disk);
  private MetadataCopyStore copies = store.copies();

  private static ChunkStore open(VolatileDisk disk) {
    ChunkStore store = StoreFixture.open(disk);
    store.raiseFormat(ClusterFormat.WITH_METADATA_COPIES);
    return store;
  }

  private void use(VolatileDisk next) {
    disk = next;
    store = open(disk);
    copies = store.copies();
  }

  private void cutPower() {
    disk.crash();
    disk.restart();
    use(disk);
  }

  private static List<CopyPiece> copy(long revision, int bytes) {
    Random random = new Random(revision);
    List<Bytes> pieces = new ArrayList<>();
    for (int left = bytes; left > 0; left -= DiskCopies.PIECE_BYTES) {
      byte[] piece = new byte[Math.min(left, DiskCopies.PIECE_BYTES)];
      random.nextBytes(piece);
      pieces.add(Bytes.copyOf(piece));
    }
    CopyHeader header = CopyHeader.of(revision, pieces);
    return IntStream.range(0, pieces.size())
        .mapToObj(index -> new CopyPiece(header, index, pieces.get(index)))
        .toList();
  }

  private List<CopyPiece> stored() {
    return IntStream.range(0, copies.read(0).header().pieces()).mapToObj(copies::read).toList();
  }

  private void fill(int slots) throws NoFreeSlot {
    List<Slot> taken = new ArrayList<>();
    for (int chunk = 0; chunk < slots; chunk++) {
      taken.add(store.allocate(StoreFixture.chunk(100 + chunk), StoreFixture.COPYSET_A));
    }
    store.checkpoint(List.of(StoreFixture.control(StoreFixture.COPYSET_A, 1, taken)), Set.of());
  }

  private static void assertFails(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            KurveException.class, failure -> assertThat(failure.code()).isEqualTo(code));
  }

  @Test
  void rule56APowerCutAtAnyWriteLeavesOneCompleteCopyOnAFullDisk() throws NoFreeSlot {
    OLD.forEach(copies::write);
    long before = disk.mutations();
    NEW.forEach(copies::write);
    long writes = disk.mutations() - before;
    Set<Long> survivors = new TreeSet<>();

    for (int cut = 1; cut <= writes; cut++) {
      use(StoreFixture.formattedDisk(cut));
      int usable = PoolCapacity.usableSlots(store.slotCount());
      OLD.forEach(copies::write);
      fill(usable);
      disk.losePowerAt(cut);
      assertThatThrownBy(() -> NEW.forEach(copies::write)).isInstanceOf(PowerLoss.class);
      cutPower();

      assertThat(stored()).isIn(OLD, NEW);
      survivors.add(store.metadataCopyRevision());
      NEW.forEach(copies::write);
      NEW.forEach(copies::write);
      assertThat(store.slotsUsed()).as("the slots that count as used").isEqualTo(usable);
      assertThat(store.controls()).containsOnlyKeys(StoreFixture.COPYSET_A);
    }
    assertThat(survivors).containsExactly(10L, 11L);
  }

  @Test
  void rule56ARefusedCopyKeepsTheOldCopyAndNoSlot() throws NoFreeSlot {
    OLD.forEach(copies::write);
    assertFails(ErrorCode.REFUSED, () -> copy(9, 1).forEach(copies::write));
    assertFails(ErrorCode.REFUSED, () -> copies.write(NEW.getLast()));
    assertFails(
        ErrorCode.NO_SPACE,
        () ->
            copies.write(
                new CopyPiece(
                    new CopyHeader(12, Geometry.CHUNK_BYTES + 1, 0), 0, NEW.getFirst().data())));
    copies.write(NEW.getFirst());
    copies.write(NEW.getFirst());
    assertFails(
        ErrorCode.REFUSED,
        () -> copies.write(new CopyPiece(NEW.getLast().header(), 1, Bytes.copyOf(new byte[77]))));

    fill(store.slotCount() - 1);
    assertFails(ErrorCode.NO_SPACE, () -> NEW.forEach(copies::write));
    assertThat(stored()).isEqualTo(OLD);
  }

  @Test
  void rule56CopysetsGetTheSlotsOfAnIncompleteCopyAndThenOfTheStoredCopy() throws NoFreeSlot {
    OLD.forEach(copies::write);
    copies.write(NEW.getFirst());

    fill(store.slotCount() - 1);
    assertFails(ErrorCode.REFUSED, () -> copies.write(NEW.getLast()));
    assertThat(stored()).isEqualTo(OLD);

    Slot last = store.allocate(StoreFixture.chunk(200), StoreFixture.COPYSET_B);
    assertThat(StoreFixture.read(store, last, 0, 2)).isEqualTo(StoreFixture.zeros(2));
    assertThatThrownBy(() -> fill(1)).isInstanceOf(NoFreeSlot.class);
    cutPower();
    assertThat(store.metadataCopyRevision()).isZero();
  }

  @Test
  void aCopySpansSlots() throws IOException {
    VolatileDisk large = new VolatileDisk("large", 5L << 30, new SeededRandom(1));
    StoreFixture.format(large, StoreFixture.request(ExistingData.REFUSE));
    use(large);
    List<CopyPiece> pieces = copy(1, Geometry.CHUNK_BYTES + 1);
    pieces.forEach(copies::write);
    cutPower();

    assertThat(stored()).isEqualTo(pieces);
    assertThat(
            StoreInspector.readMetadataCopy(
                disk, store.layout(), StoreInspector.inspect(disk).metadataCopy().orElseThrow()))
        .isEqualTo(pieces.stream().map(CopyPiece::data).toList());
  }

  @Test
  void damageIsFoundAndTheSameCopyRepairsIt() {
    assertFails(ErrorCode.NOT_FOUND, this::stored);
    OLD.forEach(copies::write);
    disk.flipBit(store.layout().blockOffset(0, 1), 3);
    cutPower();

    assertFails(ErrorCode.BAD_STORE, this::stored);
    assertThat(StoreChecker.check(disk).findings())
        .map(StoreFinding::code)
        .containsExactly(StoreFinding.Code.METADATA_COPY_DAMAGED);

    OLD.forEach(copies::write);
    assertThat(StoreChecker.check(disk).findings()).isEmpty();
  }

  @Test
  void aStoreThatOlderSoftwareMayOpenTakesNoCopy() {
    copies = StoreFixture.open(StoreFixture.formattedDisk(1)).copies();
    assertFails(ErrorCode.UNAVAILABLE, () -> OLD.forEach(copies::write));
  }

  @Test
  void theEntryKeepsItsEncoding() {
    OLD.forEach(copies::write);
    StoredCopy copy = store.metadataCopy().orElseThrow();
    GoldenFile golden = new GoldenFile(getClass(), "metadata-copy-entry-v1.hex");
    golden.assertWrites(ControlImage.encode(copy.control()));
    assertThat(ControlImage.decode(golden.read(), List.of())).isEqualTo(copy.control());
  }

  @Test
  void rule59AStoreInUseShowsAChangeAndKeepsItsCheckpoint() throws NoFreeSlot {
    fill(1);
    long before = DiskContent.store(disk).orElseThrow().sequence();
    store.markInUse();
    assertThat(DiskContent.store(disk).orElseThrow().sequence()).isGreaterThan(before);
    cutPower();
    assertThat(store.slotsUsed()).isEqualTo(1);
  }
}
