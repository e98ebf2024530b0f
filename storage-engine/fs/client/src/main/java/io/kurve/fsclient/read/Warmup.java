package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Posix;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;

/** Brings the committed slices of a tree into the cache, many at once. */
final class Warmup {
  private static final int MAX_CHUNKS_AT_ONCE = 32;
  private static final int MAX_SLICES_OF_A_CHUNK = 8;

  /** For all warm-ups of a mount. A slice is on the heap twice while it is verified. */
  private static final int MAX_BYTES_AT_ONCE = 4 * BLOCK_BYTES;

  private static final int DIRECTORY_PAGE = 1024;

  /** "." and ".." have the first two cookies. */
  private static final long PARENT_COOKIE = 2;

  private final Planner planner;
  private final SliceReader slices;
  private final Semaphore freeBytes = new Semaphore(MAX_BYTES_AT_ONCE, true);

  Warmup(Planner planner, SliceReader slices) {
    this.planner = planner;
    this.slices = slices;
  }

  void run(FileOperations files, String path, LongConsumer progress) {
    Attributes start = resolve(files, path);
    ParallelTasks.run(
        MAX_CHUNKS_AT_ONCE,
        tasks -> {
          Deque<Long> directories = new ArrayDeque<>();
          visit(start, directories, tasks, progress);
          while (!directories.isEmpty()) {
            ReadDirectory.Builder next =
                ReadDirectory.newBuilder()
                    .setInode(directories.pop())
                    .setAfterCookie(PARENT_COOKIE)
                    .setLimit(DIRECTORY_PAGE);
            DirectoryPage page;
            do {
              page = files.readDirectory(next.build());
              for (DirectoryEntry entry : page.getEntriesList()) {
                visit(entry.getAttributes(), directories, tasks, progress);
                next.setAfterCookie(entry.getCookie());
              }
            } while (!page.getLast());
          }
        });
  }

  private static Attributes resolve(FileOperations files, String path) {
    Attributes found = files.getAttributes(ROOT_INODE);
    for (String name : path.split("/")) {
      if (!name.isEmpty() && !name.equals(".")) {
        found = files.lookup(found.getInode(), ByteString.copyFromUtf8(name));
      }
    }
    return found;
  }

  private void visit(
      Attributes file, Deque<Long> directories, ParallelTasks tasks, LongConsumer progress) {
    if (Posix.isDirectory(file)) {
      directories.push(file.getInode());
    } else if (Posix.isRegular(file)) {
      for (long offset = 0; offset < file.getSize(); offset += CHUNK_BYTES) {
        long chunk = offset / CHUNK_BYTES;
        tasks.start(1, () -> warm(file.getInode(), chunk, progress));
      }
    }
  }

  private void warm(long inode, long chunk, LongConsumer progress) {
    Set<SliceId> done = ConcurrentHashMap.newKeySet();
    Set<SliceId> missedBefore = new HashSet<>();
    while (true) {
      Set<SliceId> missing = ConcurrentHashMap.newKeySet();
      List<Slice> wanted = slicesOf(inode, chunk);
      ParallelTasks.run(
          MAX_SLICES_OF_A_CHUNK,
          tasks -> {
            for (Slice slice : wanted) {
              tasks.start(
                  1,
                  () -> {
                    if (!load(slice)) {
                      missing.add(slice.getId());
                    } else if (done.add(slice.getId())) {
                      progress.accept(slice.getLength());
                    }
                  });
            }
          });
      if (missing.isEmpty()) {
        return;
      }
      slices.noteMissing(inode, missing, missedBefore);
    }
  }

  /** None for a file that was deleted after it was listed. */
  private List<Slice> slicesOf(long inode, long chunk) {
    try {
      return planner.fetchMap(inode, chunk).getSlicesList();
    } catch (ErrnoException e) {
      if (e.errno() == Errno.ESTALE.number()) {
        return List.of();
      }
      throw e;
    }
  }

  private boolean load(Slice slice) {
    freeBytes.acquireUninterruptibly(slice.getLength());
    try {
      return slices.warm(slice);
    } finally {
      freeBytes.release(slice.getLength());
    }
  }
}
