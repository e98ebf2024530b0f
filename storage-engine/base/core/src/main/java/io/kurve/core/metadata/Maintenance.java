package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What people and programs ask of the MDS before they work on servers and disks. A server is a
 * failure domain, by its name. Everything can be asked again and changes nothing then.
 */
public interface Maintenance {
  /**
   * Asks for the permit to stop a server. There is one in the cluster, and it is given only if
   * every copyset keeps a majority of replicas that have caught up. Who has it and asks again keeps
   * it for the whole time from then on. It ends by itself when the server has been started again
   * and lacks nothing. NOT_FOUND when there is no such server.
   *
   * @param length after which it ends in any case
   */
  CompletionStage<StopAnswer> permitStop(String server, Duration length);

  /** Gives the permit back, if the server has it. */
  CompletionStage<Void> endStop(String server);

  /**
   * Has what a disk holds moved to other disks, at once also when it is gone; when that is done and
   * it is away, nobody hears of it any more. {@link VolumeAdmin#drain} takes it back. NOT_FOUND
   * when there is no such disk.
   */
  CompletionStage<Void> removeDisk(ChunkserverId disk);

  default CompletionStage<RebuildLimits> rebuildLimits() {
    return withoutRebuildLimits();
  }

  /**
   * Returns the limits that apply from now on. The rate also applies to running moves. A cluster of
   * format 1 has no limits, and refuses to set one with UNSUPPORTED.
   */
  default CompletionStage<RebuildLimits> changeRebuildLimits(RebuildLimits.Change change) {
    return withoutRebuildLimits();
  }

  private static CompletionStage<RebuildLimits> withoutRebuildLimits() {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service has no rebuild limits", "upgrade it"));
  }

  /** Whether a server may be stopped now. */
  sealed interface StopAnswer {
    /**
     * @param left until the permit ends
     */
    record Permitted(Duration left) implements StopAnswer {}

    /**
     * @param text for people: what stands against it
     */
    record Refused(StopRefusal why, String text) implements StopAnswer {}
  }

  /** For programs; all of them end by themselves or are in the cluster's status. */
  enum StopRefusal {
    /** Another server has the permit. */
    ANOTHER_SERVER,
    /** Copysets would be left without a majority that has caught up. */
    NO_MAJORITY
  }
}
