package io.kurve.metaserver.recovery;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.Slices;
import io.kurve.client.BlockVolume;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.SealedSlices;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Ancestors;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.SliceList;
import io.kurve.metaserver.tree.FrozenTree;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A file system's objects, as a backup reads them and a restore writes them. */
public final class PrefixSlices implements Slices {
  private final CompletableFuture<Ancestors> ancestors = new CompletableFuture<>();
  private final SliceStore objects;
  private volatile SliceStore store;

  /** Reads wait for {@link #usedBy}, because the snapshot says where inherited slices are. */
  public PrefixSlices(ObjectStore objects, String prefix) {
    this.objects = new CloneSlices(objects, prefix, () -> ancestors);
    this.store = this.objects;
  }

  @Override
  public List<Slice> usedBy(BlockVolume metadata) {
    try (ExecutorService loop = Executors.newSingleThreadExecutor(Thread.ofVirtual().factory())) {
      SliceList list = new SliceList(await(FrozenTree.open(loop, metadata)));
      useKeyOf(list);
      ancestors.complete(await(list.ancestors()));
      List<Slice> slices = new ArrayList<>();
      for (var page = await(list.after(0));
          !page.isEmpty();
          page = await(list.after(slices.getLast().id()))) {
        page.forEach(one ->
            slices.add(new Slice(one.getId().getId(), one.getId().getToken(), one.getLength())));
      }
      return slices;
    }
  }

  @Override
  public void useKeyOf(BlockVolume metadata) {
    try (ExecutorService loop = Executors.newSingleThreadExecutor(Thread.ofVirtual().factory())) {
      useKeyOf(new SliceList(await(FrozenTree.open(loop, metadata))));
    }
  }

  private void useKeyOf(SliceList snapshot) {
    await(snapshot.sliceKey()).ifPresent(key -> store = new SealedSlices(objects, key));
  }

  @Override
  public CompletionStage<ByteBuffer> get(Slice slice, int offset, int length) {
    return store.get(id(slice), offset, length);
  }

  @Override
  public CompletionStage<Void> put(Slice slice, ByteBuffer content) {
    return store.put(id(slice), content);
  }

  private static SliceId id(Slice slice) {
    return SliceId.newBuilder().setId(slice.id()).setToken(slice.token()).build();
  }
}
