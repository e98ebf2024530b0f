package io.kurve.fsclient.write;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.SuspendedException;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.PendingFile;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsclient.session.Times;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Origin;
import io.kurve.fsclient.v1.Progress;
import io.kurve.fsclient.v1.Written;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.SetAttributes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write cache. A write is appended to the open slice of its block, then logged, and only then
 * answered (F10). The log counts the bytes of each request, so a resent write goes on where the
 * predecessor stopped.
 */
public final class Writes {
  private static final Logger LOG = LoggerFactory.getLogger(Writes.class);

  /** Each has an open file. */
  private static final int MOST_SLICES = 2048;

  /** Bounds the size of the log's snapshot. */
  private static final int MOST_EXTENTS = 16_384;

  /** A longer append is split at the end of a block, so another mount's may come between. */
  private static final int MAX_ATOMIC_APPEND_BYTES = 128 << 10;

  /**
   * The part of a write that goes into one slice.
   *
   * @param append whether the metaserver places the piece, so that the offset is a guess
   * @param mayContinue whether the next write may be the rest of the same append
   */
  private record Piece(
      long request,
      long handle,
      long offset,
      ByteBuffer data,
      boolean append,
      boolean mayContinue) {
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
  private final AttributeOrder attributeOrder;
  private final InstantSource clock;
  private final AtomicLong lastSlice;

  public Writes(
      MountContext mount, Inodes inodes, Credit credit, Uploads uploads, InstantSource clock) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.credit = credit;
    this.uploads = uploads;
    this.attributeOrder = new AttributeOrder(mount, uploads, clock);
    this.clock = clock;
    this.lastSlice = new AtomicLong(ledger.state().lastSlice());
  }

  /** Queues a predecessor's slices, sealed, and deletes the files that the log does not have. */
  public void recover() throws IOException {
    synchronized (ledger) {
      Set<Path> strays = new HashSet<>(Folders.list(mount.folder().slices()));
      for (LoggedSlice logged : ledger.state().slices()) {
        Path path = mount.folder().slice(logged.number());
        strays.remove(path);
        PendingSlice slice =
            new PendingSlice(
                logged,
                mount.sliceFiles().openPending(logged.number()),
                new CRC32C(),
                lifetime.nanoTime());
        slice.seal();
        uploads.add(slice, slice.content.storedBytes(logged.length()));
      }
      for (Path stray : strays) {
        Files.delete(stray);
      }
      uploads.sealOlderThan(Duration.ZERO);
    }
  }

  public int write(
      long request, FileState file, long handle, long offset, ByteBuffer data, boolean append) {
    file.writer.lock();
    try {
      if (needsAttributes(file)) {
        inodes.attributes(file.inode);
      }
      boolean placed = append && mount.session().supports(Feature.APPENDS);
      while (true) {
        Progress done;
        long at;
        synchronized (ledger) {
          uploads.await(
              () -> file.pending.isEmpty() || !file.pending.getLast().logged.isTentative());
          if (!placed && file.hasPendingAppends()) {
            uploads.stopAwaitingRest(file);
            uploads.drain(file);
          }
          done = ledger.state().progress(request);
          at =
              append
                  ? openAppend(file).map(slice -> slice.logged.end()).orElseGet(file::size)
                  : offset + done.getBytes();
        }
        int rest = data.remaining() - done.getBytes();
        int errno = at < 0 || at >= FileLimits.FILE_BYTES ? Errno.EFBIG.number() : done.getErrno();
        if (rest == 0 || (errno != 0 && done.getBytes() > 0)) {
          return done.getBytes();
        }
        ErrnoException.check(errno);
        int length =
            placed && data.remaining() <= MAX_ATOMIC_APPEND_BYTES
                ? rest
                : (int) Math.min(rest, BLOCK_BYTES - at % BLOCK_BYTES);
        ByteBuffer bytes = data.slice(data.position() + done.getBytes(), length);
        write(
            file,
            new Piece(
                request,
                handle,
                at,
                bytes,
                placed,
                placed && mayContinue(handle, offset, data.remaining())));
        if (append) {
          synchronized (ledger) {
            file.pages.invalidate();
          }
        }
      }
    } finally {
      file.writer.unlock();
    }
  }

