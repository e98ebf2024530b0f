package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.ReadMap;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.slices.VolumeSlices;
import io.kurve.metaserver.store.BufferedTransaction;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.metaserver.store.ReserveUse;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.tree.StoreRig;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A file system in memory with one session. Every transaction is abandoned once and run again. */
final class Rig {
  static final long ROOT = FileLimits.ROOT_INODE;

  private final StoreRig volumes = new StoreRig();
  final ManualEventLoop loop = volumes.loop;
  final TaskLimit flattenings = new TaskLimit(loop);
  private final MemoryStore store;
  private final Start start;
  private final ObjectStore objects;
  final ManagedSlices slices;
  final Namespace namespace;
  final Ownership ownership;
  final Maintenance maintenance;
  final SnapshotTasks snapshots;

  ReleaseGuard guard = _ -> CompletableFuture.completedStage(true);
  long session;

  /** The features that every request declares. */
  List<Feature> declared = List.of();

  /** Compaction's puts are stored at once, but not answered before this ends. */
  CompletableFuture<Boolean> putsAnswered = CompletableFuture.completedFuture(true);

  /** What compaction's puts fail with. */
  @Nullable KurveException putFailure;

  /** The bytes that compaction has put into the bucket. */
  long compactedBytes;

  /** Only transactions that may use so much of the reserve can write. */
  ReserveUse neededReserve = ReserveUse.NONE;

  private SliceIdRange ids = SliceIdRange.getDefaultInstance();
  private long clockSeconds = 1_000_000;
  private long usedIds;
  private long sequence;
  private long position;

  /**
   * @param records absent for a new file system
   * @param ancestors present for a clone
   */
  record Start(String prefix, Optional<MemoryStore> records, Optional<List<String>> ancestors) {
    static final Start EMPTY = new Start("fs/", Optional.empty(), Optional.empty());
  }

  private Rig(
      ObjectStore objects, Optional<SimulatedVolume> data, long seed, Start start, CacheMode mode) {
    this.start = start;
    store = start.records().map(old -> old.copyOn(loop)).orElse(MemoryStore.rerunning(loop));
    SeededRandom random = new SeededRandom(seed);
    InstantSource clock = () -> Instant.ofEpochSecond(clockSeconds, loop.nanoTime());
    namespace =
        new Namespace(
            new FillingStore(), loop, clock, random, 1L << 30, mode, new LeaseBudget(10_000));
    this.objects = objects;
    UUID uuid = UUID.nameUUIDFromBytes(name(start.prefix()).toByteArray());
    if (start.ancestors().isPresent()) {
      await(namespace.inherit(uuid, start.ancestors().get()));
    }
    ownership =
        new Ownership(
            namespace, new Ownership.Prefix("files", objects, start.prefix()), loop, random);
    if (data.isPresent()) {
      volumes.attach(data.get());
      VolumeSlices onVolume = await(VolumeSlices.open(loop, data.get(), new FillingStore()));
      slices = onVolume;
      maintenance = Maintenance.onVolume(namespace, onVolume, loop, random, new TaskLimit(loop));
    } else {
      slices =
          start.ancestors().isPresent()
              ? CloneSlices.servedBy(objects, start.prefix(), namespace)
              : new BucketSlices(objects, start.prefix());
      maintenance =
          Maintenance.onBucket(
              namespace, new HeldPuts(), ownership, loop, random, new TaskLimit(loop));
    }
    snapshots =
        SnapshotTasks.start(namespace, slices, flattenings, pin -> guard.mayRelease(pin), loop);
  }

  /** Without a session. */
  static Rig start(ObjectStore objects, Start start, long seed) {
    return new Rig(objects, Optional.empty(), seed, start, CacheMode.THROUGH);
  }

  /** On these volumes, without a session. */
  static Rig start(SimulatedVolume data, Start start, long seed) {
    return new Rig(new InMemoryObjectStore(), Optional.of(data), seed, start, CacheMode.THROUGH);
  }

