package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.net.MetaserverEndpoint;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Gauge;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The file systems that the MDS has assigned to this metaserver. One thread changes the set. */
final class Assignments implements MetaserverEndpoint.Served {
  private final Resources resources;
  private final Loops loops;
  private final Gauge serving;
  private final Gauge overdue;
  private final LateReports late;
  private final Map<Long, AssignedFileSystem> all = new ConcurrentHashMap<>();
  private final Map<Long, EventLoop> loopOf = new HashMap<>();

  Assignments(Resources resources, Loops loops, CollectorRegistry registry) {
    this.resources = resources;
    this.loops = loops;
    this.late = new LateReports(resources.ports()::nanoTime, resources.ports()::ends);
    this.serving =
        Gauge.build("kurve_metaserver_file_systems", "File systems that this metaserver serves.")
            .register(registry);
    this.overdue =
        Gauge.build(
                "kurve_metaserver_overdue_recovery_points",
                "File systems whose recovery point is more than an hour late.")
            .register(registry);
  }

  void follow(List<Assignment> assigned) {
    List<AssignmentId> ids = assigned.stream().map(Assignment::id).toList();
    for (AssignedFileSystem one : List.copyOf(all.values())) {
      if (!ids.contains(one.id())) {
        one.stop();
        all.remove(one.id().fileSystem());
        loopOf.remove(one.id().fileSystem());
      }
    }
    for (Assignment assignment : assigned) {
      all.computeIfAbsent(assignment.fileSystem().id(), _ -> start(assignment)).update(assignment);
    }
  }

  private AssignedFileSystem start(Assignment assignment) {
    EventLoop loop = loops.leastUsed(loopOf.values());
    loopOf.put(assignment.fileSystem().id(), loop);
    return AssignedFileSystem.start(resources.usedOn(loop), assignment);
  }

  Map<AssignmentId, Report> reports() {
    Map<AssignmentId, CompletableFuture<Report>> asked = new HashMap<>();
    all.values().forEach(one -> asked.put(one.id(), one.report()));
    Map<AssignmentId, Report> reports = late.settle(asked);
    serving.set((double) reports.values().stream().filter(Report::serving).count());
    overdue.set(
        (double)
            all.values().stream()
                .filter(one -> one.served().flatMap(OpenFileSystem::overduePoint).isPresent())
                .count());
    return reports;
  }

  /** From any thread; does not wait. */
  void stopAll() {
    all.values().forEach(AssignedFileSystem::stop);
  }

  void closeAll() {
    stopAll();
    all.values().forEach(AssignedFileSystem::awaitEnd);
    all.clear();
  }

  @Override
  public FileMetadata metadata(long fileSystem) {
    return served(fileSystem, AssignedFileSystem::metadata);
  }

  @Override
  public SliceStore slices(long fileSystem) {
    return served(fileSystem, AssignedFileSystem::served).slices();
  }

  private <T> T served(long fileSystem, Function<AssignedFileSystem, Optional<T>> part) {
    return Optional.ofNullable(all.get(fileSystem))
        .flatMap(part)
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_LEADER,
                "this metaserver does not serve file system " + fileSystem + " now",
                "if this lasts, see `kurve cluster status`"));
  }
}
