package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import java.util.stream.Stream;

/** Ties objects to their schedule or restore, so that Kubernetes deletes them with it. */
final class Ownership {
  /** Not the name, because a new schedule must not take the Jobs of a deleted one for its own. */
  static final String SCHEDULE_UID = "kurve.io/schedule-uid";

  private Ownership() {}

  static ObjectNode give(ObjectNode manifest, KurveSchedule schedule) {
    manifest
        .withObject("/metadata/labels")
        .put(BackupLabelKeys.SCHEDULE, Owned.name(schedule))
        .put(SCHEDULE_UID, schedule.getMetadata().getUid());
    return setOwner(manifest, schedule);
  }

  static ObjectNode setOwner(ObjectNode manifest, HasMetadata owner) {
    manifest
        .withArray("/metadata/ownerReferences")
        .addObject()
        .put("apiVersion", owner.getApiVersion())
        .put("kind", owner.getKind())
        .put("name", Owned.name(owner))
        .put("uid", owner.getMetadata().getUid());
    return manifest;
  }

  static Stream<Job> jobsOf(KurveSchedule schedule, ClusterAccess cluster) {
    return cluster.owned().all(Job.class).stream()
        .filter(job -> Owned.label(job, SCHEDULE_UID).equals(schedule.getMetadata().getUid()));
  }
}
