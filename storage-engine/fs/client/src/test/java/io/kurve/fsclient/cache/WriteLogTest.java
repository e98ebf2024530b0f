package io.kurve.fsclient.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.v1.BatchAnswered;
import io.kurve.fsclient.v1.Batched;
import io.kurve.fsclient.v1.Handle;
import io.kurve.fsclient.v1.LockOwner;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Named;
import io.kurve.fsclient.v1.Origin;
import io.kurve.fsclient.v1.Progress;
import io.kurve.fsclient.v1.Settled;
import io.kurve.fsclient.v1.SlotTaken;
import io.kurve.fsclient.v1.TimesSet;
import io.kurve.fsclient.v1.Written;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.TailTransaction;
import io.kurve.fsprotocol.v1.TailUpdate;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WriteLogTest {
  private static final GoldenFile GOLDEN = new GoldenFile(WriteLogTest.class, "write-log-v1.hex");
  private static final int USED_BYTES = 384;
  private static final MountSettings SETTINGS =
      new MountSettings("m", "files", "host", "boot", CacheMode.BACK, Map.of("at", "/mnt"));

  private static final DataKey KEY = new DataKey(new byte[DataKey.BYTES]);

  @TempDir private Path folder;

  private static List<LogEntry> everyKind() {
    LockOwner owner =
        LockOwner.newBuilder().setInode(5).setOwner(6).setFlock(true).setHandle(8).build();
    Written written =
        Written.newBuilder()
            .setSlice(1)
            .setRequest(12)
            .addExtents(Extent.newBuilder().setFileOffset(100).setLength(10))
            .addChecksums(0xcafe)
            .setCredit(4096)
            .setTime(Time.newBuilder().setSeconds(1000).setNanos(1))
            .setOrigin(Origin.newBuilder().setInode(5).setDataVersion(3).setWaitingRequest(12))
            .build();
    SliceId id = SliceId.newBuilder().setId(77).setToken(78).build();
    return Stream.of(
            entry().setStarted(MountState.started(SETTINGS).toBuilder().setSession(4)),
            entry().setOpened(Handle.newBuilder().setHandle(8).setInode(5).setWritable(true)),
            entry().setOpened(Handle.newBuilder().setHandle(10).setInode(5).setErrno(5)),
            entry().setReleased(10),
            entry().setLocking(owner),
            entry().setLocking(owner.toBuilder().setOwner(7)),
            entry().setUnlocked(owner),
            entry().setWritten(written),
            entry().setNamed(Named.newBuilder().setSlice(1).setId(id)),
            entry().setSlotTaken(SlotTaken.newBuilder().setIndex(1).setSequence(9).setSlice(1)),
            entry().setWritten(written.toBuilder().setSlice(2)),
            entry().setSettled(Settled.newBuilder().setSlice(2).setErrno(28)),
            entry().setProgress(Progress.newBuilder().setRequest(14).setBytes(3)),
            entry().setAnswered(14))
        .map(LogEntry.Builder::build)
        .toList();
  }

  private static LogEntry.Builder entry() {
    return LogEntry.newBuilder();
  }

  private WriteLog log(List<LogEntry> snapshot) throws IOException {
    return new WriteLog(folder, 0, snapshot, Optional.empty(), new SeededRandom(1));
  }

  @Test
  void theFormatIsStable() throws IOException {
    log(everyKind()).close();
    GOLDEN.assertWrites(Arrays.copyOf(Files.readAllBytes(folder.resolve("log.1")), USED_BYTES));
    Files.write(folder.resolve("log.1"), GOLDEN.read());
    assertThat(WriteLog.read(folder, Optional.empty()).entries()).isEqualTo(everyKind());
  }

  @Test
  void theFieldsForAppendsAndAccessTimesAreStable() {
    Origin origin = Origin.newBuilder().setAppend(true).setPosition(300).build();
    Handle handle = Handle.newBuilder().setUpdatesAccessTime(true).setAppends(true).build();
    new GoldenFile(WriteLogTest.class, "write-log-appends-v1.hex")
        .assertWrites(origin.toByteString().concat(handle.toByteString()).toByteArray());
  }

  /** Earlier releases refuse an unknown kind of entry, but would ignore an unknown field. */
  @Test
  void f21BatchesAndTimesAreNewKindsOfEntry() {
    Batched.Member.Builder inline = Batched.Member.newBuilder().setSlice(1).setInline(true);
    List<LogEntry> added =
        List.of(
            entry()
                .setTimesSet(
                    TimesSet.newBuilder()
                        .setSlice(1)
                        .setTime(Time.newBuilder().setSeconds(1001))
                        .setTimes(
                            SetAttributes.newBuilder().setMtime(Time.newBuilder().setSeconds(7))))
                .build(),
            entry().setBatched(Batched.newBuilder().addMembers(inline)).build(),
            entry()
                .setBatchAnswered(BatchAnswered.newBuilder().setFirstSlice(1).setCommitted(1))
                .build());
    new GoldenFile(WriteLogTest.class, "write-log-batches-v1.hex")
        .assertWrites(
            ByteString.copyFrom(added.stream().map(LogEntry::toByteString).toList()).toByteArray());

    MountState sent =
        new MountState(Stream.concat(everyKind().stream(), added.stream().limit(2)).toList());
    assertThat(sent.snapshot()).contains(added.get(0), added.get(1));
    MountState answered =
        new MountState(Stream.concat(sent.snapshot().stream(), Stream.of(added.get(2))).toList());
    assertThat(answered.slices()).isEmpty();
    assertThat(answered.isSent(1)).isFalse();
  }

  @Test
  void aSnapshotLeadsToTheSameState() {
    MountState state = new MountState(new MountState(everyKind()).snapshot());
    assertThat(state.snapshot()).isEqualTo(new MountState(everyKind()).snapshot());
    assertThat(state.settings()).isEqualTo(SETTINGS);
    assertThat(state.lastSlice()).isEqualTo(2);
    assertThat(state.requests()).containsExactly(12L);
    assertThat(state.progress(12).getBytes()).isEqualTo(10);
    assertThat(state.progress(12).getErrno()).isEqualTo(28);
    assertThat(state.slotOfSlice(1)).isPresent();
    assertThat(state.slice(1).id()).isPresent();
    assertThat(state.handles()).hasSize(1);
    assertThat(state.lockOwners(5)).hasSize(1);
  }

  @Test
  void f10ADamagedByteLeavesAPrefixOrThePreviousGeneration() throws IOException {
    List<LogEntry> all = everyKind();
    try (WriteLog log = log(all.subList(0, 2))) {
      log.roll(all.subList(0, 3));
      all.subList(3, all.size()).forEach(log::append);
    }
    Files.write(folder.resolve("log.1"), head("log.1"));
    byte[] intact = head("log.0");
    for (int at = 0; at < intact.length; at++) {
      byte[] damaged = intact.clone();
      damaged[at] ^= 0x40;
      Files.write(folder.resolve("log.0"), damaged);
      List<LogEntry> read = WriteLog.read(folder, Optional.empty()).entries();
      assertThat(read).hasSizeGreaterThanOrEqualTo(2).isEqualTo(all.subList(0, read.size()));
    }
  }

  @Test
  void entriesOfAnEarlierGenerationNeverReturn() throws IOException {
    List<LogEntry> start = everyKind().subList(0, 1);
    try (WriteLog log = log(everyKind())) {
      log.roll(start);
      log.roll(start);
    }
    assertThat(WriteLog.read(folder, Optional.empty()).entries()).isEqualTo(start);
  }

  @Test
  void theLogGrowsWithItsSnapshot() throws IOException {
    List<LogEntry> large =
        IntStream.range(0, 100_000).mapToObj(i -> entry().setReleased(i).build()).toList();
    log(large).close();
    assertThat(WriteLog.read(folder, Optional.empty()).entries()).hasSameSizeAs(large);
  }

  /** The caller has answered the kernel already, and could only halt the host. */
  @Test
  void notingAnAnswerDoesNotThrowWhenTheLogFails() throws IOException {
    MountFolder mount = new MountFolder(folder, "m");
    Folders.create(mount.path());
    Lifetime lifetime = new Lifetime("files", new ManualEventLoop());
    Ledger ledger = new Ledger(mount, WriteLog.Content.NONE, Optional.empty(), lifetime);
    Session session = new Session(1, _ -> new CompletableFuture<>(), ledger, lifetime);
    // At 20 bytes each, these nearly fill the first file.
    long[] requests = LongStream.range(0, 50_000).map(number -> (1L << 60) + number).toArray();
    for (long request : requests) {
      ledger.record(entry().setProgress(Progress.newBuilder().setRequest(request)));
    }
    Folders.delete(mount.path());

    Arrays.stream(requests).forEach(session::answered);
    assertThat(lifetime.state()).isEqualTo(MountStatus.State.FENCED);
  }

  @Test
  void theSealedFormatIsStable() throws IOException {
    Files.write(
        folder.resolve("log.1"), new GoldenFile(WriteLogTest.class, "write-log-v2.hex").read());

    assertThat(WriteLog.read(folder, Optional.of(KEY)).entries()).isEqualTo(everyKind());
    assertThat(WriteLog.settings(folder)).contains(SETTINGS);
  }

  @Test
  void ruleS13AMissingOrWrongKeyIsAnErrorAndNotTheEndOfTheLog() throws IOException {
    new WriteLog(folder, 0, everyKind(), Optional.of(KEY), new SeededRandom(1)).close();
    byte[] other = new byte[DataKey.BYTES];
    other[0] = 1;

    for (Optional<DataKey> key :
        List.of(Optional.<DataKey>empty(), Optional.of(new DataKey(other)))) {
      assertThatThrownBy(() -> WriteLog.read(folder, key))
          .isInstanceOfSatisfying(
              KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.KEY_UNAVAILABLE));
    }
  }

  @Test
  void f10ADamagedByteOfASealedLogLeavesAPrefix() throws IOException {
    List<LogEntry> all = everyKind();
    try (WriteLog log =
        new WriteLog(folder, 0, all.subList(0, 1), Optional.of(KEY), new SeededRandom(1))) {
      all.subList(1, all.size()).forEach(log::append);
    }
    Files.delete(folder.resolve("log.0"));
    byte[] intact = Arrays.copyOf(Files.readAllBytes(folder.resolve("log.1")), 3 * USED_BYTES);

    for (int at = 0; at < intact.length; at++) {
      byte[] damaged = intact.clone();
      damaged[at] ^= 0x40;
      Files.write(folder.resolve("log.1"), damaged);

      List<LogEntry> read = WriteLog.read(folder, Optional.of(KEY)).entries();
      assertThat(read).isEqualTo(all.subList(0, read.size()));
    }
  }

  @Test
  void aNewerVersionIsRefused() throws IOException {
    ByteBuffer newer = ByteBuffer.wrap(GOLDEN.read()).putInt(4, 3);
    newer.putInt(28, SliceParts.checksum(newer.slice(0, 28)));
    Files.write(folder.resolve("log.1"), newer.array());
    assertThatThrownBy(() -> WriteLog.read(folder, Optional.empty()))
        .hasMessageContaining("has version 3");
  }

  private byte[] head(String name) throws IOException {
    return Arrays.copyOf(Files.readAllBytes(folder.resolve(name)), USED_BYTES);
  }

  @Test
  void aTailHasAStableEncodingAndIsPartOfASnapshot() {
    LogEntry tail =
        entry()
            .setTail(
                TailUpdate.newBuilder()
                    .setEpoch(1)
                    .setDurablePosition(2)
                    .addTransactions(TailTransaction.newBuilder().setPosition(3)))
            .build();
    new GoldenFile(WriteLogTest.class, "write-log-tail-v1.hex").assertWrites(tail.toByteArray());
    assertThat(new MountState(List.of(tail)).snapshot()).contains(tail);
  }
}
