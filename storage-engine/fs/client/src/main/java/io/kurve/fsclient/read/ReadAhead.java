package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Posix;
import io.kurve.fsclient.cache.FetchBudget;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.ReadPattern;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.Slice;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches what readers will probably need: a file's next blocks, and a listing's next files. */
final class ReadAhead {
  private static final Logger LOG = LoggerFactory.getLogger(ReadAhead.class);
  private static final int MAX_SMALL_FILE_BYTES = 512 << 10;
  private static final int MAX_FETCHES_FOR_A_BLOCK = 8;
  private static final int MAX_UNREAD_MAPS = 8 * ListingOrder.MAX_AHEAD;

  private final MountContext mount;
  private final Inodes inodes;
  private final Planner planner;
  private final SliceReader slices;
  private final FetchBudget.Share budget;
  private final ListingOrder order = new ListingOrder();
  // By inode, the oldest first. Guarded by itself.
  private final SequencedMap<Long, CompletableFuture<Optional<ChunkMap>>> unreadMaps =
      new LinkedHashMap<>();

  ReadAhead(MountContext mount, Inodes inodes, Planner planner, SliceReader slices) {
    this.mount = mount;
    this.inodes = inodes;
    this.planner = planner;
    this.slices = slices;
    this.budget = mount.cache().fetches().newShare(mount.settings().hasBucket());
  }

  void noteListing(List<DirectoryEntry> entries) {
    for (DirectoryEntry entry : entries) {
      Attributes file = entry.getAttributes();
      if (Posix.isRegular(file) && file.getSize() > 0 && file.getSize() <= MAX_SMALL_FILE_BYTES) {
        order.add(file.getInode(), (int) file.getSize());
      }
    }
  }

  /** Returns the map for this read if it was fetched ahead. It may be out of date. */
  Optional<ChunkMap> noteRead(FileState file, long offset, int length) {
    long windowBytes = mount.cache().readAheadBytes();
    synchronized (mount.ledger()) {
      ReadPattern.Run run = file.reads.note(offset, length);
      while (run.wantsBlock(file.committedSize(), windowBytes) && budget.tryTake(BLOCK_BYTES)) {
        long block = run.takeBlock();
        spawn(file.inode, BLOCK_BYTES, () -> fetchBlock(file.inode, block), () -> {});
      }
    }
    if (offset > 0) {
      return Optional.empty();
    }
    order.read(file.inode).forEach(this::startFile);
    CompletableFuture<Optional<ChunkMap>> map;
    synchronized (unreadMaps) {
      map = unreadMaps.remove(file.inode);
    }
    return map == null ? Optional.empty() : mount.lifetime().await("read-ahead", map);
  }

  private void fetchBlock(long inode, long block) {
    long from = block * BLOCK_BYTES;
    ReadPlan plan =
        inodes.with(inode, file -> planner.plan(file, from, from + BLOCK_BYTES, Optional.empty()));
    fetch(
        plan.pieces().stream()
            .map(ReadPlan.Piece::source)
            .filter(source -> source.pending().isEmpty())
            .map(ReadPlan.Source::slice)
            .distinct()
            .toList(),
        BLOCK_BYTES);
  }

  private void startFile(ListingOrder.Listed file) {
    int bytes = Math.max(file.bytes, CHECKSUM_BYTES);
    if (!budget.tryTake(bytes)) {
      return;
    }
    CompletableFuture<Optional<ChunkMap>> fetched = new CompletableFuture<>();
    synchronized (unreadMaps) {
      unreadMaps.putLast(file.inode, fetched);
      if (unreadMaps.size() > MAX_UNREAD_MAPS) {
        var _ = unreadMaps.pollFirstEntry();
      }
    }
    spawn(
        file.inode,
        bytes,
        () -> {
          ChunkMap map = planner.fetchMap(file.inode, 0);
          // The file may have grown since the listing, or be the rest of a long slice.
          if (map.getSlicesList().stream().mapToLong(Slice::getLength).sum() <= bytes) {
            fetch(map.getSlicesList(), bytes);
            fetched.complete(Optional.of(map));
          }
        },
        () -> fetched.complete(Optional.empty()));
  }

  private void fetch(List<Slice> wanted, int bytesAtOnce) {
    if (wanted.size() == 1) {
      slices.prefetch(wanted.getFirst());
      return;
    }
    int minWeight = bytesAtOnce / MAX_FETCHES_FOR_A_BLOCK;
    ParallelTasks.run(
        bytesAtOnce,
        tasks ->
            wanted.forEach(slice ->
                tasks.start(Math.max(slice.getLength(), minWeight), () -> slices.prefetch(slice))));
  }

  /** The reader meets any failure again, and reports it. */
  private void spawn(long inode, int budgetBytes, Runnable fetch, Runnable atEnd) {
    mount
        .lifetime()
        .spawn(
            "read-ahead",
            () -> {
              try {
                fetch.run();
              } catch (ErrnoException e) {
                LOG.debug("Reading ahead in inode {} has ended with errno {}", inode, e.errno());
              } finally {
                budget.giveBack(budgetBytes);
                atEnd.run();
              }
            });
  }
}
