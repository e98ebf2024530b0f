package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.kubernetes.Pages;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Reads and deletes the VolumeAttachments of Kurve's volumes. */
record VolumeAttachments(KubernetesClient client) {

  record Attached(VolumeAttachment object, StorageHandle volume) {
    String node() {
      return object.getSpec().getNodeName();
    }
  }

  /** Omits the attachments that are already being deleted. */
  List<Attached> on(Predicate<String> node) {
    return Pages.stream(client.resources(VolumeAttachment.class))
        .filter(one -> one.getSpec().getAttacher().equals(VolumeHandle.CSI_DRIVER))
        .filter(one -> !one.isMarkedForDeletion() && node.test(one.getSpec().getNodeName()))
        .flatMap(one -> volume(one).map(volume -> new Attached(one, volume)).stream())
        .toList();
  }

  /**
   * The attach-detach controller remembers a deleted Node's volumes as mounted for six minutes, but
   * checks every minute whether their attachments still exist.
   */
  void release(String node, Set<String> handles) {
    for (Attached attached : on(node::equals)) {
      if (handles.contains(attached.volume().toString())) {
        client
            .resource(attached.object())
            .lockResourceVersion(attached.object().getMetadata().getResourceVersion())
            .delete();
      }
    }
  }

  private Optional<StorageHandle> volume(VolumeAttachment attachment) {
    return Optional.ofNullable(attachment.getSpec().getSource().getPersistentVolumeName())
        .map(name -> client.persistentVolumes().withName(name).get())
        .flatMap(PodVolumes::handle);
  }
}
