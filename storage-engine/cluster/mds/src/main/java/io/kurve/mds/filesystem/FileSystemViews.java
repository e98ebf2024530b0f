package io.kurve.mds.filesystem;

import io.kurve.core.failure.ExceptionNames;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.Binned;
import io.kurve.mds.volume.RecycleBin;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** File systems as callers see them: the record, its volumes, and what servers report. */
public record FileSystemViews(
    BackingVolumes volumes, RecycleBin bin, Assignments assignments, HostReports hosts) {
  SharedFileSystem describe(FileSystemRecord record) {
    FileSystemRecord.Origin origin = record.origin();
    return new SharedFileSystem(
        record.id(),
        origin.uuid(),
        record.name(),
        record.quotaBytes(),
        origin.bucket(),
        origin.cacheMode(),
        volumes.describe(origin.metadataVolume()),
        origin.dataVolume().flatMap(volumes::find),
        record.phase().state(),
        origin.created(),
        record.phase() instanceof Phase.Deleted(Binned stay)
            ? Optional.of(bin.describe(stay))
            : Optional.empty(),
        assignments.heard(record).map(known -> known.last().metaserver()),
        assignments.report(record).map(last -> shown(record, last)),
        volumes.poolOf(origin.metadataVolume()),
        record.format(),
        record.descent().describe(),
        volumes.keyOf(origin.metadataVolume()),
        origin.earlyReplies());
  }

  /**
   * The sessions stay, because a metaserver that is only cut off from the MDS still serves them.
   */
  private Report shown(FileSystemRecord record, Report last) {
    return new Report(
        last.serving(),
        last.usedBytes(),
        last.inodes(),
        last.sessions(),
        problem(record, last).map(ExceptionNames::toWords),
        last.bucketFault(),
        last.notices(),
        last.format(),
        last.pins(),
        last.damaged(),
        last.unchanged(),
        last.mountPause());
  }

  /** File systems that share a bucket share its notices. */
  List<Reason> notices(FileSystemTable table, Optional<String> fileSystem) {
    Stream<Reason> ofBuckets =
        table.all().stream()
            .filter(record ->
                record.phase().hasName() && fileSystem.map(record.name()::equals).orElse(true))
            .flatMap(record -> assignments.report(record).stream())
            .flatMap(report -> report.notices().stream())
            .distinct();
    return Stream.concat(new HostFaults(hosts).cacheNotices(fileSystem).stream(), ofBuckets)
        .toList();
  }

  /** The most urgent one; the cluster's status has all. */
  private Optional<String> problem(FileSystemRecord record, Report last) {
    if (assignments.isUnserved(record)) {
      return last.problem().or(() -> Optional.of("the metaserver does not respond"));
    }
    if (!last.serving()) {
      return last.problem();
    }
    HostFaults faults = new HostFaults(hosts);
    return faults
        .bucket(record)
        .map(FileSystemViews::oneLine)
        .or(last::problem)
        .or(() ->
            faults.disks(Optional.of(record.name())).findFirst().map(FileSystemViews::oneLine));
  }

  private static String oneLine(FileSystemFaults.Fault fault) {
    return fault.text() + " — " + fault.remedy();
  }
}
