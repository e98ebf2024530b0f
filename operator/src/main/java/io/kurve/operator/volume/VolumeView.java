package io.kurve.operator.volume;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.FileSystemReports;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Quantities;
import java.util.List;
import java.util.Optional;

/**
 * What a KurveVolume shows of a block volume or a shared file system.
 *
 * @param id unique among the cluster's volumes and file systems
 * @param usedBytes empty while it is unknown
 * @param trouble of the volume itself, not of its pool
 */
record VolumeView(
    KurveVolume.Kind kind,
    long id,
    String name,
    String handle,
    String pool,
    long sizeBytes,
    Optional<Long> usedBytes,
    boolean shared,
    Optional<MasterKeyName> masterKey,
    List<String> nodes,
    Optional<Finding> trouble) {

  static VolumeView of(ClusterId cluster, Provisioned provisioned, VolumeSurvey survey) {
    Volume volume = provisioned.volume();
    List<Attachment> attachments = provisioned.use().attachments();
    Optional<Finding> failed =
        provisioned
            .fileSystemFailure()
            .map(failure ->
                Finding.not(
                    Reason.FileSystemFailed,
                    "the volume's file system has failed: "
                        + failure
                        + " — delete the pods that have it mounted; it is then checked and mounted again for the next pod"));
    Optional<Finding> silent =
        attachments.stream()
            .filter(attachment -> attachment.state() == Attachment.State.LEASE_EXPIRED)
            .findFirst()
            .map(attachment -> silent(attachment.host(), "the volume attached"));
    return new VolumeView(
        KurveVolume.Kind.BlockVolume,
        provisioned.firstId().value(),
        volume.name(),
        new VolumeHandle(cluster, provisioned.firstId()).toString(),
        volume.pool(),
        volume.sizeBytes(),
        survey.usedBytes(volume.id()),
        volume.shared(),
        volume.masterKey(),
        attachments.stream().map(Attachment::host).distinct().toList(),
        failed.or(() -> silent));
  }

  /** Empty for one that is deleted: like a volume, it is not shown while in the recycle bin. */
  static Optional<VolumeView> of(
      ClusterId cluster, SharedFileSystem fileSystem, ClusterStatus status) {
    boolean deleted =
        switch (fileSystem.state()) {
          case CREATING, READY -> false;
          case DELETED, PURGING, RETAINED -> true;
        };
    if (deleted) {
      return Optional.empty();
    }
    Optional<SharedFileSystem.Report> report = FileSystemReports.current(fileSystem, status);
    Optional<SharedFileSystem.Report> serving = report.filter(SharedFileSystem.Report::serving);
    List<Session> sessions = serving.map(SharedFileSystem.Report::sessions).orElse(List.of());
    return Optional.of(
        new VolumeView(
            KurveVolume.Kind.SharedFileSystem,
            fileSystem.firstId(),
            fileSystem.name(),
            new FileSystemHandle(cluster, fileSystem.firstId()).toString(),
            fileSystem.pool(),
            Quantities.volumeSize(fileSystem.quotaBytes()),
            serving.map(SharedFileSystem.Report::usedBytes),
            true,
            fileSystem.masterKey(),
            sessions.stream().map(Session::host).distinct().sorted().toList(),
            troubleIn(report.orElse(SharedFileSystem.Report.notServing(Optional.empty())))));
  }

  private static Optional<Finding> troubleIn(SharedFileSystem.Report report) {
    if (report.problem().isPresent()) {
      return Optional.of(
          new Finding(
              report.serving(),
              report.serving() ? Reason.Degraded : Reason.FileSystemFailed,
              "the file system has a problem: " + report.problem().get()));
    }
    if (!report.serving()) {
      return Optional.of(
          Finding.not(
              Reason.WaitingForMetaserver,
              "no metaserver serves the file system, so calls wait — see the condition "
                  + ClusterConditions.METASERVERS_READY
                  + " of its KurveCluster"));
    }
    return report.sessions().stream()
        .filter(session -> !session.isLive())
        .findFirst()
        .map(session -> silent(session.host(), "the file system mounted"));
  }

  private static Finding silent(String node, String what) {
    return new Finding(
        true,
        Reason.HostSilent,
        "node %s has %s and is unresponsive — if the node is dead and failover does not move the pod, taint the node out-of-service"
            .formatted(node, what));
  }
}
