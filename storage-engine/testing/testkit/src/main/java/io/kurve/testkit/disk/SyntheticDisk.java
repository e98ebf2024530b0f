package io.kurve.testkit.disk;

import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A disk of any size that counts I/O, for tests at real sizes. It never fails or loses a write.
 *
 * <p>Bytes are stored outside the heap, so that a test can measure the heap of what uses the disk.
 * Zeros take no memory. A region can be {@linkplain #generate generated} instead of stored.
 */
public final class SyntheticDisk implements Disk {
  private static final int PIECE_BYTES = 64 << 10;
  private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[PIECE_BYTES]);

  private final long sizeBytes;
  private final Arena arena = Arena.ofShared();
  private final Map<Long, MemorySegment> pieces = new HashMap<>();
  private final List<Generated> generated = new ArrayList<>();
  private final List<Meter> meters = new ArrayList<>();

  /** The content of a region that is not stored. */
  @FunctionalInterface
  public interface Generator {
    /**
     * @param offset on the disk
     * @param target holds zeros, and starts at position 0
     */
    void fill(long offset, ByteBuffer target);
  }

  private record Generated(Region region, Generator generator) {}

  /** Calls and their bytes. */
  public record Count(long calls, long bytes) {
    public static final Count NONE = new Count(0, 0);

    private Count plus(long moreBytes) {
      return new Count(calls + 1, bytes + moreBytes);
    }
  }

  /** Counts the calls that start in one region. */
  public final class Meter {
    private final Region region;
    private Count reads = Count.NONE;
    private Count writes = Count.NONE;
    private Count readAheads = Count.NONE;
    private long syncs;

    private Meter(Region region) {
      this.region = region;
    }

    public Count reads() {
      synchronized (SyntheticDisk.this) {
        return reads;
      }
    }

    /** Cached and durable writes together. */
    public Count writes() {
      synchronized (SyntheticDisk.this) {
        return writes;
      }
    }

    public Count readAheads() {
      synchronized (SyntheticDisk.this) {
        return readAheads;
      }
    }

    /** The number of syncs of the whole disk. */
    public long syncs() {
      synchronized (SyntheticDisk.this) {
        return syncs;
      }
    }
  }

  public SyntheticDisk(long sizeBytes) {
    this.sizeBytes = sizeBytes;
  }

  /** From now on, writes that start in the region are dropped, and the generator answers reads. */
  public synchronized void generate(Region region, Generator generator) {
    generated.addFirst(new Generated(region, generator));
  }

  /** From now on, writes that start in the region are dropped, and reads return zeros. */
  public void storeNothingIn(Region region) {
    generate(region, (_, _) -> {});
  }

  /** Starts counting the whole disk's I/O. */
  public Meter meter() {
    return meter(new Region(0, sizeBytes));
  }

  /** Starts counting one region's I/O. */
  public synchronized Meter meter(Region region) {
    Meter meter = new Meter(region);
    meters.add(meter);
    return meter;
  }

  @Override
  public String name() {
    return "synthetic disk";
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public synchronized void read(long offset, ByteBuffer target) throws IOException {
    requireInside(offset, target.remaining());
    load(offset, target);
  }

  /** Everything is cached. */
  @Override
  public synchronized boolean readIfCached(long offset, ByteBuffer target) {
    if (offset + target.remaining() > sizeBytes) {
      return false;
    }
    load(offset, target);
    return true;
  }

  @Override
  public void readDirect(long offset, ByteBuffer target) throws IOException {
    read(offset, target);
  }

  private void load(long offset, ByteBuffer target) {
    metersAt(offset).forEach(meter -> meter.reads = meter.reads.plus(target.remaining()));
    MemorySegment bytes = MemorySegment.ofBuffer(target).fill((byte) 0);
    generatorAt(offset)
        .ifPresentOrElse(
            generator -> generator.fill(offset, target.slice()),
            () -> split(offset, bytes, this::loadPart));
    target.position(target.limit());
  }

  private void loadPart(long number, long inPiece, MemorySegment part) {
    MemorySegment piece = pieces.get(number);
    if (piece != null) {
      part.copyFrom(piece.asSlice(inPiece, part.byteSize()));
    }
  }

  @Override
  public synchronized void write(long offset, ByteBuffer source) throws IOException {
    requireInside(offset, source.remaining());
    metersAt(offset).forEach(meter -> meter.writes = meter.writes.plus(source.remaining()));
    if (generatorAt(offset).isEmpty()) {
      split(offset, MemorySegment.ofBuffer(source), this::storePart);
    }
    source.position(source.limit());
  }

  private void storePart(long number, long inPiece, MemorySegment part) {
    if (pieces.containsKey(number) || part.mismatch(ZEROS.asSlice(0, part.byteSize())) >= 0) {
      pieces
          .computeIfAbsent(number, _ -> arena.allocate(PIECE_BYTES))
          .asSlice(inPiece)
          .copyFrom(part);
    }
  }

  @Override
  public void writeDurably(long offset, ByteBuffer source) throws IOException {
    write(offset, source);
  }

  @Override
  public void startWriteBack(long offset, long bytes) throws IOException {
    requireInside(offset, bytes);
  }

  @Override
  public synchronized void readAhead(long offset, long bytes) {
    metersAt(offset).forEach(meter -> meter.readAheads = meter.readAheads.plus(bytes));
  }

  /** Does not count as a write. */
  @Override
  public synchronized boolean zero(Region region) throws IOException {
    requireInside(region.offset(), region.lengthBytes());
    pieces.forEach((number, piece) -> {
      long from = Math.clamp(region.offset() - number * PIECE_BYTES, 0, PIECE_BYTES);
      long to = Math.clamp(region.end() - number * PIECE_BYTES, 0, PIECE_BYTES);
      piece.asSlice(from, to - from).fill((byte) 0);
    });
    return true;
  }

  @Override
  public synchronized void sync() {
    meters.forEach(meter -> meter.syncs++);
  }

  @Override
  public void dropCache() {
    sync();
  }

  /** Frees the stored bytes. */
  @Override
  public synchronized void close() {
    if (arena.scope().isAlive()) {
      arena.close();
    }
  }

  private interface PartVisitor {
    void visit(long piece, long inPiece, MemorySegment part);
  }

  private static void split(long offset, MemorySegment bytes, PartVisitor visitor) {
    for (long done = 0; done < bytes.byteSize(); ) {
      long inPiece = (offset + done) % PIECE_BYTES;
      long count = Math.min(bytes.byteSize() - done, PIECE_BYTES - inPiece);
      visitor.visit((offset + done) / PIECE_BYTES, inPiece, bytes.asSlice(done, count));
      done += count;
    }
  }

  private List<Meter> metersAt(long offset) {
    return meters.stream().filter(meter -> holds(meter.region, offset)).toList();
  }

  private Optional<Generator> generatorAt(long offset) {
    return generated.stream()
        .filter(one -> holds(one.region(), offset))
        .map(Generated::generator)
        .findFirst();
  }

  private static boolean holds(Region region, long offset) {
    return offset >= region.offset() && offset < region.end();
  }

  private void requireInside(long offset, long bytes) throws EOFException {
    if (offset + bytes > sizeBytes) {
      throw new EOFException(name() + " ends at " + sizeBytes + ", before " + (offset + bytes));
    }
  }
}
