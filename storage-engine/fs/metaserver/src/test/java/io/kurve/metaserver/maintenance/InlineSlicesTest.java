package io.kurve.metaserver.maintenance;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.INLINE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.v1.Append;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Batch;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.fsprotocol.v1.Writer;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.BlockRecord;
import io.kurve.metaserver.records.v1.Header;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.metaserver.store.ReserveUse;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class InlineSlicesTest {
  private Rig rig = upgraded(new Rig());
  private long file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
  private long entry;

  private static Rig upgraded(Rig rig) {
    rig.upgrade(Feature.INLINE_SLICES);
    return rig;
  }

  private static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private Batch.Step.Builder step(long inode, long offset, byte[] bytes) {
    return Batch.Step.newBuilder()
        .setCommit(rig.committing(inode, offset, rig.describe(bytes)).getCommit())
        .setContent(ByteString.copyFrom(bytes));
  }

  private Batch.Step.Builder append(byte[] bytes) {
    return Batch.Step.newBuilder()
        .setAppend(
            Append.newBuilder()
                .setInode(file)
                .setSlice(rig.describe(bytes))
                .setWriter(Writer.newBuilder().setSession(rig.session).setEntry(++entry)))
        .setContent(ByteString.copyFrom(bytes));
  }

  private FileRequest.Builder batch(Batch.Step.Builder... steps) {
    Batch.Builder batch = Batch.newBuilder();
    Arrays.stream(steps).forEach(batch::addSteps);
    return rig.request().setBatch(batch);
  }

  private SliceId write(long inode, long offset, byte[] bytes) {
    Batch.Step.Builder step = step(inode, offset, bytes);
    assertThat(rig.call(batch(step)).getAppliedSteps()).isEqualTo(1);
    return step.getCommit().getSlice().getId();
  }

  private long inlineBytes() {
    return rig.await(rig.namespace.transact(records -> records.header().getInlineBytes()));
  }

  private void expectAllStored() {
    rig.rest();
    assertThat(inlineBytes()).isZero();
    List<Boolean> empty =
        rig.await(
            rig.namespace.transact(records ->
                Stream.of(Table.INLINE, Table.INLINE_QUEUE)
                    .map(table -> records.scan(table.key(), 1).isEmpty())
                    .toList()));
    assertThat(empty).containsOnly(true);
    assertThat(rig.check().getProblemsList()).isEmpty();
    assertThat(rig.check().getSlices()).isEqualTo(rig.stored().size());
    assertThat(rig.maintenance.problem()).isEmpty();
  }

  @Test
  void aSmallWriteReachesTheStoreLaterUnderItsOwnId() {
    SliceId id = write(file, 0, bytes(INLINE_BYTES));
    rig.loop.advance(Duration.ofSeconds(3));

    assertThat(rig.stored()).isEmpty();
    assertThat(rig.read(file)).isEqualTo(bytes(INLINE_BYTES));
    assertThat(rig.map(file).getAttributes().getAllocated()).isEqualTo(INLINE_BYTES);
    assertThat(rig.check().getProblemsList()).isEmpty();
    expectAllStored();
    assertThat(rig.stored()).containsExactly(id);
    assertThat(rig.read(file)).isEqualTo(bytes(INLINE_BYTES));
    assertThat(rig.call(rig.request().setReadInline(id)).getErrno())
        .isEqualTo(Errno.ENOENT.number());
  }

  @Test
  void theSliceOfAnEndedSessionGetsANewId() {
    SliceId id = write(file, 0, bytes(100));
    rig.call(rig.request().setCloseSession(Empty.getDefaultInstance()));
    rig.mount();

    expectAllStored();
    assertThat(rig.stored()).hasSize(1).doesNotContain(id);
    assertThat(rig.read(file)).isEqualTo(bytes(100));
  }

  @Test
  void f26ACloneStoresInheritedInlineBytesInItsOwnPrefix() {
    ObjectStore objects = new InMemoryObjectStore();
    rig = upgraded(Rig.onBucket(objects));
    file = rig.make(Rig.ROOT, "f", Inode.REGULAR);
    SliceId id = write(file, 0, bytes(100));
    MemoryStore snapshot = rig.cut();
    rig.truncate(file, 0);
    expectAllStored();

    rig =
        Rig.start(
            objects,
            new Rig.Start("clone/", Optional.of(snapshot), Optional.of(List.of("fs/"))),
            2);
    rig.declared = List.of(Feature.INLINE_SLICES, Feature.ANCESTORS);
    rig.mount();

    assertThat(rig.read(file)).isEqualTo(bytes(100));
    expectAllStored();
    assertThat(rig.stored()).hasSize(1).doesNotContain(id);
    assertThat(rig.read(file)).isEqualTo(bytes(100));
  }

  @Test
  void f23InlineBytesStayWhileTheStoreFails() {
    rig.putFailure = new KurveException(ErrorCode.UNAVAILABLE, "the bucket is down", "");
    write(file, 0, bytes(100));
    rig.rest();

    assertThat(inlineBytes()).as("the inline bytes").isPositive();
    assertThat(rig.read(file)).isEqualTo(bytes(100));
    assertThat(rig.maintenance.problem().orElseThrow().line()).contains("the bucket is down");
    rig.putFailure = null;
    expectAllStored();
    assertThat(rig.read(file)).isEqualTo(bytes(100));
  }

  @Test
  void f23NeitherASweepNorAFailoverLosesACopyThatIsNotRecordedYet() {
    rig.putsAnswered = new CompletableFuture<>();
    SliceId id = write(file, 0, bytes(100));
    rig.call(rig.request().setRenew(Renew.newBuilder().setSettledBelow(id.getId() + 1)));
    rig.rest();
    rig.skipADay();
    assertThat(rig.stored()).containsExactly(id);
    assertThat(inlineBytes()).isPositive();

    rig = rig.restarted(2);
    rig.declared = List.of(Feature.INLINE_SLICES);
    rig.mount();
    assertThat(rig.read(file)).isEqualTo(bytes(100));
    expectAllStored();
    assertThat(rig.read(file)).isEqualTo(bytes(100));
  }

  @Test
  void f23AFullMetadataVolumeRefusesInlineBytesAndStillGetsRidOfThem() {
    write(file, 0, bytes(100));
    rig.neededReserve = ReserveUse.FOR_WRITES;

    assertThat(rig.call(batch(step(file, 0, bytes(50)))).getErrno())
        .isEqualTo(Errno.EBUSY.number());
    rig.neededReserve = ReserveUse.ALL;
    expectAllStored();
    assertThat(rig.read(file)).isEqualTo(bytes(100));
  }

  @Test
  void f15ASliceThatDiesOnItsWayLeavesNoObject() {
    rig.putsAnswered = new CompletableFuture<>();
    write(file, 0, bytes(100));
    rig.rest();
    rig.truncate(file, 0);
    rig.putsAnswered.complete(true);

    expectAllStored();
    assertThat(rig.stored()).isEmpty();
  }

  @Test
  void aShortLivedFileNeverReachesTheStore() {
    write(file, 0, bytes(100));
    rig.call(rig.removing(Rig.ROOT, "f", false));

    expectAllStored();
    assertThat(rig.compactedBytes).isZero();
  }

  @Test
  void aBatchIsOneChangeAndIsAppliedOnce() {
    SetAttributes.Builder times =
        SetAttributes.newBuilder().setMtime(Time.newBuilder().setSeconds(7));
    Batch.Step.Builder stored =
        Batch.Step.newBuilder()
            .setCommit(rig.committing(file, 0, rig.upload(bytes(100_000))).getCommit());
    FileRequest.Builder request =
        batch(stored, append(bytes(10)), append(bytes(20)).setTimes(times));

    FileReply reply = rig.call(request);

    Attributes attributes = reply.getAttributes();
    assertThat(reply.getAppliedSteps()).isEqualTo(3);
    assertThat(attributes.getSize()).isEqualTo(100_030);
    assertThat(attributes.getDataVersion()).isEqualTo(1);
    assertThat(attributes.getMtime().getSeconds()).isEqualTo(7);
    assertThat(rig.call(request)).isEqualTo(reply);
    expectAllStored();
    assertThat(rig.compactedBytes).isEqualTo(30);
    assertThat(rig.read(file)).startsWith(bytes(100_000)).endsWith(bytes(20));
  }

  @Test
  void aBatchEndsBeforeAStepThatIsRefused() {
    Batch.Step.Builder acrossBlocks = append(bytes(20));
    FileReply reply =
        rig.call(batch(step(file, BLOCK_BYTES - 15, bytes(10)), acrossBlocks, append(bytes(1))));

    assertThat(reply.getAppliedSteps()).isEqualTo(1);
    assertThat(reply.getAttributes().getSize()).isEqualTo(BLOCK_BYTES - 5);
    assertThat(rig.call(batch(acrossBlocks)).getErrno()).isEqualTo(Errno.EXDEV.number());
    expectAllStored();
  }

  @Test
  void badStepsChangeNothing() {
    Batch.Step.Builder used = step(file, 0, bytes(10));
    rig.call(batch(used));
    for (FileRequest.Builder request :
        List.of(
            batch(),
            batch(used),
            batch(step(file, 0, bytes(INLINE_BYTES + 1))),
            batch(step(file, 0, bytes(20)).setContent(ByteString.copyFrom(new byte[20]))),
            batch(step(file, 0, bytes(20)).setContent(ByteString.copyFrom(bytes(19)))))) {
      assertThat(rig.call(request).getErrno()).isEqualTo(Errno.EINVAL.number());
    }
    assertThat(rig.read(file)).isEqualTo(bytes(10));
  }

  @Test
  void f21FormatOneTakesNoBatch() {
    rig = new Rig();
    file = rig.make(Rig.ROOT, "f", Inode.REGULAR);

    assertThat(rig.call(batch(step(file, 0, bytes(1)))).getErrno())
        .isEqualTo(Errno.ENOSYS.number());
  }

  @Test
  void f20TheQuotaCountsInlineBytes() {
    rig.namespace.setQuota(8 * 4096);

    assertThat(rig.call(batch(step(file, 0, bytes(INLINE_BYTES)))).getErrno())
        .isEqualTo(Errno.ENOSPC.number());
    assertThat(inlineBytes()).isZero();
  }

  @Test
  void inlineBytesAreBoundedWhileTheStoreStalls() {
    rig.putsAnswered = new CompletableFuture<>();
    long fitting = Maintenance.BUCKET_INLINE_BYTES / INLINE_BYTES;
    for (long block = 0; block < fitting; block++) {
      write(file, block * BLOCK_BYTES, bytes(INLINE_BYTES));
    }

    assertThat(rig.call(batch(step(file, 1, bytes(1)))).getErrno()).isEqualTo(Errno.EBUSY.number());
    rig.putsAnswered.complete(true);
    expectAllStored();
  }

  /** The clock does not advance here, so only the pressure on the table starts compaction. */
  @Test
  void compactionKeepsUpWithALongUntarOnAVolume() {
    rig = upgraded(Rig.onVolume(128 << 20));
    for (int index = 0; index < 3 * Maintenance.VOLUME_INLINE_BYTES / INLINE_BYTES; index++) {
      file = rig.make(Rig.ROOT, "f" + index, Inode.REGULAR);
      write(file, 0, bytes(INLINE_BYTES));
    }

    expectAllStored();
    assertThat(rig.read(file)).isEqualTo(bytes(INLINE_BYTES));
  }

  @Test
  void aRunOfSyncedAppendsNeverWaitsAndSparesTheLargeSlice() {
    SliceId large = rig.write(file, 0, bytes(3 << 20));
    long before = rig.loop.nanoTime();
    for (int line = 0; line < 400; line++) {
      assertThat(rig.call(batch(append(bytes(1500)))).getAppliedSteps()).isEqualTo(1);
    }

    assertThat(rig.loop.nanoTime()).isEqualTo(before);
    expectAllStored();
    assertThat(rig.stored()).contains(large);
    assertThat(rig.compactedBytes).isLessThanOrEqualTo(4 << 20);
    assertThat(rig.read(file)).hasSize((3 << 20) + 400 * 1500).endsWith(bytes(1500));
  }

  @Test
  void f16TheCheckFindsDamagedInlineBytes() {
    SliceId id = write(file, 0, bytes(100));
    rig.await(
        rig.namespace.transact(records -> {
          new InlineSlices(records).write(id, ByteString.copyFrom(bytes(99)));
          return true;
        }));
    rig.rest();

    assertThat(rig.check().getProblemsList()).singleElement().asString().contains("inline slice");
    assertThat(rig.stored()).isEmpty();
  }

  @Test
  void theRecordsAreStoredAsInFormatTwo() {
    Slice slice =
        Slice.newBuilder()
            .setId(SliceId.newBuilder().setId(4097).setToken(9))
            .setLength(3)
            .addChecksums(7)
            .setInlineSince(12)
            .build();
    Block hole = new Block(file, 1, BlockRecord.getDefaultInstance());
    Extent extent =
        Extent.newBuilder().setFileOffset(BLOCK_BYTES).setLength(3).setSlice(4097).build();

    ByteString stored =
        rig.await(
            rig.namespace.transact(records -> {
              new InlineSlices(records).write(slice.getId(), ByteString.copyFromUtf8("abc"));
              new Blocks(records)
                  .replace(
                      records.inode(file).orElseThrow(),
                      hole,
                      hole.overlaid(List.of(slice), List.of(extent)));
              Header total =
                  Header.newBuilder().setInlineBytes(records.header().getInlineBytes()).build();
              return Stream.of(Table.BLOCKS, Table.INLINE, Table.INLINE_QUEUE)
                  .flatMap(table -> records.scan(table.key(), 9).stream())
                  .map(row -> row.key().content().concat(row.value()))
                  .reduce(total.toByteString(), ByteString::concat);
            }));

    new GoldenFile(InlineSlicesTest.class, "inline-records-v2.hex")
        .assertWrites(stored.toByteArray());
  }
}
