package io.kurve.operator.metrics;

import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimStatus;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.metrics.Inventory.Binding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells each cluster's MDS the claims of its volumes, for the dashboard (ADR 122). */
public final class ClaimAnnouncements {
  private static final Logger LOG = LoggerFactory.getLogger(ClaimAnnouncements.class);

  /** The most volumes, each with a failed backup, must fit into one message of 16 MiB. */
  private static final int LONGEST_PROBLEM = 500;

  private record Key(String handle, String namespace, String claim) {}

  private ClaimAnnouncements() {}

  public static void send(Inventory inventory, Clusters clusters) {
    for (String cluster : inventory.names().keySet()) {
      clusters.connect(cluster).ifPresent(engine -> send(engine, cluster, inventory));
    }
  }

  private static void send(Engine engine, String cluster, Inventory inventory) {
    try (engine) {
      List<SharedFileSystem> fileSystems = Stages.await(engine.fileSystems().listFileSystems());
      Stages.await(
          engine
              .provisioning()
              .announceClaims(afterRollbacks(claimsOf(cluster, inventory), fileSystems)));
    } catch (KurveException e) {
      // The cluster's status reports an MDS that is down or older.
      LOG.debug("cluster {} did not take the list of claims: {}", cluster, e.oneLine());
    }
  }

  /** The MDS knows a file system only by its current id, and a handle has the first. */
  static List<Claim> afterRollbacks(List<Claim> claims, List<SharedFileSystem> fileSystems) {
    Map<Long, Long> currentIds =
        fileSystems.stream()
            .collect(Collectors.toMap(SharedFileSystem::firstId, SharedFileSystem::id, Math::max));
    return claims.stream()
        .map(claim ->
            new Claim(
                new VolumeId(
                    currentIds.getOrDefault(claim.volume().value(), claim.volume().value())),
                claim.namespace(),
                claim.name(),
                claim.backups()))
        .toList();
  }

  static List<Claim> claimsOf(String cluster, Inventory inventory) {
    Map<String, String> handles = inventory.names().getOrDefault(cluster, Map.of());
    Map<Key, List<Claim.Backup>> backups = backups(inventory.schedules());
    return inventory.bindings().stream()
        .filter(binding -> handles.containsKey(binding.handle()))
        .map(binding ->
            new Claim(
                idOf(binding),
                binding.namespace(),
                binding.claim(),
                backups.getOrDefault(
                    new Key(binding.handle(), binding.namespace(), binding.claim()), List.of())))
        .toList();
  }

  private static VolumeId idOf(Binding binding) {
    return VolumeHandle.parse(binding.handle())
        .map(VolumeHandle::volume)
        .orElseGet(() -> new VolumeId(FileSystemHandle.parse(binding.handle()).orElseThrow().id()));
  }

  private static Map<Key, List<Claim.Backup>> backups(List<KurveSchedule> schedules) {
    Map<Key, List<Claim.Backup>> backups = new HashMap<>();
    for (KurveSchedule schedule : schedules) {
      if (schedule.getSpec().backups() == null || schedule.getStatus() == null) {
        continue;
      }
      for (ClaimStatus claim : schedule.getStatus().claims()) {
        if (claim.handle() != null) {
          backups
              .computeIfAbsent(
                  new Key(claim.handle(), claim.namespace(), claim.name()), _ -> new ArrayList<>())
              .add(backup(Owned.name(schedule), claim));
        }
      }
    }
    return backups;
  }

  private static Claim.Backup backup(String schedule, ClaimStatus claim) {
    return new Claim.Backup(
        schedule,
        claim.timeOfLastBackup(),
        Optional.ofNullable(claim.problem())
            .map(text ->
                text.length() <= LONGEST_PROBLEM
                    ? text
                    : text.substring(0, LONGEST_PROBLEM) + "…"));
  }
}
