package io.kurve.testkit.history;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.time.SeededRandom;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Uses two volumes with group snapshots, clones, flattening, a rollback and deletions in any order,
 * and compares every byte that it reads with a model. The simulation and the fault harness run it
 * while they inject faults.
 *
 * <p>Each change starts only after the previous one was acknowledged, on either volume. A group
 * snapshot must therefore show both volumes as they were after one of these changes (rule 40).
 */
public final class SnapshotWorkload {
  /** Neighbours in one piece, neighbours across two pieces, a block on its own, and a range. */
  private static final int[] BLOCKS = {0, 1, 63, 64, 200, 260};

  /** The range's position in {@link #BLOCKS}. Its blocks hold the multiples of its stamp. */
  private static final int RANGE = BLOCKS.length - 1;

  /** More extents than a leader leaves in a piece that a snapshot sees. */
  private static final int RANGE_BLOCKS = 17;

  private static final int VOLUMES = 2;
  private static final int MOST_SNAPSHOTS = 4;
  private static final int MOST_CHANGES_PER_SNAPSHOT = 200;

  /** NO_SPACE is among them because deleted clones free their slots only with a checkpoint. */
  private static final Set<ErrorCode> PASSING =
      Set.of(
          ErrorCode.UNAVAILABLE,
          ErrorCode.DEADLINE_EXCEEDED,
          ErrorCode.UNKNOWN_OUTCOME,
          ErrorCode.NOT_LEADER,
          ErrorCode.OVERLOAD,
          ErrorCode.NO_SPACE);

  /** The cluster as one host sees it. */
  public interface Host {
    Snapshots snapshots();

    VolumeAdmin volumes();

    /** A repeated call for one name gets the same attachment, if that is still open. */
    CompletionStage<Device> open(String name);

    /** Returns when the stage has ended, in whatever way. */
    void waitFor(CompletionStage<?> stage) throws InterruptedException;

    /** Lets time pass before a call is repeated. */
    void pause() throws InterruptedException;
  }

  /** The calls of an open volume that the workload needs. */
  public record Device(
      BiFunction<Long, ByteBuffer, CompletionStage<Void>> read,
      BiFunction<Long, ByteBuffer, CompletionStage<Void>> write,
      BiFunction<Long, Long, CompletionStage<Void>> discard,
      Supplier<CompletionStage<Void>> close) {}

  /**
   * @param stamps for each of {@link #BLOCKS}; 0 stands for zeros
   */
  private record Open(Volume volume, Device device, List<Long> stamps) {}

  private record Kept(Snapshot snapshot, int volume, List<Long> stamps) {}

  private final Host host;
  private final String prefix;
  private final SeededRandom random;
  private final List<Open> volumes = new ArrayList<>();
  private final List<Kept> kept = new ArrayList<>();
  private long lastStamp;
  private int lastName;
  private int taken;

  /** A delayed request of an earlier rollback could undo a later one, so there is only one. */
  private boolean rolledBack;

  /**
   * @param prefix of the names of all that the workload creates
   */
  public SnapshotWorkload(Host host, String prefix, SeededRandom random) {
    this.host = host;
    this.prefix = prefix;
    this.random = random;
  }

  /** Takes steps while it may, then checks and deletes everything; returns the snapshots taken. */
  public int run(BooleanSupplier goesOn) throws InterruptedException {
    for (int n = 0; n < VOLUMES; n++) {
      VolumeAdmin.NewVolume wanted =
          new VolumeAdmin.NewVolume(nextName(), Geometry.CHUNK_BYTES, Geometry.BLOCK_BYTES, false);
      Volume volume = insist(() -> host.volumes().create(wanted.name(), wanted));
      volumes.add(open(volume, Collections.nCopies(BLOCKS.length, 0L)));
    }
    do {
      step();
    } while (goesOn.getAsBoolean());
    for (Open volume : volumes) {
      require(volume, "the volume");
      delete(volume);
    }
    while (!kept.isEmpty()) {
      Kept last = kept.getLast();
      requireEqual(last.snapshot().fullName(), read(last.snapshot()), last.stamps());
      delete(last);
    }
    return taken;
  }

