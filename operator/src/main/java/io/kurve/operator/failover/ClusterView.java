package io.kurve.operator.failover;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.FailoverSpec;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.engine.FileSystemReports;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One cluster whose MDS has answered in this pass.
 *
 * @param fileSystems those that can be mounted
 * @param sessions by the id of each file system that a responsive metaserver serves
 */
record ClusterView(
    FailoverSpec spec,
    Engine engine,
    List<Provisioned> volumes,
    List<SharedFileSystem> fileSystems,
    Map<Long, List<SharedFileSystem.Session>> sessions) {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterView.class);

  /** As long as an attachment's lease. A mount renews its session every 3 s. */
  private static final Duration SESSION_LAPSES = Duration.ofSeconds(10);

  /** A file system's publications have no ids: this plus the id of the node's session is used. */
  private static final long PUBLISHED = 1;

  /**
   * @throws KurveException if the MDS does not answer
   */
  static ClusterView read(FailoverSpec spec, Engine engine) {
    List<Provisioned> volumes = Stages.await(engine.provisioning().allProvisioned());
    List<SharedFileSystem> fileSystems = fileSystems(engine);
    Map<Long, List<SharedFileSystem.Session>> sessions = new HashMap<>();
    if (!fileSystems.isEmpty()) {
      ClusterStatus status = Stages.await(engine.inspection().status());
      for (SharedFileSystem fileSystem : fileSystems) {
        FileSystemReports.current(fileSystem, status)
            .filter(SharedFileSystem.Report::serving)
            .ifPresent(report -> sessions.put(fileSystem.id(), report.sessions()));
      }
    }
    return new ClusterView(spec, engine, volumes, fileSystems, sessions);
  }

  private static List<SharedFileSystem> fileSystems(Engine engine) {
    try {
      return Stages.await(engine.fileSystems().listFileSystems()).stream()
          .filter(fileSystem -> fileSystem.state() == SharedFileSystem.State.READY)
          .toList();
    } catch (KurveException e) {
      if (e.code() != ErrorCode.UNSUPPORTED) {
        throw e;
      }
      return List.of();
    }
  }

  /** Whether the node's volume host renews any lease or session. */
  boolean hearsFrom(String node) {
    return volumes.stream()
            .flatMap(volume -> volume.use().attachments().stream())
            .anyMatch(one -> one.host().equals(node) && one.state() == Attachment.State.OPEN)
        || sessions.values().stream()
            .flatMap(List::stream)
            .anyMatch(one -> one.host().equals(node) && !hasLapsed(one));
  }

  record Published(String host, StorageHandle volume) {}

  /**
   * The publications to these hosts. A file system's metaserver is asked only about a host whose
   * session has lapsed: a host outside Kubernetes has a session too, but no publication.
   */
  List<Published> publishedTo(ClusterId cluster, Predicate<String> hosts) {
    Stream<Published> block =
        volumes.stream()
            .flatMap(volume ->
                volume.publications().stream()
                    .filter(one -> hosts.test(one.host()))
                    .map(one ->
                        new Published(one.host(), new VolumeHandle(cluster, volume.firstId()))));
    Stream<Published> shared =
        fileSystems.stream()
            .flatMap(fileSystem ->
                sessions.getOrDefault(fileSystem.id(), List.of()).stream()
                    .filter(one -> hasLapsed(one) && hosts.test(one.host()))
                    .map(one ->
                        new Published(
                            one.host(), new FileSystemHandle(cluster, fileSystem.firstId()))))
            .filter(this::isConfirmed);
    return Stream.concat(block, shared).toList();
  }

  /** One metaserver that does not answer must not hide the other publications. */
  private boolean isConfirmed(Published published) {
    try {
      return publication(published.volume(), published.host()) != 0;
    } catch (KurveException e) {
      LOG.warn(
          "can't read the publications of file system {}: {}",
          name(published.volume()),
          e.oneLine());
      return false;
    }
  }

  private static boolean hasLapsed(SharedFileSystem.Session session) {
    return session.unresponsive().compareTo(SESSION_LAPSES) >= 0;
  }

  /** Without a metaserver, nobody can tell whether a mount lives, or fence it. */
  boolean lacksMetaserver(StorageHandle handle) {
    return handle instanceof FileSystemHandle shared
        && fileSystem(shared).filter(one -> !sessions.containsKey(one.id())).isPresent();
  }

  String name(StorageHandle handle) {
    Optional<String> name =
        switch (handle) {
          case VolumeHandle block -> volume(block).map(one -> one.volume().name());
          case FileSystemHandle shared -> fileSystem(shared).map(SharedFileSystem::name);
        };
    return name.orElse(handle.toString());
  }

  /**
   * The id of the publication to the node; 0 if there is none. Asks a file system's metaserver,
   * because the MDS learns of a fence later.
   *
   * @throws KurveException if the metaserver does not answer
   */
  long publication(StorageHandle handle, String node) {
    return switch (handle) {
      case VolumeHandle block ->
          volume(block).flatMap(one -> one.publicationOf(node)).map(Publication::id).orElse(0L);
      case FileSystemHandle shared ->
          sessionsIfPublished(shared, node)
              .map(ids -> PUBLISHED + ids.stream().max(Long::compare).orElse(0L))
              .orElse(0L);
    };
  }

  /**
   * The attacher soon publishes a fenced volume again, which does not repair its mounts. A volume
   * then has another publication, and a file system lacks the session.
   *
   * @param publication what {@link #publication} returned earlier
   * @throws KurveException if the metaserver does not answer
   */
  boolean wasFenced(StorageHandle handle, String node, long publication) {
    return publication != 0
        && switch (handle) {
          case VolumeHandle _ -> publication(handle, node) != publication;
          case FileSystemHandle shared ->
              sessionsIfPublished(shared, node)
                  .filter(ids -> publication == PUBLISHED || ids.contains(publication - PUBLISHED))
                  .isEmpty();
        };
  }

  private Optional<List<Long>> sessionsIfPublished(FileSystemHandle handle, String node) {
    return fileSystem(handle)
        .map(one -> Stages.await(engine.fileSystemAccess().admitted(one.id())))
        .filter(admitted -> admitted.readOnlyByHost().containsKey(node))
        .map(admitted ->
            admitted.sessions().stream()
                .filter(session -> session.host().equals(node))
                .map(SharedFileSystem.Session::id)
                .toList());
  }

  /** Fencing a file system's sessions also frees their locks. */
  CompletionStage<Void> fence(StorageHandle handle, String node) {
    Optional<CompletionStage<Void>> fence =
        switch (handle) {
          case VolumeHandle block ->
              volume(block)
                  .filter(one ->
                      one.publicationOf(node).isPresent()
                          || one.use().attachments().stream()
                              .anyMatch(held -> held.host().equals(node)))
                  .map(one ->
                      engine
                          .provisioning()
                          .unpublish(one.volume().id(), one.epoch(), Optional.of(node)));
          case FileSystemHandle shared ->
              fileSystem(shared)
                  .map(one -> engine.fileSystemAccess().unpublish(one.id(), Optional.of(node)));
        };
    return fence.orElseGet(() -> CompletableFuture.completedFuture(null));
  }

  private Optional<Provisioned> volume(VolumeHandle handle) {
    return volumes.stream().filter(one -> one.firstId().equals(handle.volume())).findFirst();
  }

  private Optional<SharedFileSystem> fileSystem(FileSystemHandle handle) {
    return fileSystems.stream().filter(one -> one.firstId() == handle.id()).findFirst();
  }
}
