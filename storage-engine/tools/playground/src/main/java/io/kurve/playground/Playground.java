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
 * The steps that bring a playground up and down. Each can be repeated after a crash at any point.
 */
public final class Playground {
  public static final String VOLUME = "demo";

  /** Of three replicas. */
  private static final int MAJORITY = 2;

  private static final Set<ErrorCode> BUSY =
      Set.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.DEADLINE_EXCEEDED, ErrorCode.OVERLOAD);

  private static final Duration HEALTHY_LIMIT = Duration.ofSeconds(60);

  /** Why a cluster is degraded in its first seconds; what else there is may last for days. */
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

  /** Whoever takes a volume away by force does not wait for its host longer than that. */
  private static final Duration HANGS_AFTER = Duration.ofSeconds(5);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /** Its keeper starts it again at once. */
  private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(5);

  /** A cache of some GB on a slow disk takes that long. */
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
   * The arguments of an MDS that name a playground's metadata store and its cluster.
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
   * @param missing why a chunkserver without which all goes on did not start
   */
  public record Up(PlaygroundStatus status, Optional<KurveException> missing) {}

  /**
   * Starts what does not run, makes and attaches what is missing.
   *
   * @param tls empty: as before
   */
  public Up up(Optional<TlsSetting> tls) throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      return upAlone(tls);
    }
  }

  private Up upAlone(Optional<TlsSetting> tls) throws IOException, InterruptedException {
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
    // All that is dead before waiting for any: one that hangs must not keep the others away.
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

  /** One line for all, with the first one's code and cure. */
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

  /** Only while the playground is new: its user may remove a pool later. */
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

  /** The MDS refuses until it has imported the copy, and the surviving replicas have reported. */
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
   * @param failures of chunkservers: without them it is not going to be better than degraded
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
   * Asks again while a server is too busy to answer, as on a machine that starts all of them at
   * once. For questions, and for requests that have an id.
   */
  static <T> T untilAnswered(Supplier<T> question, Instant end) throws InterruptedException {
    return untilAnswered(question, end, BUSY);
  }

  private static <T> T untilAnswered(Supplier<T> question, Instant end, Set<ErrorCode> temporary)
      throws InterruptedException {
    while (true) {
      try {
        return question.get();
      } catch (KurveException e) {
        if (!temporary.contains(e.code()) || Instant.now().isAfter(end)) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Whether waiting makes it better. */
  static boolean isStarting(List<Reason> reasons) {
    return reasons.stream().map(Reason::code).anyMatch(STARTING::contains);
  }

  /** What a playground that is up has of trouble. */
  static String oneLine(Reason reason) {
    return "not healthy: " + reason.code() + ": " + reason.text() + " — " + reason.cure();
  }

  private void createVolume() throws IOException, InterruptedException {
    Instant end = Instant.now().plus(HEALTHY_LIMIT);
    boolean there =
        untilAnswered(() -> call("the MDS", cluster().volumes().list()), end).stream()
            .map(VolumeUse::volume)
            .anyMatch(
                volume -> volume.name().equals(VOLUME) && volume.state() == Volume.State.ACTIVE);
    if (Files.exists(layout.attachments())) {
      return;
    }
    if (there) { // made by a command that did not live to note where it belongs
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
   * @param takeOver from every other host, however alive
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
                losers -> attachOn(volume, host, losers))
            : attachOn(volume, host, Set.of());
    remember(volume, host);
    return device;
  }

  /** An earlier host stays in the record only if this attachment has not displaced it. */
  private void remember(String volume, String host) throws IOException {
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
   * The host itself says that the volume is attached, and by whom. If that is a host of its own
   * name, it is a dead predecessor's: this one does one operation on a volume at a time, and has no
   * such attachment.
   */
  private AttachedDevice attachOn(String volume, String host, Set<AttachmentId> losers) {
    try {
      return call(host, host(host).attach(volume, losers));
    } catch (KurveException e) {
      if (e.code() != ErrorCode.ATTACHED_ELSEWHERE
          || !Fencing.fence(
              cluster().volumes(), volume, held -> held.host().equals(host), progress)) {
        throw e;
      }
      return call(host, host(host).attach(volume, losers));
    }
  }

  /**
   * @param only the host to detach from, if several may have the volume
   * @param force turns a stall into errors; when no living host of this playground has it, takes it
   *     away from whoever the cluster says has it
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

  /** Lets every device of a volume take over its new size. */
  public void growDevices(String volume) {
    for (String holder : holders(volume, false).keySet()) {
      AttachedDevice device = call(holder, host(holder).resize(volume));
      progress.accept(device.device() + " has grown");
    }
  }

  /**
   * Which living hosts have a device of the volume.
   *
   * @param passOver those that don't answer
   */
  private Map<String, AttachedDevice> holders(String volume, boolean passOver) {
    Map<String, AttachedDevice> holders = new LinkedHashMap<>();
    for (Roles.Spec spec : roles.hosts()) {
      if (servers.process(spec).find().isPresent()) {
        try {
          Connections.await(
                  host(spec.name()).list(), passOver ? HANGS_AFTER : CALL_LIMIT, spec.name())
              .stream()
              .filter(device -> device.volumeName().equals(volume))
              .forEach(device -> holders.put(spec.name(), device));
        } catch (KurveException e) {
          if (!passOver || e.code() != ErrorCode.DEADLINE_EXCEEDED) {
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

  /** Ends all processes; the data stays. Refuses while a device is mounted, or part of another. */
  public void down() throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      downAlone(true);
    }
  }

  /** Ends all processes and removes all data. */
  public void destroy() throws IOException, InterruptedException {
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      downAlone(false);
      // An open connection would warn that its TLS files have disappeared.
      connections.close();
      PlaygroundMaker.remove(layout);
    }
  }

  private void downAlone(boolean dataWanted) throws IOException, InterruptedException {
    roles.all().forEach(spec -> servers.process(spec).refuseOthers());
    List<Path> runs = roles.hosts().stream().map(Roles.Spec::store).toList();
    Machine.refuseClaimed(runs);
    for (Roles.Spec spec : roles.hosts()) {
      if (servers.process(spec).find().isPresent()) {
        mounts().unmountAll(spec.name(), dataWanted);
      }
    }
    for (Roles.Spec spec : roles.hosts()) {
      if (isHostThere(spec)) {
        progress.accept("stopping " + spec.name() + " ...");
        detachAll(spec, dataWanted);
      }
      // It ends its host, and would start it again.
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

  /** One that has just died is back in a moment, and then has all devices. */
  private boolean isHostThere(Roles.Spec spec) throws InterruptedException {
    Instant end = Instant.now().plus(RESTART_TIMEOUT);
    while (servers.process(spec).find().isEmpty()) {
      if (servers.process(roles.keeperOf(spec)).find().isEmpty() || Instant.now().isAfter(end)) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    return true;
  }

  private void detachAll(Roles.Spec spec, boolean dataWanted)
      throws IOException, InterruptedException {
    Takedown takedown =
        new Takedown(
            this::quorum,
            () -> Machine.refuseClaimed(List.of(spec.store())),
            WRITE_OUT_TIMEOUT,
            progress);
    try {
      takedown.detachAll(spec.name(), host(spec.name()), dataWanted);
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

  /** Each copyset has three replicas: with one disk away all of them go on. */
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
        leader == null ? asMade() : orElse("the volume", this::volume, asMade()),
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

  /** A server that does not answer must not keep the rest from being shown. */
  private <T> @Nullable T orElse(
      String what, Supplier<@Nullable T> question, @Nullable T otherwise) {
    try {
      return question.get();
    } catch (KurveException e) {
      progress.accept(what + " is not known: " + e.oneLine());
      return otherwise;
    }
  }

  private @Nullable String device() {
    return holders(VOLUME, true).values().stream()
        .min(Comparator.comparing(AttachedDevice::state)) // one that a host lost comes last
        .map(AttachedDevice::device)
        .orElse(null);
  }

  private VolumeStatus asMade() {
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

  /** The log of one process, the oldest part first; parts may be missing. */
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
      String whom, java.util.concurrent.CompletionStage<T> stage) {
    return Connections.await(stage, CALL_LIMIT, whom);
  }
}
