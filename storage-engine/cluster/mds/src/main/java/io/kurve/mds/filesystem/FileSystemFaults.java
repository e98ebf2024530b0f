package io.kurve.mds.filesystem;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.unit.ByteSize;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What is wrong with file systems, for the cluster's status. */
public record FileSystemFaults(FileSystemTable table, Assignments assignments, HostReports hosts) {
  public enum Kind {
    UNSERVED,
    PROBLEM,
    BUCKET_UNAVAILABLE,
    BUCKET_DENIED,
    CACHE_DISK_FULL,
    LOST_WRITES,
    MOUNT_UNRESPONSIVE
  }

  public record Fault(Kind kind, String object, String text, String remedy) {}

  public List<Fault> find() {
    return Stream.concat(
            table.all().stream().filter(record -> record.needsMetaserver()).flatMap(this::of),
            new HostFaults(hosts).disks(Optional.empty()))
        .toList();
  }

  private Stream<Fault> of(FileSystemRecord record) {
    Optional<Fault> ofHosts = new HostFaults(hosts).bucket(record);
    Stream<Fault> ofMetaserver =
        unserved(record)
            .map(Stream::of)
            .orElseGet(() ->
                assignments.report(record).stream()
                    .flatMap(
                        one -> Stream.concat(reported(record, one), unknownPins(record, one))));
    // One outage of a bucket is one reason.
    Optional<Kind> outage = ofHosts.map(Fault::kind).filter(kind -> kind != Kind.PROBLEM);
    return Stream.concat(
        ofHosts.stream(), ofMetaserver.filter(fault -> !outage.equals(Optional.of(fault.kind()))));
  }

  private Optional<Fault> unserved(FileSystemRecord record) {
    if (!assignments.isUnserved(record)) {
      return Optional.empty();
    }
    Optional<String> holder = assignments.holder(record).map(Provisioning.Publication::host);
    if (holder.isEmpty()
        && record.phase() instanceof Phase.Creating
        && assignments.metaservers().available().isEmpty()) {
      return Optional.of(
          new Fault(
              Kind.UNSERVED,
              record.name(),
              "the new " + subject(record) + " is waiting for a metaserver",
              "on Kubernetes, wait: the operator starts the metaservers with the first file system; elsewhere, run a metaserver"));
    }
    return Optional.of(
        new Fault(
            Kind.UNSERVED,
            record.name(),
            subject(record)
                + holder
                    .map(name -> " is assigned to metaserver " + name + ", which is unresponsive")
                    .orElse(" has no metaserver"),
            assignments.metaservers().available().isEmpty()
                ? "start a metaserver, or see its log"
                : assignments.metaservers().available().stream()
                        .anyMatch(name -> assignments.metaservers().supports(name, record.format()))
                    ? "wait: a metaserver takes over when the previous one is fenced"
                    : "upgrade the metaservers: none of them can read file system format "
                        + record.format()));
  }

  private Stream<Fault> unknownPins(FileSystemRecord record, Report report) {
    List<Long> pins =
        record.phase() instanceof Phase.Ready
            ? new PinOrders(table).unknown(record, report)
            : List.of();
    return pins.stream()
        .map(pin ->
            new Fault(
                Kind.PROBLEM,
                record.name(),
                "%s keeps objects for pin %d, whose snapshot the MDS does not know; all its pins hold %s"
                    .formatted(subject(record), pin, new ByteSize(report.pins().heldBytes())),
                "recover its clones with `kurve fs recover`; if it has none, run `kurve fs snapshot release-pin %s %d`"
                    .formatted(record.name(), pin)));
  }

  private static Stream<Fault> reported(FileSystemRecord record, Report report) {
    String name = record.name();
    Stream<Fault> problem =
        report.problem().stream().map(line -> problem(record, kindOf(report.bucketFault()), line));
    Stream<Fault> mounts =
        report.sessions().stream()
            .filter(session -> !session.isLive() && !(record.phase() instanceof Phase.Retained))
            .map(session ->
                new Fault(
                    Kind.MOUNT_UNRESPONSIVE,
                    name,
                    "host %s has file system %s mounted and was last seen %d s ago"
                        .formatted(session.host(), name, session.unresponsive().toSeconds()),
                    "check that the host is running; if it is gone, run `kurve fs evict %s --session %d`"
                        .formatted(name, session.id())));
    return Stream.concat(problem, mounts);
  }

  /** The metaserver's line has the cause and, after a dash, the remedy. */
  private static Fault problem(FileSystemRecord record, Kind kind, String line) {
    String[] parts = line.split(" — ", 2);
    String remedy = parts.length == 2 ? parts[1] : "see the metaserver's log";
    return new Fault(
        kind,
        record.name(),
        subject(record) + ": " + parts[0],
        record.phase() instanceof Phase.Emptying
            ? "%s; or leave its objects behind with `kurve fs purge %s --keep-objects`"
                .formatted(remedy, record.name())
            : record.phase() instanceof Phase.Retained
                ? "until its snapshots are flattened or deleted, keep their origin; " + remedy
                : remedy);
  }

  static Kind kindOf(Optional<BucketFault> reported) {
    return reported
        .map(fault ->
            switch (fault) {
              case UNAVAILABLE -> Kind.BUCKET_UNAVAILABLE;
              case DENIED -> Kind.BUCKET_DENIED;
            })
        .orElse(Kind.PROBLEM);
  }

  private static String subject(FileSystemRecord record) {
    if (record.phase() instanceof Phase.Retained) {
      return "file system " + record.name() + " from before a rollback";
    }
    return (record.phase().hasName() ? "file system " : "deleted file system ") + record.name();
  }
}
