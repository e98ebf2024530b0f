package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.lease.LeaseTerms;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.tree.StoreMemory;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.FileVolume;
import io.kurve.testkit.LiveHeap;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A file system with ten million files of one slice each, in virtual time. The namespace, the tree
 * and the maintenance are real, and have the memory that they get in the image. For a short run,
 * the property {@code kurve.folders} reduces both the files and that memory.
 */
@Tag("long")
@SuppressWarnings("SystemOut") // figures for the manual
final class LargeTreeTest {
  private static final long MIB = 1 << 20;
  private static final int FOLDERS = Integer.getInteger("kurve.folders", 10_000);
  private static final int FILES_IN_A_FOLDER = 1_000;
  private static final int FILES = FOLDERS * FILES_IN_A_FOLDER;
  private static final long HEAP_BYTES = 1024 * MIB * FOLDERS / 10_000;
  private static final int PAGE_BYTES = 16 << 10;
  private static final int FILE_BYTES = 64 << 10;
  private static final ByteBuffer CONTENT = ByteBuffer.allocate(FILE_BYTES).asReadOnlyBuffer();
  private static final int CHECKSUM = Checksums.of(new byte[FILE_BYTES]);

  private final ManualEventLoop loop = new ManualEventLoop();
  private final SeededRandom random = new SeededRandom(1);
  private final ComputedSlices slices = new ComputedSlices();
  private final InMemoryObjectStore bucket = new InMemoryObjectStore();
  private final long[] folders = new long[FOLDERS];
  private final long heapBefore = LiveHeap.bytes();
  private Instant day = Instant.parse("2026-11-01T00:00:00Z");
  private SliceIdRange ids = SliceIdRange.getDefaultInstance();
  private long nextId;
  private long session;
  private long sequence;
  private long phaseNanos = System.nanoTime();

  private record Metaserver(FileVolume volume, Namespace namespace) {}

  @Test
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void tenMillionFilesAreServedSweptAndChecked(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("metadata");
    Metaserver server = start(file);
    fill(server);
    endPhase(server, "the filling");

    for (int sample = 0; sample < 8; sample++) {
      kill(server);
      server = start(file);
      lookUpCold(server, random.nextInt(FOLDERS), random.nextInt(FILES_IN_A_FOLDER));
    }

    day = day.plus(Duration.ofDays(1));
    Maintenance maintenance = maintain(server);
    sweep(server);
    check(server, maintenance);
    kill(server);
  }

  private Metaserver start(Path file) throws IOException {
    FileVolume volume = new FileVolume(loop, file, 64 * MIB);
    TreeStore tree =
        await(
            TreeStore.open(
                loop,
                volume,
                volume::growTo,
                StoreMemory.forHeap(loop, HEAP_BYTES),
                new byte[1],
                TreeStore.Tuning.DEFAULT));
    return new Metaserver(
        volume,
        new Namespace(
            tree,
            loop,
            () -> day.plusNanos(loop.nanoTime()),
            random,
            1L << 40,
            CacheMode.THROUGH,
            LeaseTerms.budgetForHeap(HEAP_BYTES)));
  }

  /** Without a checkpoint, so the next start replays the journal. */
  private void kill(Metaserver server) {
    loop.clear();
    await(server.volume().close());
  }

  private Maintenance maintain(Metaserver server) {
    Ownership ownership =
        new Ownership(
            server.namespace(), new Ownership.Prefix("files", bucket, "fs/"), loop, random);
    return Maintenance.onBucket(
        server.namespace(), slices, ownership, loop, random, new TaskLimit(loop));
  }

  /** Each folder also leaves one slice that is uploaded and never committed. */
  private void fill(Metaserver server) {
    OpenSession.Builder mount =
        OpenSession.newBuilder().setHost("a").setBootId("b").setMountId("c");
    session = call(server, FileRequest.newBuilder().setOpenSession(mount)).getSession();
    for (int folder = 0; folder < FOLDERS; folder++) {
      folders[folder] =
          inode(call(server, request(0).setMake(make(ROOT_INODE, 0, folder, Inode.DIRECTORY))));
      for (int first = 0; first < FILES_IN_A_FOLDER; first += FileLimits.SLOTS) {
        writeFiles(server, folder, first, Math.min(FileLimits.SLOTS, FILES_IN_A_FOLDER - first));
      }
      var _ = upload(server);
    }
    call(server, request(0).setRenew(Renew.newBuilder().setSettledBelow(nextId)));
  }

  private void writeFiles(Metaserver server, int folder, int first, int count) {
    List<FileReply> made =
        callAll(
            server,
            count,
            slot ->
                request(slot).setMake(make(folders[folder], folder, first + slot, Inode.REGULAR)));
    List<Slice> uploaded = made.stream().map(_ -> upload(server)).toList();
    callAll(
        server,
        count,
        slot -> request(slot).setCommit(commit(inode(made.get(slot)), uploaded.get(slot))));
  }

