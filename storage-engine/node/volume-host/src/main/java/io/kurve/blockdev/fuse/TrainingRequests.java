package io.kurve.blockdev.fuse;

import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Remove;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/**
 * The requests that the kernel would send for work on small files, for the training run. A real
 * mount would need root, and would outlive a run that is killed.
 */
public final class TrainingRequests {
  private static final int WRITERS = 8;
  private static final int FILE_MODE = 0100644;
  private static final int FOLDER_MODE = 040755;
  private static final int O_RDWR = 2;

  /** Each writer's files then stay below its share of the file system's 16 MiB. */
  private static final int MAX_FILES = 400;

  /** Most files are empty or travel in their commit. The largest gets a slice of its own. */
  private static final List<Integer> FILE_BYTES = List.of(0, 1000, 0, 4000, 0, 100, 0, 40_000);

  private final FileOperations files;
  private final AtomicLong requests = new AtomicLong();

  public TrainingRequests(FileOperations files) {
    this.files = files;
  }

  public void runFor(Duration duration) {
    long untilNanos = System.nanoTime() + duration.toNanos();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, WRITERS)
          .mapToObj(writer ->
              CompletableFuture.runAsync(() -> workIn("folder-" + writer, untilNanos), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void workIn(String name, long untilNanos) {
    Make make = named(ROOT_INODE, ByteString.copyFromUtf8(name), FOLDER_MODE);
    long folder = call(request -> files.make(request, make)).getInode();
    for (int number = 0; number < MAX_FILES && System.nanoTime() - untilNanos < 0; number++) {
      ByteString file = ByteString.copyFromUtf8("file-" + number);
      write(folder, file, FILE_BYTES.get(number % FILE_BYTES.size()));
      read(folder, file);
      if (number % FILE_BYTES.size() == FILE_BYTES.size() - 1) {
        var _ =
            files.readDirectory(ReadDirectory.newBuilder().setInode(folder).setLimit(32).build());
        Remove remove = Remove.newBuilder().setParent(folder).setName(file).build();
        var _ =
            call(request -> {
              files.remove(request, remove);
              return remove;
            });
      }
    }
  }

  private void write(long folder, ByteString name, int bytes) {
    FileOperations.Opened file =
        call(request -> files.create(request, named(folder, name, FILE_MODE), O_RDWR));
    long inode = file.attributes().getInode();
    if (bytes > 0) {
      var _ =
          call(request ->
              files.write(request, inode, file.handle(), 0, ByteBuffer.allocate(bytes), O_RDWR));
    }
    close(file);
  }

  private void read(long folder, ByteString name) {
    long inode = files.lookup(folder, name).getInode();
    FileOperations.Opened file = call(request -> files.open(request, inode, 0));
    files.read(inode, 0, ByteBuffer.allocate((int) files.getAttributes(inode).getSize()));
    close(file);
    files.forget(inode);
  }

  private void close(FileOperations.Opened file) {
    files.flush(file.attributes().getInode(), file.handle(), 0);
    files.release(file.handle());
  }

  private static Make named(long parent, ByteString name, int mode) {
    return Make.newBuilder().setParent(parent).setName(name).setMode(mode).build();
  }

  private <T> T call(LongFunction<T> operation) {
    long request = requests.incrementAndGet();
    try {
      return operation.apply(request);
    } finally {
      files.answered(request);
    }
  }
}
