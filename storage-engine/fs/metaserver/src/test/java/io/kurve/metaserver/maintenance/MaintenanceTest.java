package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Inode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class MaintenanceTest {
  private final Rig rig = new Rig();
  private final Random random = new Random(1);
  private final long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
  private byte[] model = new byte[0];

  private SliceId write(int offset, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    model = Arrays.copyOf(model, Math.max(model.length, offset + length));
    System.arraycopy(bytes, 0, model, offset, length);
    return rig.write(file, offset, bytes);
  }

  private void holdACompaction() {
    rig.putsAnswered = new CompletableFuture<>();
    for (int index = 0; index < 10; index++) {
      write(index * 100, 50);
    }
    rig.rest();
    assertThat(rig.stored()).hasSize(11);
  }

  private void expectAtRest() {
    rig.rest();
    assertThat(rig.read(file)).isEqualTo(model);
    CheckReport report = rig.check();
    assertThat(report.getProblemsList()).isEmpty();
    assertThat(report.getSlices()).isEqualTo(rig.stored().size());
    assertThat(rig.maintenance.problem()).isEmpty();
  }

  @Test
  void f14ManySmallCommitsToOneBlockReadBack() {
    write(1000, 300_000);
    for (int index = 0; index < 200; index++) {
      write(random.nextInt(900_000), 1 + random.nextInt(3000));
    }
    assertThat(rig.read(file)).isEqualTo(model);
    expectAtRest();
    assertThat(rig.stored()).hasSizeLessThanOrEqualTo(8);
  }

  @Test
  void f14ACommitDuringCompactionIsKept() {
    holdACompaction();
    write(20, 200);
    rig.skipADay();
    assertThat(rig.read(file)).isEqualTo(model);
    rig.putsAnswered.complete(true);
    expectAtRest();
  }

  @Test
  void f14ATruncationDuringCompactionIsKept() {
    holdACompaction();
    rig.truncate(file, 120);
    model = Arrays.copyOf(model, 120);
    write(2000, 1);
    rig.putsAnswered.complete(true);
    expectAtRest();
  }

  @Test
  void f16ADamagedSliceIsNotCopiedAndStopsNoOtherBlock() {
    rig.await(rig.slices.put(write(0, 50), ByteBuffer.allocate(50)));
    long other = rig.make(Rig.ROOT, "g", Inode.REGULAR);
    rig.write(other, 0, new byte[1]);
    for (int index = 1; index < 9; index++) {
      write(index * 100, 50);
      rig.write(other, index, new byte[1]);
    }
    rig.rest();
    assertThat(rig.map(file).getSlicesCount()).isEqualTo(2);
    assertThat(rig.map(other).getSlicesCount()).isEqualTo(1);
    assertThat(rig.maintenance.problem().orElseThrow().line()).contains("checksums");
  }

  @Test
  void f16ALostSliceKeepsItsRangeAndHoldsUpNoCommits() {
    SliceId lost = write(1000, 50);
    byte[] content = Arrays.copyOfRange(model, 1000, 1050);
    rig.await(rig.slices.delete(lost));
    for (int index = 0; index < 200; index++) {
      write(index % 2 == 0 ? index : 1040 + index, 1);
    }
    rig.rest();
    assertThat(rig.check().getProblemsList()).singleElement().asString().contains("missing");
    rig.await(rig.slices.put(lost, ByteBuffer.wrap(content)));
    rig.loop.advance(Duration.ofMinutes(1));
    expectAtRest();
  }

  @Test
  void f16ABlockOfLostSlicesRefusesCommitsUntilItIsOverwritten() {
    for (int index = 0; index < 64; index++) {
      rig.await(rig.slices.delete(write(index, 1)));
    }
    assertThat(rig.call(rig.committing(file, 64, rig.upload(new byte[1]))).getErrno()).isEqualTo(5);
    write(0, 64);
    write(64, 1);
    assertThat(rig.read(file)).isEqualTo(model);
  }

  @Test
  void f15NothingIsStoredAfterEverythingIsDeleted() {
    for (int index = 0; index < 100; index++) {
      write(index * 50_000 / 7, 10);
    }
    rig.call(rig.removing(Rig.ROOT, "f", false));
    rig.rest();
    assertThat(rig.stored()).isEmpty();
    assertThat(rig.check()).isEqualTo(CheckReport.newBuilder().setInodes(1).build());
  }

  @Test
  void f15TheSweepTakesOnlyWhatCannotBeCommitted() {
    Slice late = rig.upload(new byte[1]);
    rig.upload(new byte[2]);
    SliceId foreign = late.getId().toBuilder().setToken(7).build();
    rig.await(rig.slices.put(foreign, ByteBuffer.allocate(1)));
    rig.skipADay();
    assertThat(rig.stored()).hasSize(3);
    assertThat(rig.call(rig.committing(file, 0, late)).getErrno()).isEqualTo(0);

    rig.call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setSession(rig.session)));
    rig.loop.advance(Duration.ofSeconds(15));
    assertThat(Set.copyOf(rig.stored())).isEqualTo(Set.of(late.getId(), foreign));
  }

  @Test
  void theCheckFindsNothingWhileFilesChange() {
    for (int index = 0; index < 200; index++) {
      rig.write(rig.make(Rig.ROOT, "old" + index, Inode.REGULAR), 0, new byte[1]);
    }
    CompletableFuture<FileReply> check = rig.beginCheck();
    CompletionStage<FileReply> changes =
        CompletableFuture.completedStage(FileReply.getDefaultInstance());
    for (int index = 0; index < 200; index++) {
      FileRequest.Builder cut =
          rig.request()
              .setSetAttributes(SetAttributes.newBuilder().setInode(file + 1 + index).setSize(0));
      for (FileRequest.Builder change :
          List.of(
              cut,
              rig.removing(Rig.ROOT, "old" + index, false),
              rig.making(Rig.ROOT, "new" + index, Inode.DIRECTORY))) {
        changes = changes.thenCompose(_ -> rig.maintenance.call(change.build()));
      }
    }
    assertThat(rig.await(changes).getErrno()).isEqualTo(0);
    assertThat(rig.await(check).getCheck().getProblemsList()).isEmpty();
    expectAtRest();
  }

  @Test
  void theCheckFindsAMissingSliceAndWrongCounts() {
    rig.await(rig.slices.delete(write(0, 10)));
    rig.await(
        rig.namespace.transact(records -> {
          Inode inode = records.inode(file).orElseThrow();
          inode.addLinks(1);
          records.save(inode);
          return records.header().setUsedBytes(1);
        }));
    assertThat(rig.check().getProblemCount()).isEqualTo(3);
  }
}
