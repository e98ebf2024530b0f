package io.kurve.mds.filesystem;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.core.metadata.HostReport.Failure;
import io.kurve.core.metadata.HostReport.LostWrites;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.core.object.Bucket;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.mds.filesystem.FileSystemFaults.Fault;
import io.kurve.mds.filesystem.FileSystemFaults.Kind;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the reports of volume hosts into faults and notices. */
record HostFaults(HostReports reports) {
  private static final int MAX_NAMED_HOSTS = 20;

  /** Empty without a bucket: a stalled data volume has reasons of its own. */
  Optional<Fault> bucket(FileSystemRecord record) {
    Map<String, StoreWait> waits = new TreeMap<>();
    for (HostReport report : reports.current().toList()) {
      Optional.ofNullable(report.waits().get(record.name()))
          .ifPresent(wait -> waits.put(report.host(), wait));
    }
    return record
        .origin()
        .bucket()
        .filter(_ -> record.phase().hasName() && !waits.isEmpty())
        .map(bucket -> waiting(record.name(), bucket, waits));
  }

  /** The faults of the hosts' disks. They need no mount, and outlast a file system's deletion. */
  Stream<Fault> disks(Optional<String> fileSystem) {
    return Stream.concat(
        reports
            .current()
            .flatMap(report ->
                cacheOff(report, fileSystem).filter(CacheOff::full).map(off -> full(report, off))),
        reports.remembered().flatMap(report -> lost(report, fileSystem)));
  }

  List<Reason> cacheNotices(Optional<String> fileSystem) {
    return reports
        .current()
        .flatMap(report -> cacheOff(report, fileSystem).map(off -> notice(report, off)))
        .toList();
  }

  private static Fault waiting(String fileSystem, Bucket bucket, Map<String, StoreWait> waits) {
    long seconds =
        waits.values().stream().mapToLong(wait -> wait.duration().toSeconds()).max().orElseThrow();
    Optional<Failure> failure =
        waits.values().stream().flatMap(wait -> wait.failure().stream()).findFirst();
    return new Fault(
        failure.map(last -> FileSystemFaults.kindOf(last.fault())).orElse(Kind.BUCKET_UNAVAILABLE),
        fileSystem,
        "%s waited %d s for bucket %s of file system %s: %s"
            .formatted(
                hostsHave(waits.keySet()),
                seconds,
                bucket,
                fileSystem,
                failure
                    .map(Failure::text)
                    .orElse("the S3 server does not answer, or is very slow")),
        failure
            .map(Failure::remedy)
            .orElse(
                "start the S3 server at %s, or restore the network path to it; written data is kept, and I/O continues by itself"
                    .formatted(bucket.endpoint())));
  }

  private static String hostsHave(Collection<String> hosts) {
    String names = hosts.stream().limit(MAX_NAMED_HOSTS).collect(Collectors.joining(", "));
    String others =
        hosts.size() > MAX_NAMED_HOSTS ? " and " + (hosts.size() - MAX_NAMED_HOSTS) + " more" : "";
    return hosts.size() == 1 ? "host " + names + " has" : "hosts " + names + others + " have";
  }

  private static Stream<CacheOff> cacheOff(HostReport report, Optional<String> fileSystem) {
    return report
        .cacheOff()
        .filter(off -> fileSystem.map(off.fileSystems()::contains).orElse(true))
        .stream();
  }

  private static Fault full(HostReport report, CacheOff off) {
    return new Fault(
        Kind.CACHE_DISK_FULL,
        report.host(),
        "the disk of %s on host %s is full (%s available): writes to shared file systems may fail there; earlier writes are kept"
            .formatted(report.cacheFolder(), report.host(), new ByteSize(off.availableBytes())),
        "free space on that disk");
  }

  private static Reason notice(HostReport report, CacheOff off) {
    boolean fixed = off.marginPercent() == 0;
    String setting =
        fixed
            ? "--cache-free-size"
            : "--cache-free-percent (now %d; on Kubernetes, spec.fileSystems.cacheFreePercent)"
                .formatted(off.marginPercent());
    return new Reason(
        "CACHE_OFF",
        report.host(),
        "the disk cache is off on host %s, so repeated reads are slower: the disk of %s has %s available, and the cache leaves %s free"
            .formatted(
                report.host(),
                report.cacheFolder(),
                new ByteSize(off.availableBytes()),
                new ByteSize(off.marginBytes())),
        "free space on that disk"
            + (off.marginBytes() == 0 ? "" : ", or lower the volume host's " + setting));
  }

  private static Stream<Fault> lost(HostReport report, Optional<String> fileSystem) {
    return report.lost().entrySet().stream()
        .filter(entry -> fileSystem.map(entry.getKey()::equals).orElse(true))
        .sorted(Map.Entry.comparingByKey())
        .map(entry -> lost(report, entry.getKey(), entry.getValue()));
  }

  private static Fault lost(HostReport report, String fileSystem, LostWrites writes) {
    return new Fault(
        Kind.LOST_WRITES,
        fileSystem,
        "%s written to %s of file system %s could not be committed; host %s has the only copy, in %s/lost/"
            .formatted(
                new ByteSize(writes.bytes()),
                Count.of(writes.files(), "file"),
                fileSystem,
                report.host(),
                report.cacheFolder()),
        "each folder there has the cause in extents.txt; restore what you need (docs/RUNBOOK.md#kurvewriteslost), then delete the folder");
  }
}
