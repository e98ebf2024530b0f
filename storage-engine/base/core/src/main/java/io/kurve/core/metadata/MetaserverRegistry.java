package io.kurve.core.metadata;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * How metaservers get their work from the MDS. An assignment's task follows from the state of its
 * file system:
 *
 * <pre>
 *   CREATING   probe the bucket, format the volumes, then call creationSucceeded or
 *              creationFailed; accept no session before that, since a successor formats again
 *   READY      serve it; never format
 *   PURGING    serve nobody, empty its prefix in the bucket, then call prefixEmptied
 * </pre>
 *
 * Every call may be repeated. A call for an assignment that has ended is FENCED.
 */
public interface MetaserverRegistry {
  Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);

  /** After this long without a heartbeat, the MDS may give a file system to another metaserver. */
  Duration FAILOVER_AFTER = Duration.ofSeconds(3);

  /**
   * Ends with all of the metaserver's assignments; it must close whatever else it has open. An
   * assignment appears only when the previous holder of its volumes is fenced. Send one heartbeat
   * at a time, with reports made after the previous one ended.
   */
  CompletionStage<List<Assignment>> metaserverHeartbeat(Heartbeat heartbeat);

  /** Makes the file system READY; the assignment continues. */
  CompletionStage<Void> creationSucceeded(AssignmentId assignment);

  /**
   * Ends the assignment and destroys the file system, if it is still CREATING.
   *
   * @param reason for the caller who creates the file system, such as S3's answer
   */
  CompletionStage<Void> creationFailed(AssignmentId assignment, String reason);

  /**
   * Ends with the size of the metadata volume, which is at least the one asked for. NO_SPACE when
   * the pool is full.
   */
  CompletionStage<Long> growMetadataVolume(AssignmentId assignment, long sizeBytes);

  /** The bucket holds nothing of the file system any more: its volumes can be destroyed. */
  CompletionStage<Void> prefixEmptied(AssignmentId assignment);

  /**
   * @param epoch rises with each assignment of the file system. A metaserver that sees a new epoch
   *     has been fenced in between, and must open the volumes again
   */
  record AssignmentId(long fileSystem, long epoch) {}

  /**
   * @param fileSystem its quota, state and volume sizes can change during the assignment
   */
  record Assignment(long epoch, SharedFileSystem fileSystem) {
    public AssignmentId id() {
      return new AssignmentId(fileSystem.id(), epoch);
    }
  }

  /**
   * @param reports one for each assignment that the metaserver works on
   * @param stopping the metaserver gets no new assignment, and each one without a report is handed
   *     over at once
   */
  record Heartbeat(
      SharedFileSystem.Metaserver metaserver,
      Map<AssignmentId, SharedFileSystem.Report> reports,
      boolean stopping) {

    public Heartbeat {
      reports = Map.copyOf(reports);
    }
  }
}