  /** The records as a snapshot of the metadata volume has them. */
  MemoryStore cut() {
    return store.copyOn(loop);
  }

  Rig() {
    this(CacheMode.THROUGH);
  }

  Rig(CacheMode mode) {
    this(new InMemoryObjectStore(), Optional.empty(), 1, Start.EMPTY, mode);
    mount();
  }

  static Rig onBucket(ObjectStore objects) {
    Rig rig = new Rig(objects, Optional.empty(), 1, Start.EMPTY, CacheMode.THROUGH);
    rig.mount();
    return rig;
  }

  static Rig onVolume(long bytes) {
    Rig rig =
        new Rig(
            new InMemoryObjectStore(),
            Optional.of(new SimulatedVolume(bytes)),
            1,
            Start.EMPTY,
            CacheMode.THROUGH);
    rig.mount();
    return rig;
  }

  /** Another metaserver, without a session, on the bucket and a copy of the records. */
  Rig restarted(long seed) {
    return start(objects, new Start(start.prefix(), Optional.of(store), start.ancestors()), seed);
  }

  /** Opens a new session. */
  void mount() {
    mountToRead();
    ids = call(request().setAllocateSliceIds(Empty.getDefaultInstance())).getSliceIds();
  }

  void mountToRead() {
    OpenSession.Builder mount =
        OpenSession.newBuilder()
            .setHost("a")
            .setBootId("b")
            .setMountId("c" + store.entries().size());
    usedIds = 0;
    session = call(FileRequest.newBuilder().setOpenSession(mount)).getSession();
  }

  /** Moves to record format 2, and enables the features. */
  void upgrade(Feature... features) {
    declared = List.of(features);
    await(namespace.upgrade(2));
    call(request().setRenew(Renew.getDefaultInstance()));
  }

  long openSession(String host) {
    OpenSession.Builder mount =
        OpenSession.newBuilder().setHost(host).setBootId("b").setMountId(host);
    return call(FileRequest.newBuilder().setOpenSession(mount)).getSession();
  }

  FileRequest.Builder request() {
    return FileRequest.newBuilder()
        .setSession(session)
        .addAllFeatures(declared)
        .setSlot(Slot.newBuilder().setSequence(++sequence));
  }

  FileReply call(FileRequest.Builder request) {
    FileReply reply =
        await(maintenance.call(request.clearFeatures().addAllFeatures(declared).build()));
    position = Math.max(position, reply.getPosition());
    return reply;
  }

