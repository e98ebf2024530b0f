package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.layer.RepackScan;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A replica with volumes of format 2, driven as the MDS and clients would drive it. */
final class LayeredReplica {
  final Replica replica;
  private final Map<Long, Lineage> lineages = new TreeMap<>();
  private long lastVolume;
  private long lastRequest;

  LayeredReplica(Replica replica) {
    this.replica = replica;
  }

  static ChunkAddress address(long volume, long index) {
    return new ChunkAddress(new VolumeId(volume), index, new ChunkId(volume * 100 + index));
  }

  long create() {
    return add(Optional.empty(), true);
  }

  /** The copyset is told no lineage until the first snapshot. */
  long createInFormat1() {
    return add(Optional.empty(), false);
  }

  long cloneOf(long volume, long snapshot) {
    return add(Optional.of(new Lineage.Origin(new VolumeId(volume), snapshot)), true);
  }

  private long add(Optional<Lineage.Origin> origin, boolean tellsLineage) {
    long volume = ++lastVolume;
    lineages.put(volume, new Lineage(new VolumeId(volume), 1, List.of(), origin));
    grant(volume, tellsLineage ? Optional.of(lineage(volume)) : Optional.empty());
    return volume;
  }

  void grant(long volume, Optional<Lineage> lineage) {
    done(
        new Command.SetGrant(
            Samples.TERM,
            Long.MAX_VALUE,
            new ChunkserverCommands.Grant(
                new VolumeId(volume), 1, Set.of(new AttachmentId(volume)), false, lineage)));
  }

  Lineage lineage(long volume) {
    return Objects.requireNonNull(lineages.get(volume));
  }

  private Command.Origin nextRequest(long volume) {
    lastRequest++;
    return new Command.Origin(
        new RequestId(new AttachmentId(volume), lastRequest, 0), Math.max(1, lastRequest - 8), 1);
  }

  /** Block n of the write is filled with the byte {@code value + n}. */
  Command.Write newWrite(long volume, long index, int firstBlock, int count, int value) {
    return Samples.write(nextRequest(volume), address(volume, index), firstBlock, count, value);
  }

  void write(long volume, long index, int firstBlock, int count, int value) {
    done(newWrite(volume, index, firstBlock, count, value));
  }

  void discard(long volume, long index, int firstBlock, int count) {
    done(new Command.Discard(nextRequest(volume), address(volume, index), firstBlock, count));
  }

  void zero(long volume, long index, int firstBlock, int count) {
    done(new Command.WriteZeroes(nextRequest(volume), address(volume, index), firstBlock, count));
  }

  /** Records a new snapshot as the MDS does, without telling the copyset. */
  long announce(long volume) {
    Lineage before = lineage(volume);
    List<Long> snapshots = new ArrayList<>(before.snapshots());
    snapshots.add(before.epoch());
    lineages.put(
        volume, new Lineage(before.volume(), before.epoch() + 1, snapshots, before.origin()));
    return before.epoch();
  }

  long cut(long volume) {
    long snapshot = announce(volume);
    done(step(volume, new SnapshotStep.Cut(snapshot)));
    return snapshot;
  }

  long snapshot(long volume) {
    long snapshot = cut(volume);
    done(step(volume, new SnapshotStep.Release(snapshot)));
    return snapshot;
  }

  void drop(long volume, long snapshot) {
    Lineage before = lineage(volume);
    List<Long> snapshots = before.snapshots().stream().filter(kept -> kept != snapshot).toList();
    lineages.put(volume, new Lineage(before.volume(), before.epoch(), snapshots, before.origin()));
    done(step(volume, new SnapshotStep.Drop(snapshot)));
  }

  Command.ChangeSnapshots step(long volume, SnapshotStep step) {
    return new Command.ChangeSnapshots(Samples.TERM, Long.MAX_VALUE, lineage(volume), step);
  }

  void purge(long volume) {
    done(new Command.PurgeVolume(Samples.TERM, new VolumeId(volume), volume));
    lineages.remove(volume);
  }

  /** Read, but not applied. */
  List<Command> folds(int most) throws IOException {
    List<Command> folds = new ArrayList<>();
    for (FoldTarget target :
        replica.machine.withLayers(layers -> layers.foldTargets(most, _ -> true))) {
      folds.add(replica.machine.volumeBlocks().fold(target).orElseThrow());
    }
    return folds;
  }

  void useDenseExtents() {
    done(new Command.UseDenseExtents());
  }

  /** What one pass finds. Read, but not applied. */
  List<Command> repacks(RepackScan.Pressure pressure, boolean mayAddSlot) throws IOException {
    RepackScan scan = new RepackScan();
    RepackScan.Conditions now = new RepackScan.Conditions(0, pressure, mayAddSlot);
    List<Command> repacks = new ArrayList<>();
    while (replica.machine.<Boolean>withLayers(layers -> scan.isDue(layers, now))) {
      for (FoldTarget target :
          replica.machine.withLayers(layers -> scan.next(layers, now, 2, 512))) {
        repacks.add(replica.machine.volumeBlocks().repack(target, mayAddSlot).orElseThrow());
      }
    }
    return repacks;
  }

  void foldAll() throws IOException {
    for (List<Command> folds = folds(100); !folds.isEmpty(); folds = folds(100)) {
      folds.forEach(this::done);
    }
  }

  /** Read, but not applied. */
  List<Command> fills(long volume, long index) throws IOException {
    List<Command> fills = new ArrayList<>();
    for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
      replica.machine.volumeBlocks().fill(address(volume, index), piece).ifPresent(fills::add);
    }
    return fills;
  }

  void flatten(long volume, int chunks) throws IOException {
    for (int index = 0; index < chunks; index++) {
      fills(volume, index).forEach(this::done);
    }
    done(step(volume, new SnapshotStep.DropOrigin()));
    Lineage before = lineage(volume);
    lineages.put(
        volume, new Lineage(before.volume(), before.epoch(), before.snapshots(), Optional.empty()));
  }

  /** The byte that fills each block. */
  byte[] read(long volume, long index, int firstBlock, int count) throws IOException {
    return read(replica, volume, index, firstBlock, count);
  }

  static byte[] read(Replica from, long volume, long index, int firstBlock, int count)
      throws IOException {
    ByteBuffer target = ByteBuffer.allocate(count * Geometry.BLOCK_BYTES);
    Arrays.fill(target.array(), (byte) 0x55);
    int[] checksums = new int[count];
    assertThat(
            from.machine.volumeBlocks().read(address(volume, index), firstBlock, target, checksums))
        .as("damaged blocks")
        .isEmpty();
    assertThat(checksums).isEqualTo(BlockChecksum.ofBlocks(target.clear()));
    byte[] values = new byte[count];
    for (int n = 0; n < count; n++) {
      int start = n * Geometry.BLOCK_BYTES;
      values[n] = target.get(start);
      assertThat(target.slice(start + 1, Geometry.BLOCK_BYTES - 1))
          .isEqualTo(target.slice(start, Geometry.BLOCK_BYTES - 1));
    }
    return values;
  }

  VolumeUsage usage(long volume) {
    return replica.machine.usage().stream()
        .filter(usage -> usage.volume().value() == volume)
        .findFirst()
        .orElse(new VolumeUsage(new VolumeId(volume), 0, 0, Map.of()));
  }

  void done(Command command) {
    assertThat(replica.apply(command)).isEqualTo(new CommandReply.Done());
  }
}
