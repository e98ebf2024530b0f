package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.v1.Accesses;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Publish;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.ReserveCredit;
import io.kurve.fsprotocol.v1.Sessions;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.maintenance.Family.Member;
import io.kurve.metaserver.maintenance.Family.Snapshot;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.volume.SimulatedVolume;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ClonesTest {
  private final Family family = new Family();
  private final Member origin = family.create();
  private final long file = origin.makeFile();

  private Rig startClone(List<String> ancestors) {
    return Rig.start(
        family.bucket,
        new Rig.Start("cluster/clone/", origin.snapshot().records, Optional.of(ancestors)),
        99);
  }

  @Test
  void aCloneDropsTheSessionsCreditPublicationsPinsAndOrphansOfItsOrigin() {
    Rig rig = origin.rig;
    long orphan = rig.make(Rig.ROOT, "open", Inode.REGULAR);
    rig.write(orphan, 0, new byte[10]);
    rig.call(rig.removing(Rig.ROOT, "open", false));
    rig.call(rig.request().setRenew(Renew.newBuilder().addOpenInodes(orphan)));
    rig.call(rig.request().setReserveCredit(ReserveCredit.newBuilder().setBytes(1 << 20)));
    rig.call(
        FileRequest.newBuilder()
            .setPublish(
                Publish.newBuilder().setPublication(Publication.newBuilder().setHost("x"))));

    Rig clone = startClone(List.of());
    clone.session = rig.session;

    assertThatThrownBy(() -> clone.lookup(Rig.ROOT, "open"))
        .matches(failure -> Namespace.hasCode(failure, ErrorCode.FENCED));
    Sessions sessions =
        clone
            .call(FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()))
            .getSessions();
    assertThat(sessions.getSessionsList()).isEmpty();
    assertThat(sessions.getPublicationsList()).isEmpty();
    assertThat(clone.await(clone.snapshots.pins()).ids()).isEmpty();
    assertThat(clone.check().getProblemsList()).isEmpty();
    assertThat(clone.check().getInodes()).isEqualTo(2);
    assertThat(clone.openSession("any")).isGreaterThan(rig.session);
  }

  @Test
  void aCloneOnVolumesFreesWhatItsOriginHadNotCommittedAndServesOldMounts() {
    SimulatedVolume data = new SimulatedVolume(64 << 20);
    Rig first = Rig.start(data, Rig.Start.EMPTY, 1);
    first.mount();
    long inode = first.make(Rig.ROOT, "file", Inode.REGULAR);
    SliceId committed = first.write(inode, 0, new byte[] {1, 2});
    first.upload(new byte[] {3});

    Rig clone =
        Rig.start(
            data.afterCrash(_ -> false),
            new Rig.Start("clone", Optional.of(first.cut()), Optional.of(List.of())),
            2);
    clone.mount();
    clone.rest();
    assertThat(clone.stored()).containsExactly(committed);
    clone.write(inode, 1, new byte[] {4});

    assertThat(clone.read(inode)).containsExactly(1, 4);
    assertThat(first.read(inode)).containsExactly(1, 2);
    assertThat(clone.check().getProblemsList()).isEmpty();
  }

  @Test
  void f21ACloneInS3RefusesAMountThatCannotReadItsAncestors() {
    Rig clone = startClone(List.of(origin.prefix));

    assertThatThrownBy(() -> clone.openSession("old"))
        .matches(failure -> Namespace.hasCode(failure, ErrorCode.REFUSED));
  }

  @Test
  void equalSliceNumbersInACloneAndItsOriginNameDifferentObjects() {
    Member clone = origin.snapshot().cloned();
    origin.remount();

    SliceId own = clone.write(file, 0, new byte[] {1});
    SliceId other = origin.write(file, 0, new byte[] {2});

    assertThat(own.getId()).isEqualTo(other.getId());
    assertThat(own.getToken()).isNotEqualTo(other.getToken());
    family.verify();
  }

  @Test
  void f26FlatteningCopiesWhatOnlyTheClonesSnapshotsNeed() {
    for (int count = 0; count < 100; count++) {
      origin.write(origin.makeFile(), 0, new byte[] {(byte) count});
    }
    Member clone = origin.snapshot().cloned();
    Member grandchild = clone.snapshot().cloned();
    List.copyOf(clone.files.keySet()).forEach(inode -> clone.truncate(inode, 0));

    clone.beginFlattening();
    clone.settle();
    assertThat(origin.hasClones()).isFalse();
    assertThat(clone.rig.stored()).hasSize(100);
    origin.purge();

    family.verify();
    assertThat(grandchild.rig.stored()).isEmpty();
  }

  @Test
  void flatteningWaitsWhileOtherCopiesFillTheHeap() {
    origin.write(file, 0, new byte[] {1, 2, 3});
    Member clone = origin.snapshot().cloned();
    CompletableFuture<Boolean> others = new CompletableFuture<>();
    for (int count = 0; count < TaskLimit.MAX_RUNNING; count++) {
      var _ = clone.rig.flattenings.run(() -> others, () -> {});
    }

    clone.beginFlattening();
    clone.rig.loop.advance(TaskLimit.STALL_TIME.dividedBy(2));
    assertThat(clone.rig.stored()).isEmpty();

    others.complete(true);
    clone.rig.loop.advance(Duration.ofSeconds(1));
    assertThat(clone.rig.stored()).hasSize(1);
  }

  @Test
  void f26ADamagedOrMissingObjectKeepsTheOriginUntilItIsRestored() {
    SliceId slice = origin.write(file, 0, new byte[] {1, 2, 3});
    Member clone = origin.snapshot().cloned();
    origin.rig.await(origin.rig.slices.put(slice, ByteBuffer.wrap(new byte[] {1, 2, 4})));

    clone.beginFlattening();
    clone.settle();
    assertThat(clone.rig.snapshots.problem().orElseThrow().line()).contains("is damaged");
    origin.rig.await(origin.rig.slices.delete(slice));
    clone.settle();
    assertThat(clone.rig.snapshots.problem().orElseThrow().line()).contains(origin.prefix);
    assertThat(origin.hasClones()).isTrue();

    origin.rig.await(origin.rig.slices.put(slice, ByteBuffer.wrap(new byte[] {1, 2, 3})));
    family.verify();
    assertThat(origin.hasClones()).isFalse();
  }

  static IntStream orders() {
    return IntStream.range(0, 120);
  }

  /** A deleted file system is purged once it has no clones, as the MDS does it. */
  @ParameterizedTest
  @MethodSource("orders")
  void f26ThreeGenerationsAreFlattenedAndDeletedInEveryOrder(int order) {
    List<Member> line = new ArrayList<>(List.of(origin));
    for (int generation = 1; generation <= 2; generation++) {
      Member parent = line.getLast();
      parent.write(file, 0, new byte[] {(byte) generation});
      parent.write(parent.makeFile(), 0, new byte[] {(byte) -generation});
      line.add(parent.snapshot().cloned());
      parent.truncate(file, 0);
    }
    List<Member> deleted = new ArrayList<>();
    List<Runnable> steps = new ArrayList<>();
    line.forEach(member -> steps.add(() -> deleted.add(member)));
    line.subList(1, 3).forEach(member -> steps.add(member::beginFlattening));

    for (int rest = order; !steps.isEmpty(); rest /= steps.size() + 1) {
      steps.remove(rest % steps.size()).run();
      family.members.forEach(Member::settle);
      for (Member member : line.reversed()) {
        if (family.members.contains(member)) {
          List.copyOf(member.snapshots).stream()
              .filter(snapshot -> !snapshot.hasClones())
              .forEach(Snapshot::release);
          if (deleted.contains(member) && !member.hasClones()) {
            member.purge();
          }
        }
      }
      family.verify();
    }
    assertThat(family.keys("")).isEmpty();
  }

  @Test
  void aCloneIsUnchangedUntilAMountChangesAFile() {
    Rig clone = startClone(List.of());
    assertThat(clone.await(clone.namespace.isUnchangedClone())).isTrue();
    clone.mountToRead();
    noteAccesses(clone);
    assertThat(clone.await(clone.namespace.isUnchangedClone())).as("while mounted").isFalse();
    assertThat(isUnchangedAfterUnmount(clone)).isTrue();

    clone.mountToRead();
    clone.make(Rig.ROOT, "own", Inode.REGULAR);
    noteAccesses(clone);
    assertThat(isUnchangedAfterUnmount(clone)).isFalse();
    clone.mountToRead();
    assertThat(isUnchangedAfterUnmount(clone)).as("after a later reader").isFalse();
    assertThat(isUnchangedAfterUnmount(new Rig())).as("no clone").isFalse();
  }

  @Test
  void aFencedMountMayHaveChangedAClone() {
    Rig clone = startClone(List.of());
    clone.mountToRead();
    clone.call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setSession(clone.session)));

    assertThat(clone.await(clone.namespace.isUnchangedClone())).isFalse();
  }

  @Test
  void aMountThatHasBegunToWriteHasChangedAClone() {
    Rig clone = startClone(List.of());
    clone.mountToRead();
    clone.call(clone.request().setAllocateSliceIds(Empty.getDefaultInstance()));

    assertThat(isUnchangedAfterUnmount(clone)).isFalse();
  }

  private static void noteAccesses(Rig rig) {
    rig.call(rig.request().setNoteAccesses(Accesses.getDefaultInstance()));
  }

  private static boolean isUnchangedAfterUnmount(Rig rig) {
    rig.call(rig.request().setCloseSession(Empty.getDefaultInstance()));
    return rig.await(rig.namespace.isUnchangedClone());
  }
}
