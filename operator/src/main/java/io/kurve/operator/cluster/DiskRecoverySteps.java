package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.Reason;
import io.kurve.operator.disk.DiskVolumes;
import io.kurve.operator.disk.FoundStores;
import io.kurve.operator.failover.VolumeUsers;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import io.kurve.operator.rollout.Verdicts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Carries out an order to recover the metadata from the disks. The state is in the cluster's
 * Secret, where containers read it at each start.
 *
 * <pre>
 *   order    the MDS's options; for the operator's etcd, a higher epoch and the permission to begin
 *   list     a pass later, the pods that may have started without the order
 *   restart  those of etcd; once the new members have a majority, those of the MDS
 *   finish   when the MDS serves: restart the users of volumes, and withdraw the order
 * </pre>
 */
final class DiskRecoverySteps {
  private static final String MDS_OPTIONS = "from-disks";
  private static final String ETCD_EPOCH = "etcd-epoch";
  private static final String OUTDATED_PODS = "outdated-pods";

  /** Present until the new members of etcd have a majority. */
  private static final String PREVIOUS_EPOCH = "previous-etcd-epoch";

  /** Present once it is certain that the store was empty, so that the attachments end. */
  private static final String STORE_WAS_EMPTY = "store-was-empty";

  private static final String RECOVERED_AT = "recovered-at";

  /** Present in a Secret that replaces a lost Secret, until the order has a result. */
  private static final String NEW_KEY = "new-key";

  private static final String OLD_KEY_IN_USE = "old-key-in-use";
  static final Map<String, String> AFTER_LOST_SECRET =
      Map.of(NEW_KEY, "true", OLD_KEY_IN_USE, "true");

  /** For an intact etcd to return with new certificates. */
  private static final Duration MAX_RESTART_TIME = Duration.ofMinutes(10);

  private static final List<String> ORDER =
      List.of(
          NEW_KEY,
          MDS_OPTIONS,
          PREVIOUS_EPOCH,
          STORE_WAS_EMPTY,
          RECOVERED_AT,
          ClusterSecret.NEW_ETCD);

  private static final String RESTARTING = "the servers are restarting with new credentials";
  private static final String RECOVERING = "METASTORE_RECOVERING";
  private static final String BIN_SUSPENDED = "CLOCK_JUMPED";

  private final Reconciliation reconciliation;
  private final OperatorContext context;
  private final ClusterSecret secret;
  private final Report report;
  private final RecoveryAnnotations wanted;
  private final StoreWatch watch;

  DiskRecoverySteps(
      Reconciliation reconciliation, ClusterSecret secret, Report report, StoreWatch watch) {
    this.watch = watch;
    this.reconciliation = reconciliation;
    this.context = reconciliation.context();
    this.secret = secret;
    this.report = report;
    this.wanted = RecoveryAnnotations.of(reconciliation.cluster(), reconciliation.id(), report);
  }

  /** What to do about an etcd that has lost its data. */
  String remedy() {
    // Without a capacity, no MDS has reported the format yet.
    return disksKeepCopies() || report.capacity == null
        ? wanted.nextStep()
        : "restore a copy of the metadata (docs/operate/metadata.md)";
  }

  private boolean disksKeepCopies() {
    return report.formatVersion != null
        && report.formatVersion >= ClusterFormat.WITH_METADATA_COPIES;
  }

  /** Takes the next step. Returns whether a recovery is under way. */
  boolean advance(Finding etcd, Optional<ClusterStatus> status) {
    if (!secret.text(OLD_KEY_IN_USE).isEmpty()) {
      restartWithNewCredentials();
      return true;
    }
    boolean ordered = isOrdered();
    if (!wanted.ordersRecovery()) {
      watch.reset();
      secret.remove(context, List.of(NEW_KEY));
      if (ordered || !secret.text(OUTDATED_PODS).isEmpty()) {
        if (isReplacingEtcd()) {
          // Members that are only down must keep their data when they return.
          secret.put(context, Map.of(ETCD_EPOCH, secret.text(PREVIOUS_EPOCH)));
        }
        // A running MDS would keep its options.
        // The list of pods goes last, so that a failed pass is repeated.
        secret.remove(context, ORDER);
        pods(PodRole.MDS).forEach(reconciliation.owned()::delete);
        withdraw();
      }
      wanted
          .withoutOrder()
          .ifPresent(finding -> report.find(ClusterConditions.RECOVERED_FROM_DISKS, finding));
      return false;
    }
    if (wanted.isSpent() && !(ordered && wanted.earlier().equals(Optional.of(Reason.Recovering)))) {
      if (ordered) {
        withdraw();
      }
      return false;
    }
    Optional<String> obstacle = ordered ? proceed(status) : begin(etcd, status);
    obstacle.ifPresent(text -> {
      Finding waiting = Finding.not(Reason.Recovering, text + " — " + wanted.remedyWhileWaiting());
      // The condition would mark an order as spent that is not recorded yet.
      if (isOrdered()) {
        report.find(ClusterConditions.RECOVERED_FROM_DISKS, waiting);
      }
      report.find(Condition.READY, waiting);
    });
    return obstacle.isPresent();
  }

