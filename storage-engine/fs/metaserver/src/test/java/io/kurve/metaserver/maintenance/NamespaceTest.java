package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.RenameFlags;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.ReserveCredit;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.store.ReserveUse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NamespaceTest {
  private static final int PAGE = FileLimits.PAGE_BYTES;

  private final Rig rig = new Rig();

  private static void expect(Errno errno, FileReply reply) {
    assertThat(reply.getErrno()).isEqualTo(errno.number());
  }

  private FileReply rename(long parent, String name, long newParent, String newName) {
    return rig.call(renaming(parent, name, newParent, newName));
  }

  private FileRequest.Builder renaming(long parent, String name, long newParent, String newName) {
    return rig.request()
        .setRename(
            Rename.newBuilder()
                .setParent(parent)
                .setName(Rig.name(name))
                .setNewParent(newParent)
                .setNewName(Rig.name(newName)));
  }

  private FileReply link(long inode, String name) {
    return rig.call(
        rig.request()
            .setLink(
                Link.newBuilder().setInode(inode).setParent(Rig.ROOT).setName(Rig.name(name))));
  }

  private FileReply reserve(long bytes) {
    return rig.call(rig.request().setReserveCredit(ReserveCredit.newBuilder().setBytes(bytes)));
  }

  private long renew(long session, Renew.Builder renewal) {
    return rig.call(FileRequest.newBuilder().setSession(session).setRenew(renewal)).getPosition();
  }

  /** Both requests are under way before either is applied. The second comes from another mount. */
  private List<Integer> race(FileRequest.Builder first, FileRequest.Builder second) {
    second.setSession(rig.openSession("other"));
    List<CompletionStage<FileReply>> replies =
        List.of(rig.namespace.call(first.build()), rig.namespace.call(second.build()));
    return replies.stream().map(reply -> rig.await(reply).getErrno()).toList();
  }

  @Test
  void namesAreMadeLinkedRenamedAndRemoved() {
    long directory = rig.make(Rig.ROOT, "d", Inode.DIRECTORY);
    long inner = rig.make(directory, "e", Inode.DIRECTORY);
    long file = rig.make(directory, "f", Inode.REGULAR);
    expect(Errno.EEXIST, rig.call(rig.making(directory, "f", Inode.REGULAR)));
    expect(Errno.ENOTEMPTY, rig.call(rig.removing(Rig.ROOT, "d", true)));
    expect(Errno.EINVAL, rename(Rig.ROOT, "d", inner, "d"));
    rig.call(
        rig.request()
            .setLink(Link.newBuilder().setInode(file).setParent(inner).setName(Rig.name("g"))));
    assertThat(rename(directory, "e", Rig.ROOT, "e").getErrno()).isEqualTo(0);
    assertThat(rig.lookup(inner, "g").getAttributes().getLinks()).isEqualTo(2);
    assertThat(rig.call(rig.removing(directory, "f", false)).getErrno()).isEqualTo(0);
    assertThat(rig.call(rig.removing(Rig.ROOT, "d", true)).getErrno()).isEqualTo(0);
    expect(Errno.ENOENT, rig.lookup(Rig.ROOT, "d"));

    FileReply listing =
        rig.call(
            rig.request()
                .setReadDirectory(ReadDirectory.newBuilder().setInode(Rig.ROOT).setLimit(10)));
    assertThat(
            listing.getDirectory().getEntriesList().stream()
                .map(one -> one.getName().toStringUtf8())
                .toList())
        .isEqualTo(List.of(".", "..", "e"));
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  private FileRequest.Builder whitingOut(String name, long newParent, String newName, int flags) {
    FileRequest.Builder request = renaming(Rig.ROOT, name, newParent, newName);
    request.getRenameBuilder().setFlags(RenameFlags.WHITEOUT | flags).setUid(7).setGid(8);
    return request;
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void aRenameLeavesOneWhiteoutEvenIfItIsRepeated(boolean sameDirectory, boolean replaces) {
    long to = sameDirectory ? Rig.ROOT : rig.make(Rig.ROOT, "d", Inode.DIRECTORY);
    for (int type : List.of(Inode.REGULAR, Inode.DIRECTORY)) {
      long moved = rig.make(Rig.ROOT, "old" + type, type);
      if (replaces) {
        rig.make(to, "new" + type, type);
      }
      FileRequest.Builder rename = whitingOut("old" + type, to, "new" + type, 0);

      assertThat(rig.call(rename).getErrno()).isZero();
      assertThat(rig.call(rename).getErrno()).isZero();

      assertThat(rig.lookup(to, "new" + type).getAttributes().getInode()).isEqualTo(moved);
      assertThat(rig.lookup(Rig.ROOT, "old" + type).getAttributes())
          .extracting(
              Attributes::getMode, Attributes::getDevice, Attributes::getUid, Attributes::getGid)
          .containsExactly(Inode.CHARACTER_DEVICE, 0, 7, 8);
    }
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void aRefusedWhiteoutMovesNothing() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    rig.make(Rig.ROOT, "g", Inode.REGULAR);
    expect(Errno.EINVAL, rig.call(whitingOut("f", Rig.ROOT, "g", RenameFlags.EXCHANGE)));
    expect(Errno.EEXIST, rig.call(whitingOut("f", Rig.ROOT, "g", RenameFlags.NOREPLACE)));
    rig.namespace.setQuota(3 * PAGE);
    expect(Errno.ENOSPC, rig.call(whitingOut("f", Rig.ROOT, "h", 0)));
    assertThat(rig.lookup(Rig.ROOT, "f").getAttributes().getInode()).isEqualTo(file);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 0x01, 0x10, 0x11})
  void fallocateRefusesTheModesThatPromiseSpace(int mode) {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    rig.write(file, 0, new byte[] {7});
    rig.namespace.setQuota(12 * PAGE);
    assertThat(reserve(PAGE).getCredit()).isEqualTo(PAGE);
    Fallocate.Builder range = Fallocate.newBuilder().setInode(file).setMode(mode);

    expect(Errno.EOPNOTSUPP, rig.call(rig.request().setFallocate(range.setLength(10 * PAGE))));
    expect(Errno.ENOSPC, rig.call(rig.request().setFallocate(range.setLength(11 * PAGE))));
    assertThat(rig.read(file)).containsExactly(7);
  }

  @ParameterizedTest
  @CsvSource({"a, 9", "other, 0"})
  void onlyTheHostOfALocksHolderLearnsItsProcess(String host, int pid) {
    Lock.Builder lock =
        Lock.newBuilder().setInode(rig.make(Rig.ROOT, "f", Inode.REGULAR)).setExclusive(true);
    rig.call(rig.request().setLock(lock.setPid(9)));
    rig.session = rig.openSession(host);
    assertThat(rig.call(rig.request().setTestLock(lock)).getConflict())
        .isEqualTo(lock.setPid(pid).build());
  }

  @Test
  void f6ARepeatedSlotGetsItsReplyAgain() {
    FileRequest.Builder make = rig.making(Rig.ROOT, "d", Inode.DIRECTORY);
    FileReply first = rig.call(make);
    assertThat(rig.call(make)).isEqualTo(first.toBuilder().clearChanged().build());
    rig.call(rig.removing(Rig.ROOT, "d", true));
    expect(Errno.EALREADY, rig.call(make));
    expect(Errno.ENOENT, rig.lookup(Rig.ROOT, "d"));
  }

  @Test
  void aSessionThatWasSilentDoesNotFenceItselfForALock() {
    Lock.Builder lock =
        Lock.newBuilder().setInode(rig.make(Rig.ROOT, "f", Inode.REGULAR)).setExclusive(true);
    rig.call(rig.request().setLock(lock.setOwner(1)));
    long other = rig.openSession("other");
    for (int renewal = 0; renewal < 25; renewal++) {
      rig.loop.advance(Duration.ofSeconds(3));
      renew(other, Renew.newBuilder());
    }
    expect(Errno.EAGAIN, rig.call(rig.request().setLock(lock.setOwner(2))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingForALockWritesNothing(boolean flock) {
    Lock.Builder lock =
        Lock.newBuilder()
            .setInode(rig.make(Rig.ROOT, "f", Inode.REGULAR))
            .setExclusive(true)
            .setFlock(flock);
    long other = rig.openSession("other");
    long position = rig.call(rig.request().setLock(lock)).getPosition();

    for (int waiter = 1; waiter <= 200; waiter++) {
      expect(
          Errno.EAGAIN, rig.call(rig.request().setSession(other).setLock(lock.setOwner(waiter))));
    }

    assertThat(rig.lookup(Rig.ROOT, "f").getPosition()).isEqualTo(position);
  }

  @Test
  void f6ADelayedCopyOfARefusedRequestTakesNoLock() {
    Lock.Builder lock =
        Lock.newBuilder().setInode(rig.make(Rig.ROOT, "f", Inode.REGULAR)).setExclusive(true);
    long other = rig.openSession("other");
    rig.call(rig.request().setLock(lock));
    FileRequest.Builder first = rig.request().setSession(other).setLock(lock);
    FileRequest.Builder second = rig.request().setSession(other).setLock(lock);
    rig.call(first);
    rig.call(second);
    rig.call(rig.request().setUnlock(lock));

    expect(Errno.EALREADY, rig.call(first));
    expect(Errno.EAGAIN, rig.call(second));
    assertThat(rig.call(rig.request().setTestLock(lock)).hasConflict()).isFalse();
    assertThat(rig.call(rig.request().setSession(other).setLock(lock)).getErrno()).isZero();
  }

  @Test
  void f13ALargeTruncationRemovesEveryBlock() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    for (long block = 0; block < 1500; block++) {
      rig.write(file, block * FileLimits.BLOCK_BYTES, new byte[] {1, 2});
    }
    assertThat(rig.check().getProblemsList()).isEmpty();
    rig.truncate(file, 1);
    rig.truncate(file, 3);
    rig.rest();
    assertThat(rig.read(file)).isEqualTo(new byte[] {1, 0, 0});
    assertThat(rig.stored()).hasSize(1);
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void f5OnlyOneOfTwoCrossingRenamesSucceeds() {
    long a = rig.make(Rig.ROOT, "a", Inode.DIRECTORY);
    long b = rig.make(Rig.ROOT, "b", Inode.DIRECTORY);
    assertThat(race(renaming(Rig.ROOT, "a", b, "a"), renaming(Rig.ROOT, "b", a, "b")))
        .containsExactly(0, Errno.EINVAL.number());
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void f5NothingIsCreatedInADirectoryThatIsBeingRemoved() {
    long directory = rig.make(Rig.ROOT, "d", Inode.DIRECTORY);
    assertThat(race(rig.removing(Rig.ROOT, "d", true), rig.making(directory, "f", Inode.REGULAR)))
        .containsExactly(0, Errno.ENOENT.number());
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void f8NoRangeOfIdsIsGivenTwice() {
    Supplier<SliceIdRange> allocate =
        () -> rig.call(rig.request().setAllocateSliceIds(Empty.getDefaultInstance())).getSliceIds();
    SliceIdRange first = allocate.get();
    assertThat(allocate.get().getFirst())
        .isGreaterThanOrEqualTo(first.getFirst() + first.getCount());
  }

  @Test
  void f17ALockMovesOnlyWithAFenceOfItsUnresponsiveHolder() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    Lock.Builder lock = Lock.newBuilder().setInode(file).setExclusive(true);
    long other = rig.openSession("other");
    Slice pending = rig.upload(new byte[1]);
    rig.call(rig.request().setLock(lock));
    for (int second = 0; second < 60; second += 3) {
      expect(Errno.EAGAIN, rig.call(rig.request().setSession(other).setLock(lock)));
      rig.loop.advance(Duration.ofSeconds(3));
    }

    assertThat(rig.call(rig.request().setSession(other).setLock(lock)).getErrno()).isZero();
    assertThatThrownBy(() -> rig.call(rig.committing(file, 0, pending)))
        .hasMessageContaining("is fenced");
  }

  @Test
  void f18AnUnlinkedFileStaysUntilNoSessionCanHaveItOpen() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    long other = rig.openSession("other");
    rig.write(file, 0, new byte[] {1});
    long unlinked = rig.call(rig.removing(Rig.ROOT, "f", false)).getPosition();

    renew(other, Renew.newBuilder().setSeenPosition(unlinked - 1));
    rig.rest();
    assertThat(rig.stored()).as("before all have seen the unlinking").hasSize(1);

    renew(other, Renew.newBuilder().setSeenPosition(unlinked).addOpenInodes(file));
    rig.rest();
    assertThat(rig.stored()).as("while the file is open").hasSize(1);
    assertThat(rig.read(file)).containsExactly(1);

    renew(other, Renew.newBuilder().setSeenPosition(unlinked));
    rig.rest();
    assertThat(rig.stored()).isEmpty();
  }

  @Test
  void f20ACommitNeverTakesTheCreditOfAnotherSession() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    // The root and the file take two pages.
    rig.namespace.setQuota(6 * PAGE);
    FileRequest.Builder reserve =
        rig.request()
            .setSession(rig.openSession("other"))
            .setReserveCredit(ReserveCredit.newBuilder().setBytes(Long.MAX_VALUE));
    assertThat(rig.call(reserve).getCredit()).isEqualTo(PAGE);

    expect(Errno.ENOSPC, rig.call(rig.committing(file, 0, rig.upload(new byte[4 * PAGE]))));
    rig.write(file, 0, new byte[3 * PAGE]);
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void f20EachHardLinkTakesAPageOfTheQuota() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    rig.namespace.setQuota(3 * PAGE);
    assertThat(link(file, "g").getErrno()).isZero();
    expect(Errno.ENOSPC, link(file, "h"));

    assertThat(rename(Rig.ROOT, "g", Rig.ROOT, "h").getErrno()).isZero();
    rig.call(rig.removing(Rig.ROOT, "f", false));
    assertThat(link(file, "g").getErrno()).isZero();
    assertThat(rig.check().getProblemsList()).isEmpty();
  }

  @Test
  void f20AFullMetadataVolumeRefusesNewWritesAndTakesAnsweredOnes() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    reserve(PAGE);
    rig.neededReserve = ReserveUse.FOR_WRITES;

    expect(Errno.ENOSPC, reserve(PAGE));
    assertThat(rig.call(rig.request().setAllocateSliceIds(Empty.getDefaultInstance())).getErrno())
        .isZero();
    // A write that continues in a page needs no credit.
    rig.write(file, 0, new byte[1]);
    assertThat(reserve(-PAGE).getErrno()).isZero();
    assertThat(rig.call(rig.removing(Rig.ROOT, "f", false)).getErrno()).isZero();
  }

  @Test
  void f20ACommitThatFindsTheReserveUsedUpCanBeRepeated() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    FileRequest.Builder commit = rig.committing(file, 0, rig.upload(new byte[] {7}));
    rig.neededReserve = ReserveUse.ALL;

    assertThatThrownBy(() -> rig.call(commit))
        .matches(failure -> Namespace.hasCode(failure, ErrorCode.NO_SPACE));

    rig.neededReserve = ReserveUse.FOR_WRITES;
    assertThat(rig.call(commit).getErrno()).isZero();
    assertThat(rig.read(file)).containsExactly(7);
  }

  @ParameterizedTest
  @CsvSource({"true, 750", "false, 300"})
  void theCreditOfFiftyMountsLeavesSpaceForWrites(boolean mountedFirst, long freeMebibytes) {
    if (mountedFirst) {
      IntStream.range(0, 50).forEach(host -> rig.openSession("host-" + host));
    }
    long granted = 0;
    for (int host = 0; host < 50; host++) {
      rig.session = rig.openSession("host-" + host);
      long credit = reserve(64 << 20).getCredit();
      assertThat(credit).isGreaterThan(1 << 20);
      granted += credit;
    }

    assertThat((1L << 30) - granted).isGreaterThan(freeMebibytes << 20);
  }

  @Test
  void readsAndRenewalsWorkInAFullStoreWhileASessionLeavesAndReturns() {
    long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    rig.write(file, 0, new byte[] {7});
    long other = rig.openSession("other");
    rig.neededReserve = ReserveUse.ALL;

    for (int second = 0; second < 90; second += 3) {
      rig.loop.advance(Duration.ofSeconds(3));
      assertThat(rig.call(rig.request().setSession(other).setRenew(Renew.newBuilder())).getErrno())
          .isZero();
    }

    assertThat(
            rig.await(rig.namespace.transact(records -> records.session(rig.session)))
                .orElseThrow()
                .getAbsent())
        .isTrue();
    assertThat(rig.read(file)).containsExactly(7);
  }
}
