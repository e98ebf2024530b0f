package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.metadata.BatchTask;
import io.kurve.operator.api.KurveSchedule;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Jobs that run {@code kurve} for schedules and restores. They run in the operator's namespace,
 * because they mount the cluster's key. The caller adds a name and labels.
 */
public final class JobManifests {

  /** The names of a sequence's init containers. */
  public static final String FIRST = "first";

  public static final String CHECK = "check";

  /** The annotation of a Job whose task has a verification as its second command. */
  public static final String HAS_CHECK = "kurve.io/verifies";

  private static final int MAX_RESUMPTIONS = 6;

  /** More than the deadlines of a full batch's tasks add up to. */
  private static final Duration MAX_BATCH_DURATION = Duration.ofMinutes(30);

  private static final String KEY_OPTION = "--encryption-key-file=" + EncryptionKeyMount.KEY_FILE;

  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * @param arguments of {@code kurve}
   * @param keySecret is passed as {@code --encryption-key-file}
   * @param folderClaim see {@link BackupLocation}
   */
  public record Command(
      List<String> arguments, Optional<String> keySecret, Optional<String> folderClaim) {
    public Command(List<String> arguments) {
      this(arguments, Optional.empty(), Optional.empty());
    }

    public Command with(String option) {
      return new Command(
          Stream.concat(arguments.stream(), Stream.of(option)).toList(), keySecret, folderClaim);
    }

    private List<String> argumentsWithKey() {
      return keySecret.isEmpty() ? arguments : with(KEY_OPTION).arguments();
    }
  }

  /**
   * One claim's work in {@code kurve backup batch}. The pod mounts the key and the folder of the
   * first command.
   */
  public record Task(String id, List<Command> commands) {}

  private final Manifests manifests;

  public JobManifests(Manifests manifests) {
    this.manifests = manifests;
  }

  /** The Secret with all object stores of a cluster, which only these Jobs mount. */
  public static String objectStoresName(String cluster) {
    return cluster + "-backup-store-copies";
  }

  public ObjectNode job(Command command) {
    return job(command, List.of(), false);
  }

  /** A command that continues where it was interrupted gets more attempts. */
  public ObjectNode resumable(Command command) {
    ObjectNode job = job(command);
    job.withObject("/spec").put("backoffLimit", MAX_RESUMPTIONS);
    return job;
  }

  /** The termination message of the Job's pod is what the command has printed, up to 4 KiB. */
  public ObjectNode query(Command command) {
    return job(command, List.of("result-as-message"), false);
  }

  /** Two queries in one pod, each with the termination message of its own container. */
  public ObjectNode queries(Command first, Command last) {
    ObjectNode job = query(last);
    job.withArray("/spec/template/spec/initContainers")
        .add(mainContainer(query(first)).put("name", FIRST));
    return job;
  }

  /**
   * Runs each command only if those before it have succeeded.
   *
   * @param check must have the key of the first command
   */
  public ObjectNode sequence(Command first, Optional<Command> check, List<String> last) {
    ObjectNode job = job(first);
    ObjectNode main = mainContainer(job);
    ArrayNode steps = job.withArray("/spec/template/spec/initContainers");
    ObjectNode firstStep = main.deepCopy().put("name", FIRST);
    // Not an option, which a cluster's older image would refuse.
    firstStep
        .withArray("/env")
        .addObject()
        .put("name", "KURVE_WARNINGS_FILE")
        .put("value", "/dev/termination-log");
    steps.add(firstStep);
    check.ifPresent(command -> steps.add(mainContainer(job(command)).put("name", CHECK)));
    ArrayNode arguments = main.putArray("args");
    literal(last).forEach(arguments::add);
    return job;
  }

  /**
   * Runs one task without limits. The termination message of each pod is the task's line.
   *
   * @param batch the words of the batch command, which choose the JVM's heap
   */
  public ObjectNode task(List<String> batch, Task task) {
    return withTasks(query(task.commands().getFirst()), batch, List.of(task));
  }

  /**
   * Runs several tasks in one pod, whose log has their lines. The pod is never replaced, because a
   * second one would repeat tasks whose claims have moved on.
   */
  public ObjectNode smallTasks(List<Task> tasks) {
    ObjectNode job = job(tasks.getFirst().commands().getFirst());
    job.withObject("/spec")
        .put("backoffLimit", 0)
        .put("activeDeadlineSeconds", MAX_BATCH_DURATION.toSeconds())
        .remove("podFailurePolicy");
    return withTasks(job, List.of("backup", "batch", "--small"), tasks);
  }