  <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    volumes.settle();
    for (int round = 0; round < 1000 && !future.isDone(); round++) {
      loop.runNext();
      volumes.settle();
    }
    assertThat(future.isDone()).isTrue();
    return future.join();
  }

  static ByteString name(String name) {
    return ByteString.copyFromUtf8(name);
  }

  FileRequest.Builder making(long parent, String name, int type) {
    return request().setMake(Make.newBuilder().setParent(parent).setName(name(name)).setMode(type));
  }

  long make(long parent, String name, int type) {
    return call(making(parent, name, type)).getAttributes().getInode();
  }

  FileReply lookup(long parent, String name) {
    return call(request().setLookup(Lookup.newBuilder().setParent(parent).setName(name(name))));
  }

  FileRequest.Builder removing(long parent, String name, boolean directory) {
    return request()
        .setRemove(
            Remove.newBuilder().setParent(parent).setName(name(name)).setDirectory(directory));
  }

  void truncate(long inode, long size) {
    assertThat(
            call(request()
                    .setSetAttributes(SetAttributes.newBuilder().setInode(inode).setSize(size)))
                .getErrno())
        .isEqualTo(0);
  }

  Slice upload(byte[] bytes) {
    Slice slice = describe(bytes);
    await(slices.put(slice.getId(), ByteBuffer.wrap(bytes)));
    return slice;
  }

  /** Gives the bytes a new id. */
  Slice describe(byte[] bytes) {
    SliceId id =
        SliceId.newBuilder().setId(ids.getFirst() + usedIds++).setToken(ids.getToken()).build();
    Slice.Builder slice = Slice.newBuilder().setId(id).setLength(bytes.length);
    for (int at = 0; at < bytes.length; at += FileLimits.CHECKSUM_BYTES) {
      slice.addChecksums(
          Checksums.of(
              ByteBuffer.wrap(bytes, at, Math.min(FileLimits.CHECKSUM_BYTES, bytes.length - at))));
    }
    return slice.build();
  }

  FileRequest.Builder committing(long inode, long offset, Slice slice) {
    Extent.Builder extent =
        Extent.newBuilder()
            .setFileOffset(offset)
            .setLength(slice.getLength())
            .setSlice(slice.getId().getId());
    return request()
        .setCommit(Commit.newBuilder().setInode(inode).setSlice(slice).addExtents(extent));
  }

  SliceId write(long inode, long offset, byte[] bytes) {
    Slice slice = upload(bytes);
    assertThat(call(committing(inode, offset, slice)).getErrno()).isEqualTo(0);
    return slice.getId();
  }

  ChunkMap map(long inode) {
    return call(request().setReadMap(ReadMap.newBuilder().setInode(inode))).getMap();
  }

  byte[] read(long inode) {
    ChunkMap map = map(inode);
    byte[] content = new byte[(int) map.getAttributes().getSize()];
    for (Extent extent : map.getExtentsList()) {
      SliceId id =
          map.getSlicesList().stream()
              .map(Slice::getId)
              .filter(one -> one.getId() == extent.getSlice())
              .findFirst()
              .orElseThrow();
      ByteString inline = call(request().setReadInline(id)).getValue();
      ByteBuffer bytes =
          inline.isEmpty()
              ? await(slices.get(id, extent.getSliceOffset(), extent.getLength()))
              : inline.asReadOnlyByteBuffer().position(extent.getSliceOffset());
      bytes.get(content, (int) extent.getFileOffset(), extent.getLength());
    }
    return content;
  }

  /** Reports that no file is open, and lets the background work finish. */
  void rest() {
    call(request().setRenew(Renew.newBuilder().setSeenPosition(position)));
    for (int second = 0; second < 15; second++) {
      loop.advance(Duration.ofSeconds(1));
      volumes.settle();
    }
  }

  /** Makes the daily sweep run. */
  void skipADay() {
    clockSeconds += Duration.ofDays(1).toSeconds();
    rest();
  }

  List<SliceId> stored() {
    return await(slices.list(Optional.empty(), 10_000));
  }

  CompletableFuture<FileReply> beginCheck() {
    return maintenance
        .call(FileRequest.newBuilder().setCheck(Empty.getDefaultInstance()).build())
        .toCompletableFuture();
  }

  CheckReport check() {
    return await(beginCheck()).getCheck();
  }

  private final class FillingStore implements KeyValueStore {
    @Override
    public <T> CompletionStage<T> run(Function<Transaction, T> operation) {
      return store.run(transaction -> {
        T result = operation.apply(transaction);
        BufferedTransaction buffered = (BufferedTransaction) transaction;
        if (buffered.reserveUse().compareTo(neededReserve) < 0 && !buffered.writes().isEmpty()) {
          throw new KurveException(ErrorCode.NO_SPACE, "the store is full", "");
        }
        return result;
      });
    }
  }

  private final class HeldPuts implements ManagedSlices {
    @Override
    public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
      if (putFailure != null) {
        return CompletableFuture.failedStage(putFailure);
      }
      compactedBytes += content.remaining();
      return putsAnswered.thenAcceptBoth(slices.put(slice, content), (_, _) -> {});
    }

    @Override
    public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
      return slices.get(slice, offset, length);
    }

    @Override
    public CompletionStage<Void> delete(SliceId slice) {
      return slices.delete(slice);
    }

    @Override
    public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
      return slices.list(after, limit);
    }
  }
}