  boolean isOrdered() {
    return !secret.text(MDS_OPTIONS).isEmpty();
  }

  /**
   * Pods with old and new credentials refuse each other, so a roll would never end. The keepers
   * hold the volumes meanwhile.
   */
  private void restartWithNewCredentials() {
    Stream.of(
            PodRole.MDS,
            PodRole.CHUNKSERVER,
            PodRole.METASERVER,
            PodRole.DISK_AGENT,
            PodRole.CLAIM_AGENT,
            PodRole.VOLUME_HOST)
        .flatMap(this::pods)
        .forEach(reconciliation.owned()::delete);
    secret.remove(context, List.of(OLD_KEY_IN_USE));
    report.find(Condition.READY, Finding.not(Reason.Recovering, RESTARTING));
  }

  private Optional<String> begin(Finding etcd, Optional<ClusterStatus> status) {
    if (status.isPresent()) {
      return finish(unneeded(wanted.refusal(true, true).orElseThrow()));
    }
    Instant created = Instant.parse(secret.secret().getMetadata().getCreationTimestamp());
    if (!secret.text(NEW_KEY).isEmpty()
        && etcd.reason() != Reason.MetastoreLost
        && context.clock().instant().isBefore(created.plus(MAX_RESTART_TIME))) {
      return Optional.of(RESTARTING);
    }
    if (!reconciliation.owned().of(StatefulSet.class, PodRole.CHUNKSERVER).isEmpty()) {
      // Without a capacity, only an earlier order can have started these chunkservers.
      return wanted
          .refusal(false, disksKeepCopies() || report.capacity == null)
          .map(this::finish)
          .orElseGet(this::recordOrder);
    }
    // This KurveCluster may never have run on the disks.
    var _ = new DiskVolumes(reconciliation).apply(List.of());
    FoundStores stores = FoundStores.search(reconciliation);
    return stores.obstacle(reconciliation.owned()).or(() -> beginOn(stores));
  }

  private Optional<String> beginOn(FoundStores stores) {
    Optional<Finding> refusal = wanted.refusal(false, stores.keepCopies(reconciliation.id()));
    if (refusal.isPresent()) {
      return finish(refusal.get());
    }
    return switch (watch.observe(stores.of(reconciliation.id()), context.clock().instant())) {
      case WATCHING -> Optional.of(StoreWatch.WATCHING);
      case IN_USE -> finish(wanted.refused(StoreWatch.IN_USE));
      case IDLE -> recordOrder();
    };
  }

  /** The result if the metadata store has turned out to be intact. */
  private Finding unneeded(Finding refusal) {
    return secret.text(NEW_KEY).isEmpty()
        ? refusal
        : Finding.good(
            "the Secret has been replaced, and the metadata was intact — remove the order: "
                + wanted.removal());
  }

  private Optional<String> finish(Finding result) {
    report.find(ClusterConditions.RECOVERED_FROM_DISKS, result);
    // First, so that a restart of the operator leaves no recovery without a result.
    report.write();
    if (isOrdered()) {
      withdraw();
    } else {
      secret.remove(context, List.of(NEW_KEY));
    }
    return Optional.empty();
  }

  private Optional<String> recordOrder() {
    secret.put(context, order(!isMajority(pods(PodRole.ETCD).filter(Pods::isReady).count())));
    return Optional.of("the recovery from the disks has been ordered");
  }

  /** The order for a new installation, whose external etcd may still have the metadata. */
  Map<String, String> orderWithNewKey() {
    Map<String, String> order = order(true);
    order.put(NEW_KEY, "true");
    return order;
  }