  private void step() throws InterruptedException {
    for (int left = 1 + random.nextInt(4); left > 0; left--) {
      change(oneOf(volumes));
    }
    if (kept.isEmpty() || (kept.size() + VOLUMES <= MOST_SNAPSHOTS && random.chance(2))) {
      if (!kept.isEmpty()) {
        fragment(volumes.get(kept.getLast().volume()));
      }
      snapshot();
      return;
    }
    Kept some = oneOf(kept);
    switch (random.nextInt(5)) {
      case 0 -> requireEqual(some.snapshot().fullName(), read(some.snapshot()), some.stamps());
      case 1 -> useClone(some);
      case 2 -> rollBack(some);
      default -> delete(some);
    }
    require(oneOf(volumes), "the volume");
  }

  private void change(Open volume) throws InterruptedException {
    int block = random.nextInt(RANGE);
    switch (random.nextInt(12)) {
      case 0 -> {
        await(volume.device().discard().apply(0L, (long) Geometry.CHUNK_BYTES));
        Collections.fill(volume.stamps(), 0L);
      }
      case 1, 2 -> {
        await(volume.device().discard().apply(offset(block), (long) Geometry.BLOCK_BYTES));
        volume.stamps().set(block, 0L);
      }
      default -> {
        long stamp = ++lastStamp;
        insist(() -> volume.device().write().apply(offset(block), block(stamp)));
        volume.stamps().set(block, stamp);
      }
    }
  }

  /** Writes the range backwards, so that it is repacked after the next snapshot. */
  private void fragment(Open volume) throws InterruptedException {
    long stamp = ++lastStamp;
    for (long block = RANGE_BLOCKS - 1; block >= 0; block--) {
      long at = offset(RANGE) + block * Geometry.BLOCK_BYTES;
      ByteBuffer content = block(stamp + block * stamp);
      insist(() -> volume.device().write().apply(at, content.duplicate()));
    }
    volume.stamps().set(RANGE, stamp);
  }

  private void snapshot() throws InterruptedException {
    String name = nextName();
    List<VolumeId> ids = volumes.stream().map(open -> open.volume().id()).toList();
    List<List<List<Long>>> instants = new ArrayList<>(List.of(now()));
    Supplier<CompletionStage<List<Snapshot>>> request =
        () -> host.snapshots().createSnapshots(name, ids, name, true);
    CompletableFuture<List<Snapshot>> first = request.get().toCompletableFuture();
    while (!first.isDone() && instants.size() < MOST_CHANGES_PER_SNAPSHOT) {
      change(volumes.get(instants.size() % VOLUMES));
      instants.add(now());
    }
    host.waitFor(first);
    List<Snapshot> group = insist(request);
    List<List<Long>> shown = new ArrayList<>();
    for (Snapshot snapshot : group) {
      shown.add(read(snapshot));
      kept.add(new Kept(snapshot, shown.size() - 1, shown.getLast()));
    }
    if (!instants.contains(shown)) {
      throw new AssertionError(name + " shows " + shown + ", which is none of " + instants);
    }
    taken += group.size();
  }

  private List<List<Long>> now() {
    return volumes.stream().map(open -> List.copyOf(open.stamps())).toList();
  }

  private List<Long> read(Snapshot snapshot) throws InterruptedException {
    String request = nextName();
    Open reader =
        open(insist(() -> host.snapshots().createReader(request, snapshot.id())), List.of());
    List<Long> stamps = read(reader);
    delete(reader);
    return stamps;
  }

