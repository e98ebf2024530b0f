package io.kurve.metaserver.recovery;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.Slices;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.SealedSlices;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Ancestors;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.DeadSlices;
import io.kurve.metaserver.records.SliceList;
import io.kurve.metaserver.tree.FrozenTree;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A file system's objects, as a backup reads them and a restore writes them. */
public final class PrefixSlices implements Slices {
  private static final int PAGE_KEYS = 1000;

  /** The slices of a snapshot by id, and the digests of their checksums in the same order. */
  private record Used(List<Slice> slices, IntBuffer digests) {
    int digestOf(Slice slice) {
      return digests.get(
          Collections.binarySearch(slices, slice, Comparator.comparingLong(Slice::id)));
    }
  }

  private final CompletableFuture<Ancestors> ancestors = new CompletableFuture<>();
  private final CloneSlices objects;
  private final ThreadFactory threads;
  private volatile SliceStore store;
  private volatile Used used = new Used(List.of(), IntBuffer.allocate(0));

  /** Reads wait for {@link #usedBy}, because the snapshot says where inherited slices are. */
  public PrefixSlices(ObjectStore objects, String prefix) {
    this(objects, prefix, Thread.ofVirtual().factory());
  }

  /**
   * @param threads on which the metadata is read
   */
  public PrefixSlices(ObjectStore objects, String prefix, ThreadFactory threads) {
    this.threads = threads;
    this.objects = new CloneSlices(objects, prefix, () -> ancestors);
    this.store = this.objects;
  }

  @Override
  public List<Slice> usedBy(BlockVolume metadata) {
    try (ExecutorService loop = Executors.newSingleThreadExecutor(threads)) {
      return usedBy(new SliceList(await(FrozenTree.open(loop, metadata))));
    }
  }

  List<Slice> usedBy(SliceList list) {
    useKeyOf(list);
    ancestors.complete(await(list.ancestors()));
    List<Slice> slices = new ArrayList<>();
    IntStream.Builder digests = IntStream.builder();
    for (var page = await(list.after(0));
        !page.isEmpty();
        page = await(list.after(slices.getLast().id()))) {
      page.forEach(one ->
          slices.add(new Slice(one.getId().getId(), one.getId().getToken(), one.getLength())));
      page.forEach(one -> digests.add(DeadSlices.digest(one.getChecksumsList())));
    }
    used = new Used(slices, IntBuffer.wrap(digests.build().toArray()));
    return slices;
  }

  @Override
  public void useKeyOf(BlockVolume metadata) {
    try (ExecutorService loop = Executors.newSingleThreadExecutor(threads)) {
      useKeyOf(new SliceList(await(FrozenTree.open(loop, metadata))));
    }
  }

  private void useKeyOf(SliceList snapshot) {
    await(snapshot.sliceKey()).ifPresent(key -> store = new SealedSlices(objects, key));
  }

  /** Reads the whole object, because the checksums of all parts would not fit into the heap. */
  @Override
  public CompletionStage<ByteBuffer> get(Slice slice, int offset, int length) {
    return store
        .get(id(slice), 0, slice.length())
        .thenApply(content -> verified(slice, content).slice(content.position() + offset, length));
  }

  private ByteBuffer verified(Slice slice, ByteBuffer content) {
    if (content.remaining() != slice.length()
        || DeadSlices.digest(content) != used.digestOf(slice)) {
      throw new KurveException(
          ErrorCode.DATA_LOST,
          "object %016x-%016x of the file system is damaged".formatted(slice.id(), slice.token()),
          "`kurve fs check --data` names the file; replace or delete it, and back up a new snapshot");
    }
    return content;
  }

  @Override
  public CompletionStage<Void> put(Slice slice, ByteBuffer content) {
    return store.put(id(slice), content);
  }

  /** Within one prefix, an id has only one token. */
  @Override
  public Predicate<Slice> stored() {
    LongStream.Builder listed = LongStream.builder();
    for (var page = await(objects.list(Optional.empty(), PAGE_KEYS));
        !page.isEmpty();
        page = await(objects.list(Optional.of(page.getLast()), PAGE_KEYS))) {
      page.forEach(one -> listed.add(one.getId()));
    }
    long[] ids = listed.build().sorted().toArray();
    return slice -> Arrays.binarySearch(ids, slice.id()) >= 0;
  }

  private static SliceId id(Slice slice) {
    return SliceId.newBuilder().setId(slice.id()).setToken(slice.token()).build();
  }
}
