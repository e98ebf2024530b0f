package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobCondition;
import io.fabric8.kubernetes.api.model.batch.v1.JobSpec;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RestoreSlotsTest {
  @Test
  void ruleS10OneNamespaceLeavesASlotForTheOthers() {
    RestoreSlots slots = new RestoreSlots(List.of("shop", "shop", "shop"));

    assertThat(slots.obstacle("shop")).get().asString().contains("into namespace shop");
    assertThat(slots.obstacle("bank")).isEmpty();
  }

  @Test
  void ruleS10LargeUpdatesLeaveASlotForABatchAndBatchesTakeSlotsToo() {
    List<Job> updates = new ArrayList<>(Collections.nCopies(5, running(Map.of())));
    assertThat(RestoreSlots.updateObstacle(updates, false)).isPresent();
    assertThat(RestoreSlots.updateObstacle(updates, true)).isEmpty();

    updates.add(running(Map.of("kurve.io/batch-tasks", "a,b")));
    assertThat(RestoreSlots.updateObstacle(updates, true)).isPresent();

    updates.removeFirst();
    assertThat(RestoreSlots.updateObstacle(updates, false)).isEmpty();
  }

  @Test
  void batchesOnADeadNodeLeaveTheirSlotsToTheJobsThatRepeatThem() {
    Job lost = running(Map.of("kurve.io/batch-tasks", "a,b"));
    JobCondition failing = new JobCondition();
    failing.setType("FailureTarget");
    failing.setStatus("True");
    failing.setLastTransitionTime("2027-01-01T00:00:00Z");
    lost.getStatus().setConditions(List.of(failing));

    assertThat(RestoreSlots.updateObstacle(Collections.nCopies(6, lost), false)).isEmpty();
  }

  private static Job running(Map<String, String> annotations) {
    Job job = new Job();
    job.setMetadata(new ObjectMeta());
    job.getMetadata().setAnnotations(annotations);
    job.setSpec(new JobSpec());
    job.setStatus(new JobStatus());
    return job;
  }

  @Test
  void fourJobsRunAtMost() {
    assertThat(new RestoreSlots(List.of("a", "b", "c", "c")).obstacle("d"))
        .contains("waiting for one of 4 other restores to end");
  }
}
