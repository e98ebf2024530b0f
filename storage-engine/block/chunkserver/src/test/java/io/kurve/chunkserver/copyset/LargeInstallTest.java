package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.ControlCodec.ChunkListSeal;
import io.kurve.chunkserver.server.SharedCheckpoints;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.StoreFormatter;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.chunkserver.store.StoreLayout;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.disk.Region;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.SyntheticDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Installs all copysets of a full disk at the same time, first from nothing and then after a few
 * changes. Each chunk has one written block: the heap does not depend on how full chunks are.
 */
@Tag("long")
class LargeInstallTest {
  private static final long TERABYTE = 1_000_000_000_000L;
  private static final int COPYSETS = 16;
  private static final int CHANGED_CHUNKS = 100;

  /** For 16 TB, 470 MiB: less than the 640 MiB that even a chunkserver with a small disk has. */
  private static final long HEAP_BYTES_A_CHUNK = 480;

  private static final long FIXED_HEAP_BYTES = 32L << 20;

  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));

  private final Deque<CopysetStateMachine> waiting = new ArrayDeque<>();
  private final List<CopysetStateMachine> machines = new ArrayList<>();
  private long heapDuringInstall;

  @Test
  void aFullDiskOf16TerabytesIsInstalledWithinTheHeap() throws Exception {
    long heapBefore = liveHeap();
    CountingSlots store =
        new CountingSlots(
            StoreLayout.of(new ByteSize(16 * TERABYTE), OptionalLong.empty(), OptionalLong.empty())
                .slotCount());
    Source source = new Source(store.slotCount() / COPYSETS);
    long chunks = (long) source.chunksPerCopyset * COPYSETS;

    installAll("an empty disk", store, source, heapBefore);

    assertThat(source.calls).isEqualTo(COPYSETS + 2 * chunks);
    assertThat(store.blocksWritten).isEqualTo(chunks);
    assertThat(store.tableReads).isZero();
    long syncs = store.syncs;
    assertThat(syncs).isLessThan(chunks / Installer.CHUNKS_BETWEEN_MARKS + 4 * COPYSETS);

    source.changeSomeChunks();
    installAll("a returning disk", store, source, heapBefore);

    assertThat(source.calls).isEqualTo(COPYSETS + 2 * CHANGED_CHUNKS);
    assertThat(store.blocksWritten).isEqualTo(chunks + CHANGED_CHUNKS);
    assertThat(store.tableReads).isEqualTo(2 * CHANGED_CHUNKS);
    assertThat(store.syncs).isEqualTo(syncs + 2 * COPYSETS);
  }

  /** Smaller, because the store computes 4,096 checksums for each slot that it allocates. */
  @Test
  void aRealStoreDoesNoMoreThanThatOnItsDisk() throws Exception {
    long heapBefore = liveHeap();
    try (SyntheticDisk disk = new SyntheticDisk(TERABYTE / 8);
        ChunkStore store = emptyStore(disk)) {
      StoreLayout layout = store.layout();
      Source source = new Source(layout.slotCount() / COPYSETS);
      long chunks = (long) source.chunksPerCopyset * COPYSETS;
      SyntheticDisk.Meter data = disk.meter(layout.slots());
      SyntheticDisk.Meter tables = disk.meter(layout.checksums());

      installAll("an empty disk", store, source, heapBefore);

      assertThat(store.slotsUsed()).isEqualTo(chunks);
      assertThat(source.calls).isEqualTo(COPYSETS + 2 * chunks);
      assertThat(data.writes().bytes()).isEqualTo(chunks * Geometry.BLOCK_BYTES);
      assertThat(data.reads().calls() + tables.reads().calls()).isZero();
      assertThat(data.syncs()).isLessThan(chunks / Installer.CHUNKS_BETWEEN_MARKS + 4 * COPYSETS);

      source.changeSomeChunks();
      data = disk.meter(layout.slots());
      tables = disk.meter(layout.checksums());
      installAll("a returning disk", store, source, heapBefore);

      assertThat(source.calls).isEqualTo(COPYSETS + 2 * CHANGED_CHUNKS);
      assertThat(data.writes().bytes()).isEqualTo(CHANGED_CHUNKS * Geometry.BLOCK_BYTES);
      assertThat(data.reads().calls()).isZero();
      assertThat(tables.reads().calls()).isEqualTo(2 * CHANGED_CHUNKS);
      assertThat(data.syncs()).isLessThanOrEqualTo(2 * COPYSETS);
    }
  }

  /** Keeps the checksums only of the first slots, which the chunks get that will change. */
  private static ChunkStore emptyStore(SyntheticDisk disk) throws IOException {
    StoreLayout layout =
        StoreFormatter.format(
            disk,
            FormatRequest.of(new StoreIdentity(CLUSTER, Replica.SOURCE.store(), Instant.EPOCH)));
    Region tables = layout.checksums();
    long keptBytes = tables.lengthBytes() / layout.slotCount() * CHANGED_CHUNKS;
    disk.storeNothingIn(new Region(tables.offset() + keptBytes, tables.lengthBytes() - keptBytes));
    disk.storeNothingIn(layout.headers());
    disk.storeNothingIn(layout.slots());
    ChunkStore store = ChunkStore.open(disk, CLUSTER, new HaltingFaultHandler());
    store.raiseFormat(ClusterFormat.NEWEST);
    return store;
  }

  private void installAll(String what, SlotStore store, Source source, long heapBefore)
      throws IOException, InterruptedException {
    machines.clear();
    for (int id = 1; id <= COPYSETS; id++) {
      machines.add(
          new CopysetStateMachine(
              new CopysetKey(new CopysetId(id), new CopysetGeneration(1)),
              store,
              new SharedCheckpoints(store),
              new HaltingFaultHandler(),
              () -> true,
              source,
              (_, _) -> {}));
    }
    waiting.addAll(machines);
    source.calls = 0;
    long begin = System.nanoTime();
    installNext();
    Duration took = Duration.ofNanos(System.nanoTime() - begin);
    long heapAfter = liveHeap();
    System.out.printf(
        "%s of %d chunks was installed in %d ms; live heap %d MiB meanwhile, %d MiB afterwards%n",
        what,
        store.slotsUsed(),
        took.toMillis(),
        (heapDuringInstall - heapBefore) >> 20,
        (heapAfter - heapBefore) >> 20);
    assertThat(Math.max(heapDuringInstall, heapAfter) - heapBefore)
        .isLessThan(FIXED_HEAP_BYTES + HEAP_BYTES_A_CHUNK * store.slotsUsed());
    assertThat(machines).allMatch(machine -> machine.applied().equals(source.at));
    assertThat(store.controls().values()).noneMatch(control -> control.installing());
  }

  /** Each install starts the next one when it gets its checkpoint, so that all overlap. */
  private void installNext() throws IOException, InterruptedException {
    waiting
        .removeFirst()
        .install(Replica.SOURCE, new Checkpoint(LogPosition.BEFORE_ALL, Replica.MEMBERS));
  }

  private static long liveHeap() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }

  /** Makes up its answers. Copyset n has one volume, n. */
  private final class Source implements ReplicaPeer {
    private final int chunksPerCopyset;
    private final int[] checksums = new int[Geometry.BLOCKS_PER_CHUNK];
    private final BitSet written = BitSet.valueOf(new long[] {1});
    private ByteBuffer block = Samples.filled(1, 1);
    private LogPosition at = new LogPosition(1, 1);
    private long calls;

    Source(int chunksPerCopyset) {
      this.chunksPerCopyset = chunksPerCopyset;
      checksums[0] = BlockChecksum.of(block);
    }

    void changeSomeChunks() {
      block = Samples.filled(1, 2);
      checksums[0] = BlockChecksum.of(block);
      at = new LogPosition(1, 2);
    }

    private ChunkAddress address(VolumeId volume, long index) {
      return new ChunkAddress(
          volume, index, new ChunkId(volume.value() * chunksPerCopyset + index));
    }

    @Override
    public Manifest manifest(ReplicaId source, CopysetKey copyset, Optional<Manifest> previous)
        throws IOException, InterruptedException {
      calls++;
      Manifest manifest = manifest(new VolumeId(copyset.id().value()));
      if (waiting.isEmpty()) {
        heapDuringInstall = liveHeap();
      } else {
        installNext();
      }
      return manifest;
    }

    private Manifest manifest(VolumeId volume) {
      List<ChunkAddress> chunks =
          LongStream.range(0, chunksPerCopyset).mapToObj(index -> address(volume, index)).toList();
      ControlState control = new ControlState();
      control.layers().learn(new Lineage(volume, 1, List.of(), Optional.empty()), () -> chunks);
      long[] lastChanges = new long[chunksPerCopyset];
      Arrays.setAll(
          lastChanges, n -> volume.value() == COPYSETS && n < CHANGED_CHUNKS ? at.index() : 1);
      return new Manifest(
          at,
          Replica.MEMBERS,
          ControlCodec.encode(control, ChunkListSeal.of(chunks), lastChanges),
          chunks);
    }

    @Override
    public Optional<BlockTable> table(ReplicaId source, CopysetKey copyset, ChunkId chunk) {
      calls++;
      ChunkAddress address =
          address(new VolumeId(copyset.id().value()), chunk.value() % chunksPerCopyset);
      return Optional.of(new BlockTable(address, written, checksums));
    }

    @Override
    public Optional<Blocks> blocks(
        ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] numbers) {
      calls++;
      return Optional.of(
          new Blocks(block.duplicate(), new int[] {checksums[0]}, written, new BitSet()));
    }

    @Override
    public Optional<Digest128> contentDigest(ReplicaId source, CopysetKey copyset, ChunkId chunk) {
      throw new AssertionError(chunk + " is compared");
    }

    @Override
    public Optional<BlockDigests> blockDigests(
        ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] numbers) {
      throw new AssertionError(chunk + " is compared");
    }
  }
}
