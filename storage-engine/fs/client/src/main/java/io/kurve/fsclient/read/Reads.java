package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.SliceParts;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.write.Uploads;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReadMap;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads file ranges: pending slices lie over the committed map. Fetches ahead for a long run. */
public final class Reads {
  private static final Logger LOG = LoggerFactory.getLogger(Reads.class);
  private static final int BLOCKS_AHEAD_AT_ONCE = 8;

  private final MountContext mount;
  private final Ledger ledger;
  private final Inodes inodes;
  private final Uploads uploads;
  private final SliceReader slices;
  private final Semaphore ahead = new Semaphore(BLOCKS_AHEAD_AT_ONCE);
  private final ByteBuffer zeros = ByteBuffer.allocate(CHECKSUM_BYTES);

  public Reads(MountContext mount, Inodes inodes, Uploads uploads) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.inodes = inodes;
    this.uploads = uploads;
    this.slices = new SliceReader(mount);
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
    readAhead(file, offset, into.remaining());
    for (long at = offset; into.hasRemaining(); ) {
      int length = (int) Math.min(into.remaining(), CHUNK_BYTES - at % CHUNK_BYTES);
      int read = readInChunk(file, at, into.slice(into.position(), length));
      into.position(into.position() + read);
      if (read < length) {
        return;
      }
      at += read;
    }
  }

  /** Brings the file's committed slices into the cache, and returns their bytes. */
  public long warm(FileState file) {
    long size = inodes.attributes(file.inode).getSize();
    long bytes = 0;
    for (long chunk = 0; chunk * CHUNK_BYTES < size; chunk++) {
      Set<SliceId> missing = new HashSet<>();
      List<Slice> wanted;
      do {
        wanted = fetchMap(file, chunk).getSlicesList();
      } while (!wanted.stream()
          .allMatch(slice -> readStored(file, SliceParts.all(slice), missing).isPresent()));
      bytes += wanted.stream().mapToLong(Slice::getLength).sum();
    }
    return bytes;
  }

  private int readInChunk(FileState file, long offset, ByteBuffer into) {
    Set<SliceId> missing = new HashSet<>();
    Optional<ChunkMap> fetched = Optional.empty();
    while (true) {
      ReadPlan plan = plan(file, offset, offset + into.remaining(), fetched);
      if (copy(file, plan, offset, into, missing)) {
        plan.gaps().forEach((from, to) -> zero(into, (int) (from - offset), (int) (to - offset)));
        return (int) Math.max(0, plan.end() - offset);
      }
      // Not from the cache: a slower reader may put a map there that is older than a compaction.
      fetched = Optional.of(fetchMap(file, offset / CHUNK_BYTES));
    }
  }

  /** Pending slices and the map are taken at one moment, so no commit falls between them. */
  private ReadPlan plan(FileState file, long from, long to, Optional<ChunkMap> latest) {
    long chunk = from / CHUNK_BYTES;
    Optional<ChunkMap> fetched = latest;
    while (true) {
      synchronized (ledger) {
        fetched.ifPresent(map -> file.offerMap(chunk, map));
        ReadPlan plan = new ReadPlan(from, Math.min(to, file.placedSize()));
        file.pending.reversed().forEach(plan::offer);
        if (!plan.hasGapBelow(file.committedSize())) {
          return plan;
        }
        Optional<ChunkMap> map = file.map(chunk);
        if (map.isPresent()) {
          plan.offer(map.get());
          return plan;
        }
      }
      fetched = Optional.of(fetchMap(file, chunk));
    }
  }

  private ChunkMap fetchMap(FileState file, long chunk) {
    ReadMap.Builder map = ReadMap.newBuilder().setInode(file.inode).setChunk(chunk);
    return inodes.ask(FileRequest.newBuilder().setReadMap(map)).getMap();
  }

  /** Returns false if the plan is out of date. */
  private boolean copy(
      FileState file, ReadPlan plan, long offset, ByteBuffer into, Set<SliceId> missing) {
    // Small extents often share their parts.
    Map<SliceParts, ByteBuffer> loaded = new HashMap<>();
    for (ReadPlan.Piece piece : plan.pieces()) {
      ReadPlan.Source source = piece.source();
      SliceParts parts = SliceParts.covering(source.slice(), piece.sliceOffset(), piece.length());
      Optional<ByteBuffer> content =
          Optional.ofNullable(loaded.get(parts))
              .or(() ->
                  source.pending().isPresent()
                      ? readPending(parts, source.pending().get())
                      : readStored(file, parts, missing));
      if (content.isEmpty()) {
        return false;
      }
      if (loaded.size() < BLOCK_BYTES / CHECKSUM_BYTES) {
        loaded.put(parts, content.get());
      }
      int at = (int) (piece.fileOffset() - offset);
      into.put(at, content.get(), piece.sliceOffset() - parts.from(), piece.length());
    }
    return true;
  }

  private static Optional<ByteBuffer> readPending(SliceParts parts, FileChannel content) {
    try {
      return Optional.of(parts.read(content));
    } catch (ClosedChannelException settledMeanwhile) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A slice that is missing again after the map was fetched anew is lost. */
  private Optional<ByteBuffer> readStored(FileState file, SliceParts parts, Set<SliceId> missing) {
    Optional<ByteBuffer> content = slices.read(parts);
    if (content.isEmpty() && !missing.add(parts.slice().getId())) {
      mount.metrics().storeError("get");
      LOG.error(
          "Slice {} of inode {} in {} is missing from the store; restore the file from a backup",
          parts.slice().getId().getId(),
          file.inode,
          mount.settings().fileSystem());
      throw new ErrnoException(Errno.EIO);
    }
    return content;
  }

  private void zero(ByteBuffer into, int from, int to) {
    for (int at = from; at < to; at += zeros.capacity()) {
      into.put(at, zeros, 0, Math.min(zeros.capacity(), to - at));
    }
  }

  private void readAhead(FileState file, long offset, int length) {
    synchronized (ledger) {
      file.reads.note(offset, length);
      while (file.reads.wantsBlock(file.committedSize()) && ahead.tryAcquire()) {

        long block = file.reads.takeBlock();
        mount.lifetime().spawn("read-ahead", () -> prefetch(file.inode, block));
      }
    }
  }

  private void prefetch(long inode, long block) {
    try {
      inodes
          .with(
              inode,
              file -> plan(file, block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES, Optional.empty()))
          .pieces()
          .stream()
          .map(ReadPlan.Piece::source)
          .filter(source -> source.pending().isEmpty())
          .map(ReadPlan.Source::slice)
          .distinct()
          .forEach(slices::prefetch);
    } catch (ErrnoException e) {
      LOG.debug("Reading ahead in inode {} has ended with errno {}", inode, e.errno());
    } finally {
      ahead.release();
    }
  }
}
