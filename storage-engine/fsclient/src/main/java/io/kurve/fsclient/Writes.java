package io.kurve.fsclient;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Origin;
import io.kurve.fsclient.v1.Progress;
import io.kurve.fsclient.v1.Written;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Time;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write cache. A write is appended to the open slice of its block, then logged, and only then
 * answered (F10). The log counts the bytes of each request, so a resent write goes on where the
 * predecessor stopped.
 */
final class Writes {
  private static final Logger LOG = LoggerFactory.getLogger(Writes.class);

  /** Each has an open file. */
  private static final int MOST_SLICES = 2048;

  /** Bounds the size of the log's snapshot. */
  private static final int MOST_EXTENTS = 16_384;

  /** The part of a write that lies in one block. */
  private record Piece(long request, long offset, ByteBuffer data) {
    int length() {
      return data.remaining();
    }
  }

  private final MountContext mount;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final Inodes inodes;
  private final Credit credit;
  private final Uploads uploads;
  private final InstantSource clock;
  private final AtomicLong lastSlice;

  Writes(MountContext mount, Inodes inodes, Credit credit, Uploads uploads, InstantSource clock) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.credit = credit;
    this.uploads = uploads;
    this.clock = clock;
    this.lastSlice = new AtomicLong(ledger.state().lastSlice());
  }

  /** Queues a predecessor's slices, sealed, and deletes the files that the log does not have. */
  void recover() throws IOException {
    synchronized (ledger) {
      Set<Path> strays = new HashSet<>(Folders.list(mount.folder().slices()));
      for (LoggedSlice logged : ledger.state().slices()) {
        Path path = mount.folder().slice(logged.number());
        strays.remove(path);
        PendingSlice slice =
            new PendingSlice(logged, Folders.openOrCreate(path), new CRC32C(), lifetime.nanoTime());
        slice.seal();
        uploads.add(slice);
      }
      for (Path stray : strays) {
        Files.delete(stray);
      }
      uploads.sealOlderThan(Duration.ZERO);
    }
  }

  int write(long request, FileState file, long offset, ByteBuffer data, boolean append) {
    file.writer.lock();
    try {
      if (!isKnown(file)) {
        inodes.attributes(file.inode);
      }
      while (true) {
        Progress done;
        long at;
        synchronized (ledger) {
          uploads.await(
              () -> file.pending.isEmpty() || !file.pending.getLast().logged.isTentative());
          done = ledger.state().progress(request);
          at = append ? file.size() : offset + done.getBytes();
        }
        int rest = data.remaining() - done.getBytes();
        int errno = at < 0 || at >= FileLimits.FILE_BYTES ? Errno.EFBIG : done.getErrno();
        if (rest == 0 || (errno != 0 && done.getBytes() > 0)) {
          return done.getBytes();
        }
        Errno.check(errno);
        int length = (int) Math.min(rest, BLOCK_BYTES - at % BLOCK_BYTES);
        write(file, new Piece(request, at, data.slice(data.position() + done.getBytes(), length)));
      }
    } finally {
      file.writer.unlock();
    }
  }

  private void write(FileState file, Piece piece) {
    awaitSpace();
    try {
      append(file, piece);
    } catch (IOException first) {
      LOG.warn("{}", Folders.failure(mount.folder().path(), first).oneLine());
      // Others may have filled the disk. Give back all the space that the cache can.
      mount.cache().clear();
      uploads.sealOlderThan(Duration.ZERO);
      uploads.await(uploads::isIdle);
      try {
        append(file, piece);
      } catch (IOException second) {
        Errno.check(mount.cache().isDiskFull() ? Errno.ENOSPC : 0);
        throw new UncheckedIOException(second);
      }
    }
    mount.cache().trim();
  }

  /** Makes the file's pending slices survive a power loss of this node (F9). */
  void syncLocally(FileState file) {
    List<PendingSlice> unsynced;
    // A slice is verified as a whole after a reboot, so nothing may be appended to a synced one.
    file.writer.lock();
    try {
      synchronized (ledger) {
        uploads.seal(file);
        unsynced = file.pending.stream().filter(slice -> !slice.synced).toList();
      }
    } finally {
      file.writer.unlock();
    }
    if (unsynced.isEmpty()) {
      return;
    }
    try {
      lifetime.inFolder(() -> sync(unsynced));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    synchronized (ledger) {
      unsynced.forEach(slice -> slice.synced = true);
    }
  }

  private boolean sync(List<PendingSlice> slices) throws IOException {
    for (PendingSlice slice : slices) {
      try {
        slice.content.force(false);
      } catch (ClosedChannelException e) {
        LOG.debug("Slice {} was settled meanwhile", slice.logged.number(), e);
      }
    }
    Folders.sync(mount.folder().slices());
    ledger.sync();
    return true;
  }

  private boolean isKnown(FileState file) {
    synchronized (ledger) {
      return file.isKnown();
    }
  }

  private void awaitSpace() {
    synchronized (ledger) {
      if (!hasSpace()) {
        uploads.sealOlderThan(Duration.ZERO);
        uploads.await(this::hasSpace);
      }
    }
  }

  private boolean hasSpace() {
    return uploads.pendingBytes() < mount.cache().pendingShare()
        && ledger.state().slices().size() < MOST_SLICES
        && ledger.state().extentCount() < MOST_EXTENTS;
  }

  private void append(FileState file, Piece piece) throws IOException {
    long cost = cost(file, piece);
    boolean covered = credit.take(cost);
    if (!covered) {
      // Pending slices hold credit for pages that they may only overwrite.
      boolean hadPending = !uploads.isIdle();
      uploads.drain(file);
      covered = hadPending && credit.take(cost);
    }
    long taken = covered ? cost : credit.takeRest();
    boolean tentative = !covered;
    try {
      lifetime.inFolder(() -> appendToSlice(file, piece, taken, tentative));
    } catch (IOException e) {
      credit.settle(taken);
      throw e;
    }
  }

  /** The pages that the piece touches, except one that a pending slice has paid for. */
  private long cost(FileState file, Piece piece) {
    boolean continues;
    synchronized (ledger) {
      continues =
          !file.pending.isEmpty() && file.pending.getLast().logged.continuesAt(piece.offset());
    }
    long first = continues ? Math.ceilDiv(piece.offset(), PAGE_BYTES) : piece.offset() / PAGE_BYTES;
    return (Math.ceilDiv(piece.offset() + piece.length(), PAGE_BYTES) - first) * PAGE_BYTES;
  }

  private PendingSlice appendToSlice(FileState file, Piece piece, long taken, boolean tentative)
      throws IOException {
    Optional<PendingSlice> open = claimOpenSlice(file, piece);
    if (open.isEmpty()) {
      return begin(file, piece, taken, tentative);
    }
    PendingSlice slice = open.get();
    try {
      LoggedSlice logged = slice.logged;
      Folders.write(slice.content, piece.data(), logged.length());
      Written.Builder written =
          describe(piece, logged.number(), logged.length(), slice.checksum).setCredit(taken);
      synchronized (ledger) {
        ledger.record(LogEntry.newBuilder().setWritten(written));
        uploads.count(0, piece.length());
        sealIfComplete(slice);
      }
      return slice;
    } finally {
      synchronized (ledger) {
        slice.appending = false;
        uploads.start(file);
      }
    }
  }

  private Optional<PendingSlice> claimOpenSlice(FileState file, Piece piece) {
    synchronized (ledger) {
      for (PendingSlice slice : file.pending.reversed()) {
        if (slice.stage == PendingSlice.Stage.OPEN
            && slice.logged.block() == piece.offset() / BLOCK_BYTES) {
          if (slice.logged.length() + piece.length() <= BLOCK_BYTES) {
            slice.appending = true;
            return Optional.of(slice);
          }
          slice.seal();
        }
      }
      return Optional.empty();
    }
  }

  private PendingSlice begin(FileState file, Piece piece, long taken, boolean tentative)
      throws IOException {
    long number = lastSlice.incrementAndGet();
    Path path = mount.folder().slice(number);
    FileChannel content = Folders.openOrCreate(path);
    try {
      Folders.write(content, piece.data(), 0);
      CRC32C checksum = new CRC32C();
      Written.Builder written = describe(piece, number, 0, checksum).setCredit(taken);
      synchronized (ledger) {
        written.setOrigin(
            Origin.newBuilder()
                .setInode(file.inode)
                .setDataVersion(file.dataVersion())
                .setWaitingRequest(tentative ? piece.request() : 0));
        ledger.record(LogEntry.newBuilder().setWritten(written));
        PendingSlice slice =
            new PendingSlice(ledger.state().slice(number), content, checksum, lifetime.nanoTime());
        uploads.add(slice);
        sealIfComplete(slice);
        uploads.start(file);
        return slice;
      }
    } catch (IOException | ErrnoException | SuspendedException e) {
      content.close();
      Files.deleteIfExists(path);
      throw e;
    }
  }

  /** A slice that has reached the end of its block is sealed, since the writer has moved on. */
  private static void sealIfComplete(PendingSlice slice) {
    LoggedSlice logged = slice.logged;
    if (logged.isTentative()
        || logged.length() == BLOCK_BYTES
        || logged.extents().size() == FileLimits.EXTENTS_PER_COMMIT
        || logged.continuesAt((logged.block() + 1) * BLOCK_BYTES)) {
      slice.seal();
    }
  }

  /** The checksums come from the kernel's bytes, so they also reveal a damaged cache file. */
  private Written.Builder describe(Piece piece, long slice, int sliceOffset, CRC32C checksum) {
    Instant now = clock.instant();
    Written.Builder written =
        Written.newBuilder()
            .setSlice(slice)
            .setRequest(piece.request())
            .setTime(Time.newBuilder().setSeconds(now.getEpochSecond()).setNanos(now.getNano()))
            .addExtents(
                Extent.newBuilder()
                    .setFileOffset(piece.offset())
                    .setLength(piece.length())
                    .setSliceOffset(sliceOffset));
    for (int done = 0; done < piece.length(); ) {
      int inPart = (sliceOffset + done) % CHECKSUM_BYTES;
      if (inPart == 0) {
        checksum.reset();
      }
      int length = Math.min(piece.length() - done, CHECKSUM_BYTES - inPart);
      checksum.update(piece.data().slice(done, length));
      written.addChecksums((int) checksum.getValue());
      done += length;
    }
    return written;
  }
}