  /** The commands of one task, as {@link #smallTasks} got them. Empty if the Job lacks the task. */
  public static List<List<String>> commandsOf(Job batch, String task) {
    return batch.getSpec().getTemplate().getSpec().getContainers().stream()
        .flatMap(container -> container.getArgs().stream())
        .filter(argument -> argument.startsWith("{\"id\":" + JSON.valueToTree(task)))
        .flatMap(argument -> parseTask(argument.replace("$$", "$")).commands().stream())
        .map(command -> command.stream().filter(word -> !word.equals(KEY_OPTION)).toList())
        .toList();
  }

  private static BatchTask parseTask(String json) {
    try {
      return JSON.readValue(json, BatchTask.class);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException("a batch's Job has an invalid task", e);
    }
  }

  private static ObjectNode withTasks(ObjectNode job, List<String> batch, List<Task> tasks) {
    List<String> words = new ArrayList<>(batch);
    for (Task task : tasks) {
      List<List<String>> commands =
          task.commands().stream().map(Command::argumentsWithKey).toList();
      words.add(JSON.valueToTree(new BatchTask(task.id(), commands)).toString());
    }
    ArrayNode arguments = mainContainer(job).putArray("args");
    literal(words).forEach(arguments::add);
    return job;
  }

  /**
   * @param export gets the options for the metadata store; if empty, the Jobs do nothing
   */
  public ObjectNode timer(
      String name, KurveSchedule.Spec spec, Optional<Command> export, Map<String, String> labels) {
    ObjectNode job =
        export
            .map(command -> job(command, List.of(), true))
            .orElseGet(() -> job(new Command(List.of()), List.of("no-command"), false));
    job.remove(List.of("apiVersion", "kind"));
    labels.forEach(job.withObject("/metadata/labels")::put);
    ObjectNode timer =
        manifests.fill(
            "timer",
            PodRole.BACKUP,
            Map.of(
                "name",
                name,
                "schedule",
                spec.schedule(),
                "timeZone",
                spec.timeZone(),
                "suspend",
                spec.suspend()));
    Templates.merge(timer.withObject("/spec/jobTemplate"), job);
    return timer;
  }

  private ObjectNode job(Command command, List<String> ownLayers, boolean usesMetastore) {
    List<String> layers = new ArrayList<>(ownLayers);
    layers.addAll(List.of("object-stores", "backup-stores"));
    Map<String, Object> values = new HashMap<>();
    command
        .keySecret()
        .ifPresent(secret -> {
          layers.add("encryption-key");
          values.putAll(EncryptionKeyMount.keyValues(secret));
        });
    command
        .folderClaim()
        .ifPresent(claim -> {
          layers.add("backup-folder");
          values.putAll(Map.of("folderClaim", claim, "folderPath", BackupLocation.MOUNT_PATH));
        });
    values.put("arguments", literal(command.argumentsWithKey()));
    return manifests.withPod(PodRole.BACKUP, values, layers, usesMetastore);
  }

  /** For a command that may run for long before it refuses, and would only refuse again. */
  public static void failOnInvalidArgument(ObjectNode job) {
    job.withArray("/spec/podFailurePolicy/rules")
        .addObject()
        .put("action", "FailJob")
        .putObject("onExitCodes")
        .put("containerName", mainContainer(job).path("name").asText())
        .put("operator", "In")
        .putArray("values")
        .add(ExitCode.USAGE.number());
  }

  /** Also for the first of two queries. */
  public static void addVariable(ObjectNode job, String name, String value) {
    List<JsonNode> containers = new ArrayList<>(List.of(mainContainer(job)));
    for (JsonNode container : job.at("/spec/template/spec/initContainers")) {
      if (container.path("name").asText().equals(FIRST)) {
        containers.add(container);
      }
    }
    containers.forEach(
        one -> one.withArrayProperty("env").addObject().put("name", name).put("value", value));
  }

  private static ObjectNode mainContainer(ObjectNode job) {
    return job.withObject("/spec/template/spec/containers/0");
  }

  /** The kubelet would replace {@code $(NAME)} with a variable's value. */
  private static List<String> literal(List<String> arguments) {
    return arguments.stream().map(argument -> argument.replace("$", "$$")).toList();
  }
}
