package io.kurve.core.metadata;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * How metaservers get their work from the MDS. An assignment's task follows from the state of its
 * file system:
 *
 * <pre>
 *   CREATING   probe the bucket, format the volumes, then call creationSucceeded or
 *              creationFailed; accept no session before that, since a successor formats again
 *              (if it is cloned: never format, and drop the inherited sessions and pins instead)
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

  /** The order's effect is durable. Until this call, each heartbeat's reply repeats the order. */
  CompletionStage<Void> pinOrderDone(AssignmentId assignment, PinOrder order);

  /**
   * All inherited objects that are live or held are in the file system's own prefix now, so its
   * ancestors may delete theirs.
   */
  CompletionStage<Void> flattened(AssignmentId assignment);

  /**
   * One step in the life of a pin, which keeps a snapshot's objects in S3. Only an order releases a
   * pin, because a restored MDS may have forgotten the snapshot (rule F25).
   */
  record PinOrder(long pin, Step step) {
    public enum Step {
      /** Before the cut: hold every slice that dies from now on. Reopens a closed pin. */
      OPEN,
      /** After the cut: do not hold slices that are committed from now on. */
      CLOSE,
      RELEASE
    }
  }

  /**
   * @param epoch rises with each assignment of the file system. A metaserver that sees a new epoch
   *     has been fenced in between, and must open the volumes again
   */
  record AssignmentId(long fileSystem, long epoch) {}

  /**
   * @param fileSystem its quota, state, format, ancestry and volume sizes can change during the
   *     assignment
   * @param pinOrders at most one for each pin
   * @param mountPause unless 0, the metaserver opens no session, and repeats the number in its
   *     reports
   */
  record Assignment(
      long epoch, SharedFileSystem fileSystem, List<PinOrder> pinOrders, long mountPause) {
    public Assignment {
      pinOrders = List.copyOf(pinOrders);
    }

    /** Without a pause. Released clients link against this form. */
    public Assignment(long epoch, SharedFileSystem fileSystem, List<PinOrder> pinOrders) {
      this(epoch, fileSystem, pinOrders, 0);
    }

    /** Without pin orders. Released clients link against this form. */
    public Assignment(long epoch, SharedFileSystem fileSystem) {
      this(epoch, fileSystem, List.of());
    }

    public AssignmentId id() {
      return new AssignmentId(fileSystem.id(), epoch);
    }
  }

  /**
   * @param reports one for each assignment that the metaserver works on
   * @param stopping the metaserver gets no new assignment, and each one without a report is handed
   *     over at once
   * @param newestFormat the metaserver gets no file system of a newer format (rule F21)
   * @param host the volume host on the metaserver's machine, whose disks the metaserver reads from
   */
  record Heartbeat(
      SharedFileSystem.Metaserver metaserver,
      Map<AssignmentId, SharedFileSystem.Report> reports,
      boolean stopping,
      int newestFormat,
      Optional<String> host) {

    public Heartbeat {
      reports = Map.copyOf(reports);
    }

    /** Without a host. Released clients link against this form. */
    public Heartbeat(
        SharedFileSystem.Metaserver metaserver,
        Map<AssignmentId, SharedFileSystem.Report> reports,
        boolean stopping,
        int newestFormat) {
      this(metaserver, reports, stopping, newestFormat, Optional.empty());
    }

    /** A heartbeat of a metaserver that knows only the first format. */
    public Heartbeat(
        SharedFileSystem.Metaserver metaserver,
        Map<AssignmentId, SharedFileSystem.Report> reports,
        boolean stopping) {
      this(metaserver, reports, stopping, SharedFileSystem.FIRST_FORMAT);
    }
  }
}
