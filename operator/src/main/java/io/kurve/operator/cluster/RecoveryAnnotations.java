package io.kurve.operator.cluster;

import io.kurve.core.id.ClusterId;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.Report;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a cluster's annotations ask of a recovery from the disks. An order works once (rule 60): a
 * deployment tool may keep the annotation for years, and the next outage must not start a recovery.
 *
 * @param earlier the reason that the recovery's condition has, which records a spent order
 */
record RecoveryAnnotations(
    String cluster, ClusterId id, Map<String, String> annotations, Optional<Reason> earlier) {
  static final String ORDER = "kurve.io/recover-from-disks";
  static final String LOST = "kurve.io/lost-disks";
  static final String ACCEPT_LOSS = "kurve.io/accept-loss";

  /** The image's launcher splits the options at spaces, and expands patterns. */
  private static final Pattern DISK_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*(@\\d+)?");

  /** People write 0 and 1 for no and yes, and the status never prints either. */
  private static final Pattern RECOVERY_NUMBER = Pattern.compile("[1-9]\\d{1,17}");

  static RecoveryAnnotations of(KurveCluster cluster, ClusterId id, Report report) {
    return new RecoveryAnnotations(
        Owned.name(cluster),
        id,
        cluster.getMetadata().getAnnotations(),
        report.earlierReason(ClusterConditions.RECOVERED_FROM_DISKS));
  }

  /** Also reports that an order has been removed, so that the next order counts. */
  boolean isNewOrder(Report report) {
    if (!ordersRecovery()) {
      withoutOrder()
          .ifPresent(finding -> report.find(ClusterConditions.RECOVERED_FROM_DISKS, finding));
    }
    return ordersRecovery() && !isSpent();
  }

  boolean ordersRecovery() {
    return id.toString().equalsIgnoreCase(value(ORDER));
  }

  /** Whether the order has been obeyed or refused. */
  boolean isSpent() {
    return ordersRecovery() && earlier.filter(reason -> reason != Reason.NotSelected).isPresent();
  }

  /**
   * The condition while there is no order. A cluster that has never had the annotation gets none.
   */
  Optional<Finding> withoutOrder() {
    return annotations.containsKey(ORDER)
        ? Optional.of(
            Finding.not(
                Reason.NotSelected,
                "the annotation %s does not have this cluster's id — set it to %s"
                    .formatted(ORDER, id)))
        : earlier.map(_ -> Finding.not(Reason.NotSelected, "no recovery is ordered"));
  }

  /** Why a new order is not obeyed. */
  Optional<Finding> refusal(boolean mdsHasMetadata, boolean disksKeepCopies) {
    if (mdsHasMetadata) {
      return Optional.of(
          refused("an MDS had the cluster's metadata when the recovery was ordered"));
    }
    return disksKeepCopies
        ? Optional.empty()
        : Optional.of(
            refused(
                "the cluster is not known to have format 4, so its disks may keep no copy of the metadata"));
  }

  Finding refused(String cause) {
    return Finding.not(Reason.Refused, cause + " — remove the order: " + removal());
  }

  /** The user's next step towards a recovery. */
  String nextStep() {
    return isSpent()
        ? "to recover from the disks, first remove the earlier order: " + removal()
        : "recover from the disks: kubectl annotate --overwrite kurvecluster/%s %s=%s"
            .formatted(cluster, ORDER, id);
  }

  String removal() {
    return "kubectl annotate kurvecluster/%s %s- %s- %s-"
        .formatted(cluster, ORDER, LOST, ACCEPT_LOSS);
  }

  /** A list with an invalid name gives no disk up. */
  String mdsOptions() {
    return "--from-disks"
        + (lost().isEmpty() || hasInvalidName() ? "" : " --lost " + String.join(",", lost()))
        + (Boolean.parseBoolean(value(ACCEPT_LOSS)) ? " --accept-loss" : "")
        + (RECOVERY_NUMBER.matcher(value(ACCEPT_LOSS)).matches()
            ? " --accept-loss-for " + value(ACCEPT_LOSS)
            : "");
  }

  String remedyWhileWaiting() {
    if (hasInvalidName()) {
      return "correct the annotation %s: it takes the names of disks, separated by commas"
          .formatted(LOST);
    }
    return "wait, and start the nodes that are down; name permanently lost disks in the annotation %s (docs/operate/recover-from-disks.md); `kurve cluster status` names any further step"
            .formatted(LOST)
        + SpentAnnotations.NAMES.stream()
            .filter(name -> SpentAnnotations.isSpent(annotations, name))
            .findFirst()
            .map(name ->
                "; the annotation %s is from before this recovery and is ignored; only if it is true again: kubectl annotate kurvecluster/%s %s-"
                    .formatted(name, cluster, SpentAnnotations.markOf(name)))
            .orElse("");
  }

  private boolean hasInvalidName() {
    return !lost().stream().allMatch(DISK_NAME.asMatchPredicate());
  }

  private List<String> lost() {
    return Stream.of(value(LOST).split(","))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  private String value(String annotation) {
    return SpentAnnotations.isSpent(annotations, annotation)
        ? ""
        : annotations.getOrDefault(annotation, "").strip();
  }
}
