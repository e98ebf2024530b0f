package io.kurve.operator.cluster;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.TlsStatus;
import io.kurve.operator.engine.Engine;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** An MDS and disk agents that do as they are told, and write it down. */
public final class FakeEngine implements Engine {

  /** By the address of the node's agent. */
  public final Map<String, List<FoundDisk>> disks = new TreeMap<>();

  /** The paths under which all nodes see the same disk. */
  public final Set<String> shared = new TreeSet<>();

  /** What disks begin with, by the agent's address and the path; a shared one by its path alone. */
  public final Map<String, String> starts = new TreeMap<>();

  public int markers;

  boolean supportsBatches = true;

  /** By the address of the node's agent. */
  final Map<String, List<FoundStore>> stores = new TreeMap<>();

  final NavigableMap<String, SavedClaim> claims = new TreeMap<>();
  final Set<ChunkserverId> draining = new TreeSet<>();
  private final Map<StoreId, ChunkserverId> ids = new TreeMap<>();

  /** Gets the agent's address and the name of the call. */
  public BiConsumer<String, String> beforeAgentCall = (_, _) -> {};

  final List<String> orders = new ArrayList<>();
  final Map<String, Provisioned> volumes = new TreeMap<>();
  final Map<Long, SharedFileSystem> fileSystems = new TreeMap<>();

  /** The publications of every file system: whether each is read only, by host. */
  final Map<String, Boolean> admitted = new TreeMap<>();

  /** Whether the MDS is of a release without file systems. */
  BooleanSupplier mdsIsOld = () -> false;

  final List<String> rateLimits = new ArrayList<>();
  final List<Snapshot> snapshots = new ArrayList<>();
  final List<FileSystemSnapshot> fileSystemSnapshots = new ArrayList<>();
  private long lastSnapshot;
  boolean poolIsFull;
  boolean hasEncryptedVolumes;
  int syncCalls;

  /** The volumes whose sync does not finish. */
  Set<VolumeId> slowSyncs = Set.of();

  int format = ClusterFormat.NEWEST;

  /** A disk that has not reported support for the newest format. */
  Optional<String> outdatedDisk = Optional.empty();

  final Set<StoreId> registered = new TreeSet<>();

  /** Of disks that the MDS misses, the names. */
  final Set<String> offline = new TreeSet<>();

  final Map<StoreId, String> names = new TreeMap<>();
  List<ClusterInspection.Reason> troubles = List.of();
  BooleanSupplier mdsRuns = () -> false;
  boolean refusesClaims;
  int completeClaimRounds;
  Consumer<StoreId> beforeFormat = _ -> {};
  Runnable beforeFence = () -> {};
  int replicas = 3;
  Runnable beforePermit = () -> {};

  Runnable beforeVolumeList = () -> {};
  StopAnswer permit = new StopAnswer.Permitted(Duration.ofMinutes(10));
  VolumePolicy policy = VolumePolicy.STANDARD;
  long usedBytesPerDisk;

  /** Empty while no copyset answers a survey. */
  Optional<Long> usedBytesPerVolume = Optional.of(3L << 20);

  int usageSurveys;

  /** Of the pools that are not healthy. */
  final Map<String, Health> poolHealth = new TreeMap<>();

  RebuildLimits limits = RebuildLimits.NONE;
  ScrubPolicy scrubPolicy = ScrubPolicy.STANDARD;
  List<ClusterInspection.Reason> scrubProblems = List.of();
  List<ClusterInspection.Reason> scrubNotices = List.of();

  /** The failure domain of each pool. */
  final Map<String, FailureDomain> pools =
      new TreeMap<>(Map.of(Pool.DEFAULT, FailureDomain.SERVER));

  final Map<String, Integer> poolReplicas = new TreeMap<>();
  final Map<String, Integer> snapshotReserves = new TreeMap<>();

  /** What the running chunkserver of each store was started with. */
  final Map<StoreId, DiskLabels> labels = new TreeMap<>();

