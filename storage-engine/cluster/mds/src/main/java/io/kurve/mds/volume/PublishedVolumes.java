package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.security.NodeRequest;
import io.kurve.mds.leadership.LeaderContext;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Keeps node certificates to the volumes that an orchestrator has published (rule S8). What does
 * not exist passes, so that the call itself gives its usual answer.
 */
public final class PublishedVolumes {
  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final VolumeTable volumeTable;

  public PublishedVolumes(LeaderContext context) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.volumeTable = context.table(VolumeTable.class);
  }

  /** Returns why the node may not make the request; empty if it may. */
  public CompletionStage<Optional<KurveException>> refusal(NodeRequest request) {
    return context
        .gate()
        .read(() ->
            switch (request) {
              case NodeRequest.Open(String name, String host) -> refusalToOpen(name, host);
              case NodeRequest.Use(AttachmentId attachment) -> refusalToUse(attachment);
            });
  }

  /** With the code of an open after an unpublish, which volume hosts take as final. */
  private Optional<KurveException> refusalToOpen(String name, String host) {
    return volumeTable
        .activeVolume(name)
        .filter(volume -> !isPublished(volume, host))
        .map(_ ->
            new KurveException(
                ErrorCode.ATTACHED_ELSEWHERE,
                "volume %s is not published to %s, and a node may open no other volume"
                    .formatted(name, host),
                "use it through a PersistentVolume"));
  }

  /** An attachment that is being fenced gives no access, and its host may still close it. */
  private Optional<KurveException> refusalToUse(AttachmentId attachment) {
    return attachmentTable
        .volumeOf(attachment)
        .flatMap(volumeTable::volume)
        .filter(volume ->
            attachmentTable.attachments(volume.id()).record().entries().stream()
                .filter(entry -> entry.id().equals(attachment) && !entry.fencing())
                .anyMatch(entry -> !isPublished(volume, entry.host())))
        .map(_ ->
            new KurveException(
                ErrorCode.REFUSED,
                attachment + " is not of a published volume, and a node may use no other",
                "use the volume through a PersistentVolume, or with a client's certificate"));
  }

  /** A file system's volumes are published to its metaserver, whose name a node could claim. */
  private boolean isPublished(VolumeRecord volume, String host) {
    return !volume.isInternal()
        && attachmentTable.provision(volume.id()).publicationOf(host).isPresent();
  }
}
