package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.metaserver.namespace.SpaceHolders;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/** Names, for the status, the unresponsive hosts that have caused ENOSPC. */
final class HeldSpace {
  private static final int MAX_HOSTS = 5;

  private HeldSpace() {}

  static Optional<String> problem(
      SharedFileSystem fileSystem, List<Session> sessions, LongPredicate blocksWrites) {
    List<Session> holders = sessions.stream().filter(one -> blocksWrites.test(one.id())).toList();
    if (holders.isEmpty()) {
      return Optional.empty();
    }
    List<String> hosts = holders.stream().map(Session::host).distinct().limit(MAX_HOSTS).toList();
    String cause =
        "writes have failed with ENOSPC, because removed files or reserved space are kept for unresponsive %s %s"
            .formatted(hosts.size() == 1 ? "host" : "hosts", String.join(", ", hosts));
    String outlook =
        switch (fileSystem.cacheMode()) {
          case THROUGH ->
              "after %d minutes without a response, the next write that needs the space fences the host"
                  .formatted(SpaceHolders.FENCE_AFTER.toMinutes());
          case BACK ->
              "in cache mode back, that gives up what the host has not uploaded, even if it was synced";
        };
    String remedy =
        "bring the host back, or run `kurve fs evict %s --session %d`; %s"
            .formatted(fileSystem.name(), holders.getFirst().id(), outlook);
    return Optional.of(new KurveException(ErrorCode.NO_SPACE, cause, remedy).oneLine());
  }
}