  /**
   * Prepares a write that only extends an open slice, and so waits for no server. The caller holds
   * the file's writer lock until the result has run.
   *
   * @return the write, which gives false if it has written nothing
   */
  public Optional<BooleanSupplier> prepareAtOnce(
      long request, FileState file, long handle, long offset, ByteBuffer data, boolean append) {
    synchronized (ledger) {
      PendingSlice last = file.pending.peekLast();
      if (last == null
          || last.logged.isTentative()
          || last.logged.isAppend() != append
          || last.awaitsRest
          || (append && mayContinue(handle, offset, data.remaining()))
          || !file.isKnown()
          || !hasSpace()
          || ledger.state().remembers(request)) {
        return Optional.empty();
      }
      long at = append ? last.logged.end() : offset;
      Piece piece = new Piece(request, handle, at, data.slice(), append, false);
      boolean fits =
          last.stage == PendingSlice.Stage.OPEN
              && piece.length() > 0
              && at >= last.logged.blockEnd() - BLOCK_BYTES
              && at <= last.logged.blockEnd() - piece.length();
      return fits ? Optional.of(() -> writeAtOnce(file, piece)) : Optional.empty();
    }
  }

  private boolean writeAtOnce(FileState file, Piece piece) {
    long cost = cost(file, piece);
    try {
      if (!credit.takeAvailable(cost) || !appendWithCredit(file, piece, cost, false)) {
        return false;
      }
    } catch (IOException e) {
      LOG.debug("The write is repeated on a thread that may wait for space", e);
      return false;
    }
    if (piece.append()) {
      synchronized (ledger) {
        file.pages.invalidate();
      }
    }
    mount.cache().trim();
    return true;
  }

  /**
   * Orders the change behind the file's pending data, and returns what is still to be sent. The
   * caller holds the file's writer lock.
   */
  public Optional<SetAttributes> order(FileState file, SetAttributes change) {
    return attributeOrder.behindWrites(file, change);
  }

  /** The kernel splits a cached write after its first page if it has not read that page. */
  public boolean mayContinue(long handle, long offset, int length) {
    synchronized (ledger) {
      return length < PAGE_BYTES
          && (offset + length) % PAGE_BYTES == 0
          && ledger
              .state()
              .handle(handle)
              .filter(open -> open.hasDirect() && !open.getDirect())
              .isPresent();
    }
  }

  private void write(FileState file, Piece piece) {
    awaitSpace(file);
    try {
      append(file, piece);
    } catch (IOException first) {
      LOG.warn("{}", Folders.failure(mount.folder().path(), first).oneLine());
      // Others may have filled the disk. Give back all the space that the cache can.
      mount.cache().clear();
      uploads.sealOlderThan(Duration.ZERO);
      uploads.awaitEmptyFolder();
      try {
        append(file, piece);
      } catch (IOException second) {
        ErrnoException.check(mount.cache().isDiskFull() ? Errno.ENOSPC.number() : 0);
        throw new UncheckedIOException(second);
      }
    }
    mount.cache().trim();
  }

