package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.FallocateModes;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.fsprotocol.v1.XattrRef;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A mount's part in ACLs, unnamed files, file handles, fallocate and the search for holes. */
@Timeout(120)
final class PosixFeaturesTest {
  private static final Make UNNAMED = TestHost.file("").setUnnamed(true).build();
  private static final ByteString MODE_640 =
      ByteString.fromHex("0200000001000600ffffffff04000400ffffffff20000000ffffffff");

  @TempDir private Path root;

  /** Everyone may read and write within the mask, except user 1001. */
  private static ByteString denying1001(int mask) {
    return ByteString.fromHex(
        "0200000001000600ffffffff02000000e903000004000600ffffffff10000%d00ffffffff20000600ffffffff"
            .formatted(mask));
  }

  private static void setAcl(TestHost host, long inode, ByteString value) {
    SetXattr change =
        SetXattr.newBuilder().setInode(inode).setName(PosixAcl.ACCESS).setValue(value).build();
    host.call((files, request) -> {
      files.setXattr(request, change);
      return true;
    });
  }

  private static XattrRef xattr(long inode, ByteString name) {
    return XattrRef.newBuilder().setInode(inode).setName(name).build();
  }

  private static long seek(TestHost host, Open file, long offset, boolean hole) {
    return host.call((files, _) -> files.seek(file.inode(), offset, hole));
  }

  private static void answer(TestHost host, Predicate<FileRequest> which, Errno errno) {
    answer(host, which, FileReply.newBuilder().setErrno(errno.number()).build());
  }

  private static void answer(TestHost host, Predicate<FileRequest> which, FileReply reply) {
    host.intercept =
        request ->
            Optional.of(request).filter(which).map(_ -> CompletableFuture.completedStage(reply));
  }

