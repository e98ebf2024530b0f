package io.kurve.metaserver.store;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The cause of an operation's failure on a damaged page. It tells a scan where to continue. */
public final class UnreadablePage extends Exception {
  private static final long serialVersionUID = 1;

  private final byte @Nullable [] end;

  /**
   * @param end the lowest key after the page and the pages below it; null if there is none
   */
  public UnreadablePage(byte @Nullable [] end, Throwable cause) {
    super(cause);
    this.end = end;
  }

  public Optional<byte[]> end() {
    return Optional.ofNullable(end);
  }
}
