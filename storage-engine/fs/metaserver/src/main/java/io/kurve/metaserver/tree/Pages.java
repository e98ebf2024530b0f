package io.kurve.metaserver.tree;

import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Reads and writes the pages of one store, through the cache. */
final class Pages {
  private final LoopVolume volume;
  private final Layout layout;
  private final PageCache cache;
  private final Map<Integer, CompletionStage<Page>> loading = new HashMap<>();
  private boolean closed;

  Pages(LoopVolume volume, Layout layout, PageCache cache) {
    this.volume = volume;
    this.layout = layout;
    this.cache = cache;
  }

  @Nullable Page cached(PageRef ref) {
    return cache.get(this, ref);
  }

  CompletionStage<Page> load(PageRef ref) {
    return loading.computeIfAbsent(
        ref.number(),
        number ->
            volume
                .read(layout.pageOffset(number), Page.BYTES)
                .whenComplete((_, _) -> loading.remove(number))
                .thenApply(bytes -> {
                  if (Checksums.of(bytes) != ref.checksum()) {
                    throw Damage.of(volume, "page " + number + " has a wrong checksum");
                  }
                  return remember(
                      ref,
                      Page.decode(bytes)
                          .orElseThrow(
                              () -> Damage.of(volume, "page " + number + " is malformed")));
                }));
  }

  /** F2: such a page must not be reused, even if it is free. */
  boolean isBeingRead(int number) {
    return loading.containsKey(number);
  }

  CompletionStage<Page> write(PageRef ref, Page page) {
    return volume
        .write(layout.pageOffset(ref.number()), page.bytes())
        .thenApply(_ -> remember(ref, page));
  }

  void forget(PageRef ref) {
    cache.remove(this, ref);
  }

  void close() {
    closed = true;
    cache.removeAll(this);
  }

  private Page remember(PageRef ref, Page page) {
    if (!closed) {
      cache.put(this, ref, page);
    }
    return page;
  }
}
