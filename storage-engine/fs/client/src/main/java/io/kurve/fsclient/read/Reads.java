package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.SliceBytes;
import io.kurve.fsclient.cache.SliceParts;
import io.kurve.fsclient.read.ReadPlan.Piece;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.write.Uploads;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/** Reads file ranges: pending slices lie over the committed map. */
public final class Reads {
  private static final int MAX_FETCHES_FOR_A_READ = 16;

  /** The parts that hold a piece. */
  private record Origin(SliceParts parts, Optional<SliceBytes> pending) {
    static Origin of(Piece piece) {
      return new Origin(
          SliceParts.covering(piece.source().slice(), piece.sliceOffset(), piece.length()),
          piece.source().pending());
    }
  }

  private final Ledger ledger;
  private final Inodes inodes;
  private final Uploads uploads;
  private final SliceReader slices;
  private final Planner planner;
  private final ReadAhead ahead;
  private final Warmup warmup;
  private final ByteBuffer zeros = ByteBuffer.allocate(CHECKSUM_BYTES);

  public Reads(MountContext mount, Inodes inodes, Uploads uploads) {
    this.ledger = mount.ledger();
    this.inodes = inodes;
    this.uploads = uploads;
    this.slices = new SliceReader(mount);
    this.planner = new Planner(ledger, inodes);
    this.ahead = new ReadAhead(mount, inodes, planner, slices);
    this.warmup = new Warmup(planner, slices);
  }

  /**
   * The kernel pads a short reply with zeros, and shows them to the reader if an append has
   * extended the file meanwhile. So the read continues until it has all answered appends, or the
   * end of its last page.
   */
  public void read(FileState file, long offset, ByteBuffer into) {
    long end;
    synchronized (ledger) {
      end = Math.min(offset + into.remaining(), Math.ceilDiv(file.size(), PAGE_BYTES) * PAGE_BYTES);
    }
    long origin = offset - into.position();
    boolean extended;
    do {
      synchronized (ledger) {
        if (file.hasAppendsBelow(origin + into.limit())) {
          uploads.drain(file);
        }
      }
      readPlaced(file, origin + into.position(), into);
      synchronized (ledger) {
        extended = origin + into.position() < Math.min(end, file.size());
      }
    } while (extended);
  }

  private void readPlaced(FileState file, long offset, ByteBuffer into) {
    // A handle that bypasses the kernel's pages would otherwise never see other mounts' writes.
    inodes.attributes(file.inode);
    Optional<ChunkMap> first = ahead.noteRead(file, offset, into.remaining());
    for (long at = offset; into.hasRemaining(); ) {
      int length = (int) Math.min(into.remaining(), CHUNK_BYTES - at % CHUNK_BYTES);
      Optional<ChunkMap> map = at == offset ? first : Optional.empty();
      int read = readInChunk(file, at, into.slice(into.position(), length), map);
      into.position(into.position() + read);
      if (read < length) {
        return;
      }
      at += read;
    }
  }

  /** The listed files may be read next. */
  public void noteListing(DirectoryPage page) {
    ahead.noteListing(page.getEntriesList());
  }

  /** As {@link io.kurve.fsclient.Mount#warm}. */
  public void warm(FileOperations files, String path, LongConsumer progress) {
    warmup.run(files, path, progress);
  }

  private int readInChunk(FileState file, long offset, ByteBuffer into, Optional<ChunkMap> map) {
    Set<SliceId> missedBefore = new HashSet<>();
    Optional<ChunkMap> fetched = map;
    while (true) {
      ReadPlan plan = planner.plan(file, offset, offset + into.remaining(), fetched);
      List<Origin> gone = copy(plan, offset, into);
      if (gone.isEmpty()) {
        plan.gaps().forEach((from, to) -> zero(into, (int) (from - offset), (int) (to - offset)));
        return (int) Math.max(0, plan.end() - offset);
      }
      Set<SliceId> missing =
          gone.stream()
              .filter(origin -> origin.pending().isEmpty())
              .map(origin -> origin.parts().slice().getId())
              .collect(Collectors.toSet());
      slices.noteMissing(file.inode, missing, missedBefore);
      // Not from the cache: a slower reader may put a map there that is older than a compaction.
      fetched = Optional.of(planner.fetchMap(file.inode, offset / CHUNK_BYTES));
    }
  }

  /** Returns the origins that no longer exist. If there are any, the plan is out of date. */
  private List<Origin> copy(ReadPlan plan, long offset, ByteBuffer into) {
    // Small extents often share their parts.
    Map<Origin, List<Piece>> pieces =
        plan.pieces().stream().collect(Collectors.groupingBy(Origin::of));
    Queue<Origin> gone = new ConcurrentLinkedQueue<>();
    ParallelTasks.run(
        MAX_FETCHES_FOR_A_READ,
        tasks ->
            pieces.forEach((origin, shared) -> {
              Runnable copy =
                  () -> {
                    if (!copy(origin, shared, offset, into)) {
                      gone.add(origin);
                    }
                  };
              if (pieces.size() == 1
                  || origin.pending().isPresent()
                  || slices.isCached(origin.parts())) {
                copy.run();
              } else {
                tasks.start(1, copy);
              }
            }));
    return List.copyOf(gone);
  }

  private boolean copy(Origin origin, List<Piece> pieces, long offset, ByteBuffer into) {
    if (pieces.size() == 1) {
      Piece only = pieces.getFirst();
      ByteBuffer target = into.slice((int) (only.fileOffset() - offset), only.length());
      return load(origin, only.sliceOffset(), target);
    }
    SliceParts parts = origin.parts();
    ByteBuffer content = ByteBuffer.allocate(parts.length());
    if (!load(origin, parts.from(), content)) {
      return false;
    }
    for (Piece piece : pieces) {
      int at = (int) (piece.fileOffset() - offset);
      into.put(at, content, piece.sliceOffset() - parts.from(), piece.length());
    }
    return true;
  }

  private boolean load(Origin origin, int sliceOffset, ByteBuffer into) {
    if (origin.pending().isEmpty()) {
      return slices.read(origin.parts(), sliceOffset, into);
    }
    try {
      origin.parts().read(origin.pending().get(), sliceOffset, into);
      return true;
    } catch (ClosedChannelException settledMeanwhile) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void zero(ByteBuffer into, int from, int to) {
    for (int at = from; at < to; at += zeros.capacity()) {
      into.put(at, zeros, 0, Math.min(zeros.capacity(), to - at));
    }
  }
}
