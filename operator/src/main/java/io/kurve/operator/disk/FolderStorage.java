package io.kurve.operator.disk;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.metadata.Pool;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.StorageSpec;
import io.kurve.operator.disk.Selection.Choice;
import io.kurve.operator.kubernetes.AgentFolder;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.DiskOwnership;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What {@code spec.storage.folder} asks for (ADR 145). Pure.
 *
 * @param objects the KurveDisks of all clusters
 */
public record FolderStorage(ClusterSpec spec, ClusterId cluster, List<KurveDisk> objects) {

  /** The agents stay with the files in use, also if the spec names another folder or none. */
  public Optional<AgentFolder> forAgents() {
    return formerFolder().map(path -> new AgentFolder(path, 0, 0)).or(this::wanted);
  }

  private Optional<StorageSpec.Folder> folder() {
    return Optional.ofNullable(spec.storage()).map(StorageSpec::folder);
  }

  private Optional<AgentFolder> wanted() {
    return folder()
        .map(folder ->
            new AgentFolder(
                folder.path().replaceAll("/$", "") + "/" + cluster + "/disks",
                Quantities.bytes(folder.size()),
                folder.freePercent()));
  }

  private boolean isWanted(String path) {
    return wanted().filter(folder -> folder.path().equals(path)).isPresent();
  }

  /** A folder that has claimed files, and that the spec no longer names. */
  private Optional<String> formerFolder() {
    return objects.stream()
        .flatMap(disk -> DiskOwnership.claim(disk).stream())
        .filter(claim -> claim.clusterId().equals(cluster.toString()))
        .map(KurveDisk.Claim::link)
        .filter(DiskLinks::isFile)
        .map(DiskLinks::path)
        .filter(path -> !isWanted(path))
        .findFirst();
  }

  private boolean covers(Map<String, String> nodeLabels) {
    return folder().isPresent()
        && nodeLabels
            .entrySet()
            .containsAll(
                folder().map(StorageSpec.Folder::nodeSelector).orElse(Map.of()).entrySet());
  }

  Choice choose(Selection.OnNode file) {
    return covers(file.labels())
            && isWanted(DiskLinks.path(file.disk().names().path()))
            && formerFolder().isEmpty()
        ? new Choice.Selected(Pool.DEFAULT, true)
        : new Choice.NotSelected(
            "storage.folder does not select this file — if it is drained, delete it on its node");
  }

  /** Empty if the node has the files that the spec asks for, or is about to get them. */
  Optional<Finding> problem(String node, Map<String, String> labels, List<FoundDisk> disks) {
    if (!covers(labels)) {
      return Optional.empty();
    }
    Optional<String> former = formerFolder();
    if (former.isPresent()) {
      return Optional.of(
          Finding.not(
              Reason.Refused,
              "storage.folder.path has changed, but the files in %s are still in use — set the path back, or drain the files to disks (docs/start/folder.md)"
                  .formatted(former.get())));
    }
    if (disks.stream().noneMatch(DiskFiles::isFile)) {
      return Optional.of(
          Finding.not(
              Reason.NoSuchDisk,
              "the disk agent on %s does not serve storage.folder yet — if this lasts, check that the cluster's image is version 0.2.0 or newer"
                  .formatted(node)));
    }
    return objects.stream()
        .filter(disk -> disk.getSpec().node().equals(node))
        .filter(disk -> DiskFiles.isFileOf(cluster, disk.getSpec().identity()))
        .flatMap(disk -> Optional.ofNullable(disk.getStatus()).stream())
        .filter(status -> status.state() == KurveDisk.State.Ineligible)
        .findFirst()
        .map(status ->
            Finding.not(
                Reason.Refused, "node " + node + ": " + status.conditions().getFirst().message()));
  }
}
