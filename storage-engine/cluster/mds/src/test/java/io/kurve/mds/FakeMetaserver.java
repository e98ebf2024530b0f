package io.kurve.mds;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.Metaserver;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.TakeOver;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * A metaserver process in a {@link TestCluster}: it beats, opens its volumes and does its tasks.
 */
final class FakeMetaserver {
  final String name;
  final HostAndPort address;

  /** The attachment of each assignment's metadata volume. */
  final Map<AssignmentId, AttachmentId> open = new HashMap<>();

  final Set<Long> emptied = new LinkedHashSet<>();
  List<Assignment> assignments = List.of();
  List<Session> sessions = List.of();
  Optional<String> bucketFailure = Optional.empty();
  Optional<BucketFault> bucketFault = Optional.empty();
  int newestFormat = SharedFileSystem.NEWEST_FORMAT;
  Optional<String> host = Optional.empty();
  boolean confirmsPins = true;
  boolean flattens = true;
  Optional<ErrorCode> openingFailure = Optional.empty();
  boolean unchanged;
  boolean confirmsMountPauses = true;
  boolean paused;
  boolean stopping;
  private final TestCluster cluster;
  private final Map<Long, Integer> formats = new HashMap<>();

  /** The last step of each pin, by file system. */
  private final Map<Long, Map<Long, Step>> pins = new HashMap<>();

  FakeMetaserver(TestCluster cluster, String name) {
    this.cluster = cluster;
    this.name = name;
    this.address = new HostAndPort(name, 7600);
    beat();
  }

  private void beat() {
    cluster.loop.schedule(MetaserverRegistry.HEARTBEAT_INTERVAL, this::beat);
    if (paused) {
      return;
    }
    Map<AssignmentId, Report> reports = new HashMap<>();
    open.keySet()
        .forEach(id ->
            reports.put(
                id,
                new Report(
                        true,
                        4096,
                        1,
                        sessions,
                        bucketFailure,
                        bucketFault,
                        List.of(),
                        formats.getOrDefault(id.fileSystem(), SharedFileSystem.FIRST_FORMAT),
                        new SharedFileSystem.Pins(
                            pins.getOrDefault(id.fileSystem(), Map.of()).keySet(), 0))
                    .withMountCheck(
                        confirmsMountPauses ? mountPause(id.fileSystem()) : 0, unchanged)));
    openingFailure.ifPresent(code ->
        reports.replaceAll(
            (_, _) -> Report.failed(new KurveException(code, "it does not open", ""))));
    var _ =
        registry()
            .metaserverHeartbeat(
                new Heartbeat(new Metaserver(name, address), reports, stopping, newestFormat, host))
            .thenAccept(reply -> {
              assignments = reply;
              open.keySet().retainAll(reply.stream().map(Assignment::id).toList());
              if (!stopping) {
                reply.forEach(this::work);
              }
            });
  }

  long mountPause(long fileSystem) {
    return assignments.stream()
        .filter(one -> one.fileSystem().id() == fileSystem)
        .mapToLong(Assignment::mountPause)
        .findFirst()
        .orElse(0);
  }

  private void work(Assignment assignment) {
    SharedFileSystem fileSystem = assignment.fileSystem();
    AssignmentId id = assignment.id();
    if (!open.containsKey(id)) {
      var _ =
          attach(fileSystem.metadataVolume(), id.toString())
              .thenAccept(attachment -> open.put(id, attachment));
    } else if (fileSystem.state() == State.CREATING) {
      var _ =
          bucketFailure
              .map(reason -> registry().creationFailed(id, reason))
              .orElseGet(() -> registry().creationSucceeded(id));
    } else if (fileSystem.state() == State.PURGING && bucketFailure.isEmpty()) {
      emptied.add(fileSystem.id());
      var _ = registry().prefixEmptied(id);
    } else if (fileSystem.state() == State.READY || fileSystem.state() == State.RETAINED) {
      serve(assignment);
    }
  }

  private void serve(Assignment assignment) {
    SharedFileSystem fileSystem = assignment.fileSystem();
    formats.put(fileSystem.id(), fileSystem.format());
    for (PinOrder order : assignment.pinOrders()) {
      pinsOf(fileSystem).put(order.pin(), order.step());
      pinsOf(fileSystem).values().remove(Step.RELEASE);
      if (confirmsPins) {
        var _ = registry().pinOrderDone(assignment.id(), order);
      }
    }
    if (flattens
        && fileSystem.ancestry().flattening()
        && !fileSystem.ancestry().ancestors().isEmpty()) {
      var _ = registry().flattened(assignment.id());
    }
  }

  Map<Long, Step> pinsOf(SharedFileSystem fileSystem) {
    return pins.computeIfAbsent(fileSystem.id(), _ -> new HashMap<>());
  }

  /** Writes one chunk, so that copysets know the volume and take part in its fence. */
  CompletionStage<AttachmentId> attach(BackingVolume volume, String requestId) {
    MetadataService metadata = cluster.mds.services().metadata();
    return metadata
        .open(
            new OpenRequest(
                volume.name(), name, requestId, AccessMode.EXCLUSIVE, TakeOver.FROM_NOBODY, true))
        .thenCompose(opened ->
            metadata
                .segment(volume.id(), opened.attachment(), 0, true)
                .thenApply(mapping -> {
                  SegmentMap map = mapping.segment().orElseThrow();
                  cluster
                      .chunkservers
                      .copyset(map.copysets().getFirst())
                      .chunks
                      .add(new ChunkAddress(volume.id(), 0, map.chunk(0)));
                  return opened.attachment();
                }));
  }

  private MetaserverRegistry registry() {
    return cluster.mds.services().metaservers();
  }
}
