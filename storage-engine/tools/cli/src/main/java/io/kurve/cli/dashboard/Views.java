package io.kurve.cli.dashboard;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.object.Bucket;
import io.kurve.mds.health.ReasonCode;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The MDS's answers as the page reads them. Only the page does, so the keys may change. */
final class Views {

  private Views() {}

  record StatusView(Health health, List<ReasonView> reasons, long capacityBytes, long usedBytes) {}

  /**
   * @param stalls false also for a code of a newer release
   */
  record ReasonView(String code, String object, String text, String cure, boolean stalls) {}

  static StatusView status(ClusterStatus status, UnaryOperator<String> commands) {
    return new StatusView(
        status.health(),
        reasons(status.reasons(), commands),
        status.capacityBytes(),
        status.usedBytes());
  }

  private static List<ReasonView> reasons(List<Reason> reasons, UnaryOperator<String> commands) {
    return reasons.stream()
        .map(reason ->
            new ReasonView(
                reason.code(),
                reason.object(),
                commands.apply(reason.text()),
                commands.apply(reason.cure()),
                Stream.of(ReasonCode.values())
                    .anyMatch(code ->
                        code.health() == Health.STALLED && code.name().equals(reason.code()))))
        .toList();
  }

  record ActivityView(Map<Long, IoLoad> loads, Rebuild rebuild, Map<String, Long> reservedBytes) {}

  static ActivityView activity(Activity activity) {
    return new ActivityView(byId(activity.loads()), activity.rebuild(), activity.reservedBytes());
  }

  static <T> Map<Long, T> byId(Map<VolumeId, T> values) {
    Map<Long, T> byId = new HashMap<>();
    values.forEach((volume, value) -> byId.put(volume.value(), value));
    return byId;
  }

  record DiskView(
      long id,
      String name,
      String node,
      Optional<String> zone,
      Optional<String> pool,
      DiskState state,
      boolean draining,
      long totalBytes,
      long usedBytes,
      int copysets,
      int leaders) {}

  static DiskView disk(DiskInfo disk) {
    return new DiskView(
        disk.replica().chunkserver().value(),
        disk.diskName(),
        disk.server(),
        disk.labels().zone(),
        disk.pool(),
        disk.state(),
        disk.draining(),
        disk.totalBytes(),
        disk.usedBytes(),
        disk.copysets(),
        disk.leaders());
  }

  record ScrubView(List<ReasonView> notices, List<ScrubStatus.OfDisk> disks) {}

  static ScrubView scrub(ScrubStatus scrub, UnaryOperator<String> commands) {
    return new ScrubView(reasons(scrub.notices(), commands), scrub.disks());
  }

  record VolumeView(
      long id,
      String name,
      String pool,
      long sizeBytes,
      Volume.State state,
      List<HostView> hosts,
      Optional<Duration> purgedIn,
      Optional<String> fileSystemFailure) {}

  record HostView(String name, boolean responsive) {}

  static VolumeView volume(VolumeUse use, Optional<String> fileSystemFailure) {
    Volume volume = use.volume();
    return new VolumeView(
        volume.id().value(),
        volume.name(),
        volume.pool(),
        volume.sizeBytes(),
        volume.state(),
        use.attachments().stream()
            .filter(one -> one.state() != Attachment.State.FENCED)
            .map(one -> new HostView(one.host(), one.state() != Attachment.State.LEASE_EXPIRED))
            .toList(),
        use.bin().map(bin -> bin.left()),
        fileSystemFailure);
  }

  /**
   * @param volumes the ids of the volumes that hold it, whose load is shown as its own
   */
  record FileSystemView(
      long id,
      String name,
      String pool,
      long sizeBytes,
      Optional<Long> usedBytes,
      SharedFileSystem.State state,
      boolean served,
      Optional<String> bucket,
      List<HostView> hosts,
      List<Long> volumes,
      Optional<Duration> purgedIn,
      Optional<String> problem) {}

  static FileSystemView fileSystem(SharedFileSystem fileSystem) {
    Optional<SharedFileSystem.Report> served =
        fileSystem.report().filter(SharedFileSystem.Report::serving);
    return new FileSystemView(
        fileSystem.id(),
        fileSystem.name(),
        fileSystem.pool(),
        fileSystem.quotaBytes(),
        served.map(SharedFileSystem.Report::usedBytes),
        fileSystem.state(),
        served.isPresent(),
        fileSystem.bucket().map(Bucket::url),
        served.stream()
            .flatMap(report -> report.sessions().stream())
            .map(session -> new HostView(session.host(), session.isLive()))
            .distinct()
            .toList(),
        Stream.concat(Stream.of(fileSystem.metadataVolume()), fileSystem.dataVolume().stream())
            .map(volume -> volume.id().value())
            .toList(),
        fileSystem.bin().map(bin -> bin.left()),
        fileSystem.report().flatMap(SharedFileSystem.Report::problem));
  }

  /**
   * @param age of the operator's announcement
   */
  record ClaimsView(Map<Long, List<Claim>> byVolume, Optional<Duration> age) {}

  static ClaimsView claims(Claim.Listing listing) {
    return new ClaimsView(
        listing.claims().stream().collect(Collectors.groupingBy(claim -> claim.volume().value())),
        listing.age());
  }

  record SnapshotView(
      long id, long volumeId, String volume, String name, long sizeBytes, Instant created) {}

  static SnapshotView snapshot(Snapshot snapshot) {
    return new SnapshotView(
        snapshot.id().value(),
        snapshot.volume().value(),
        snapshot.volumeName(),
        snapshot.name(),
        snapshot.sizeBytes(),
        snapshot.created());
  }

  /** In bytes, by id. */
  record UsageView(Map<Long, Long> volumes, Map<Long, Long> snapshots) {}

  static UsageView usage(SpaceUsage.Report report) {
    UsageView view = new UsageView(new HashMap<>(), new HashMap<>());
    report.volumes().forEach((id, usage) -> view.volumes().put(id.value(), usage.heldBytes()));
    report.snapshotBytes().forEach((id, bytes) -> view.snapshots().put(id.value(), bytes));
    return view;
  }
}
