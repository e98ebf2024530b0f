package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.operator.api.Reason;
import io.kurve.operator.etcd.MetadataServers;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Roll;

/**
 * The time in which a cluster without spare metadata servers has no MDS: etcd grows, or the only
 * MDS or a member that etcd needs restarts. Running volume hosts and metaservers serve through such
 * a pause, but new ones need the MDS for all I/O. They are therefore replaced afterwards.
 */
final class MdsPause {
  private static final int MIN_MEMBERS_WITH_SPARE = 3;
  private static final int MIN_MDS_WITH_SPARE = 2;

  private MdsPause() {}

  /** Whether a pause is under way or planned. */
  static boolean isDue(Reconciliation reconciliation) {
    return restartsWithoutSpare(reconciliation, PodRole.ETCD, MIN_MEMBERS_WITH_SPARE)
        || restartsWithoutSpare(reconciliation, PodRole.MDS, MIN_MDS_WITH_SPARE)
        || new MetadataServers(reconciliation).canGrowEtcd();
  }

  static Finding delays(String pods) {
    return Finding.not(Reason.Rolling, pods + " are replaced once etcd and the MDS are ready");
  }

  private static boolean restartsWithoutSpare(
      Reconciliation reconciliation, PodRole role, int withSpare) {
    return reconciliation.owned().of(StatefulSet.class, role).stream()
        .anyMatch(set ->
            set.getSpec().getReplicas() < withSpare
                && !Roll.isComplete(reconciliation.owned(), set));
  }
}
