package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.security.DataKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What an attached volume needs from the MDS. Stages end exceptionally with a {@link
 * io.kurve.core.failure.KurveException}; UNAVAILABLE, NOT_LEADER and UNKNOWN_OUTCOME are worth
 * another try, with the same arguments.
 */
public interface MetadataService {
  /**
   * How long, from when it was asked, an exclusive attachment may believe that a segment is not
   * mapped. A forced fence takes longer than that, so nobody reads zeros where the next holder has
   * written.
   */
  Duration NOT_MAPPED_HOLDS = Duration.ofSeconds(1);

  /**
   * How long an exclusive attachment may read from a follower, from when it sent a read that the
   * copyset's leader then served. A forced fence takes longer, because a follower may not know of
   * it.
   */
  Duration LOCAL_READ_LEASE = Duration.ofSeconds(1);

  /**
   * Opens a volume for a host. Ends when nobody from whom it was taken over can do anything more.
   *
   * @param requestId the caller's; a retry with the same one gets the same attachment
   */
  CompletionStage<Opened> open(
      String volumeName, String host, String requestId, AccessMode mode, TakeOver takeOver);

  /**
   * The same, and the only way to open an encrypted volume. KEY_UNAVAILABLE if its key can't be
   * unwrapped; then nothing is attached or taken over.
   */
  default CompletionStage<Opened> open(OpenRequest request) {
    return open(
        request.volumeName(),
        request.host(),
        request.requestId(),
        request.mode(),
        request.takeOver());
  }

  /** Takes it from nobody. */
  default CompletionStage<Opened> open(
      String volumeName, String host, String requestId, AccessMode mode) {
    return open(volumeName, host, requestId, mode, TakeOver.FROM_NOBODY);
  }

  /** Ends with those of the attachments that are fenced. */
  CompletionStage<List<AttachmentId>> renew(String host, List<AttachmentId> attachments);

  /** The same, with the attachments' load. The MDS only shows the load, and does not store it. */
  default CompletionStage<List<AttachmentId>> renew(
      String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
    return renew(host, attachments);
  }

  /** The same, and also tells the attachments' rate limits. */
  default CompletionStage<Renewal.Reply> renew(Renewal renewal) {
    return renew(renewal.host(), renewal.attachments(), renewal.loads())
        .thenApply(fenced -> new Renewal.Reply(fenced, Map.of()));
  }

  /** Ends when no copyset admits the attachment any more; NOT_FOUND if another host has it. */
  CompletionStage<Void> close(String host, AttachmentId attachment);

  /**
   * @param allocate map the segment if it is not
   */
  CompletionStage<SegmentMapping> segment(
      VolumeId volume, AttachmentId attachment, long segmentIndex, boolean allocate);

  /**
   * Where copysets are now; without those that went on with their last replica and don't know yet
   * who may write there.
   */
  CompletionStage<List<CopysetPlacement>> placements(List<CopysetId> copysets);

  CompletionStage<Volume> volume(VolumeId volume);

  /** Reports the host's finished syncs by ticket, and ends with those that are still wanted. */
  default CompletionStage<List<VolumeSync.Task>> exchangeSyncs(
      String host, Map<Long, VolumeSync.Result> finished) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this MDS does not sync volumes", "upgrade the MDS"));
  }

  enum AccessMode {
    EXCLUSIVE,
    SHARED
  }

  /**
   * @param key present exactly if the volume is encrypted
   */
  record Opened(
      Volume volume, AttachmentId attachment, Duration leaseDuration, Optional<DataKey> key) {
    /** An opened volume that is not encrypted. */
    public Opened(Volume volume, AttachmentId attachment, Duration leaseDuration) {
      this(volume, attachment, leaseDuration, Optional.empty());
    }
  }
}