  /** Makes the file's pending slices survive a power loss of this node (F9). */
  public void syncLocally(FileState file) {
    Map<PendingSlice, Optional<SetAttributes>> unsynced = new LinkedHashMap<>();
    // A slice is verified as a whole after a reboot, so nothing may be appended to a synced one.
    file.writer.lock();
    try {
      synchronized (ledger) {
        uploads.stopAwaitingRest(file);
        uploads.seal(file);
        file.pending.stream()
            .filter(slice -> !slice.synced)
            .forEach(slice -> unsynced.put(slice, slice.logged.times()));
      }
    } finally {
      file.writer.unlock();
    }
    if (unsynced.isEmpty()) {
      return;
    }
    // First, so that the synced log shows a salvage that these slices build on durable state (F44).
    mount.session().sync();
    try {
      lifetime.inFolder(() -> sync(unsynced.keySet()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    synchronized (ledger) {
      // Times that were set meanwhile may have missed the log's sync.
      unsynced.forEach((slice, times) -> slice.synced |= times.equals(slice.logged.times()));
    }
  }

  private boolean sync(Set<PendingSlice> slices) throws IOException {
    for (PendingSlice slice : slices) {
      try {
        slice.content.sync();
      } catch (ClosedChannelException e) {
        LOG.debug("Slice {} was settled meanwhile", slice.logged.number(), e);
      }
    }
    Folders.sync(mount.folder().slices());
    ledger.sync();
    return true;
  }

  /** A slice notes the data version that it builds on. An outdated one could send it to lost/. */
  private boolean needsAttributes(FileState file) {
    synchronized (ledger) {
      return !file.isKnown() || file.pending.isEmpty();
    }
  }

  /** The caller holds the ledger. */
  private static Optional<PendingSlice> openAppend(FileState file) {
    return Optional.ofNullable(file.pending.peekLast())
        .filter(last -> last.logged.isAppend() && last.stage == PendingSlice.Stage.OPEN);
  }

  private void awaitSpace(FileState file) {
    synchronized (ledger) {
      if (!file.awaitsRest() && !hasSpace()) {
        uploads.sealOlderThan(Duration.ZERO);
        uploads.await(this::hasSpace);
      }
    }
  }

  private boolean hasSpace() {
    return uploads.storedBytes() < mount.cache().pendingShare()
        && ledger.state().slices().size() < MOST_SLICES
        && ledger.state().extentCount() < MOST_EXTENTS;
  }

  private void append(FileState file, Piece piece) throws IOException {
    long cost = cost(file, piece);
    boolean covered = credit.take(cost);
    if (!covered) {
      // Pending slices hold credit for pages that they may only overwrite.
      boolean hadPending = !uploads.isIdle();
      uploads.stopAwaitingRest(file);
      uploads.drain(file);
      covered = hadPending && credit.take(cost);
    }
    long taken = covered ? cost : credit.takeRest();
    var _ = appendWithCredit(file, piece, taken, !covered);
  }

  /** Gives the credit back unless the piece is written. */
  private boolean appendWithCredit(FileState file, Piece piece, long taken, boolean tentative)
      throws IOException {
    try {
      boolean written = lifetime.inFolder(() -> appendToSlice(file, piece, taken, tentative));
      if (!written) {
        credit.settle(taken);
      }
      return written;
    } catch (IOException | ErrnoException e) {
      credit.settle(taken);
      throw e;
    }
  }

  /** The pages that the piece touches, except one that a pending slice has paid for. */
  private long cost(FileState file, Piece piece) {
    if (piece.append()) {
      synchronized (ledger) {
        int paid = openSlice(file, piece).map(slice -> slice.logged.length()).orElse(0);
        return costOfAppend(paid + piece.length()) - costOfAppend(paid);
      }
    }
    boolean continues;
    synchronized (ledger) {
      continues =
          !file.pending.isEmpty() && file.pending.getLast().logged.continuesAt(piece.offset());
    }
    long first = continues ? Math.ceilDiv(piece.offset(), PAGE_BYTES) : piece.offset() / PAGE_BYTES;
    return (Math.ceilDiv(piece.offset() + piece.length(), PAGE_BYTES) - first) * PAGE_BYTES;
  }

  /** The most pages that so many bytes can touch, wherever they are placed. */
  private static long costOfAppend(long bytes) {
    return bytes == 0 ? 0 : (Math.ceilDiv(bytes - 1, PAGE_BYTES) + 1) * PAGE_BYTES;
  }

  /** Returns false if the credit was meant for a slice that has been sealed since. */
  private boolean appendToSlice(FileState file, Piece piece, long taken, boolean tentative)
      throws IOException {
    Optional<PendingSlice> open = claimOpenSlice(file, piece);
    if (open.isEmpty()) {
      if (piece.append() && !tentative && taken < costOfAppend(piece.length())) {
        return false;
      }
      begin(file, piece, taken, tentative);
      return true;
    }
    PendingSlice slice = open.get();
    try {
      LoggedSlice logged = slice.logged;
      slice.content.append(logged.length(), piece.data());
      long stored = slice.content.storedBytes(logged.length() + piece.length());
      Written.Builder written =
          describe(piece, logged.number(), logged.length(), slice.checksum).setCredit(taken);
      synchronized (ledger) {
        ledger.record(LogEntry.newBuilder().setWritten(written));
        uploads.count(slice, 0, piece.length(), stored);
        sealIfComplete(slice);
      }
      return true;
    } finally {
      synchronized (ledger) {
        slice.appending = false;
        uploads.start(file);
      }
    }
  }

  private Optional<PendingSlice> claimOpenSlice(FileState file, Piece piece) {
    synchronized (ledger) {
      Optional<PendingSlice> open = openSlice(file, piece);
      open.ifPresent(slice -> {
        slice.appending = true;
        if (piece.mayContinue()) {
          uploads.awaitRest(file, slice, slice.logged.length() + piece.length());
        } else {
          slice.stopAwaitingRest();
        }
      });
      return open;
    }
  }

  /**
   * Finds the slice that takes the piece, and seals one that cannot. The caller holds the ledger.
   */
  private static Optional<PendingSlice> openSlice(FileState file, Piece piece) {
    if (piece.append()) {
      // An append across a block's end is stored twice, so it gets a small slice of its own.
      Optional<PendingSlice> open = openAppend(file).filter(last -> takes(last, piece));
      if (open.isEmpty()) {
        file.pending.forEach(PendingSlice::stopAwaitingRest);
        file.pending.forEach(PendingSlice::seal);
      }
      return open;
    }
    for (PendingSlice slice : file.pending.reversed()) {
      if (slice.stage == PendingSlice.Stage.OPEN
          && slice.logged.block() == piece.offset() / BLOCK_BYTES) {
        if (slice.logged.length() + piece.length() <= BLOCK_BYTES) {
          return Optional.of(slice);
        }
        slice.seal();
      }
    }
    return Optional.empty();
  }

  private static boolean takes(PendingSlice last, Piece append) {
    if (last.awaitsRest && !append.mayContinue() && append.length() <= MAX_ATOMIC_APPEND_BYTES) {
      return true;
    }
    int reserve = append.mayContinue() ? MAX_ATOMIC_APPEND_BYTES : 0;
    return append.offset() + append.length() + reserve <= last.logged.blockEnd();
  }

  private void begin(FileState file, Piece piece, long taken, boolean tentative)
      throws IOException {
    long number = lastSlice.incrementAndGet();
    Path path = mount.folder().slice(number);
    PendingFile content = mount.sliceFiles().openPending(number);
    try {
      content.append(0, piece.data());
      long stored = content.storedBytes(piece.length());
      CRC32C checksum = new CRC32C();
      Written.Builder written = describe(piece, number, 0, checksum).setCredit(taken);
      synchronized (ledger) {
        // A writer whose data came too late must not continue over the newer data (F32).
        if (!piece.append()
            && ledger
                .state()
                .handle(piece.handle())
                .filter(open -> open.getErrno() == Errno.ESTALE.number())
                .isPresent()) {
          throw new ErrnoException(Errno.ESTALE);
        }
        written.setOrigin(
            Origin.newBuilder()
                .setInode(file.inode)
                .setDataVersion(file.dataVersion())
                .setPosition(mount.session().position())
                .setAppend(piece.append())
                .setWaitingRequest(tentative ? piece.request() : 0));
        ledger.record(LogEntry.newBuilder().setWritten(written));
        PendingSlice slice =
            new PendingSlice(ledger.state().slice(number), content, checksum, lifetime.nanoTime());
        uploads.add(slice, stored);
        if (piece.mayContinue() && !tentative) {
          uploads.awaitRest(file, slice, piece.length());
        }
        sealIfComplete(slice);
        uploads.start(file);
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
        || logged.continuesAt(logged.blockEnd())
        || logged.end() > logged.blockEnd()) {
      slice.seal();
    }
  }

  /** The checksums come from the kernel's bytes, so they also reveal a damaged cache file. */
  private Written.Builder describe(Piece piece, long slice, int sliceOffset, CRC32C checksum) {

    Written.Builder written =
        Written.newBuilder()
            .setSlice(slice)
            .setRequest(piece.request())
            .setTime(Times.of(clock.instant()))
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
