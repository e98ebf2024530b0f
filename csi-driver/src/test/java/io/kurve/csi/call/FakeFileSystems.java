package io.kurve.csi.call;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystemAccess.Admitted;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.WrappedKey;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The MDS and the metaserver of a cluster without block volumes. All share one set of hosts. */
public final class FakeFileSystems {

  public static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));

  /** The pool hdd has 5 GiB free, and the pool new has no disks. */
  public static final List<Pool> POOLS =
      List.of(pool("default", 3, 0), pool("hdd", 3, 5L << 30), pool("new", 0, 0));

  /** The file system with id N is element N - 1. */
  public final List<Made> made = new ArrayList<>();

  public final Map<String, Boolean> readOnlyByHost = new HashMap<>();
  public final List<Session> sessions = new ArrayList<>();
  public final Map<String, String> objectStores = new HashMap<>();

  /** By the name of a call, which then fails once. An unanswered creation goes on. */
  public final Map<String, KurveException> failures = new HashMap<>();

  public final List<FileSystemSnapshot> snapshots = new ArrayList<>();

  /** Takes the snapshots of a group's block volumes. */
  public BiFunction<List<VolumeId>, Optional<Snapshot.Group>, List<Snapshot>> blockSnapshots =
      (_, _) -> List.of();

  private final Map<String, Taken> snapshotRequests = new HashMap<>();
  private long lastSnapshot = 100;

  public MountService host = port(MountService.class);

  public static final class Made {
    public final String requestId;
    public final NewFileSystem asked;
    public long quotaBytes;
    public State state;
    public Ancestry ancestry = Ancestry.NONE;
    public boolean replaced;

    public Made(String requestId, NewFileSystem asked, State state) {
      this.requestId = requestId;
      this.asked = asked;
      this.quotaBytes = asked.quotaBytes();
      this.state = state;
    }
  }

  private static Pool pool(String name, int disks, long bytes) {
    return new Pool(
        name, 3, FailureDomain.SERVER, disks, disks, disks, 0, Health.OK, bytes, 0, bytes);
  }

  public Cluster.Shared shared() {
    return new Cluster.Shared(
        port(FileSystems.class), port(FileSystemAccess.class), () -> host, objectStores);
  }

  public Clusters clusters() {
    return () ->
        List.of(
            new Cluster(
                "kurve",
                CLUSTER,
                port(Provisioning.class),
                port(VolumeAdmin.class),
                port(Snapshots.class),
                port(Pools.class),
                () -> port(VolumeHostService.class),
                shared()));
  }

  /** Replaces a file system with a new one, as the MDS does. */
  public void rollBack(long id) {
    Made old = byId(id);
    Made next = new Made("rollback", old.asked, State.READY);
    next.ancestry = new Ancestry(true, Optional.empty(), List.of(), false, List.of(id));
    old.replaced = true;
    made.add(next);
  }

  public void fail(String call, ErrorCode code, String text) {
    failures.put(call, new KurveException(code, text, "wait"));
  }

  private <T> T port(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                CompletableFuture.supplyAsync(
                    () -> answer(method.getName(), arguments), Runnable::run)));
  }

  private @Nullable Object answer(String call, Object[] arguments) {
    KurveException failure = failures.remove(call);
    if (failure != null) {
      if (call.equals("createFileSystem")
          && (failure.code() == ErrorCode.UNAVAILABLE
              || failure.code() == ErrorCode.UNKNOWN_OUTCOME)) {
        made.add(new Made((String) arguments[0], (NewFileSystem) arguments[1], State.CREATING));
      }
      throw failure;
    }
    switch (call) {
      case "deleteFileSystem" -> byId(arguments[0]).state = State.DELETED;
      case "resizeFileSystem" -> byId(arguments[0]).quotaBytes = (Long) arguments[1];
      case "deleteFileSystemSnapshot" -> snapshots.removeIf(one -> one.id().equals(arguments[0]));
      case "publish" -> {
        Made _ = byId(arguments[0]);
        readOnlyByHost.put((String) arguments[1], ((Access) arguments[2]).readOnly());
      }
      case "unpublish" -> {
        Made _ = byId(arguments[0]);
        Object node = ((Optional<?>) arguments[1]).orElseThrow();
        readOnlyByHost.keySet().removeIf(node::equals);
        sessions.removeIf(session -> node.equals(session.host()));
      }
      default -> {}
    }
    return switch (call) {
      case "room" -> (1280L + 128) << 20;
      case "listPools" -> POOLS;
      case "allProvisioned" -> List.of();
      case "createFileSystem" -> create((String) arguments[0], (NewFileSystem) arguments[1]);
      case "listFileSystems" ->
          made.stream().filter(one -> !one.replaced).map(this::describe).toList();
      case "currentFileSystem" ->
          describe(
              made.stream()
                  .filter(one -> one.ancestry.formerIds().contains(arguments[0]))
                  .findAny()
                  .orElseGet(() -> byId(arguments[0])));
      case "createFileSystemSnapshots" -> take((String) arguments[0], (NewSnapshots) arguments[1]);
      case "listFileSystemSnapshots" ->
          snapshots.stream()
              .filter(one ->
                  ((Optional<?>) arguments[0])
                      .map(id -> id.equals(one.source().firstId()))
                      .orElse(true))
              .toList();
      case "fileSystemSnapshotById" -> snapshot(arguments[0]);
      case "cloneFileSystem" -> createClone((String) arguments[0], (NewClone) arguments[1]);
      case "fileSystemById", "resizeFileSystem" -> describe(byId(arguments[0]));
      case "admitted" -> {
        Made _ = byId(arguments[0]);
        yield new Admitted(readOnlyByHost, sessions);
      }
      case "deleteFileSystem", "deleteFileSystemSnapshot", "publish", "unpublish" -> null;
      default -> throw new AssertionError(call + " is not expected");
    };
  }

  private SharedFileSystem create(String requestId, NewFileSystem wanted) {
    if (made.stream().noneMatch(one -> one.requestId.equals(requestId))) {
      made.add(new Made(requestId, wanted, State.CREATING));
    }
    Made same =
        made.stream().filter(one -> one.requestId.equals(requestId)).findAny().orElseThrow();
    if (same.state == State.DELETED) {
      throw new KurveException(ErrorCode.NOT_FOUND, "it is deleted", "");
    }
    same.state = State.READY;
    return describe(same);
  }

  private Taken take(String requestId, NewSnapshots wanted) {
    Taken taken = snapshotRequests.computeIfAbsent(requestId, _ -> take(wanted));
    if (!taken.fileSystems().stream()
        .map(FileSystemSnapshot::fileSystem)
        .toList()
        .equals(wanted.fileSystems())) {
      throw new KurveException(ErrorCode.ALREADY_EXISTS, "taken of other file systems", "");
    }
    return taken;
  }

  private Taken take(NewSnapshots wanted) {
    Optional<Snapshot.Group> group =
        Optional.of(new Snapshot.Group(new SnapshotId(lastSnapshot + 1), wanted.name()))
            .filter(_ -> wanted.group());
    List<FileSystemSnapshot> taken = new ArrayList<>();
    for (long id : wanted.fileSystems()) {
      SharedFileSystem source = describe(byId(id));
      taken.add(
          new FileSystemSnapshot(
              new SnapshotId(++lastSnapshot),
              id,
              source.name(),
              wanted.name(),
              wanted.kind(),
              source.quotaBytes(),
              Instant.EPOCH,
              group,
              Optional.empty(),
              Optional.empty(),
              source));
    }
    snapshots.addAll(taken);
    return new Taken(taken, blockSnapshots.apply(wanted.volumes(), group));
  }

  private FileSystemSnapshot snapshot(Object id) {
    return snapshots.stream()
        .filter(one -> one.id().equals(id))
        .findAny()
        .orElseThrow(() -> new KurveException(ErrorCode.NOT_FOUND, "no such snapshot", ""));
  }

  private SharedFileSystem createClone(String requestId, NewClone clone) {
    for (Made one : made) {
      if (one.requestId.equals(requestId)) {
        return create(requestId, one.asked);
      }
      if (one.state == State.READY && one.asked.name().equals(clone.name())) {
        throw new KurveException(ErrorCode.ALREADY_EXISTS, "the name is in use", "");
      }
    }
    SharedFileSystem source =
        switch (clone.source()) {
          case Source.OfSnapshot(var id) -> snapshot(id).source();
          case Source.OfFileSystem(var id) -> describe(byId(id));
        };
    made.add(
        new Made(
            requestId,
            new NewFileSystem(
                clone.name(),
                clone.quotaBytes().orElseThrow(),
                source.bucket(),
                clone.cacheMode().orElseThrow(),
                clone.retention(),
                source.pool(),
                source.masterKey(),
                clone.earlyReplies()),
            State.READY));
    made.getLast().ancestry =
        new Ancestry(true, Optional.of(source.name()), List.of(), false, List.of());
    return describe(made.getLast());
  }

  private Made byId(Object id) {
    if ((Long) id > made.size() || made.get(((Long) id).intValue() - 1).replaced) {
      throw new KurveException(ErrorCode.NOT_FOUND, "no such file system", "");
    }
    return made.get(((Long) id).intValue() - 1);
  }

  private SharedFileSystem describe(Made one) {
    return new SharedFileSystem(
        made.indexOf(one) + 1L,
        new UUID(2, 2),
        one.asked.name(),
        one.quotaBytes,
        one.asked.bucket(),
        one.asked.cacheMode(),
        new SharedFileSystem.BackingVolume(new VolumeId(99), "metadata", 64 << 20),
        Optional.empty(),
        one.state,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        one.asked.pool(),
        SharedFileSystem.NEWEST_FORMAT,
        one.ancestry,
        one.asked
            .masterKey()
            .map(name -> new WrappedKey(name, 1, new UUID(3, 3), Bytes.copyOf(new byte[60]))),
        one.asked.earlyReplies());
  }
}
