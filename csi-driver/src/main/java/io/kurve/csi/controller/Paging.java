package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.csi.call.CsiException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The page that a list call asks for. A token is the last handle of the previous page, so entries
 * that come and go shift nothing.
 *
 * @param mostEntries 0: no limit
 */
record Paging(String token, int mostEntries) {

  /**
   * @param nextToken empty on the last page
   */
  record Slice<T>(List<T> entries, String nextToken) {}

  static Paging of(String token, int mostEntries, Predicate<String> isHandle) {
    if (!token.isEmpty() && !isHandle.test(token)) {
      throw new CsiException(
          Status.Code.ABORTED,
          "'" + token + "' is not a valid list token",
          "restart the listing without a token");
    }
    CsiException.require(mostEntries >= 0, "valid max_entries");
    return new Paging(token, mostEntries);
  }

  <T> Slice<T> slice(List<T> all, Function<T, String> handle) {
    List<T> left =
        all.stream()
            .filter(entry -> handle.apply(entry).compareTo(token) > 0)
            .sorted(Comparator.comparing(handle))
            .toList();
    if (mostEntries == 0 || left.size() <= mostEntries) {
      return new Slice<>(left, "");
    }
    List<T> entries = left.subList(0, mostEntries);
    return new Slice<>(entries, handle.apply(entries.getLast()));
  }
}
