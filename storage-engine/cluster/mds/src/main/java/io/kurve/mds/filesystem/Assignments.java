package io.kurve.mds.filesystem;

import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.Purge;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each file system that needs a metaserver to one, and takes it away again.
 *
 * <pre>
 *   unassigned --publish its volumes to the metaserver with the fewest--> assigned
 *       ^                                                                    |
 *       |   unpublish: it needs none any more, its metaserver has handed     |
 *       |   it over, or is unresponsive while another one is available       v
 *       +------------------ no attachment is left ---------------------- being fenced
 * </pre>
 *
 * Each step is one transaction and follows from the records, so a new leader simply continues. An
 * unresponsive metaserver without a successor keeps its file systems: it may only be cut off from
 * the MDS, and still serve its mounts.
 */
public final class Assignments {
  private static final Logger LOG = LoggerFactory.getLogger(Assignments.class);
  private static final Duration TICK = Duration.ofMillis(100);

  /** A tick that comes this late shows that the MDS itself has stalled. */
  private static final Duration STALL = Duration.ofSeconds(1);

  /** Well below the number of writes that any store takes in one transaction. */
  private static final int AT_ONCE = 50;

  private final LeaderContext context;
  private final FileSystemTable table;
  private final BackingVolumes volumes;
  private final Purge purge;
  private final BooleanSupplier serving;
  private final Metaservers metaservers;
  private final CreationFailures failures;
  private final Rebalancing rebalancing;
  private final MountPauses mountPauses;

  /** The file systems that are CREATING and for which a caller has waited in this term. */
  private final Set<Long> awaited = new TreeSet<>();

  private boolean ticking;
  private boolean deciding;
  private long lastTickNanos;

  /**
   * @param serving whether the MDS takes heartbeats, on a metadata store that is no older copy
   */
  public Assignments(
      LeaderContext context, BackingVolumes volumes, Purge purge, BooleanSupplier serving) {
    this.context = context;
    this.table = context.table(FileSystemTable.class);
    this.volumes = volumes;
    this.purge = purge;
    this.serving = serving;
    this.mountPauses = new MountPauses(context.loop(), context.random());
    this.metaservers = new Metaservers(context.loop());
    this.failures = new CreationFailures(context.loop());
    this.rebalancing = new Rebalancing(this, context.loop());
  }

  /** Whenever the image has been read. */
  public void resume() {
    metaservers.restart();
    start();
  }

  /** Runs for as long as there are file systems. */
  void start() {
    if (!ticking) {
      ticking = true;
      lastTickNanos = context.loop().nanoTime();
      tick();
    }
  }

  void noteAwaited(FileSystemRecord fileSystem) {
    awaited.add(fileSystem.id());
    awaited.removeIf(
        id -> table.byId(id).filter(one -> one.phase() instanceof Phase.Creating).isEmpty());
  }

  /**
   * Whether a failed creation may destroy the file system. The result of a rollback is all that its
   * user has left. A clone that nobody waits for may be CREATING only in a restored metadata store,
   * and hold new data.
   */
  boolean isDisposable(FileSystemRecord fileSystem) {
    Descent descent = fileSystem.descent();
    return !descent.cloned() || (descent.replaced().isEmpty() && awaited.contains(fileSystem.id()));
  }

  /**
   * The volume host on the machine of an attachment's holder. A metaserver holds its volumes under
   * a name of its own, and any other holder is that volume host.
   */
  public String machineOf(String holder) {
    return metaservers.heard(holder).flatMap(known -> known.last().host()).orElse(holder);
  }

  Metaservers metaservers() {
    return metaservers;
  }

  MountPauses mountPauses() {
    return mountPauses;
  }

  CreationFailures failures() {
    return failures;
  }

  /** The host is the metaserver's name, and the id is the assignment's epoch. */
  Optional<Publication> holder(FileSystemRecord fileSystem) {
    return volumes.publication(fileSystem.origin().metadataVolume());
  }

  Optional<Metaservers.Heard> heard(FileSystemRecord fileSystem) {
    return holder(fileSystem).flatMap(holder -> metaservers.heard(holder.host()));
  }

  Optional<Report> report(FileSystemRecord fileSystem) {
    return holder(fileSystem)
        .map(holder -> new AssignmentId(fileSystem.id(), holder.id()))
        .flatMap(id -> heard(fileSystem).map(known -> known.last().reports().get(id)));
  }

  /** Never just after the MDS's start, when metaservers have yet to find it. */
  boolean isUnserved(FileSystemRecord fileSystem) {
    return holder(fileSystem)
        .map(holder -> metaservers.isUnresponsive(holder.host()))
        .orElse(!metaservers.isStarting());
  }