  private Slice upload(Metaserver server) {
    if (nextId == ids.getFirst() + ids.getCount()) {
      ids = call(server, request(0).setAllocateSliceIds(Empty.getDefaultInstance())).getSliceIds();
      nextId = ids.getFirst();
    }
    SliceId id = SliceId.newBuilder().setId(nextId++).setToken(ids.getToken()).build();
    var _ = slices.put(id, CONTENT);
    return Slice.newBuilder().setId(id).setLength(FILE_BYTES).addChecksums(CHECKSUM).build();
  }

  private void lookUpCold(Metaserver server, int folder, int file) {
    long startBytes = server.volume().bytesRead();
    Lookup.Builder lookup =
        Lookup.newBuilder().setParent(folders[folder]).setName(name(folder, file));
    FileReply found = call(server, request(0).setLookup(lookup));
    long pages = (server.volume().bytesRead() - startBytes) / PAGE_BYTES;
    System.out.printf(
        "a start read %d KiB, and the first lookup %d pages%n", startBytes >> 10, pages);

    assertThat(found.getAttributes().getSize()).isEqualTo(FILE_BYTES);
    assertThat(startBytes).as("the bytes that a start reads").isLessThanOrEqualTo(20 * MIB);
    assertThat(pages).as("the pages that a cold lookup reads").isBetween(1L, 12L);
  }

  private void sweep(Metaserver server) {
    long bytesBefore = server.volume().bytesRead();
    runUntil(() -> slices.completeListings == 1);
    // The collection deletes what the sweep has doomed.
    loop.advance(Duration.ofMinutes(1));
    long bytes = server.volume().bytesRead() - bytesBefore;
    endPhase(server, "a sweep with " + slices.listings + " listings");

    assertThat(slices.count()).as("the slices that are left").isEqualTo(FILES);
    assertThat(bytes)
        .as("the bytes that a sweep reads")
        .isLessThan(server.volume().volume().sizeBytes());
  }

  private void check(Metaserver server, Maintenance maintenance) {
    FileRequest check = FileRequest.newBuilder().setCheck(Empty.getDefaultInstance()).build();
    CheckReport report = await(maintenance.call(check)).getCheck();
    endPhase(server, "the check");

    assertThat(report.getProblemsList()).isEmpty();
    assertThat(report.getInodes()).isEqualTo(FILES + FOLDERS + 1);
    assertThat(report.getSlices()).isEqualTo(FILES);
  }

  private void endPhase(Metaserver server, String phase) {
    long heap = LiveHeap.bytes() - heapBefore;
    System.out.printf(
        "%s took %d s; %d MiB of heap; the volume has %d MiB, and %d MiB were read since the start%n",
        phase,
        Duration.ofNanos(System.nanoTime() - phaseNanos).toSeconds(),
        heap / MIB,
        server.volume().volume().sizeBytes() / MIB,
        server.volume().bytesRead() / MIB);
    phaseNanos = System.nanoTime();
    assertThat(heap).as("the heap after " + phase).isLessThanOrEqualTo(512 * MIB);
  }

  private FileRequest.Builder request(int slot) {
    return FileRequest.newBuilder()
        .setSession(session)
        .setSlot(Slot.newBuilder().setIndex(slot).setSequence(++sequence));
  }

  private static Make.Builder make(long parent, int folder, int number, int type) {
    return Make.newBuilder().setParent(parent).setName(name(folder, number)).setMode(type | 0755);
  }

  /** The names' order differs from the order of creation. */
  private static ByteString name(int folder, int number) {
    int scrambled = (folder * FILES_IN_A_FOLDER + number) * 0x9e3779b1;
    return Rig.name("photograph-" + Integer.toHexString(scrambled) + ".jpeg");
  }

  private static Commit.Builder commit(long inode, Slice slice) {
    return Commit.newBuilder()
        .setInode(inode)
        .setSlice(slice)
        .addExtents(Extent.newBuilder().setLength(FILE_BYTES).setSlice(slice.getId().getId()));
  }

  private static long inode(FileReply reply) {
    return reply.getAttributes().getInode();
  }

  private FileReply call(Metaserver server, FileRequest.Builder request) {
    return callAll(server, 1, _ -> request).getFirst();
  }

  private List<FileReply> callAll(
      Metaserver server, int count, IntFunction<FileRequest.Builder> requests) {
    List<CompletionStage<FileReply>> calls =
        IntStream.range(0, count)
            .mapToObj(slot -> server.namespace().call(requests.apply(slot).build()))
            .toList();
    List<FileReply> replies = calls.stream().map(this::await).toList();
    assertThat(replies).allMatch(reply -> reply.getErrno() == 0);
    return replies;
  }

  private <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    runUntil(future::isDone);
    return future.join();
  }

  private void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (!loop.runNext()) {
        throw new AssertionError("the loop is idle, but the test still waits");
      }
    }
  }
}