  @Test
  void seeksFindPendingAndCommittedDataOfAnyMount() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open file = a.create("f");
      Open other = b.open("f", TestHost.O_RDWR);
      Random random = new Random(1);
      BitSet pages = new BitSet();
      long size = 0;
      for (int round = 0; round < 40; round++) {
        long offset = (long) BLOCK_BYTES + random.nextInt(-30 * PAGE_BYTES, 30 * PAGE_BYTES);
        int length = 1 + random.nextInt(2 * PAGE_BYTES);
        if (round % 4 == 0) {
          b.write(other, offset, new byte[length]);
          b.fsync(other);
        } else {
          a.write(file, offset, new byte[length]);
        }
        pages.set((int) (offset / PAGE_BYTES), (int) Math.ceilDiv(offset + length, PAGE_BYTES));
        size = Math.max(size, offset + length);
        for (long from = BLOCK_BYTES - 32 * PAGE_BYTES; from < size; from += 3001) {
          int page = (int) (from / PAGE_BYTES);
          assertThat(seek(a, file, from, false))
              .isEqualTo(Math.max(from, (long) pages.nextSetBit(page) * PAGE_BYTES));
          assertThat(seek(a, file, from, true))
              .isEqualTo(Math.clamp((long) pages.nextClearBit(page) * PAGE_BYTES, from, size));
        }
      }
      for (long outside : new long[] {-1, size}) {
        assertThat(errno(() -> seek(a, file, outside, false))).isEqualTo(Errno.ENXIO.number());
        assertThat(errno(() -> seek(a, file, outside, true))).isEqualTo(Errno.ENXIO.number());
      }
    }
  }

  @Test
  void aPendingAppendIsData() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      host.truncate(host.create("f"), 2 * PAGE_BYTES);
      Open file = host.open("f", TestHost.O_RDWR | TestHost.O_APPEND);
      host.write(file, 2 * PAGE_BYTES, new byte[10]);
      assertThat(seek(host, file, 0, false)).isEqualTo(2 * PAGE_BYTES);
      assertThat(seek(host, file, 2 * PAGE_BYTES, true)).isEqualTo(2 * PAGE_BYTES + 10);
    }
  }

  @Test
  void f21AnOlderMetaserverHasNoHolesAndNoUnnamedFiles() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.truncate(file, BLOCK_BYTES);
      answer(host, FileRequest::hasSeek, Errno.ENOSYS);
      assertThat(seek(host, file, 7, false)).isEqualTo(7);
      assertThat(seek(host, file, 7, true)).isEqualTo(BLOCK_BYTES);
      answer(host, FileRequest::hasMake, Errno.ENOENT);
      assertThat(errno(() -> host.create(UNNAMED, TestHost.O_RDWR)))
          .isEqualTo(Errno.EOPNOTSUPP.number());
    }
  }

  @Test
  void f21AnOlderMetaserverCannotPromiseSpaceOrZeroARefusedRange() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      FileReply accepted = FileReply.newBuilder().setAttributes(host.attributes("f")).build();
      answer(host, FileRequest::hasFallocate, accepted);
      for (int mode : new int[] {0, 0x01, 0x10, 0x11}) {
        assertThat(errno(() -> host.fallocate(file, mode, 0, PAGE_BYTES)))
            .isEqualTo(Errno.EOPNOTSUPP.number());
      }
      assertThat(host.sent)
          .filteredOn(FileRequest::hasFallocate)
          .map(request -> request.getFallocate().getMode())
          .containsOnly(FallocateModes.KEEP_SIZE);
    }
  }

  @Test
  void aFileHandleFollowsARenameAndIsStaleOnceAnyMountRemovesTheFile() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost other = fs.mount("a");
      FileOperations files = fs.mount("b").mount().files();
      long inode = other.create("f").inode();
      other.rename("f", "g");
      assertThat(files.lookupInode(inode).getLinks()).isOne();
      other.remove("g");
      assertThat(errno(() -> files.lookupInode(inode))).isEqualTo(Errno.ESTALE.number());
    }
  }

  @Test
  void aPendingWriteReplacesAnMtimeInTheFuture() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      long future = 1L << 40;
      host.setMtime(file, future);
      host.write(file, 0, new byte[1]);
      assertThat(host.attributes("f").getMtime().getSeconds()).isLessThan(future);
    }
  }

  @Test
  void aPendingWriteAdvancesTheTimesOnANodeWhoseClockIsBehind() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.hostClockOffset = Duration.ofMinutes(-1);
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      Attributes before = host.attributes("f");

      host.write(file, 0, new byte[1]);

      Attributes after = host.attributes("f");
      Comparator<Time> order =
          Comparator.comparingLong(Time::getSeconds).thenComparingInt(Time::getNanos);
      assertThat(order.compare(after.getMtime(), before.getMtime())).as("mtime").isPositive();
      assertThat(order.compare(after.getCtime(), before.getCtime())).as("ctime").isPositive();
    }
  }

  @Test
  void f18AnUnnamedFileSurvivesAKillAndShowsItsDataOnceLinked() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 1 << 30);
      Open file = host.create(UNNAMED, TestHost.O_RDWR);
      host.write(file, 0, new byte[] {1, 2});
      host.resume();
      Link.Builder link = Link.newBuilder().setInode(file.inode()).setParent(ROOT_INODE);
      link.setName(ByteString.copyFromUtf8("f"));
      host.call((files, request) -> files.link(request, link.build()));
      assertThat(fs.mount("b").load("f")).containsExactly(1, 2);
    }
  }

  @Test
  void aMountReadsAFileSystemThatDamageKeepsReadOnly() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", new byte[] {1, 2});
      TestHost host = fs.mount("b");
      assertThat(host.sent).noneMatch(FileRequest::hasSlot);
      host.fail(FileRequest::hasSlot, ErrorCode.BAD_STORE);
      assertThat(errno(() -> host.create("g"))).isEqualTo(Errno.EIO.number());
      assertThat(host.load("f")).containsExactly(1, 2);
    }
  }

  @Test
  void absentAttributesCostNoCallAndAnAclCostsOne() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.upgrade();
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      FileOperations files = b.mount().files();
      long inode = a.create("f").inode();
      XattrRef acl = xattr(b.inode("f"), PosixAcl.ACCESS);
      XattrRef label = xattr(inode, ByteString.copyFromUtf8("security.selinux"));
      assertThat(files.isKnownAbsent(acl)).isTrue();
      assertThat(errno(() -> files.getXattr(acl))).isEqualTo(Errno.ENODATA.number());
      assertThat(errno(() -> files.getXattr(label))).isEqualTo(Errno.ENODATA.number());
      assertThat(files.listXattrs(inode).isEmpty()).isTrue();
      assertThat(b.sent).noneMatch(request -> request.hasGetXattr() || request.hasListXattrs());

      setAcl(a, inode, denying1001(6));
      assertThat(files.getXattr(xattr(b.inode("f"), PosixAcl.ACCESS))).isEqualTo(denying1001(6));
      SetAttributes chmod = SetAttributes.newBuilder().setInode(inode).setMode(0646).build();
      a.call((own, request) -> own.setAttributes(request, chmod));
      assertThat(files.getXattr(xattr(b.inode("f"), PosixAcl.ACCESS))).isEqualTo(denying1001(4));
      assertThat(b.sent).filteredOn(FileRequest::hasGetXattr).hasSize(1);
      assertThat(errno(() -> files.getXattr(xattr(inode, PosixAcl.DEFAULT))))
          .isEqualTo(Errno.ENODATA.number());
    }
  }

  @Test
  void aCreateLeavesAnExistingFileWithAnAclToTheKernel() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.upgrade();
      TestHost host = fs.mount("a");
      setAcl(host, host.create("f").inode(), denying1001(6));
      Make denied = TestHost.file("f").setUid(1001).setGid(1001).build();
      assertThat(errno(() -> host.create(denied, TestHost.O_RDWR)))
          .isEqualTo(Errno.ESTALE.number());
    }
  }

  @Test
  void anAclThatIsOnlyAModeWaitsForNoUpload() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.upgrade();
      TestHost host = fs.mount("a", CacheMode.BACK, 1 << 30);
      Open file = host.create("f");
      host.write(file, 0, new byte[1]);
      setAcl(host, file.inode(), MODE_640);
      assertThat(host.mount().files().getAttributes(file.inode()).getMode()).isEqualTo(0100640);
      assertThat(host.pendingBytes()).isPositive();
    }
  }

  @Test
  void f21AMountWhoseKernelIgnoresAclsKeepsThemDisabled() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Mount earlier =
          host.mounts()
              .start(
                  new MountSettings("old", "files", "a", "boot", CacheMode.THROUGH, Map.of()),
                  fs.namespace,
                  fs.slices);
      fs.upgrade();
      long inode = fs.mount("b").create("f").inode();
      assertThat(errno(() -> setAcl(host, inode, denying1001(6))))
          .isEqualTo(Errno.EOPNOTSUPP.number());

      earlier.close();
      assertThat(errno(() -> setAcl(fs.mount("c"), inode, denying1001(6)))).isZero();
    }
  }
}
