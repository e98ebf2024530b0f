package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.DaemonSetStatus;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.Pool;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.backup.Restores;
import io.kurve.operator.backup.Schedules;
import io.kurve.operator.backup.SyncWarnings;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.volume.Mirrors;
import io.kurve.operator.volume.UserVolumes;
import io.kurve.testkit.TestCosts;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One cluster on the API server, with a name, a namespace and three nodes of its own. What
 * controllers and kubelets would do is done by {@link #kubernetesActs}.
 */
final class World implements AutoCloseable {

  /** Shared, because each new one spends seconds on the reflection of Kubernetes' model. */
  private static final KubernetesSerialization SERIALIZATION = new KubernetesSerialization();

  final String name = "c" + UUID.randomUUID().toString().substring(0, 8);
  final KubernetesClient admin =
      TestApiServer.client().withKubernetesSerialization(SERIALIZATION).build();
  final FakeEngine engine = new FakeEngine();

  /** Pods that start and never get ready. */
  Predicate<String> broken = _ -> false;

  /** The operator dies after each write that it makes for the first time. */
  boolean dying;

  /** Changes each new pod, as an admission webhook does. */
  Consumer<Pod> admission = _ -> {};

  /** The log of every running container. */
  String podLog = "";

  /** The operator's requests, as "METHOD PATH", that the API server is to refuse. */
  Predicate<String> forbidden = _ -> false;

  int deaths;

  /** How far the operator's clock is ahead. */
  Duration later = Duration.ZERO;

  private final Set<Integer> nodes = new TreeSet<>();
  private final Set<String> cordoned = new HashSet<>();

  private final Set<String> written = new HashSet<>();
  private final Queue<String> requests = new ConcurrentLinkedQueue<>();
  private boolean dead;
  private final KubernetesClient mortal =
      TestApiServer.client()
          .withKubernetesSerialization(SERIALIZATION)
          .withHttpClientBuilderConsumer(http -> http.addOrReplaceInterceptor("death", new Death()))
          .build();
  OperatorContext context = contextIn(Optional.empty());
  private Clusters clusters = new Clusters(context);
  private Mirrors mirrors = new Mirrors(context, clusters::open);

  /** As an upgrade of the chart with this value does. */
  void restartOperatorIn(Optional<Mesh> mesh) {
    context = contextIn(mesh);
    clusters = new Clusters(context);
    mirrors = new Mirrors(context, clusters::open);
  }

  private OperatorContext contextIn(Optional<Mesh> mesh) {
    return new OperatorContext(
        mortal,
        name,
        "kurve:1",
        List.of("registry"),
        mesh,
        Duration.ofMinutes(2),
        _ -> engine,
        () -> Instant.now().plus(later),
        new Statuses(mortal, InstantSource.system()));
  }

  private final class Death implements Interceptor {
    @Override
    public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
      if (dead) {
        throw new IllegalStateException("the operator is dead");
      }
      String line = request.method() + " " + request.uri().getPath();
      requests.add(line);
      if (forbidden.test(line)) {
        builder.setHeader("Impersonate-User", "nobody");
      }
      dead =
          dying
              && !request.method().equals("GET")
              && written.add(request.method() + request.uri() + request.bodyString());
    }
  }

  World() {
    TestCosts.WORLDS.count(1);
    create("{apiVersion: v1, kind: Namespace, metadata: {name: %s}}".formatted(name));
    for (String account : List.of("default", "kurve-server", "kurve-mds", "kurve-devices")) {
      create(
          "{apiVersion: v1, kind: ServiceAccount, metadata: {name: %s, namespace: %s}}"
              .formatted(account, name));
    }
    for (int i = 1; i <= 3; i++) {
      addNode(i);
      plug(i, FakeEngine.disk(serial(i), Optional.empty(), Optional.empty()));
    }
    engine.mdsRuns = () -> pods(PodRole.MDS).stream().anyMatch(Pods::isReady);
  }

  void addNode(int number) {
    nodes.add(number);
    create(
        "{apiVersion: v1, kind: Node, metadata: {name: %1$s, labels: {world: %2$s, kubernetes.io/hostname: %1$s}}, status: {conditions: [{type: Ready, status: 'True'}]}}"
            .formatted(node(number), name));
    admin
        .nodes()
        .withName(node(number))
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"taints\":null}}");
  }

  void deleteNode(int number) {
    nodes.remove(number);
    admin.nodes().withName(node(number)).delete();
    admin
        .pods()
        .inNamespace(name)
        .withField("spec.nodeName", node(number))
        .withGracePeriod(0)
        .delete();
  }

  String node(int number) {
    return name + "-" + number;
  }

  String serial(int number) {
    return name + "s" + number;
  }

  List<FoundDisk> disksOf(int node) {
    return engine.disks.computeIfAbsent("10.0.0." + node, _ -> new ArrayList<>());
  }

  void plug(int node, FoundDisk disk) {
    disksOf(node).add(disk);
  }

  void create(String yaml) {
    admin.resource("---\n" + yaml).create();
  }

  /** A KurveCluster that takes all disks of its nodes. */
  void apply() {
    apply("");
  }

  /**
   * @param more of its spec, with a comma after it
   */
  void apply(String more) {
    create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: %1$s, finalizers: [kurve.io/cluster]}, spec: {%2$s chunkservers: {nodeSelector: {world: %1$s}, devices: [{filter: {}}]}}}"
            .formatted(name, more));
  }

  void patch(Class<? extends HasMetadata> kind, String object, String json) {
    admin
        .resources(kind)
        .withName(object)
        .patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
  }

  /** Appends a native sidecar, without changing the template that the pod came from. */
  static void injectProxy(Pod pod) {
    pod.setSpec(
        pod.getSpec()
            .edit()
            .addNewInitContainer()
            .withName("proxy")
            .withImage("proxy:1")
            .withRestartPolicy("Always")
            .endInitContainer()
            .build());
  }

  void cordon(int number) {
    cordoned.add(node(number));
    patch(Node.class, node(number), "{'spec':{'unschedulable':true}}");
  }

  /** Reports the volumes that the node's kubelet has staged. */
  void stage(int number, String... handles) {
    List<String> names =
        Stream.of(handles).map("\"kubernetes.io/csi/csi.kurve.io^%s\""::formatted).toList();
    admin
        .nodes()
        .withName(node(number))
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"status\":{\"volumesInUse\":%s}}".formatted(names));
  }

  KurveCluster cluster() {
    return admin.resources(KurveCluster.class).withName(name).require();
  }

  Condition condition(String type) {
    return cluster().getStatus().conditions().stream()
        .filter(one -> one.type().equals(type))
        .findFirst()
        .orElseThrow();
  }

  KurveDisk disk(int node, String serial) {
    return admin.resources(KurveDisk.class).withName(node(node) + "-" + serial).require();
  }

  Owned owned() {
    return new Owned(admin, name, name, new HashMap<>());
  }

  List<Pod> pods(PodRole role) {
    return admin.pods().inNamespace(name).withLabel(Owned.ROLE, role.label()).list().getItems();
  }

  Set<String> secretKeys() {
    return admin
        .secrets()
        .inNamespace(name)
        .withName(Manifests.secretName(name))
        .require()
        .getData()
        .keySet();
  }

  SyncWarnings syncWarnings() {
    return new SyncWarnings(context, clusters);
  }

  UserVolumes userVolumes() {
    return new UserVolumes(context, clusters::open, mirrors);
  }

  List<KurveVolume> volumes() {
    return admin.resources(KurveVolume.class).list().getItems();
  }

  /** One round over all mirrors, with a cache that is up to date. */
  void mirrorRound() {
    mirrorRound(volumes());
  }

  /** The round takes place ten seconds after the last one, as in the operator. */
  void mirrorRound(List<KurveVolume> cached) {
    later = later.plusSeconds(10);
    mirrors.reconcile(cached);
  }

  /** Unlike {@link #backupPass}, it remembers what an operator remembers between passes. */
  Restores restores() {
    return new Restores(context, clusters, (_, _, _) -> podLog);
  }

  /** One pass over all schedules, and one over all restores. */
  void backupPass() {
    // A pass logs a failed request and goes on, so a death must be looked for.
    boolean died;
    do {
      died =
          surviving(_ -> {
            new Schedules(context, clusters, (_, _, _) -> podLog).reconcile();
            restores().reconcile();
            return dead;
          });
    } while (died);
  }

  /** One whole pass; a new process makes it again for as long as one dies. */
  boolean reconciliation() {
    return surviving(_ -> {
      boolean deleted = cluster().isMarkedForDeletion();
      boolean done = deleted ? clusters.release(name) : clusters.reconcile(name);
      if (deleted && done) {
        patch(KurveCluster.class, name, "{'metadata':{'finalizers':null}}");
      }
      return done;
    });
  }

  /** The requests that the operator makes during the work, as "METHOD PATH". */
  List<String> requestsOf(Runnable work) {
    requests.clear();
    work.run();
    return List.copyOf(requests);
  }

  /** Repeats the work with the operator's client until the operator survives it. */
  <T> T surviving(Function<KubernetesClient, T> work) {
    while (true) {
      try {
        return work.apply(mortal);
      } catch (RuntimeException e) {
        if (!dead) {
          throw e;
        }
        deaths++;
        clusters = new Clusters(context);
      } finally {
        dead = false;
      }
    }
  }

  /** Passes, and what Kubernetes does after each, until the operator is content. */
  void settle() {
    for (int i = 0; i < 30; i++) {
      if (reconciliation()) {
        return;
      }
      kubernetesActs();
    }
    throw new AssertionError("it does not settle: " + cluster().getStatus());
  }

  void passes(int count) {
    for (int i = 0; i < count; i++) {
      reconciliation();
      kubernetesActs();
    }
  }

  /** Changes the KurveCluster's spec with a merge patch. */
  void change(String json) {
    patch(KurveCluster.class, name, "{'spec':" + json + "}");
  }

  /** They change whenever a pod is replaced. */
  List<String> podUids() {
    return owned().all(Pod.class).stream().map(pod -> pod.getMetadata().getUid()).toList();
  }

  void kubernetesActs() {
    Owned owned = owned();
    Map<String, Runnable> wanted = new TreeMap<>();
    for (StatefulSet set : owned.all(StatefulSet.class)) {
      String revision = revision(set.getSpec().getTemplate());
      if (!set.getMetadata().getGeneration().equals(set.getStatus().getObservedGeneration())) {
        set.getStatus().setUpdateRevision(revision);
        set.getStatus().setObservedGeneration(set.getMetadata().getGeneration());
        admin.resource(set).updateStatus();
      }
      for (int i = 0; i < set.getSpec().getReplicas(); i++) {
        String pod = Owned.name(set) + "-" + i;
        wanted.put(pod, () -> start(pod, set.getSpec().getTemplate(), revision, 1));
      }
      Map<String, String> said = set.getMetadata().getAnnotations();
      Optional.ofNullable(said.get("kurve.io/store"))
          .map(StoreId::parse)
          .ifPresent(store -> {
            engine.registered.add(store);
            engine.names.put(store, said.getOrDefault("kurve.io/disk", ""));
          });
    }
    for (DaemonSet set : owned.all(DaemonSet.class)) {
      String revision = revision(set.getSpec().getTemplate());
      if (set.getSpec().getUpdateStrategy().getType().equals("RollingUpdate")) {
        roll(set, selected(owned, set.getSpec().getSelector()), revision);
      }
      set.getSpec()
          .getTemplate()
          .getMetadata()
          .getLabels()
          .put("pod-template-generation", set.getMetadata().getGeneration().toString());
      for (int node : nodes) {
        String pod = Owned.name(set) + "-" + node;
        wanted.put(pod, () -> start(pod, set.getSpec().getTemplate(), revision, node));
      }
    }
    owned
        .all(Deployment.class)
        .forEach(set -> roll(set, owned.of(Pod.class, PodRole.METASERVER), wanted));
    for (Pod pod : owned().all(Pod.class)) {
      if (pod.isMarkedForDeletion() || wanted.remove(Owned.name(pod)) == null) {
        admin.resource(pod).withGracePeriod(0).delete();
      }
    }
    wanted.values().forEach(Runnable::run);
    Owned after = owned();
    for (PodDisruptionBudget budget : owned.all(PodDisruptionBudget.class)) {
      int staying = budget.getSpec().getMinAvailable().getIntVal();
      List<Pod> pods = selected(after, budget.getSpec().getSelector());
      int ready = (int) pods.stream().filter(Pods::isReady).count();
      PodDisruptionBudgetStatus status =
          new PodDisruptionBudgetStatus(
              List.of(),
              ready,
              staying,
              Map.of(),
              Math.max(0, ready - staying),
              pods.size(),
              budget.getMetadata().getGeneration());
      if (!status.equals(budget.getStatus())) {
        budget.setStatus(status);
        admin.resource(budget).updateStatus();
      }
    }
  }

  private static List<Pod> selected(Owned owned, LabelSelector selector) {
    return owned.all(Pod.class).stream()
        .filter(pod ->
            pod.getMetadata()
                .getLabels()
                .entrySet()
                .containsAll(selector.getMatchLabels().entrySet()))
        .toList();
  }

  private String revision(PodTemplateSpec template) {
    return "r" + Owned.digest(admin.getKubernetesSerialization().asJson(template));
  }

  /** Starts the new pods, and keeps the old ones until those are ready. */
  private void roll(Deployment set, List<Pod> pods, Map<String, Runnable> wanted) {
    PodTemplateSpec template = set.getSpec().getTemplate();
    String revision = revision(template);
    int replicas = set.getSpec().getReplicas();
    String prefix = Owned.name(set) + "-" + revision.substring(0, 8) + "-";
    for (int i = 0; i < replicas; i++) {
      String pod = prefix + i;
      wanted.put(pod, () -> start(pod, template, revision, 3));
    }
    List<String> staying =
        broken.test(prefix)
            ? pods.stream().map(Owned::name).filter(pod -> !pod.startsWith(prefix)).toList()
            : List.of();
    staying.forEach(pod -> wanted.put(pod, () -> {}));
    DeploymentStatus status = new DeploymentStatus();
    status.setObservedGeneration(set.getMetadata().getGeneration());
    status.setReplicas(replicas + staying.size());
    status.setUpdatedReplicas(replicas);
    if (!status.equals(set.getStatus())) {
      set.setStatus(status);
      admin.resource(set).updateStatus();
    }
  }

  /** Takes away an outdated pod that is not ready; or, when all are ready, any one. */
  private void roll(DaemonSet set, List<Pod> pods, String revision) {

    List<Pod> outdated =
        pods.stream()
            .filter(pod -> !Owned.label(pod, "controller-revision-hash").equals(revision))
            .toList();
    outdated.stream()
        .filter(pod -> !Pods.isReady(pod) || pods.stream().allMatch(Pods::isReady))
        .findFirst()
        .ifPresent(pod -> admin.resource(pod).withGracePeriod(0).delete());
    DaemonSetStatus status = set.getStatus().toBuilder().build();
    status.setObservedGeneration(set.getMetadata().getGeneration());
    status.setDesiredNumberScheduled(nodes.size());
    status.setNumberReady((int) pods.stream().filter(Pods::isReady).count());
    status.setCurrentNumberScheduled(3);
    status.setUpdatedNumberScheduled(3 - outdated.size());
    if (!status.equals(set.getStatus())) {
      set.setStatus(status);
      admin.resource(set).updateStatus();
    }
  }

  private void start(String podName, PodTemplateSpec template, String revision, int node) {
    Pod pod = new Pod();
    pod.setMetadata(template.getMetadata());
    pod.getMetadata().setName(podName);
    pod.getMetadata().setNamespace(name);
    pod.getMetadata().getLabels().put("controller-revision-hash", revision);
    pod.setSpec(template.getSpec());
    String home = pod.getMetadata().getAnnotations().getOrDefault("kurve.io/node", node(node));
    boolean daemon =
        List.of("disk-agent", "keeper", "volume-host", "cache-cleaner")
            .contains(Owned.label(pod, Owned.ROLE));
    boolean scheduled =
        daemon
            || (!cordoned.contains(home) && nodes.stream().map(this::node).anyMatch(home::equals));
    pod.getSpec().setNodeName(scheduled ? home : null);
    if (pod.getSpec().getVolumes().stream().noneMatch(volume -> volume.getName().equals("data"))) {
      pod.getSpec()
          .getVolumes()
          .add(
              admin
                  .getKubernetesSerialization()
                  .unmarshal(
                      "{\"name\":\"data\",\"persistentVolumeClaim\":{\"claimName\":\"data\"}}",
                      io.fabric8.kubernetes.api.model.Volume.class));
    }
    admission.accept(pod);
    Pod made = admin.resource(pod).create();
    if (!scheduled) {
      return;
    }
    boolean runs = !broken.test(podName);

    Pods.option(pod, "--store-id")
        .ifPresent(store ->
            engine.labels.put(
                StoreId.parse(store),
                new DiskLabels(
                    Pods.option(pod, "--pool").orElse(Pool.DEFAULT), Pods.option(pod, "--zone"))));
    String state = runs ? "running: {}" : "terminated: {exitCode: 3, message: its final log line}";
    made.setStatus(
        admin
            .getKubernetesSerialization()
            .unmarshal(
                "---\n{phase: Running, podIP: 10.0.0.%d, conditions: [{type: Ready, status: '%s'}], containerStatuses: [{name: kurve, state: {%s}}]}"
                    .formatted(node, runs ? "True" : "False", state),
                PodStatus.class));
    admin.resource(made).updateStatus();
  }

  @Override
  public void close() {
    // The operator lists these in every pass, so each later test would read them again and again.
    admin.resources(KurveDisk.class).delete();
    admin.resources(KurvePool.class).delete();
    admin.resources(KurveVolume.class).delete();
    admin.nodes().delete();
    admin.close();
    mortal.close();
  }
}
