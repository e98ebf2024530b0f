package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Before a snapshot, the nodes that have a volume attached write out what they have cached for it.
 *
 * <pre>
 *   caller --syncVolumes, until done--> MDS <--exchangeSyncs, twice a second-- node
 *          --createSnapshots, with the same request id: records the outcomes
 * </pre>
 */
public final class VolumeSync {
  public static final Duration MAX_WAIT = Duration.ofSeconds(15);

  private static final Duration POLL = Duration.ofMillis(50);

  /** A new leader starts the sync again, so the caller needs a deadline too. */
  public static final Duration MAX_CALLER_WAIT = MAX_WAIT.plusSeconds(2);

  private VolumeSync() {}

  /**
   * @param ticket only a sync that starts after the node has received the ticket may answer it
   */
  public record Task(long ticket, String volumeName, AttachmentId attachment) {}

  /**
   * @param problem empty if the volume was synced, or was not attached
   */
  public record Result(String problem) {
    public static final Result SYNCED = new Result("");

    public boolean isSynced() {
      return problem.isEmpty();
    }
  }

  /**
   * @param warnings one for each volume that is not synced
   */
  public record Progress(boolean done, List<String> warnings) {
    public static final Progress COMPLETE = new Progress(true, List.of());
  }

  /** Blocks until the snapshot should be taken, and returns the warnings for the user. */
  public static List<String> await(Snapshots mds, String requestId, List<VolumeId> volumes) {
    long start = System.nanoTime();
    while (true) {
      Progress progress = poll(mds, requestId, volumes);
      if (progress.done()
          || Thread.currentThread().isInterrupted()
          || System.nanoTime() - start > MAX_CALLER_WAIT.toNanos()) {
        return progress.warnings();
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  /** Starts the sync or tells its progress, without waiting for the nodes. */
  public static Progress poll(Snapshots mds, String requestId, List<VolumeId> volumes) {
    try {
      return Stages.await(mds.syncVolumes(requestId, volumes));
    } catch (KurveException e) {
      if (e.code() != ErrorCode.UNSUPPORTED) {
        throw e;
      }
      return new Progress(
          true, List.of("the volume was not synced, because the MDS is of an older release"));
    }
  }
}
