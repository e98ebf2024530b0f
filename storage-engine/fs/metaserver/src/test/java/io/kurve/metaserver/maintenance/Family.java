package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.object.ObjectStore;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.v1.Batch;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.SliceList;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** File systems and their clones in one bucket, each with a model of its files. Plays the MDS. */
final class Family {
  final InMemoryObjectStore bucket = new InMemoryObjectStore();
  final List<Member> members = new ArrayList<>();

  /** Writes and deletions outside the writer's prefix. */
  private final List<String> trespasses = new ArrayList<>();

  private long lastNumber;
  private long calls;

  Member create() {
    return new Member(Optional.empty());
  }

  List<String> keys(String prefix) {
    return bucket.list(prefix, "", Integer.MAX_VALUE).toCompletableFuture().join();
  }

  /** Every file and snapshot is readable, and the bucket holds nothing that is not needed. */
  void verify() {
    members.forEach(Member::settle);
    List.copyOf(members).forEach(Member::verify);
    assertThat(trespasses).isEmpty();
    assertThat(keys(""))
        .allMatch(key -> members.stream().anyMatch(member -> key.startsWith(member.prefix)));
  }

  /** A pin, with its snapshot once that is cut. */
  final class Snapshot {
    final Member owner;
    final long pin = ++lastNumber;
    Optional<MemoryStore> records = Optional.empty();
    boolean closed;
    private Map<Long, byte[]> files = Map.of();

    /** The slices that were live or written while the pin was open. */
    private final Set<SliceId> mayHold = new HashSet<>();

    private Snapshot(Member owner) {
      this.owner = owner;
      open();
    }

    void open() {
      closed = false;
      mayHold.addAll(owner.live());
      owner.obey(pin, Step.OPEN);
    }

    void cut() {
      records = Optional.of(owner.rig.cut());
      files = new TreeMap<>(owner.files);
    }

    void close() {
      owner.obey(pin, Step.CLOSE);
      mayHold.addAll(closed ? Set.of() : owner.live());
      closed = true;
    }

    boolean hasClones() {
      return members.stream().anyMatch(member -> member.origin.equals(Optional.of(this)));
    }

    void release() {
      owner.obey(pin, Step.RELEASE);
      owner.snapshots.remove(this);
    }

    Member cloned() {
      return new Member(Optional.of(this));
    }
  }

  /** One file system. */
  final class Member implements ObjectStore {
    final String prefix = "cluster/" + ++lastNumber + "/";
    final List<Snapshot> snapshots = new ArrayList<>();
    final Map<Long, byte[]> files = new TreeMap<>();
    Optional<Snapshot> origin;
    Rig rig;
    private List<String> ancestors;

    /** Absent while the metaserver starts. */
    private Optional<EventLoop> loop = Optional.empty();

    private Optional<CompletableFuture<Boolean>> flattening = Optional.empty();

    private Member(Optional<Snapshot> origin) {
      this.origin = origin;
      origin.ifPresent(snapshot -> files.putAll(snapshot.files));
      ancestors =
          origin
              .map(from ->
                  Stream.concat(from.owner.ancestors.stream(), Stream.of(from.owner.prefix))
                      .toList())
              .orElse(List.of());
      rig =
          Rig.start(
              this,
              new Rig.Start(
                  prefix, origin.flatMap(from -> from.records), origin.map(_ -> ancestors)),
              ++lastNumber);
      remount();
      members.add(this);
    }

    int generation() {
      return ancestors.size();
    }

