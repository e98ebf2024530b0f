package io.kurve.admin;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.core.unit.ByteSize;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Unmounts a file system, and waits for as long as its uploads make progress. */
public final class Unmounting {
  /** More than a host takes for one call: its own answer says how that ended. */
  public static final Duration LIMIT = Duration.ofSeconds(45);

  private Unmounting() {}

  public static void unmount(
      MountService host, String hostName, String path, boolean force, Consumer<String> progress) {
    long pendingBefore = Long.MAX_VALUE;
    while (true) {
      try {
        Connections.await(host.unmount(path, force), LIMIT, hostName);
        return;
      } catch (KurveException e) {
        if (e.code() == ErrorCode.NOT_FOUND && pendingBefore != Long.MAX_VALUE) {
          return; // it closed between two calls
        }
        if (e.code() != ErrorCode.UNAVAILABLE) {
          throw e;
        }
        List<Mounted> there =
            Connections.await(host.list(), LIMIT, hostName).stream()
                .filter(mount -> mount.path().equals(path))
                .toList();
        if (there.isEmpty()) {
          return;
        }
        Optional<Mounted> draining =
            there.stream().filter(mount -> mount.state() == MountState.DRAINING).findAny();
        if (draining.isEmpty() || draining.get().pendingBytes() >= pendingBefore) {
          throw e;
        }
        pendingBefore = draining.get().pendingBytes();
        progress.accept(
            "committing the last "
                + new ByteSize(pendingBefore).toHuman()
                + " of "
                + path
                + " ...");
      }
    }
  }
}
