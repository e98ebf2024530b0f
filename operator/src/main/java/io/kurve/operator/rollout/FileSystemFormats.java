package io.kurve.operator.rollout;

import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.FileSystemsSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Optional;

/** Raises shared file systems to {@code spec.fileSystems.formatVersion}, after a rollout. */
public final class FileSystemFormats {

  /** So that a pass over many file systems stays short. */
  private static final int MAX_UPGRADES_PER_PASS = 64;

  private FileSystemFormats() {}

  /**
   * @param rollout holds when all pods and the cluster's format match the spec
   */
  public static Finding follow(
      Reconciliation reconciliation, List<SharedFileSystem> all, Finding rollout) {
    Optional<Integer> selected =
        Optional.ofNullable(reconciliation.spec().fileSystems())
            .map(FileSystemsSpec::formatVersion)
            .filter(format -> format > SharedFileSystem.FIRST_FORMAT);
    int wanted = selected.orElse(SharedFileSystem.NEWEST_FORMAT);
    List<SharedFileSystem> old =
        all.stream()
            .filter(one -> one.state() == SharedFileSystem.State.READY)
            .filter(one -> one.format() < wanted)
            .toList();
    if (!old.isEmpty() && selected.isEmpty()) {
      return Finding.not(
          Reason.NotSelected,
          "some shared file systems have format %d, such as %s — for all features and full speed, set spec.fileSystems.formatVersion to %d"
              .formatted(old.getFirst().format(), old.getFirst().name(), wanted));
    }
    if (!old.isEmpty() && !rollout.holds()) {
      return waits(old.getFirst(), "the rollout is not complete");
    }
    for (SharedFileSystem fileSystem : old.stream().limit(MAX_UPGRADES_PER_PASS).toList()) {
      Answer<SharedFileSystem> answer =
          Answer.of(
              reconciliation.engine().fileSystems().upgradeFileSystem(fileSystem.id(), wanted));
      if (answer.failure().isPresent()) {
        return waits(fileSystem, answer.trouble());
      }
      if (answer.value().filter(upgraded -> upgraded.format() < wanted).isPresent()) {
        return waits(
            fileSystem,
            "the cluster format does not allow file system format %d — set spec.formatVersion to %d"
                .formatted(wanted, ClusterFormat.WITH_FILE_SYSTEM_LEASES));
      }
    }
    return old.size() > MAX_UPGRADES_PER_PASS
        ? waits(old.get(MAX_UPGRADES_PER_PASS), "other file systems come first")
        : Finding.good("no shared file system has a format below " + wanted);
  }

  private static Finding waits(SharedFileSystem fileSystem, String cause) {
    return Finding.not(
        Reason.RollWaits,
        "the upgrade of file system %s is waiting: %s".formatted(fileSystem.name(), cause));
  }
}