    /** Fences the session, so that the sweep may take what it has not committed. */
    void remount() {
      loop = Optional.of(rig.loop);
      rig.declared = List.of(Feature.ANCESTORS, Feature.INLINE_SLICES);
      rig.call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setHost("a")));
      rig.mount();
    }

    void crash() {
      loop = Optional.empty();
      rig = rig.restarted(++lastNumber);
      remount();
      flattening.ifPresent(_ -> beginFlattening());
    }

    long makeFile() {
      long inode = rig.make(Rig.ROOT, "file" + ++lastNumber, Inode.REGULAR);
      files.put(inode, new byte[0]);
      return inode;
    }

    SliceId write(long inode, int offset, byte[] bytes) {
      expect(inode, offset, bytes);
      return rig.write(inode, offset, bytes);
    }

    void writeInline(long inode, int offset, byte[] bytes) {
      rig.upgrade(Feature.ANCESTORS, Feature.INLINE_SLICES);
      expect(inode, offset, bytes);
      Batch.Step.Builder step =
          Batch.Step.newBuilder()
              .setCommit(rig.committing(inode, offset, rig.describe(bytes)).getCommit())
              .setContent(ByteString.copyFrom(bytes));
      FileReply reply = rig.call(rig.request().setBatch(Batch.newBuilder().addSteps(step)));
      assertThat(reply.getAppliedSteps()).isEqualTo(1);
    }

    private void expect(long inode, int offset, byte[] bytes) {
      byte[] old = files.getOrDefault(inode, new byte[0]);
      byte[] content = Arrays.copyOf(old, Math.max(old.length, offset + bytes.length));
      System.arraycopy(bytes, 0, content, offset, bytes.length);
      files.put(inode, content);
    }

    void truncate(long inode, int size) {
      files.computeIfPresent(inode, (_, old) -> Arrays.copyOf(old, size));
      rig.truncate(inode, size);
    }

    Snapshot openPin() {
      Snapshot snapshot = new Snapshot(this);
      snapshots.add(snapshot);
      return snapshot;
    }

    Snapshot snapshot() {
      Snapshot snapshot = openPin();
      snapshot.cut();
      snapshot.close();
      return snapshot;
    }

    private void obey(long pin, Step step) {
      rig.await(rig.snapshots.obey(new PinOrder(pin, step)));
    }

    void beginFlattening() {
      flattening = Optional.of(rig.snapshots.flatten().toCompletableFuture());
    }

    /** Releases the origin if flattening has ended. */
    void noteFlattened() {
      if (flattening.filter(CompletableFuture::isDone).isPresent()) {
        origin = Optional.empty();
        ancestors = List.of();
        flattening = Optional.empty();
      }
    }

    boolean hasClones() {
      return snapshots.stream().anyMatch(Snapshot::hasClones);
    }

    void purge() {
      rig.maintenance.close();
      rig.snapshots.stop();
      // Lets the calls end that are under way.
      rig.loop.advance(Duration.ofSeconds(1));
      rig.await(rig.ownership.emptyPrefix());
      members.remove(this);
    }

    long heldBytes() {
      return rig.await(rig.snapshots.pins()).heldBytes();
    }

    void settle() {
      rig.skipADay();
      rig.skipADay();
      noteFlattened();
    }

    private List<SliceId> live() {
      return rig.await(new SliceList(rig.cut()).after(0)).stream().map(Slice::getId).toList();
    }

    private void verify() {
      assertThat(rig.maintenance.problem().or(rig.snapshots::problem)).isEmpty();
      assertThat(rig.check().getProblemsList()).isEmpty();
      files.forEach((inode, content) -> assertThat(rig.read(inode)).isEqualTo(content));
      Set<SliceId> mayStay = new HashSet<>(live());
      snapshots.forEach(snapshot -> mayStay.addAll(snapshot.mayHold));
      assertThat(mayStay).containsAll(rig.stored());
      assertThat(rig.await(rig.snapshots.pins()).ids())
          .containsExactlyInAnyOrderElementsOf(snapshots.stream().map(one -> one.pin).toList());
      if (snapshots.isEmpty()) {
        assertThat(heldBytes()).isZero();
      }
      for (Snapshot snapshot : snapshots) {
        if (snapshot.records.isPresent()) {
          Member reader = snapshot.cloned();
          // Unlike a mount, the rig does not fetch a map again that compaction has outdated.
          reader.rig.rest();
          assertThat(reader.rig.maintenance.problem()).isEmpty();
          reader.files.forEach(
              (inode, content) -> assertThat(reader.rig.read(inode)).isEqualTo(content));
          reader.purge();
        }
      }
    }

    private String own(String key) {
      if (!key.startsWith(prefix)) {
        trespasses.add(prefix + " has changed " + key);
      }
      return key;
    }

    @Override
    public CompletionStage<Void> put(String key, ByteBuffer content) {
      return later().thenCompose(_ -> store(key, content));
    }

    /** Calls overtake each other, and a crash can come in between. */
    private CompletionStage<Boolean> later() {
      CompletableFuture<Boolean> due = new CompletableFuture<>();
      Duration delay = Duration.ofMillis(1 + ++calls * 7 % 5);
      loop.ifPresentOrElse(
          running -> running.schedule(delay, () -> due.complete(true)), () -> due.complete(true));
      return due;
    }

    private CompletionStage<Void> store(String key, ByteBuffer content) {
      CompletionStage<Void> put = bucket.put(own(key), content);
      if (snapshots.stream().anyMatch(snapshot -> !snapshot.closed)) {
        List<SliceId> written =
            new BucketSlices(single(key), prefix)
                .list(Optional.empty(), 1)
                .toCompletableFuture()
                .join();
        snapshots.stream().filter(one -> !one.closed).forEach(one -> one.mayHold.addAll(written));
      }
      return put;
    }

    private static ObjectStore single(String key) {
      InMemoryObjectStore store = new InMemoryObjectStore();
      var _ = store.put(key, ByteBuffer.allocate(0));
      return store;
    }

    @Override
    public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
      return later().thenCompose(_ -> bucket.get(key, offset, length));
    }

    @Override
    public CompletionStage<Void> delete(String key) {
      return later().thenCompose(_ -> bucket.delete(own(key)));
    }

    @Override
    public CompletionStage<List<String>> list(String start, String after, int limit) {
      return later().thenCompose(_ -> bucket.list(start, after, limit));
    }
  }
}
