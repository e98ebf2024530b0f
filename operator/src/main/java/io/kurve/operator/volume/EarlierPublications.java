package io.kurve.operator.volume;

import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the publications that an earlier Kubernetes has left in the metadata. Only the deletion of a
 * VolumeAttachment ends a publication, so one without a VolumeAttachment would keep its volume from
 * every other node for ever.
 */
public final class EarlierPublications {
  private static final Logger LOG = LoggerFactory.getLogger(EarlierPublications.class);

  /** In the cluster's Secret until the work is done, which may need a restarted metaserver. */
  private static final String PENDING = "earlier-publications";

  private final Reconciliation reconciliation;
  private final Engine engine;

  /** A host that may use a volume or a file system, and the call that ends this. */
  private record Published(String handle, String host, Supplier<CompletionStage<Void>> unpublish) {}

  public EarlierPublications(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.engine = reconciliation.engine();
  }

  /** Acts only after a new Secret or a recovery, when Kubernetes may have been replaced. */
  public void end(ClusterSecret secret) {
    if (!secret.hasRestoredClaims() && secret.text(PENDING).isEmpty()) {
      secret.put(reconciliation.context(), Map.of(PENDING, "true"));
    }
    // The key stays until the claims are restored, or the next pass would put it back.
    if (!secret.text(PENDING).isEmpty() && endAll() && secret.hasRestoredClaims()) {
      secret.remove(reconciliation.context(), List.of(PENDING));
    }
  }

  /** Returns whether none is left. */
  private boolean endAll() {
    List<Published> published = new ArrayList<>();
    boolean complete = findOfVolumes(published);
    complete &= findOfFileSystems(published);
    // Read afterwards: a VolumeAttachment exists before its publication does.
    Map<String, Set<String>> attached = handlesByNode();
    for (Published one : published) {
      if (!attached.getOrDefault(one.host(), Set.of()).contains(one.handle())) {
        complete &= !isStaged(one) && unpublish(one);
      }
    }
    return complete;
  }

  /** A pod keeps running after its PersistentVolume or its VolumeAttachment has been lost. */
  private boolean isStaged(Published one) {
    return reconciliation
        .node(one.host())
        // The list of a dead node's kubelet never changes.
        .filter(node -> Nodes.isReady(node) && Nodes.stagedHandles(node).contains(one.handle()))
        .isPresent();
  }

  private static boolean unpublish(Published one) {
    Optional<KurveException> failure = Answer.failureOf(one.unpublish().get());
    LOG.info(
        "volume {} was published to {} without a VolumeAttachment: {}",
        one.handle(),
        one.host(),
        failure.map(KurveException::oneLine).orElse("it is unpublished"));
    return failure.isEmpty();
  }

  private boolean findOfVolumes(List<Published> found) {
    Optional<List<Provisioned>> volumes = Answer.of(engine.provisioning().allProvisioned()).value();
    for (Provisioned volume : volumes.orElse(List.of())) {
      for (Publication publication : volume.publications()) {
        found.add(
            new Published(
                new VolumeHandle(reconciliation.id(), volume.firstId()).toString(),
                publication.host(),
                () ->
                    engine
                        .provisioning()
                        .unpublish(
                            volume.volume().id(),
                            volume.epoch(),
                            Optional.of(publication.host()))));
      }
    }
    return volumes.isPresent();
  }

  private boolean findOfFileSystems(List<Published> found) {
    Optional<List<SharedFileSystem>> all =
        Answer.orNoneIfUnsupported(Answer.of(engine.fileSystems().listFileSystems()));
    boolean complete = all.isPresent();
    for (SharedFileSystem fileSystem : all.orElse(List.of())) {
      if (fileSystem.state() == SharedFileSystem.State.READY) {
        Optional<Set<String>> hosts = hostsOf(fileSystem);
        complete &= hosts.isPresent();
        for (String host : hosts.orElse(Set.of())) {
          found.add(
              new Published(
                  new FileSystemHandle(reconciliation.id(), fileSystem.firstId()).toString(),
                  host,
                  () -> engine.fileSystemAccess().unpublish(fileSystem.id(), Optional.of(host))));
        }
      }
    }
    return complete;
  }

  /** Empty while no metaserver serves the file system. */
  private Optional<Set<String>> hostsOf(SharedFileSystem fileSystem) {
    return fileSystem
        .report()
        .filter(SharedFileSystem.Report::serving)
        .flatMap(_ -> Answer.of(engine.fileSystemAccess().admitted(fileSystem.id())).value())
        .map(admitted -> admitted.readOnlyByHost().keySet());
  }

  private Map<String, Set<String>> handlesByNode() {
    KubernetesClient client = reconciliation.client();
    Map<String, Set<String>> nodesByVolume = new HashMap<>();
    Pages.stream(client.resources(VolumeAttachment.class))
        .map(VolumeAttachment::getSpec)
        .filter(spec -> spec.getAttacher().equals(VolumeHandle.CSI_DRIVER))
        .forEach(spec ->
            nodesByVolume
                .computeIfAbsent(spec.getSource().getPersistentVolumeName(), _ -> new HashSet<>())
                .add(spec.getNodeName()));
    Map<String, Set<String>> handles = new HashMap<>();
    Pages.stream(client.persistentVolumes())
        .filter(volume -> volume.getSpec().getCsi() != null)
        .forEach(volume -> {
          for (String node : nodesByVolume.getOrDefault(Owned.name(volume), Set.of())) {
            handles
                .computeIfAbsent(node, _ -> new HashSet<>())
                .add(volume.getSpec().getCsi().getVolumeHandle());
          }
        });
    return handles;
  }
}
