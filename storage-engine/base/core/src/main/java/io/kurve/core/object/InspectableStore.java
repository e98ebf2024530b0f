package io.kurve.core.object;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** A bucket whose listings also say how each object is stored. */
public interface InspectableStore extends ObjectStore {
  /**
   * @param archived whether the object's storage class needs a retrieval before a read
   */
  record Listed(String key, long sizeBytes, boolean archived) {}

  /** Lists the same objects as {@link #list}. */
  CompletionStage<List<Listed>> inspect(String prefix, String after, int limit);

  @Override
  default CompletionStage<List<String>> list(String prefix, String after, int limit) {
    return inspect(prefix, after, limit).thenApply(page -> page.stream().map(Listed::key).toList());
  }

  /** Whether a folder can look empty while its objects exist, as when someone has moved it. */
  default boolean mayHideFolders() {
    return false;
  }
}
