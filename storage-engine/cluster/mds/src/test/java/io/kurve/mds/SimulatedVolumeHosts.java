package io.kurve.mds;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.protocol.control.MdsServices;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The volume hosts of {@link SimulatedDisks}. A host opens each volume that is published to it, and
 * maps a segment, so that a fence has copysets to reach.
 */
record SimulatedVolumeHosts(MdsServices mds) {
  private static final Logger LOG = LoggerFactory.getLogger(SimulatedVolumeHosts.class);

  /** Opens the new volumes of these hosts, and renews their attachments. */
  void serve(Set<String> hosts) {
    logFailure(mds.provisioning().allProvisioned().thenAccept(volumes -> serve(hosts, volumes)));
  }

  private void serve(Set<String> hosts, List<Provisioned> volumes) {
    Map<String, List<AttachmentId>> open = new HashMap<>();
    for (Provisioned volume : volumes) {
      List<Attachment> attachments = volume.use().attachments();
      attachments.forEach(
          one -> open.computeIfAbsent(one.host(), _ -> new ArrayList<>()).add(one.id()));
      volume.publications().stream()
          .filter(publication -> attachments.isEmpty() && hosts.contains(publication.host()))
          .forEach(publication -> open(volume.volume().name(), publication));
    }
    open.keySet().retainAll(hosts);
    open.forEach((host, attachments) -> logFailure(mds.metadata().renew(host, attachments)));
  }

  private void open(String volume, Publication publication) {
    MetadataService metadata = mds.metadata();
    logFailure(
        metadata
            .open(volume, publication.host(), volume + "/" + publication.id(), AccessMode.EXCLUSIVE)
            .thenCompose(
                opened -> metadata.segment(opened.volume().id(), opened.attachment(), 0, true)));
  }

  private static void logFailure(CompletionStage<?> call) {
    var _ =
        call.whenComplete((_, failure) -> {
          if (failure != null) {
            LOG.warn("a volume host's call failed", failure);
          }
        });
  }
}
