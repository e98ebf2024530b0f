package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.FilledStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.chunkserver.store.StoreInspection;
import io.kurve.chunkserver.store.StoreInspector;
import io.kurve.chunkserver.store.StoreLayout;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.ChunkserverHeap;
import io.kurve.testkit.disk.SyntheticDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The life of a 16 TB disk full of chunks: real store and state machines, no payload. */
@Tag("long")
final class LargeDiskTest {
  private static final long DISK_BYTES = 16_000_000_000_000L;
  private static final int COPYSETS = 32;
  private static final int VOLUMES = 10;
  private static final long MIB = 1 << 20;

  /** Each volume in each copyset fills one slot with extents. */
  private static final int EXTENT_SLOTS = COPYSETS * VOLUMES;

  private static final int EXTENTS = EXTENT_SLOTS * Pieces.PER_CHUNK;

  @AutoClose private final SyntheticDisk disk = new SyntheticDisk(DISK_BYTES);
  private final FilledStore filled = new FilledStore(disk);
  private final StoreLayout layout = filled.layout();
  private final int chunks = layout.slotCount() - EXTENT_SLOTS;
  private final List<CopysetStateMachine> machines = new ArrayList<>();
  private long requests;

  /** Collects the control states of a shared checkpoint. */
  private @Nullable List<CopysetControl> round;

  @Test
  void startsCheckpointsAndFreesInItsDefaultHeap() throws IOException {
    fill();
    long heapBefore = liveHeapBytes();

    SyntheticDisk.Meter all = disk.meter();
    SyntheticDisk.Meter headers = disk.meter(layout.headers());
    SyntheticDisk.Meter control = disk.meter(layout.controls());
    long begin = System.nanoTime();
    ChunkStore store = start();
    report("start", begin, all);
    long imageBytes = 48L * chunks + stateBytes(store);
    assertThat(store.slotsUsed()).isEqualTo(chunks).isGreaterThan(945_000);
    assertThat(store.damagedHeaders()).isZero();
    assertThat(headers.reads())
        .isEqualTo(new SyntheticDisk.Count(Math.ceilDiv(chunks, 256), 4096L * chunks));
    assertThat(all.reads().bytes() - headers.reads().bytes()).isLessThan(imageBytes + MIB);
    assertThat(all.writes().calls()).isLessThan(10);
    assertHeap(store, liveHeapBytes() - heapBefore, 0);

    writeEverywhere(0, 4);
    all = disk.meter();
    begin = System.nanoTime();
    checkpoint(store);
    report("checkpoint of a few writes to every copyset", begin, all);
    assertThat(control.writes().bytes()).isLessThan(imageBytes / 100);
    assertThat(all.syncs()).isOne();

    forEachVolume(this::snapshot);
    all = disk.meter();
    begin = System.nanoTime();
    writeEverywhere(4, Pieces.PER_CHUNK);
    report(EXTENTS + " writes after snapshots", begin, all);
    checkpoint(store);
    assertThat(store.slotsUsed()).isEqualTo(layout.slotCount());
    assertHeap(store, liveHeapBytes() - heapBefore, EXTENTS);
    assertThat(StoreInspector.inspect(disk).checkpoint().copysets())
        .extracting(StoreInspection.CopysetSummary::at)
        .isEqualTo(machines.stream().map(CopysetStateMachine::applied).toList());

    all = disk.meter();
    headers = disk.meter(layout.headers());
    begin = System.nanoTime();
    forEachVolume((machine, id) -> apply(machine, new Command.PurgeVolume(Samples.TERM, id, 9)));
    for (CopysetStateMachine machine : machines) {
      machine.capture(Replica.MEMBERS).persist();
    }
    report("deleting all volumes", begin, all);
    assertThat(store.slotsUsed()).isZero();
    assertThat(headers.writes().calls()).isEqualTo(layout.slotCount());
    assertThat(all.reads().bytes()).isLessThan(2 * MIB);
    store.close();
    assertThat(filled.open().slotsUsed()).isZero();
  }

  private static Slot slot(int number) {
    VolumeId volume = new VolumeId(1 + number / COPYSETS % VOLUMES);
    return new Slot(
        number,
        1,
        new ChunkAddress(volume, number, new ChunkId(1 + number)),
        copyset(number % COPYSETS));
  }

  private static CopysetKey copyset(int number) {
    return new CopysetKey(new CopysetId(1 + number), new CopysetGeneration(1));
  }

  private void fill() throws IOException {
    filled.fill(IntStream.range(0, COPYSETS).mapToObj(this::control).toList(), LargeDiskTest::slot);
  }

