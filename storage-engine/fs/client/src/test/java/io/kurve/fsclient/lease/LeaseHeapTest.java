package io.kurve.fsclient.lease;

import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static io.kurve.fsprotocol.LeaseBudget.MAX_LEASES_OF_A_MOUNT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.lease.LeaseRig.Holder;
import io.kurve.metaserver.lease.LeaseTerms;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.LiveHeap;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The live heap that leases take. A folder is stored only while it is read, so no record counts.
 */
@Tag("long")
@SuppressWarnings("ReachabilityFenceUsage") // After a failure, no measurement needs the objects.
final class LeaseHeapTest {
  private static final int FILES_IN_A_FOLDER = 500;

  /** So small that the budgets, and not the limit of a mount, bound the leases. */
  private static final long HEAP_BYTES = 64 << 20;

  private final LeaseRig rig = new LeaseRig(MemoryStore::new, 2_000_000);

  @ParameterizedTest
  @CsvSource({"1, 1000000, 50000", "20, 50000, 1000000"})
  @SuppressWarnings("SystemOut") // figures for the manual
  void leasesStayWithinTheirShareOfTheHeap(int mountCount, int files, int minLeases) {
    List<Holder> mounts = Stream.generate(rig::mount).limit(mountCount).toList();
    mounts.forEach(mount -> mount.maxLeases = MAX_LEASES_OF_A_MOUNT);
    rig.loop.advance(Duration.ofSeconds(5));
    readNewFolder(mounts, 1);
    long empty = LiveHeap.bytes();

    for (int read = 0; read < files; read += FILES_IN_A_FOLDER) {
      readNewFolder(mounts, FILES_IN_A_FOLDER);
    }
    long bothSides = LiveHeap.bytes() - empty;
    // The metaserver forgets the leases of mounts that are cut off. Their caches stay full.
    mounts.forEach(mount -> mount.connected = new CompletableFuture<>());
    rig.loop.advance(Duration.ofSeconds(10));
    long inMounts = LiveHeap.bytes() - empty;
    long inMetaserver = bothSides - inMounts;
    Reference.reachabilityFence(rig);

    int leases = mounts.stream().mapToInt(mount -> mount.cache.size()).sum();
    System.out.printf(
        "%d mount(s) read %d files each and hold %d leases: metaserver %d KiB (%d bytes each),"
            + " mounts %d KiB (%d bytes each)%n",
        mountCount,
        files,
        leases,
        inMetaserver >> 10,
        inMetaserver / leases,
        inMounts >> 10,
        inMounts / leases);
    assertThat(leases).isBetween(minLeases, mountCount * MAX_LEASES_OF_A_MOUNT);
    assertThat(inMetaserver / leases * LeaseTerms.budgetForHeap(HEAP_BYTES).newShare().limit(0))
        .as("the bytes of a metaserver's full budget")
        .isBetween(1L, HEAP_BYTES / 16);
    assertThat(inMounts / leases * LeaseWatch.budgetForHeap(HEAP_BYTES).newShare().limit(0))
        .as("the bytes of a host's full budget")
        .isBetween(1L, HEAP_BYTES / 8);
  }

  private void readNewFolder(List<Holder> mounts, int files) {
    long folder = rig.transact(records -> storeFolder(records, files));
    for (Holder mount : mounts) {
      mount.ask("read_directory { inode: %d limit: 1024 }".formatted(folder));
      assertThat(mount.cache.attributes(folder + files)).as("the last file's lease").isPresent();
    }
    rig.transact(records -> {
      for (long inode = folder; inode <= folder + files; inode++) {
        records.delete(Table.INODES.key(inode));
        records.delete(Table.COOKIES.key(folder).and(inode));
      }
      return true;
    });
    // Watches end the oldest leases.
    rig.loop.advance(Duration.ofMillis(200));
    mounts.forEach(mount -> mount.notices.clear());
  }

  private static long storeFolder(Records records, int files) {
    Inode folder = records.newInode(Inode.DIRECTORY | 0755);
    folder.record().setParent(ROOT_INODE);
    records.save(folder);
    for (int i = 0; i < files; i++) {
      Inode file = records.newInode(Inode.REGULAR | 0644);
      file.attributes().getLastWriterBuilder().setSession(1).setEntry(file.id());
      records.save(file);
      records.put(
          Table.COOKIES.key(folder.id()).and(file.id()),
          EntryRecord.newBuilder()
              .setInode(file.id())
              .setCookie(file.id())
              .setName(ByteString.copyFromUtf8("photograph-" + file.id() + ".jpeg"))
              .build());
    }
    return folder.id();
  }
}
