package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.metadata.BatchTask;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveSchedule;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A cluster with an object store, a tenant's namespace, and what Kubernetes does with Jobs. */
abstract class BackupFixture extends WorldFixture {
  static final String S3 = "--s3=http://s3.test/backups";
  static final String KEY_FILE = "--encryption-key-file=/etc/kurve-encryption/encryption-key";

  final String tenant = world.name + "-shop";

  @BeforeEach
  void createCluster() {
    world.create("{apiVersion: v1, kind: Namespace, metadata: {name: %s}}".formatted(tenant));
    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: %s}, stringData: {encryption-key: 0123456789abcdef}}"
            .formatted(world.name));
    world.apply("objectStores: [{name: main, endpoint: 'http://s3.test', bucket: backups}],");
    world.settle();
  }

  @AfterEach
  void deleteResources() {
    world.admin.resources(KurveSchedule.class).delete();
    world.admin.resources(KurveRestore.class).inAnyNamespace().delete();
  }

  String handle(String rest) {
    return world.cluster().getStatus().clusterId() + ":" + rest;
  }

  List<Job> jobs() {
    return world.admin.resources(Job.class).inNamespace(world.name).list().getItems();
  }

  static PodSpec podOf(Job job) {
    return job.getSpec().getTemplate().getSpec();
  }

  static List<String> arguments(Job job) {
    return podOf(job).getContainers().getFirst().getArgs();
  }

  /** The tasks of a Job that runs the batch command. */
  List<BatchTask> tasks(Job job) {
    return arguments(job).stream()
        .filter(argument -> argument.startsWith("{"))
        .map(json -> world.admin.getKubernetesSerialization().unmarshal(json, BatchTask.class))
        .toList();
  }

  /** The line of a task of which this many commands have succeeded. */
  String line(BatchTask task, int succeeded, @Nullable String error, String... warnings) {
    return world
            .admin
            .getKubernetesSerialization()
            .asJson(new BatchTask.Result(task.id(), succeeded, error, List.of(warnings)))
        + "\n";
  }

  String success(BatchTask task, String... warnings) {
    return line(task, task.commands().size(), null, warnings);
  }

  /** The cluster's Jobs then lack the batch command. */
  void useOlderImage() {
    patch(world.cluster(), "{'spec':{'image':'kurve:older'}}");
  }

  void succeed(Job job, String output) {
    end(job, true, "containerStatuses: " + ended(0, output));
  }

  void fail(Job job, String output) {
    end(
        job,
        false,
        (podOf(job).getInitContainers().isEmpty()
                ? "containerStatuses: "
                : "initContainerStatuses: ")
            + ended(1, output));
  }

  String ended(int exitCode, String output) {
    return "[{name: kurve, state: {terminated: {exitCode: %d, message: %s}}}]"
        .formatted(exitCode, world.admin.getKubernetesSerialization().asJson(output));
  }

  void end(Job job, boolean success, String containers) {
    runPod(job, "phase: %s, %s".formatted(success ? "Succeeded" : "Failed", containers));
    String outcome =
        success
            ? "completionTime: '%1$s', conditions: [{type: SuccessCriteriaMet, status: 'True'}, {type: Complete, status: 'True'}]"
            : "conditions: [{type: FailureTarget, status: 'True'}, {type: Failed, status: 'True'}]";
    job.setStatus(
        parse(
            ("startTime: '%1$s', " + outcome)
                .formatted(Instant.now().plus(world.later).truncatedTo(ChronoUnit.SECONDS)),
            JobStatus.class));
    world.admin.resource(job).updateStatus();
  }

  Pod runPod(Job job, String status) {
    Pod pod = new Pod();
    pod.setMetadata(job.getSpec().getTemplate().getMetadata());
    pod.getMetadata().setGenerateName("job-");
    pod.getMetadata().setNamespace(world.name);
    pod.setSpec(podOf(job));
    world.admission.accept(pod);
    Pod made = world.admin.resource(pod).create();
    made.setStatus(parse(status, PodStatus.class));
    return world.admin.resource(made).updateStatus();
  }

  <T> T parse(String fields, Class<T> type) {
    return world.admin.getKubernetesSerialization().unmarshal("---\n{" + fields + "}", type);
  }

  void patch(HasMetadata object, String json) {
    world
        .admin
        .resource(object)
        .patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
  }

  /** Runs the check while the API server has no such definition. */
  void withoutDefinition(String name, Runnable check) {
    var definitions = world.admin.apiextensions().v1().customResourceDefinitions();
    CustomResourceDefinition definition = definitions.withName(name).require();
    definitions.withName(name).withTimeout(1, TimeUnit.MINUTES).delete();
    try {
      check.run();
    } finally {
      definition.getMetadata().setResourceVersion(null);
      definitions.resource(definition).create();
      awaitEstablished(name);
    }
  }

  void awaitEstablished(String definition) {
    world
        .admin
        .apiextensions()
        .v1()
        .customResourceDefinitions()
        .withName(definition)
        .waitUntilCondition(
            found ->
                Stream.ofNullable(found.getStatus().getConditions())
                    .flatMap(List::stream)
                    .anyMatch(one ->
                        one.getType().equals("Established") && one.getStatus().equals("True")),
            1,
            TimeUnit.MINUTES);
  }
}
