package io.kurve.metaserver.tree;

import io.kurve.core.failure.KurveException;
import io.kurve.metaserver.store.UnreadablePage;
import io.kurve.metaserver.volume.LoopVolume;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The pages as one piece of work sees them. The work is abandoned when it needs an uncached page,
 * and repeated after {@link #loadMissing}. What was loaded for it stays here, so it gets further
 * each time, however small the cache is.
 */
final class PageReader {
  private final Pages pages;
  private final Map<PageRef, Page> pinned = new HashMap<>();
  private final List<PageRef> missing = new ArrayList<>();
  private byte @Nullable [] endOfMissing;

  PageReader(Pages pages) {
    this.pages = pages;
  }

  Page get(PageRef ref) {
    return get(ref, null);
  }

  /**
   * @param end the lowest key after the page, if there is one
   */
  Page get(PageRef ref, byte @Nullable [] end) {
    Page page = find(ref);
    if (page == null) {
      endOfMissing = end;
      throw new PageMissing();
    }
    return page;
  }

  /** Like {@link #get}, but all missing pages are then loaded in parallel. */
  void require(List<PageRef> refs) {
    refs.forEach(this::find);
    if (hasMissed()) {
      throw new PageMissing();
    }
  }

  /** The failure for work whose last missing page is damaged. */
  KurveException unreadable(KurveException damage) {
    return new KurveException(
        damage.code(), damage.text(), damage.cure(), new UnreadablePage(endOfMissing, damage));
  }

  boolean hasMissed() {
    return !missing.isEmpty();
  }

  /** Must be called in the task that missed the pages: a later task may find them reused. */
  CompletionStage<Void> loadMissing() {
    List<CompletionStage<Void>> loads =
        missing.stream()
            .map(ref -> pages.load(ref).thenAccept(page -> pinned.put(ref, page)))
            .toList();
    missing.clear();
    return LoopVolume.all(loads);
  }

  private @Nullable Page find(PageRef ref) {
    Page page = pinned.get(ref);
    if (page == null) {
      page = pages.cached(ref);
    }
    if (page == null) {
      missing.add(ref);
    }
    return page;
  }

  /** Abandons the work. */
  static final class PageMissing extends RuntimeException {
    private static final long serialVersionUID = 1;

    PageMissing() {
      super("a page is not cached", null, false, false);
    }
  }
}