  /** The clone must outlive its origin, whether flattened or not. */
  private void useClone(Kept origin) throws InterruptedException {
    boolean ofVolume = random.chance(3);
    Open source = volumes.get(origin.volume());
    Snapshots.NewClone wanted =
        new Snapshots.NewClone(
            nextName(),
            ofVolume
                ? new Snapshots.Source.OfVolume(source.volume().id())
                : new Snapshots.Source.OfSnapshot(origin.snapshot().id()),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    Open clone =
        open(
            insist(() -> host.snapshots().cloneVolume(wanted.name(), wanted)),
            ofVolume ? source.stamps() : origin.stamps());
    if (random.chance(2)) {
      delete(origin);
    }
    change(source);
    change(clone);
    if (random.chance(2)) {
      insist(() -> host.snapshots().flatten(clone.volume().id()));
      change(clone);
      while (insist(() -> host.snapshots().originOf(clone.volume().id())).isPresent()) {
        host.pause();
      }
    }
    require(clone, "the clone");
    delete(clone);
  }

  private void rollBack(Kept to) throws InterruptedException {
    if (rolledBack) {
      return;
    }
    rolledBack = true;
    String request = nextName();
    Volume volume =
        whenDetached(
            volumes.get(to.volume()), () -> host.snapshots().rollback(request, to.snapshot().id()));
    volumes.set(to.volume(), open(volume, to.stamps()));
    require(volumes.get(to.volume()), "the volume that was rolled back");
  }

  private void delete(Kept snapshot) throws InterruptedException {
    insist(() -> host.snapshots().deleteSnapshot(snapshot.snapshot().id()));
    kept.remove(snapshot);
  }

  private void delete(Open volume) throws InterruptedException {
    whenDetached(
        volume, () -> host.volumes().delete(volume.volume().id(), Optional.of(Duration.ZERO)));
  }

  /** A delayed duplicate of the request to open may attach the volume again. */
  private <T> T whenDetached(Open volume, Supplier<CompletionStage<T>> call)
      throws InterruptedException {
    insist(volume.device().close());
    while (true) {
      try {
        return insist(call);
      } catch (KurveException refused) {
        if (refused.code() != ErrorCode.IN_USE) {
          throw refused;
        }
        insist(open(volume.volume(), List.of()).device().close());
      }
    }
  }

  private Open open(Volume volume, List<Long> stamps) throws InterruptedException {
    return new Open(volume, insist(() -> host.open(volume.name())), new ArrayList<>(stamps));
  }

  private void require(Open volume, String what) throws InterruptedException {
    requireEqual(what + " " + volume.volume().name(), read(volume), volume.stamps());
  }

  private static void requireEqual(String what, List<Long> seen, List<Long> expected) {
    if (!seen.equals(expected)) {
      throw new AssertionError(what + " holds " + seen + " instead of " + expected);
    }
  }

  private List<Long> read(Open volume) throws InterruptedException {
    List<Long> stamps = new ArrayList<>();
    for (int block = 0; block < BLOCKS.length; block++) {
      int count = block == RANGE ? RANGE_BLOCKS : 1;
      ByteBuffer seen = ByteBuffer.allocate(count * Geometry.BLOCK_BYTES);
      await(volume.device().read().apply(offset(block), seen));
      for (int n = 0; n < count; n++) {
        if (!seen.slice(n * Geometry.BLOCK_BYTES, Geometry.BLOCK_BYTES)
            .equals(block(seen.getLong(0) * (n + 1L)))) {
          throw new AssertionError(volume.volume().name() + " holds bytes that nobody has written");
        }
      }

      stamps.add(seen.getLong(0));
    }
    return stamps;
  }

  private static long offset(int block) {
    return (long) BLOCKS[block] * Geometry.BLOCK_BYTES;
  }

  private static ByteBuffer block(long stamp) {
    ByteBuffer block = ByteBuffer.allocate(Geometry.BLOCK_BYTES);
    while (block.hasRemaining()) {
      block.putLong(stamp);
    }
    return block.flip();
  }

  /** The caller of the workload limits how long this may take. */
  private <T> T insist(Supplier<CompletionStage<T>> call) throws InterruptedException {
    while (true) {
      try {
        return await(call.get());
      } catch (KurveException refused) {
        if (!PASSING.contains(refused.code())) {
          throw refused;
        }
        host.pause();
      }
    }
  }

  private <T> T await(CompletionStage<T> stage) throws InterruptedException {
    host.waitFor(stage);
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof KurveException known) {
        throw new KurveException(known.code(), known.text(), known.cure(), known);
      }
      throw e;
    }
  }

  private String nextName() {
    lastName++;
    return prefix + "-" + lastName;
  }

  private <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