  private CopysetControl control(int copyset) {
    List<Slot> slots =
        IntStream.iterate(copyset, number -> number < chunks, number -> number + COPYSETS)
            .mapToObj(LargeDiskTest::slot)
            .toList();
    List<ChunkAddress> addresses = slots.stream().map(Slot::address).toList();
    ControlState state = new ControlState();
    addresses.stream()
        .collect(Collectors.groupingBy(ChunkAddress::volume))
        .forEach((volume, own) -> {
          state.layers().learn(new Lineage(volume, 1, List.of(), Optional.empty()), () -> own);
          Set<AttachmentId> admitted = Set.of(new AttachmentId(volume.value()));
          state.applied(
              new Command.SetGrant(
                  Samples.TERM,
                  1,
                  new ChunkserverCommands.Grant(volume, 1, admitted, false, Optional.empty())));
        });
    return new CopysetControl(
        copyset(copyset),
        new LogPosition(1, chunks),
        Replica.MEMBERS,
        false,
        slots,
        ControlCodec.encode(
            state,
            ControlCodec.ChunkListSeal.of(addresses),
            slots.stream().mapToLong(Slot::number).toArray()));
  }

  private ChunkStore start() {
    ChunkStore store = filled.open();
    for (CopysetKey copyset : store.controls().keySet()) {
      machines.add(
          new CopysetStateMachine(
              copyset,
              store,
              control -> persist(store, control),
              new HaltingFaultHandler(),
              () -> true,
              new LocalPeer(),
              (_, _) -> {}));
    }
    return store;
  }

  private void persist(ChunkStore store, CopysetControl control) {
    if (round == null) {
      store.checkpoint(List.of(control), Set.of());
    } else {
      round.add(control);
    }
  }

  /** One for all copysets, as they share it in a chunkserver. No slot may have been dropped. */
  private void checkpoint(ChunkStore store) throws IOException {
    List<CopysetControl> captured = new ArrayList<>();
    round = captured;
    for (CopysetStateMachine machine : machines) {
      machine.capture(Replica.MEMBERS).persist();
    }
    round = null;
    store.checkpoint(captured, Set.of());
  }

  /** One block each to so many chunks of every volume in every copyset. */
  private void writeEverywhere(int firstChunk, int count) {
    for (int number = firstChunk * EXTENT_SLOTS;
        number < (firstChunk + count) * EXTENT_SLOTS;
        number++) {
      ChunkAddress address = slot(number).address();
      RequestId id = new RequestId(new AttachmentId(address.volume().value()), ++requests, 0);
      apply(
          machines.get(number % COPYSETS),
          Samples.write(new Command.Origin(id, requests, 1), address, 7, 1, 1));
    }
  }

  private void snapshot(CopysetStateMachine machine, VolumeId volume) {
    Lineage lineage = new Lineage(volume, 2, List.of(1L), Optional.empty());
    for (SnapshotStep step : List.of(new SnapshotStep.Cut(1), new SnapshotStep.Release(1))) {
      apply(machine, new Command.ChangeSnapshots(Samples.TERM, 1, lineage, step));
    }
  }

  private void forEachVolume(BiConsumer<CopysetStateMachine, VolumeId> action) {
    for (CopysetStateMachine machine : machines) {
      for (int volume = 1; volume <= VOLUMES; volume++) {
        action.accept(machine, new VolumeId(volume));
      }
    }
  }

  private static void apply(CopysetStateMachine machine, Command command) {
    LogPosition next = new LogPosition(1, machine.applied().index() + 1);
    assertThat(machine.apply(next, CommandCodec.encode(command)))
        .isEqualTo(new CommandReply.Done());
  }

  private static long stateBytes(ChunkStore store) {
    return store.controls().values().stream().mapToLong(control -> control.state().size()).sum();
  }

  /**
   * The estimate by which a chunkserver limits its extents must hold, even if every chunk had an
   * array for extents and a checkpoint were under way.
   */
  private void assertHeap(ChunkStore store, long liveBytes, int chunksWithExtents) {
    long arrays = (long) (chunks - chunksWithExtents) * (16 + 4 * Pieces.PER_CHUNK);
    long layerBytes =
        machines.stream().mapToLong(machine -> machine.withLayers(LayerCodec::mostBytes)).sum();
    long estimate =
        (long) layout.slotCount() * ChunkserverHeap.BYTES_PER_SLOT
            + layerBytes * ChunkserverHeap.BYTES_PER_LAYER_BYTE;
    System.out.printf("live heap %d MiB, estimate %d MiB%n", liveBytes / MIB, estimate / MIB);
    assertThat(liveBytes + arrays + stateBytes(store)).isLessThan(estimate);
    assertThat(estimate)
        .isLessThan(ChunkserverHeap.metadataBytes(ChunkserverHeap.bytesFor(DISK_BYTES)) / 2);
  }

  static long liveHeapBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private static void report(String what, long beginNanos, SyntheticDisk.Meter io) {
    System.out.printf(
        "%s: %d ms, %d reads of %d KiB, %d writes of %d KiB%n",
        what,
        (System.nanoTime() - beginNanos) / 1_000_000,
        io.reads().calls(),
        io.reads().bytes() >> 10,
        io.writes().calls(),
        io.writes().bytes() >> 10);
  }
}