  /** Stores that are offline and have no copyset. */
  final Set<StoreId> emptied = new TreeSet<>();

  public static FoundDisk disk(
      String serial, Optional<Obstacle> obstacle, Optional<StoreId> store) {
    return disk(
        new Names("/dev/" + serial, serial, "", List.of("ata-" + serial), false), obstacle, store);
  }

  public static FoundDisk disk(Names names, Optional<Obstacle> obstacle, Optional<StoreId> store) {
    return new FoundDisk(names, 8L << 30, "M", false, obstacle, store);
  }

  @Override
  public ClusterInspection inspection() {
    return port(ClusterInspection.class, this::mds);
  }

  @Override
  public VolumeAdmin volumes() {
    return port(VolumeAdmin.class, this::mds);
  }

  @Override
  public Provisioning provisioning() {
    return port(Provisioning.class, this::mds);
  }

  @Override
  public FileSystems fileSystems() {
    return port(FileSystems.class, this::mds);
  }

  @Override
  public FileSystemAccess fileSystemAccess() {
    return port(FileSystemAccess.class, this::metaserver);
  }

  @Override
  public Maintenance maintenance() {
    return port(Maintenance.class, this::mds);
  }

  @Override
  public FormatUpgrade formatUpgrade() {
    return port(FormatUpgrade.class, this::mds);
  }

  @Override
  public SpaceUsage spaceUsage() {
    return port(SpaceUsage.class, this::mds);
  }

  @Override
  public Pools pools() {
    return port(Pools.class, this::pools);
  }

  @Override
  public Scrubbing scrubbing() {
    return port(Scrubbing.class, this::mds);
  }

  @Override
  public Snapshots snapshots() {
    return port(Snapshots.class, this::mds);
  }

  @Override
  public CompletionStage<Boolean> supportsBatches() {
    return inspection().status().thenApply(_ -> supportsBatches);
  }

  @Override
  public CompletionStage<TlsStatus> tlsStatus() {
    return inspection().status().thenApply(_ -> new TlsStatus(List.of(), List.of()));
  }

  @Override
  public DiskAgent agent(HostAndPort address) {
    return port(DiskAgent.class, (call, arguments) -> agent(address.host(), call, arguments));
  }

