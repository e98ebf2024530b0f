package io.kurve.playground;

import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.admin.Detaching;
import io.kurve.admin.Fencing;
import io.kurve.admin.TakingOver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.text.ShellWord;
import io.kurve.core.unit.ByteSize;
import io.kurve.pki.CertificateFolder;
import io.kurve.playground.PlaygroundStatus.ProcessStatus;
import io.kurve.playground.PlaygroundStatus.VolumeStatus;
import io.kurve.playground.Servers.Starting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Starts, stops and inspects a playground: a whole cluster whose servers run as processes on one
 * machine, with their data in one folder. It also attaches volumes to the playground's volume
 * hosts.
 *
 * <p>A command can be interrupted at any point, so each step checks what already exists and is safe
 * to repeat.
 */
public final class Playground {
  public static final String VOLUME = "demo";

  /** The majority of a copyset's three replicas. */
  private static final int MAJORITY = 2;

  private static final Set<ErrorCode> BUSY =
      Set.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.DEADLINE_EXCEEDED, ErrorCode.OVERLOAD);

  private static final Duration HEALTHY_LIMIT = Duration.ofSeconds(60);

  /**
   * The health reasons that a cluster shows in its first seconds. Other reasons may last for days.
   */
  private static final Set<String> STARTING =
      Set.of(
          "POOL_NEEDS_DISKS",
          "COPYSET_DEGRADED",
          "DISK_OFFLINE",
          "DISK_UNSTABLE",
          "STORE_UNCONFIRMED",
          "REPLICA_LAGGING",
          "REPLICA_INSTALLING");

  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);

  /** How long a forced detach, or the status, waits for a volume host before skipping it. */
  private static final Duration UNRESPONSIVE_AFTER = Duration.ofSeconds(5);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /** How long to wait for a keeper to restart its volume host, which it does at once. */
  private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(5);

  /** Writing out a page cache of several GB can take this long on a slow disk. */
  private static final Duration WRITE_OUT_TIMEOUT = Duration.ofMinutes(5);

  private final Layout layout;
  private final Settings settings;
  private final Roles roles;
  private final Servers servers;
  private final Attachments attachments;
  private final Connections connections;
  private final Consumer<String> progress;

  public Playground(
      Layout layout, Settings settings, Connections connections, Consumer<String> progress) {
    this.layout = layout;
    this.settings = settings;
    this.roles = new Roles(layout, settings);
    this.servers = new Servers(layout, roles, progress);
    this.attachments = new Attachments(layout.attachments());
    this.connections = connections;
    this.progress = progress;
  }

  /**
   * The command-line arguments that give an MDS this playground's metadata store and cluster id.
   *
   * @throws KurveException NOT_FOUND when there is no playground
   */
  public static List<String> metastore(Path directory) {
    Settings settings =
        Settings.read(directory)
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.NOT_FOUND,
                    directory.toAbsolutePath().normalize() + " has no playground",
                    "name its folder with --dir, or a metadata store with the options of `kurve"
                        + " mds`"));
    List<String> arguments =
        new ArrayList<>(new Roles(new Layout(directory.toAbsolutePath()), settings).metastore());
    arguments.addAll(List.of("--cluster-id", settings.cluster().toString()));
    return arguments;
  }

  /** The AWS_* variables of the playground's servers; none if the folder has no playground. */
  public static Map<String, String> s3Variables(Path directory) throws IOException {
    return new S3Variables(new Layout(directory).s3Variables()).read();
  }

  /**
   * @param missing why chunkservers failed to start, if the playground came up without them
   */
  public record Up(PlaygroundStatus status, Optional<KurveException> missing) {}

  /**
   * Starts the servers that are not running, and creates and attaches whatever is missing.
   *
   * @param tls the TLS setting to switch to; empty keeps the current one
   */
  public Up up(Optional<TlsSetting> tls) throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      return upLocked(tls);
    }
  }

  private Up upLocked(Optional<TlsSetting> tls) throws IOException, InterruptedException {
    roles.all().forEach(spec -> servers.process(spec).refuseOthers());
    servers.refuseBusyPorts();
    PlaygroundMaker.complete(layout, settings);
    PlaygroundCertificates certificates = new PlaygroundCertificates(layout, settings.cluster());
    TlsSwitch tlsSwitch = new TlsSwitch(servers, certificates, this::cluster);
    Optional<CertificateFolder.Result> tlsFiles = certificates.prepare(tls, Instant.now());
    if (tlsFiles.isPresent() && !tlsFiles.get().issued().isEmpty()) {
      tlsSwitch.awaitLoaded(tlsFiles.get());
    }
    servers.rememberVariables(System.getenv());
    servers.start(roles.etcd()).await();
    servers.start(roles.mds()).await();
    rememberBootstrap();
    createPools();
    formatDisks();
    // Start all these servers before waiting for any, so that one that hangs does not block the
    // rest.
    Starting chunkservers = servers.start(roles.chunkservers());
    Starting hosts = servers.startHosts();
    Starting metaserver = servers.start(List.of(roles.metaserver()));
    List<KurveException> failures = chunkservers.failures();
    if (roles.chunkservers().size() - failures.size() < MAJORITY) {
      throw joined(failures);
    }
    hosts.await();
    metaserver.await();
    recoverCopysets();
    awaitHealth(failures);
    PlaygroundRecovery.finish(layout);
    boolean isNew = !Files.exists(layout.attachments());
    createVolume();
    attachAgain();
    mounts().mountAgain();
    if (isNew) {
      mounts().createExample(cluster().fileSystems(), settings);
    }
    if (tls.isPresent() && tlsFiles.isPresent() && tlsFiles.get().mode() != tls.get().mode()) {
      tlsSwitch.switchTo(tls.get().mode(), tlsFiles.get());
      awaitHealth(failures);
    }
    Machine.deadMounts(roles.hosts().stream().map(Roles.Spec::store).toList()).forEach(progress);
    return new Up(status(), failures.isEmpty() ? Optional.empty() : Optional.of(joined(failures)));
  }

  /** Combines the failures into one, with the code and remedy of the first. */
  private static KurveException joined(List<KurveException> failures) {
    KurveException first = failures.getFirst();
    return new KurveException(
        first.code(),
        failures.stream().map(KurveException::text).collect(Collectors.joining("; ")),
        first.cure(),
        first);
  }

  private void rememberBootstrap() throws IOException {
    if (!Files.exists(layout.bootstrappedFile())) {
      Files.createFile(layout.bootstrappedFile());
    }
  }

  /** Creates the pools only in a new playground, because the user may remove a pool later. */
  private void createPools() throws InterruptedException {
    if (Files.exists(layout.attachments())) {
      return;
    }
    Topology topology = settings.shape().topology();
    Instant end = Instant.now().plus(HEALTHY_LIMIT);
    for (String pool : topology.pools()) {
      var _ =
          untilAnswered(
              () ->
                  call(
                      "the MDS",
                      cluster()
                          .pools()
                          .createPool(pool, Topology.REPLICAS, topology.failureDomain())),
              end);
    }
  }

  /**
   * Recovers the copysets that have lost their majority. The call is retried, because the MDS
   * refuses it until the copy of the metadata is imported and the surviving replicas have reported.
   */
  private void recoverCopysets() throws InterruptedException {
    Set<CopysetId> copysets = PlaygroundRecovery.withoutMajority(layout);
    if (copysets.isEmpty()) {
      return;
    }
    progress.accept("recovering the copysets that have lost their majority ...");
    Set<ErrorCode> temporary = EnumSet.of(ErrorCode.UNAVAILABLE, ErrorCode.REFUSED);
    temporary.addAll(BUSY);
    untilAnswered(
            () -> call("the MDS", cluster().recovery().recoverCopysets(copysets, true)),
            Instant.now().plus(HEALTHY_LIMIT),
            temporary)
        .volumes()
        .forEach(volume -> progress.accept("volume " + volume + " may lack its last writes"));
  }

  private void formatDisks() throws IOException {
    for (Roles.Spec spec : roles.chunkservers()) {
      if (Disks.isMissing(spec.store())) {
        progress.accept("preparing the disk of " + spec.name() + " ...");
        Disks.make(spec.store(), new ByteSize(settings.diskBytes()), settings.cluster());
      }
    }
  }

  /**
   * Waits until the cluster is healthy, or is degraded in a way that waiting is unlikely to fix.
   *
   * @param failures the errors of chunkservers that did not start; with any, degraded is accepted
   */
  private void awaitHealth(List<KurveException> failures) throws InterruptedException {
    progress.accept("waiting for the copysets ...");
    Instant end = Instant.now().plus(HEALTHY_LIMIT);
    while (true) {
      ClusterStatus status =
          untilAnswered(() -> call("the MDS", cluster().inspection().status()), end);
      boolean usable =
          status.health() == Health.OK
              || (status.health() == Health.DEGRADED
                  && (!failures.isEmpty()
                      || !isStarting(status.reasons())
                      || Instant.now().isAfter(end.minusSeconds(45))));
      if (usable) {
        status.reasons().stream().map(Playground::oneLine).forEach(progress);
        return;
      }
      if (Instant.now().isAfter(end)) {
        if (!failures.isEmpty()) {
          throw joined(failures);
        }
        String why =
            status.reasons().isEmpty()
                ? "no reason is known"
                : status.reasons().stream().map(Reason::text).collect(Collectors.joining("; "));
        throw new KurveException(
            ErrorCode.DEADLINE_EXCEEDED,
            "the cluster is not healthy after " + HEALTHY_LIMIT.toSeconds() + " s: " + why,
            "see `kurve cluster status --dir " + ShellWord.of(layout.directory()) + "`");
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /**
   * Retries a call while the server is too busy to answer, which happens when one machine starts
   * all servers at once. The call must be a query, or a request with an id that makes it safe to
   * repeat.
   */
  static <T> T untilAnswered(Supplier<T> query, Instant end) throws InterruptedException {
    return untilAnswered(query, end, BUSY);
  }

  private static <T> T untilAnswered(Supplier<T> query, Instant end, Set<ErrorCode> temporary)
      throws InterruptedException {
    while (true) {
      try {
        return query.get();
      } catch (KurveException e) {
        if (!temporary.contains(e.code()) || Instant.now().isAfter(end)) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Whether any of the reasons is one that passes soon after a start. */
  static boolean isStarting(List<Reason> reasons) {
    return reasons.stream().map(Reason::code).anyMatch(STARTING::contains);
  }

  /** Formats a health problem of a running playground for the user. */
  static String oneLine(Reason reason) {
    return "not healthy: " + reason.code() + ": " + reason.text() + " — " + reason.cure();
  }

  private void createVolume() throws IOException, InterruptedException {
    Instant end = Instant.now().plus(HEALTHY_LIMIT);
    boolean exists =
        untilAnswered(() -> call("the MDS", cluster().volumes().list()), end).stream()
            .map(VolumeUse::volume)
            .anyMatch(
                volume -> volume.name().equals(VOLUME) && volume.state() == Volume.State.ACTIVE);
    if (Files.exists(layout.attachments())) {
      return;
    }
    if (exists) { // An interrupted command created the volume, but did not record its host.
      attachments.put(VOLUME, roles.hosts().getFirst().name());
      return;
    }
    progress.accept("creating volume " + VOLUME + " ...");
    NewVolume demo = new NewVolume(VOLUME, settings.volumeBytes(), 512, false);
    String request = "playground-" + settings.cluster();
    var _ = untilAnswered(() -> call("the MDS", cluster().volumes().create(request, demo)), end);
    attachments.put(VOLUME, roles.hosts().getFirst().name());
  }

  private void attachAgain() throws IOException {
    Optional<String> obstacle = Machine.noDevices();
    for (Map.Entry<String, String> wanted : attachments.read().entrySet()) {
      if (obstacle.isPresent()) {
        progress.accept("not attaching " + wanted.getKey() + ": " + obstacle.get());
      } else {
        for (String host : Attachments.hostsOf(wanted.getValue())) {
          attachAgain(wanted.getKey(), host);
        }
      }
    }
  }

  private void attachAgain(String volume, String host) throws IOException {
    progress.accept("attaching " + volume + " on " + host + " ...");
    try {
      AttachedDevice device = attachOn(volume, host, Set.of());
      progress.accept(volume + " is " + device.device() + ", link " + device.link());
    } catch (KurveException e) {
      if (e.code() != ErrorCode.NOT_FOUND) {
        throw e;
      }
      progress.accept(volume + " was deleted: it is not attached again");
      attachments.remove(volume);
    }
  }

  /**
   * Attaches the volume to a volume host, and records the host so that {@link #up} attaches it
   * again.
   *
   * @param takeOver whether to take the volume from all other hosts, even from live ones
   */
  public AttachedDevice attach(String volume, String host, boolean takeOver) throws IOException {
    Roles.Spec spec = servers.requireHost(host);
    Optional<String> obstacle = Machine.noDevices();
    if (obstacle.isPresent()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED, volume + " can't be attached: " + obstacle.get(), "");
    }
    servers.requireRunning(spec);
    AttachedDevice device =
        takeOver
            ? TakingOver.attach(
                cluster().volumes(),
                volume,
                held -> !held.host().equals(host),
                progress,
                displaced -> attachOn(volume, host, displaced))
            : attachOn(volume, host, Set.of());
    recordHost(volume, host);
    return device;
  }

  /**
   * Records the volume's host. An earlier host stays in the record only if its attachment is still
   * open.
   */
  private void recordHost(String volume, String host) throws IOException {
    Set<String> others = Attachments.hostsOf(attachments.read().getOrDefault(volume, ""));
    others.remove(host);
    attachments.put(volume, host);
    if (others.isEmpty()) {
      return;
    }
    for (Attachment held : call("the MDS", cluster().volumes().info(volume)).attachments()) {
      if (held.state() == Attachment.State.OPEN && others.contains(held.host())) {
        attachments.addHost(volume, held.host());
      }
    }
  }

  /**
   * Attaches the volume. If the host answers that the volume is attached elsewhere, fences any
   * attachment under the host's own name and tries again. Such an attachment belongs to a dead
   * predecessor: the host runs one operation on a volume at a time, and does not have that
   * attachment.
   */
  private AttachedDevice attachOn(String volume, String host, Set<AttachmentId> displaced) {
    try {
      return call(host, host(host).attach(volume, displaced));
    } catch (KurveException e) {
      if (e.code() != ErrorCode.ATTACHED_ELSEWHERE
          || !Fencing.fence(
              cluster().volumes(), volume, held -> held.host().equals(host), progress)) {
        throw e;
      }
      return call(host, host(host).attach(volume, displaced));
    }
  }

  /**
   * @param only the host to detach from, for a volume that several hosts may have attached
   * @param force whether to fail stalled I/O instead of waiting. If no running host of this
   *     playground has the volume, also fences the holders that the MDS lists
   */
  public void detach(String volume, Optional<String> only, boolean force) throws IOException {
    Predicate<String> chosen = name -> only.map(name::equals).orElse(true);
    Optional<String> holder =
        holders(volume, force).entrySet().stream()
            .filter(held -> chosen.test(held.getKey()))
            .min(Comparator.comparing(held -> held.getValue().state())) // a dead device comes last
            .map(Map.Entry::getKey);
    if (holder.isPresent()) {
      Detaching.detach(host(holder.get()), volume, force, holder.get(), progress);
      attachments.removeHost(volume, holder.get());
      return;
    }
    if (!force
        || !Fencing.fence(
            cluster().volumes(), volume, held -> chosen.test(held.host()), progress)) {
      throw Detaching.notHere(
          cluster().volumes(), volume, only.orElse("any running host of this playground"));
    }
    if (only.isPresent()) {
      attachments.removeHost(volume, only.get());
    } else {
      attachments.remove(volume);
    }
  }

  /** Grows every device of the volume to the volume's new size. */
  public void growDevices(String volume) {
    for (String holder : holders(volume, false).keySet()) {
      AttachedDevice device = call(holder, host(holder).resize(volume));
      progress.accept(device.device() + " has grown");
    }
  }

  /**
   * The volume's devices on the running hosts, by host name.
   *
   * @param skipUnresponsive whether to skip a host that does not answer, instead of failing
   */
  private Map<String, AttachedDevice> holders(String volume, boolean skipUnresponsive) {
    Map<String, AttachedDevice> holders = new LinkedHashMap<>();
    for (Roles.Spec spec : roles.hosts()) {
      if (servers.process(spec).find().isPresent()) {
        try {
          Connections.await(
                  host(spec.name()).list(),
                  skipUnresponsive ? UNRESPONSIVE_AFTER : CALL_LIMIT,
                  spec.name())
              .stream()
              .filter(device -> device.volumeName().equals(volume))
              .forEach(device -> holders.put(spec.name(), device));
        } catch (KurveException e) {
          if (!skipUnresponsive || e.code() != ErrorCode.DEADLINE_EXCEEDED) {
            throw e;
          }
          progress.accept(e.text());
        }
      }
    }
    return holders;
  }

  public PlaygroundMounts mounts() {
    return new PlaygroundMounts(servers, socket -> cluster().mounts(socket));
  }

  /**
   * Stops all processes and keeps the data. Refuses while a device is mounted or is part of another
   * device.
   */
  public void down() throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      downLocked(true);
    }
  }

  /** Stops all processes and removes all data. */
  public void destroy() throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      downLocked(false);
      // An open connection would warn that its TLS files have disappeared.
      connections.close();
      PlaygroundMaker.remove(layout);
    }
  }

  private void downLocked(boolean keepData) throws IOException, InterruptedException {
    roles.all().forEach(spec -> servers.process(spec).refuseOthers());
    List<Path> runs = roles.hosts().stream().map(Roles.Spec::store).toList();
    Machine.refuseClaimed(runs);
    for (Roles.Spec spec : roles.hosts()) {
      if (servers.process(spec).find().isPresent()) {
        mounts().unmountAll(spec.name(), keepData);
      }
    }
    for (Roles.Spec spec : roles.hosts()) {
      if (isHostRunning(spec)) {
        progress.accept("stopping " + spec.name() + " ...");
        detachAll(spec, keepData);
      }
      // Stop the keeper first: it stops its volume host, and would otherwise restart it.
      servers.process(roles.keeperOf(spec)).stop(Servers.HOST_STOP_TIMEOUT);
      servers.process(spec).stop(Servers.HOST_STOP_TIMEOUT);
    }
    Machine.clearLeftovers(runs);
    progress.accept("stopping " + roles.metaserver().name() + " ...");
    servers.process(roles.metaserver()).stop(STOP_TIMEOUT);
    progress.accept("stopping the chunkservers ...");
    ServerProcess.stopAll(
        roles.chunkservers().stream().map(servers::process).toList(), STOP_TIMEOUT);
    List<Roles.Spec> last = new ArrayList<>(roles.mds());
    last.addAll(roles.etcd());
    for (Roles.Spec spec : last) {
      progress.accept("stopping " + spec.name() + " ...");
      servers.process(spec).stop(STOP_TIMEOUT);
    }
  }

  /**
   * Whether the volume host runs. Waits for a host that has just died, because its keeper restarts
   * it with all its devices.
   */
  private boolean isHostRunning(Roles.Spec spec) throws InterruptedException {
    Instant end = Instant.now().plus(RESTART_TIMEOUT);
    while (servers.process(spec).find().isEmpty()) {
      if (servers.process(roles.keeperOf(spec)).find().isEmpty() || Instant.now().isAfter(end)) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    return true;
  }

  private void detachAll(Roles.Spec spec, boolean keepData)
      throws IOException, InterruptedException {
    Takedown takedown =
        new Takedown(
            this::quorum,
            () -> Machine.refuseClaimed(List.of(spec.store())),
            WRITE_OUT_TIMEOUT,
            progress);
    try {
      takedown.detachAll(spec.name(), host(spec.name()), keepData);
    } catch (KurveException e) {
      if (e.code() == ErrorCode.IN_USE) {
        throw e;
      }
      progress.accept(
          spec.name()
              + " could not detach: "
              + e.text()
              + "; stopping the host anyway: unsynced writes may be lost");
    }
  }

  /**
   * How many copysets can still write. Each has three replicas, so all survive one disk that is
   * down.
   */
  private Takedown.Quorum quorum() {
    int disks = roles.chunkservers().size();
    long living =
        roles.chunkservers().stream()
            .filter(spec -> servers.process(spec).find().isPresent())
            .count();
    if (living >= disks - 1) {
      return Takedown.Quorum.ALL;
    }
    return living >= 2 ? Takedown.Quorum.SOME : Takedown.Quorum.NONE;
  }

  public PlaygroundStatus status() {
    HostAndPort leader = orElse("the leader of the MDS", this::leader, null);
    List<ProcessStatus> processes =
        roles.all().stream()
            .map(spec ->
                new ProcessStatus(
                    spec.role(),
                    spec.name(),
                    servers.process(spec).find().map(ProcessHandle::pid).orElse(null),
                    addressOf(spec),
                    spec.role().equals(Roles.KEEPER) ? null : spec.metrics().toString(),
                    spec.store().toString(),
                    spec.role().equals(Roles.MDS) ? spec.address().equals(leader) : null))
            .toList();
    return new PlaygroundStatus(
        orElse("the device", this::device, null),
        leader == null
            ? initialVolumeStatus()
            : orElse("the volume", this::volume, initialVolumeStatus()),
        processes);
  }

  private String addressOf(Roles.Spec spec) {
    return spec.role().equals(Roles.KEEPER)
        ? spec.store().resolve(Layout.KEEPER_SOCKET).toString()
        : spec.address().toString();
  }

  private @Nullable HostAndPort leader() {
    boolean none = roles.mds().stream().allMatch(spec -> servers.process(spec).find().isEmpty());
    return none ? null : call("the MDS", cluster().inspection().leader()).address();
  }

  /**
   * Runs a query, or returns the fallback if it fails, so that one unresponsive server does not
   * hide the rest of the status.
   */
  private <T> @Nullable T orElse(String what, Supplier<@Nullable T> query, @Nullable T otherwise) {
    try {
      return query.get();
    } catch (KurveException e) {
      progress.accept(what + " is not known: " + e.oneLine());
      return otherwise;
    }
  }

  private @Nullable String device() {
    return holders(VOLUME, true).values().stream()
        .min(Comparator.comparing(AttachedDevice::state)) // a dead device comes last
        .map(AttachedDevice::device)
        .orElse(null);
  }

  private VolumeStatus initialVolumeStatus() {
    return new VolumeStatus(VOLUME, settings.volumeBytes(), null);
  }

  private @Nullable VolumeStatus volume() {
    try {
      VolumeUse use = call("the MDS", cluster().volumes().info(VOLUME));
      Volume volume = use.volume();
      return new VolumeStatus(volume.name(), volume.sizeBytes(), volume.mappedBytes());
    } catch (KurveException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  /** The log files of one process, oldest first. Some of the files may not exist. */
  public List<Path> logs(String name) {
    if (roles.all().stream().noneMatch(spec -> spec.name().equals(name))) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no process " + name + " in this playground",
          "its processes are "
              + String.join(", ", roles.all().stream().map(Roles.Spec::name).toList()));
    }
    return layout.logs(name);
  }

  public PlaygroundTelemetry telemetry() {
    return new PlaygroundTelemetry(
        layout,
        roles.all().stream()
            .filter(spec -> !spec.role().equals(Roles.ETCD))
            .map(Roles.Spec::name)
            .toList());
  }

  public Layout layout() {
    return layout;
  }

  private Connections.Cluster cluster() {
    return connections.cluster(ClusterFile.read(layout.clusterFile()));
  }

  private VolumeHostService host(String name) {
    return cluster().volumeHost(layout.socket(name));
  }

  private static <T extends @Nullable Object> T call(
      String server, java.util.concurrent.CompletionStage<T> stage) {
    return Connections.await(stage, CALL_LIMIT, server);
  }
}