  /** The entries of the Secret that start a recovery. */
  private Map<String, String> order(boolean replaceEtcd) {
    Map<String, String> order =
        new HashMap<>(Map.of(MDS_OPTIONS, wanted.mdsOptions(), OUTDATED_PODS, ""));
    if (ownsEtcd() && replaceEtcd) {
      long previous = Long.parseLong("0" + secret.text(ETCD_EPOCH));
      // The clock keeps the epoch rising after an older Secret has been restored.
      String epoch =
          Long.toString(Math.max(previous + 1, context.clock().instant().getEpochSecond()));
      order.put(ETCD_EPOCH, epoch);
      order.put(PREVIOUS_EPOCH, Long.toString(previous));
      order.put(STORE_WAS_EMPTY, "true");
      order.put(ClusterSecret.NEW_ETCD, epoch);
    }
    return order;
  }

  /** Returns what the recovery is waiting for. */
  private Optional<String> proceed(Optional<ClusterStatus> status) {
    if (!secret.text(MDS_OPTIONS).equals(wanted.mdsOptions())) {
      secret.put(context, Map.of(MDS_OPTIONS, wanted.mdsOptions(), OUTDATED_PODS, ""));
      return Optional.of("the MDS gets new options");
    }
    if (secret.text(OUTDATED_PODS).isEmpty()) {
      secret.put(
          context,
          Map.of(
              OUTDATED_PODS,
              Stream.concat(pods(PodRole.ETCD), pods(PodRole.MDS))
                  .map(pod -> pod.getMetadata().getUid())
                  .toList()
                  .toString()));
    }
    if (isReplacingEtcd() && !isMajority(restart(PodRole.ETCD))) {
      return Optional.of(
          "the recovery needs a majority of new members of etcd"
              + Verdicts.notReady(pods(PodRole.ETCD).toList()).map("; "::concat).orElse(""));
    }
    secret.remove(context, List.of(PREVIOUS_EPOCH));
    if (restart(PodRole.MDS) == 0 || status.isEmpty()) {
      return Optional.of("the MDS is starting for the recovery");
    }
    Optional<String> incomplete =
        status.get().reasons().stream()
            .filter(reason -> reason.code().equals(RECOVERING))
            .map(reason -> reason.text())
            .findFirst();
    if (incomplete.isPresent()) {
      recordOnce(STORE_WAS_EMPTY, "true");
      return incomplete;
    }
    // A short recovery can begin and end between two passes, but always suspends the recycle bin.
    if (status.get().reasons().stream().anyMatch(reason -> reason.code().equals(BIN_SUSPENDED))) {
      recordOnce(STORE_WAS_EMPTY, "true");
    }
    return finish(
        secret.text(STORE_WAS_EMPTY).isEmpty()
            ? unneeded(wanted.refused("the restarted MDS found the cluster in its metadata store"))
            : restartUsers());
  }

  /** Deletes the role's outdated pods. Returns how many of the other pods are ready. */
  private long restart(PodRole role) {
    Predicate<Pod> outdated =
        pod -> secret.text(OUTDATED_PODS).contains(pod.getMetadata().getUid());
    pods(role)
        .filter(outdated)
        .filter(pod -> !pod.isMarkedForDeletion())
        .forEach(reconciliation.owned()::delete);
    return pods(role).filter(outdated.negate()).filter(Pods::isReady).count();
  }

  private Finding restartUsers() {
    // A repeated pass must spare the pods that have replaced the deleted ones.
    recordOnce(RECOVERED_AT, context.clock().instant().truncatedTo(ChronoUnit.SECONDS).toString());
    secret.put(context, Map.of(ClusterSecret.LAST_RECOVERY, secret.text(RECOVERED_AT)));
    List<String> left =
        VolumeUsers.restart(
            context.client(), reconciliation.id(), Instant.parse(secret.text(RECOVERED_AT)));
    String pods =
        left.isEmpty()
            ? ""
            : "recreate %s with volumes, such as %s; then "
                .formatted(Count.of(left.size(), "remaining pod"), left.getFirst());
    return Finding.good(
        "the metadata is complete again — " + pods + "remove the order: " + wanted.removal());
  }

  private void recordOnce(String key, String value) {
    if (secret.text(key).isEmpty()) {
      secret.put(context, Map.of(key, value));
    }
  }

  boolean isReplacingEtcd() {
    return !secret.text(PREVIOUS_EPOCH).isEmpty();
  }

  private void withdraw() {
    secret.remove(context, Stream.concat(ORDER.stream(), Stream.of(OUTDATED_PODS)).toList());
  }

  private boolean isMajority(long members) {
    return members > reconciliation.manifests().etcdPods().size() / 2;
  }

  private boolean ownsEtcd() {
    return reconciliation.spec().etcd().external() == null;
  }

  private Stream<Pod> pods(PodRole role) {
    return reconciliation.owned().of(Pod.class, role).stream();
  }
}