  private static <T> T port(Class<T> type, BiFunction<String, Object[], Object> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                CompletableFuture.supplyAsync(
                        () -> answer.apply(method.getName(), arguments), Runnable::run)
                    .thenApply(value -> Boolean.TRUE.equals(value) ? null : value)));
  }

  private Object agent(String host, String call, Object[] arguments) {
    beforeAgentCall.accept(host, call);
    List<FoundDisk> own = disks.computeIfAbsent(host, _ -> new ArrayList<>());
    if (call.equals("disks")) {
      return List.copyOf(own);
    }
    if (call.equals("stores")) {
      return stores.getOrDefault(host, List.of());
    }
    if (call.equals("fingerprint")) {
      return starts.getOrDefault(medium(host, (String) arguments[0]), "zeros");
    }
    String identity = (String) arguments[0];
    Optional<StoreId> after =
        call.equals("format") ? Optional.of((StoreId) arguments[1]) : Optional.empty();
    after.ifPresent(beforeFormat);
    FoundDisk before =
        own.stream()
            .filter(disk -> disk.names().identity().equals(identity))
            .findFirst()
            .orElseThrow();
    if (call.equals("mark") && before.obstacle().isPresent() && arguments[1].equals(false)) {
      throw new KurveException(ErrorCode.REFUSED, "it is not empty", "");
    }
    if (call.equals("mark") || call.equals("unmark")) {
      String start = call.equals("mark") ? "marker " + ++markers : "zeros";
      starts.put(medium(host, before.names().path()), start);
      return call.equals("mark") ? start : true;
    }
    if (before.obstacle().isPresent() && !(after.isPresent() && arguments[2].equals(true))) {
      throw new KurveException(ErrorCode.REFUSED, "it is not empty", "");
    }
    if (!before.store().equals(after)) {
      orders.add(call + " " + identity);
      own.set(own.indexOf(before), disk(before.names(), Optional.empty(), after));
    }
    return true;
  }

  private String medium(String host, String path) {
    return shared.contains(path) ? path : host + path;
  }

  private Object mds(String call, Object[] arguments) {
    if (!mdsRuns.getAsBoolean()) {
      throw new KurveException(ErrorCode.UNAVAILABLE, "no MDS answers", "start it");
    }
    return switch (call) {
      case "status" -> status();
      case "disks" -> registered.stream().map(this::info).toList();
      case "masterKeys" ->
          List.of(
              new MasterKeyUse(
                  new MasterKeyName("default"),
                  Optional.of(1),
                  new TreeMap<>(hasEncryptedVolumes ? Map.of(1, 1) : Map.of()),
                  0,
                  Optional.empty()));
      case "savedClaims" -> List.copyOf(claims.tailMap((String) arguments[0]).values());
      case "saveClaims" -> {
        if (refusesClaims) {
          throw new KurveException(ErrorCode.NO_SPACE, "etcd is full", "defragment etcd");
        }
        ((List<?>) arguments[0])
            .stream().map(SavedClaim.class::cast).forEach(claim -> claims.put(claim.key(), claim));
        ((List<?>) arguments[1]).forEach(claims::remove);
        if (arguments[0].equals(List.of()) && arguments[1].equals(List.of())) {
          completeClaimRounds++;
        }
        yield true;
      }
      case "copysets" ->
          List.of(
              new CopysetPlacement(
                  new CopysetKey(new CopysetId(1), new CopysetGeneration(1)),
                  registered.stream()
                      .map(this::info)
                      .filter(disk -> disk.copysets() > 0)
                      .map(disk ->
                          new CopysetPlacement.Member(disk.replica(), disk.addresses().data()))
                      .toList(),
                  Optional.empty()));
      case "removeDisk" -> {
        draining.add((ChunkserverId) arguments[0]);
        yield true;
      }
      case "drain" -> {
        draining.remove((ChunkserverId) arguments[0]);
        yield true;
      }
      case "room" -> 1L << 30;
      case "policy" -> policy;
      case "changePolicy" -> {
        policy = ((PolicyChange) arguments[0]).of(policy);
        yield policy;
      }
      case "rebuildLimits" -> limits;
      case "changeRebuildLimits" -> {
        limits = ((RebuildLimits.Change) arguments[0]).of(limits);
        yield limits;
      }
      case "changeScrubPolicy" -> {
        scrubPolicy = ((ScrubPolicy.Change) arguments[0]).of(scrubPolicy);
        yield scrubPolicy;
      }
      case "scrubStatus" -> {
        requireNewMds();
        yield new ScrubStatus(scrubPolicy, true, List.of(), scrubProblems, scrubNotices);
      }
      case "allProvisioned" -> {
        beforeVolumeList.run();
        yield List.copyOf(volumes.values());
      }
      case "listFileSystems" -> {
        requireNewMds();
        yield List.copyOf(fileSystems.values());
      }
      case "format" -> {
        requireNewMds();
        yield new ClusterFormat(format, ClusterFormat.NEWEST);
      }
      case "usage" -> {
        requireNewMds();
        usageSurveys++;
        yield new SpaceUsage.Report(
            volumes.values().stream()
                .filter(_ -> usedBytesPerVolume.isPresent())
                .collect(
                    Collectors.toMap(
                        one -> one.volume().id(),
                        _ -> new SpaceUsage.OfVolume(usedBytesPerVolume.orElseThrow(), 16 << 20),
                        (first, _) -> first)),
            Map.of());
      }
      case "syncVolumes" -> {
        syncCalls++;
        yield slowSyncs.contains((VolumeId) ((List<?>) arguments[1]).getFirst())
            ? new VolumeSync.Progress(false, List.of("the sync had not finished"))
            : VolumeSync.Progress.COMPLETE;
      }
      case "createSnapshots" ->
          ((List<?>) arguments[1])
              .stream().map(volume -> snapshot((VolumeId) volume, (String) arguments[2])).toList();
      case "listSnapshots" ->
          snapshots.stream()
              .filter(one ->
                  ((Optional<?>) arguments[0]).isEmpty()
                      || Optional.of(one.volume()).equals(arguments[0]))
              .toList();
      case "deleteSnapshot" -> snapshots.removeIf(one -> one.id().equals(arguments[0]));
      case "list" -> volumes.values().stream().map(Provisioned::use).toList();
      case "limit" -> {
        rateLimits.add(((RateLimits.Update) arguments[1]).applyTo(RateLimits.NONE).toHuman());
        yield volumes.values().stream()
            .map(Provisioned::volume)
            .filter(one -> one.id().equals(arguments[0]))
            .findFirst()
            .orElseThrow();
      }
      case "upgradeFormat" -> upgradeFormat((Integer) arguments[0]);
      case "currentFileSystem" ->
          fileSystems.values().stream()
              .filter(one -> arguments[0].equals(one.firstId()))
              .findFirst()
              .orElseThrow();
      case "upgradeFileSystem" -> {
        if (format < ClusterFormat.WITH_FILE_SYSTEM_SNAPSHOTS) {
          throw new KurveException(
              ErrorCode.UNSUPPORTED, "the cluster's format is too old", "raise it");
        }
        int allowed = format < ClusterFormat.WITH_FILE_SYSTEM_LEASES ? 2 : 3;
        yield replace(
            (Long) arguments[0],
            (Long) arguments[0],
            Math.min(allowed, (Integer) arguments[1]),
            Ancestry.NONE);
      }
      case "createFileSystemSnapshots" ->
          new Taken(List.of(snapshot((NewSnapshots) arguments[1])), List.of());
      case "listFileSystemSnapshots" ->
          fileSystemSnapshots.stream()
              .filter(one ->
                  ((Optional<?>) arguments[0])
                      .map(id -> id.equals(one.source().firstId()))
                      .orElse(true))
              .toList();
      case "deleteFileSystemSnapshot" ->
          fileSystemSnapshots.removeIf(one -> one.id().equals(arguments[0]));
      case "deleteFileSystem" -> fileSystems.remove((Long) arguments[0]) != null;
      case "provision" ->
          volumes
              .computeIfAbsent((String) arguments[0], _ -> made((NewVolume) arguments[1]))
              .volume();
      case "provisioned" ->
          volumes.values().stream()
              .filter(one -> one.volume().id().equals(arguments[0]))
              .findFirst()
              .orElseThrow(() -> new KurveException(ErrorCode.NOT_FOUND, "no such volume", ""));
      case "unpublish" -> {
        beforeFence.run();
        volumes.replaceAll((_, one) ->
            one.volume().id().equals(arguments[0])
                ? without(one, (Optional<?>) arguments[2])
                : one);
        yield true;
      }
      case "resize" -> throw new KurveException(ErrorCode.NO_SPACE, "the pool is too small", "");
      case "delete" -> volumes.values().removeIf(one -> one.volume().id().equals(arguments[0]));
      case "permitStop" -> {
        orders.add("permit " + arguments[0]);
        beforePermit.run();
        yield permit;
      }
      case "endStop" -> orders.add("end " + arguments[0]);
      default -> throw new AssertionError(call + " is not expected");
    };
  }

  private Object pools(String call, Object[] arguments) {
    requireNewMds();
    if (call.equals("listPools")) {
      return pools.keySet().stream().map(this::pool).toList();
    }
    String name = (String) arguments[0];
    if (call.equals("removePool")) {
      if (pool(name).disks() > 0) {
        throw new KurveException(ErrorCode.IN_USE, "it has disks", "remove them");
      }
      return pools.remove(name) != null;
    }
    if (call.equals("setSnapshotReserve")) {
      snapshotReserves.put(name, (Integer) arguments[1]);
      return pool(name);
    }
    if (call.equals("raiseReplicas")) {
      poolReplicas.put(name, (Integer) arguments[1]);
      return pool(name);
    }
    if (call.equals("createPool")) {
      poolReplicas.put(name, (Integer) arguments[1]);
    }
    pools.put(name, (FailureDomain) arguments[arguments.length - 1]);
    return pool(name);
  }

  /** Each disk adds 1 GiB. */
  private Pool pool(String name) {
    int count =
        (int)
            registered.stream()
                .map(this::info)
                .filter(disk -> disk.labels().pool().equals(name) && disk.copysets() > 0)
                .count();
    int wanted = poolReplicas.getOrDefault(name, 3);
    long bytes = (long) count << 30;
    return new Pool(
        name,
        wanted,
        Objects.requireNonNull(pools.get(name)),
        count,
        count,
        count >= (name.equals(Pool.DEFAULT) ? replicas : wanted) ? 16 : 0,
        0,
        poolHealth.getOrDefault(name, Health.OK),
        bytes,
        0,
        bytes,
        Optional.ofNullable(snapshotReserves.get(name)));
  }

  /** Of a volume whose name is {@code v} and its id. */
  Snapshot snapshot(VolumeId volume, String name) {
    if (poolIsFull) {
      throw new KurveException(ErrorCode.NO_SPACE, "the pool is full", "add a disk");
    }
    return snapshots.stream()
        .filter(one -> one.volume().equals(volume) && one.name().equals(name))
        .findFirst()
        .orElseGet(() -> {
          snapshots.add(
              new Snapshot(
                  new SnapshotId(++lastSnapshot),
                  volume,
                  "v" + volume.value(),
                  name,
                  1L << 30,
                  512,
                  Optional.empty(),
                  Instant.EPOCH,
                  Optional.empty()));
          return snapshots.getLast();
        });
  }

  private FileSystemSnapshot snapshot(NewSnapshots wanted) {
    SharedFileSystem source =
        Objects.requireNonNull(fileSystems.get(wanted.fileSystems().getFirst()));
    return fileSystemSnapshots.stream()
        .filter(one -> one.fileSystem() == source.id() && one.name().equals(wanted.name()))
        .findFirst()
        .orElseGet(() -> {
          fileSystemSnapshots.add(
              new FileSystemSnapshot(
                  new SnapshotId(++lastSnapshot),
                  source.id(),
                  source.name(),
                  wanted.name(),
                  wanted.kind(),
                  source.quotaBytes(),
                  Instant.EPOCH,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty(),
                  source));
          return fileSystemSnapshots.getLast();
        });
  }

  void rollBack(long id, long newId) {
    SharedFileSystem _ =
        replace(
            id,
            newId,
            SharedFileSystem.NEWEST_FORMAT,
            new Ancestry(true, Optional.empty(), List.of(), false, List.of(id)));
  }

  private SharedFileSystem replace(long id, long newId, int newFormat, Ancestry ancestry) {
    SharedFileSystem old = Objects.requireNonNull(fileSystems.remove(id));
    SharedFileSystem next =
        new SharedFileSystem(
            newId,
            old.uuid(),
            old.name(),
            old.quotaBytes(),
            old.bucket(),
            old.cacheMode(),
            old.metadataVolume(),
            old.dataVolume(),
            old.state(),
            old.created(),
            old.bin(),
            old.metaserver(),
            old.report(),
            old.pool(),
            newFormat,
            ancestry);
    fileSystems.put(newId, next);
    return next;
  }

  private void requireNewMds() {
    if (mdsIsOld.getAsBoolean()) {
      throw new KurveException(ErrorCode.UNSUPPORTED, "no such call", "");
    }
  }

  private ClusterFormat upgradeFormat(int version) {
    requireNewMds();
    if (outdatedDisk.isPresent()) {
      throw new KurveException(ErrorCode.REFUSED, outdatedDisk.get() + " is outdated", "start it");
    }
    format = version;
    return new ClusterFormat(format, ClusterFormat.NEWEST);
  }

  private Object metaserver(String call, Object[] arguments) {
    if (call.equals("admitted")) {
      return new FileSystemAccess.Admitted(admitted, List.of());
    }
    beforeFence.run();
    admitted.remove((String) ((Optional<?>) arguments[1]).orElseThrow());
    return true;
  }

  private ClusterStatus status() {
    boolean founded = registered.size() >= replicas;
    return new ClusterStatus(
        new ClusterId(new UUID(0, 0)),
        founded && !poolHealth.containsValue(Health.STALLED) ? Health.OK : Health.STALLED,
        founded
            ? troubles
            : List.of(
                new ClusterInspection.Reason("POOL_INCOMPLETE", "pool", "disks are missing", "")),
        7L << 30,
        0);
  }

  private DiskInfo info(StoreId store) {
    String name = names.getOrDefault(store, "");
    HostAndPort nowhere = new HostAndPort("nowhere", 1);
    ChunkserverId id =
        ids.computeIfAbsent(
            store, _ -> new ChunkserverId(ids.size() + (store.isSuccessor() ? 1000L : 1L)));
    return new DiskInfo(
        new ReplicaId(id, store),
        "",
        name,
        offline.contains(name) || emptied.contains(store) ? DiskState.OFFLINE : DiskState.ONLINE,
        new Addresses(nowhere, nowhere, nowhere),
        0,
        usedBytesPerDisk,
        emptied.contains(store) ? 0 : 16,
        0,
        Instant.EPOCH,
        draining.contains(id),
        labels.getOrDefault(store, DiskLabels.DEFAULT));
  }

  /** Adds or replaces a file system of 1 GiB, of which 8 MiB are used. */
  void serve(long id, String name, Optional<Bucket> bucket, SharedFileSystem.Session... sessions) {
    fileSystems.put(
        id,
        new SharedFileSystem(
            id,
            new UUID(0, id),
            name,
            1L << 30,
            bucket,
            SharedFileSystem.CacheMode.THROUGH,
            new SharedFileSystem.BackingVolume(new VolumeId(id + 1), "metadata", 64 << 20),
            Optional.empty(),
            SharedFileSystem.State.READY,
            Instant.EPOCH,
            Optional.empty(),
            Optional.of(new SharedFileSystem.Metaserver("m", new HostAndPort("nowhere", 1))),
            Optional.of(
                new SharedFileSystem.Report(
                    true, 8 << 20, 1, List.of(sessions), Optional.empty()))));
  }

  Provisioned made(NewVolume wanted) {
    orders.add("create " + wanted.name());
    Volume volume =
        VolumeFixture.builder()
            .id(new VolumeId(orders.size()))
            .name(wanted.name())
            .sizeBytes(wanted.sizeBytes())
            .pool(wanted.pool())
            .masterKey(wanted.masterKey())
            .build();
    return unpublished(volume);
  }

  /**
   * @param host empty for all hosts
   */
  private static Provisioned without(Provisioned volume, Optional<?> host) {
    Predicate<String> stays = name -> host.isPresent() && !host.get().equals(name);
    return new Provisioned(
        new VolumeUse(
            volume.volume(),
            volume.use().attachments().stream().filter(one -> stays.test(one.host())).toList(),
            Optional.empty(),
            Optional.empty()),
        Optional.empty(),
        false,
        volume.epoch() + 1,
        volume.publications().stream().filter(one -> stays.test(one.host())).toList());
  }

  private static Provisioned unpublished(Volume volume) {
    return new Provisioned(
        new VolumeUse(volume, List.of(), Optional.empty(), Optional.empty()),
        Optional.empty(),
        false,
        0,
        List.of());
  }

  @Override
  public void close() {}
}