  private void tick() {
    ticking = !context.gate().ended() && !table.all().isEmpty();
    if (!ticking) {
      return;
    }
    long now = context.loop().nanoTime();
    if (!serving.getAsBoolean() || now - lastTickNanos > STALL.toNanos()) {
      metaservers.restart();
    }
    lastTickNanos = now;
    EventLoop.Timer _ = context.loop().schedule(TICK, this::tick);
    if (!deciding) {
      deciding = true;
      context.background(
          context
              .gate()
              .write(this::decide)
              .whenComplete((changed, failure) -> {
                deciding = false;
                if (failure != null) {
                  LOG.warn("assigning file systems is delayed: {}", failure.getMessage());
                } else if (serving.getAsBoolean()) {
                  table.all().forEach(one -> one.volumes().forEach(volumes::continueFences));
                  if (changed) {
                    purge.resume();
                  }
                }
              }));
    }
  }

  private Decision<Boolean> decide() {
    if (!serving.getAsBoolean()) {
      return Decision.reply(false);
    }
    Map<String, Integer> load = new TreeMap<>();
    metaservers.available().forEach(name -> load.put(name, 0));
    for (FileSystemRecord fileSystem : table.all()) {
      holder(fileSystem).ifPresent(one -> load.computeIfPresent(one.host(), (_, n) -> n + 1));
    }
    List<Change> changes = new ArrayList<>();
    for (FileSystemRecord fileSystem : table.all()) {
      if (changes.size() < AT_ONCE) {
        changes.addAll(step(fileSystem, load));
      }
    }
    if (changes.isEmpty()) {
      rebalancing
          .next(table.all(), load)
          .ifPresent(one -> changes.addAll(release(one, "another metaserver has fewer")));
    }
    return new Decision<>(changes, () -> !changes.isEmpty());
  }

  /**
   * @param load the number of file systems of each available metaserver; an assignment raises it
   */
  private List<Change> step(FileSystemRecord fileSystem, Map<String, Integer> load) {
    Optional<String> chosen =
        load.entrySet().stream()
            .filter(one -> metaservers.supports(one.getKey(), fileSystem.format()))
            .min(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey);
    Optional<Publication> holder = holder(fileSystem);
    if (holder.isPresent()) {
      String host = holder.get().host();
      return whyRelease(fileSystem, host, chosen.isPresent())
          .map(why -> release(fileSystem, why))
          .orElse(List.of());
    }
    if (fileSystem.volumes().stream().anyMatch(volumes::isAttached)) {
      return List.of();
    }
    if (fileSystem.phase() instanceof Phase.Destroying(Optional<String> failure)) {
      failure.ifPresent(reason -> failures.put(fileSystem.origin().requestId(), reason));
      return Stream.concat(
              Stream.of(new Change.Remove(fileSystem)),
              fileSystem.volumes().stream().filter(volumes::isActive).map(volumes::destroy))
          .toList();
    }
    if (chosen.isEmpty()
        && !load.isEmpty()
        && fileSystem.phase() instanceof Phase.Creating
        && !fileSystem.origin().earlyReplies()
        && !fileSystem.descent().cloned()) {
      // Its format was chosen before the MDS had heard of any metaserver, and it has no content
      // yet. Each tick tries the next older format. With early replies, it waits for an upgrade.
      return List.of(new Change.Put(fileSystem.withFormat(fileSystem.format() - 1)));
    }
    if (!fileSystem.needsMetaserver() || chosen.isEmpty()) {
      return List.of();
    }
    load.merge(chosen.get(), 1, Integer::sum);
    LOG.info("assigning file system {} to metaserver {}", fileSystem.name(), chosen.get());
    return fileSystem.volumes().stream()
        .map(volume -> volumes.publish(volume, chosen.get()))
        .toList();
  }

  private Optional<String> whyRelease(
      FileSystemRecord fileSystem, String holder, boolean hasSuccessor) {
    if (!fileSystem.needsMetaserver()) {
      return Optional.of("the file system is deleted or rolled back");
    }
    if (heard(fileSystem).filter(known -> known.last().stopping()).isPresent()
        && report(fileSystem).isEmpty()) {
      return Optional.of("the metaserver has handed it over");
    }
    return hasSuccessor && metaservers.isUnresponsive(holder)
        ? Optional.of("the metaserver is unresponsive")
        : Optional.empty();
  }

  List<Change> release(FileSystemRecord fileSystem, String why) {
    String holder = holder(fileSystem).orElseThrow().host();
    LOG.info("taking file system {} from metaserver {}: {}", fileSystem.name(), holder, why);
    return fileSystem.volumes().stream().flatMap(id -> volumes.unpublish(id).stream()).toList();
  }
}
