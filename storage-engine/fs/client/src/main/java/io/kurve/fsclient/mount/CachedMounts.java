package io.kurve.fsclient.mount;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.security.DataKey;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.EventLoop;
import io.kurve.fsclient.CacheLimits;
import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.DiskSpace;
import io.kurve.fsclient.FileSystemMetrics;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.Mounts;
import io.kurve.fsclient.cache.DiskCache;
import io.kurve.fsclient.cache.FetchBudget;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.MountFolder;
import io.kurve.fsclient.cache.MountState;
import io.kurve.fsclient.cache.ReadAheadMemory;
import io.kurve.fsclient.cache.SliceFiles;
import io.kurve.fsclient.cache.UploadMemory;
import io.kurve.fsclient.cache.WriteLog;
import io.kurve.fsclient.lease.LeaseWatch;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Started;
import io.kurve.fsclient.write.Salvage;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.SealedSlices;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Feature;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mounts of one host and their disk cache. One process at a time may use a cache folder.
 *
 * <pre>
 * MountedFiles ─┬─ Writes ──► Uploads ──► SliceStore, then commit
 *               ├─ Reads ───► pending slices, DiskCache, SliceStore
 *               └─ Handles, Locks, Inodes ──► Session ──► FileMetadata
 *      all of them record in the Ledger what a successor needs
 * </pre>
 */
public final class CachedMounts implements Mounts {
  private static final Logger LOG = LoggerFactory.getLogger(CachedMounts.class);

  private final Path root;
  private final EventLoop timers;
  private final InstantSource clock;
  private final ClientMetrics metrics;
  private final Tracer tracer;
  private final DiskCache cache;
  private final HostHealth health;
  private final long heapBytes;
  private final LeaseBudget leaseBudget;
  private final AtomicLong uploadingBytes = new AtomicLong();
  private final Set<String> inUse = ConcurrentHashMap.newKeySet();

  /** By mount id. An entry outlasts a failed salvage, because the data is still only here. */
  private final Map<String, FileSystemMetrics.OfMount> unsalvaged = new ConcurrentHashMap<>();

  /**
   * @param timers is used from any thread, and only for its clock and timers
   */
  public CachedMounts(
      Path root,
      CacheLimits limits,
      EventLoop timers,
      InstantSource clock,
      CollectorRegistry registry,
      Tracer tracer) {
    this(
        root,
        limits.bytes(),
        Runtime.getRuntime().maxMemory(),
        () -> limits.onDisk(root.toFile().getUsableSpace(), root.toFile().getTotalSpace()),
        timers,
        clock,
        registry,
        tracer);
  }

  CachedMounts(
      Path root,
      long limitBytes,
      long heapBytes,
      Supplier<DiskSpace> disk,
      EventLoop timers,
      InstantSource clock,
      CollectorRegistry registry,
      Tracer tracer) {
    this.root = root;
    this.tracer = tracer;
    this.timers = timers;
    this.clock = clock;
    this.metrics = new ClientMetrics(registry);
    this.heapBytes = heapBytes;
    this.leaseBudget = LeaseWatch.budgetForHeap(heapBytes);
    ReadAheadMemory memory = new ReadAheadMemory(heapBytes, timers::nanoTime);
    FetchBudget fetches = new FetchBudget(heapBytes);
    try {
      Folders.create(MountFolder.mounts(root));
      Folders.create(MountFolder.lost(root));
      Path read = Folders.create(root.resolve("read"));
      cache = new DiskCache(read, limitBytes, heapBytes, disk, memory, fetches, metrics);
    } catch (IOException e) {
      throw Folders.failure(root, e);
    }
    health = new HostHealth(root, cache, metrics);
    cache.refresh();
    // Listing a large cache must not delay a hand-over.
    Thread.ofPlatform().name("cache-load").daemon().start(cache::load);
  }

  @Override
  public Mount start(MountSettings settings, FileMetadata connection, SliceStore slices) {
    Optional<MountKeys> keys = fetchKeys(settings, connection);
    FileMetadata metadata = declaringFor(settings, declaring(keys, connection));
    MountFolder folder = claim(settings.mountId());
    Lifetime lifetime = new Lifetime(settings.fileSystem(), timers);
    try {
      if (Files.exists(folder.path())) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            "the mount " + settings.mountId() + " has a folder already: " + folder.path(),
            "resume or salvage that mount, or use a new id");
      }
      // The folder comes first, so that a successor can close a session that was just opened.
      Folders.create(folder.slices());
      Started started = MountState.started(settings);
      LogEntry first = LogEntry.newBuilder().setStarted(started).build();
      Ledger ledger = newLedger(folder, first, keys, lifetime);
      long session = openSession(folder, settings, metadata);
      ledger.record(LogEntry.newBuilder().setStarted(started.toBuilder().setSession(session)));
      ledger.sync();
      for (Path made : List.of(folder.path(), MountFolder.mounts(root), root)) {
        Folders.sync(made);
      }
      return serve(context(folder, lifetime, ledger, session, keys, metadata, slices), metadata);
    } catch (IOException | KurveException e) {
      throw giveUp(folder, lifetime, e);
    }
  }

  /** A mount whose kernel would ignore ACLs must keep them from being enabled (F30). */
  private static FileMetadata declaringFor(MountSettings settings, FileMetadata connection) {
    if (settings.enforcesAcls()) {
      return connection;
    }
    return request -> {
      List<Feature> declared =
          request.getFeaturesList().stream().filter(one -> one != Feature.ACLS).toList();
      return connection.call(request.toBuilder().clearFeatures().addAllFeatures(declared).build());
    };
  }

  private static Optional<MountKeys> fetchKeys(MountSettings settings, FileMetadata metadata) {
    return settings.wrappedKey().map(_ -> Stages.await(MountKeys.fetch(metadata, settings.host())));
  }

  /** An encrypted file system refuses a mount that would store its data in the clear (S13). */
  private static FileMetadata declaring(Optional<MountKeys> keys, FileMetadata connection) {
    return keys.isEmpty()
        ? connection
        : request -> connection.call(request.toBuilder().addFeatures(Feature.ENCRYPTION).build());
  }

  private static Ledger newLedger(
      MountFolder folder, LogEntry first, Optional<MountKeys> keys, Lifetime lifetime)
      throws IOException {
    try {
      return new Ledger(
          folder, new WriteLog.Content(0, List.of(first)), keys.map(MountKeys::pending), lifetime);
    } catch (IOException e) {
      // No salvage removes a folder without a log, and each attempt on a full disk would add one.
      Folders.delete(folder.path());
      throw e;
    }
  }

  private static long openSession(MountFolder folder, MountSettings settings, FileMetadata metadata)
      throws IOException {
    try {
      return Session.open(metadata, settings.host(), settings.bootId(), settings.mountId());
    } catch (KurveException e) {
      // An unanswered request may have opened the session, which a salvage must then close.
      if (e.code() != ErrorCode.UNAVAILABLE) {
        Folders.delete(folder.path());
      }
      throw e;
    }
  }

  @Override
  public List<MountSettings> leftBehind() {
    List<MountSettings> found = new ArrayList<>();
    for (Path folder : list(MountFolder.mounts(root))) {
      String mountId = folder.getFileName().toString();
      if (!inUse.contains(mountId)) {
        try {
          found.add(settings(new MountFolder(root, mountId)));
        } catch (IOException | KurveException e) {
          LOG.warn("The folder {} is left as it is: {}", folder, e.toString());
        }
      }
    }
    return found;
  }

  @Override
  public Path folder(String mountId) {
    return new MountFolder(root, mountId).path();
  }

  @Override
  public Mount resume(
      String mountId, Optional<MountKeys> keys, FileMetadata connection, SliceStore slices) {
    MountFolder folder = claim(mountId);
    Lifetime lifetime = new Lifetime(mountId, timers);
    try {
      Ledger ledger = inheritLedger(folder, keys, lifetime);
      long session = ledger.state().session();
      FileMetadata metadata = declaringFor(ledger.state().settings(), declaring(keys, connection));
      return serve(context(folder, lifetime, ledger, session, keys, metadata, slices), metadata);
    } catch (IOException | KurveException e) {
      throw giveUp(folder, lifetime, e);
    }
  }

  @Override
  public void salvage(String mountId, String bootId, FileMetadata metadata, SliceStore slices) {
    salvage(mountId, bootId, metadata, slices, Set.of(ErrorCode.NOT_FOUND, ErrorCode.FENCED));
  }

  @Override
  public void salvageUnlessFenced(
      String mountId, String bootId, FileMetadata metadata, SliceStore slices) {
    salvage(mountId, bootId, metadata, slices, Set.of(ErrorCode.NOT_FOUND));
  }

  /**
   * @param hopeless the failures after which the data goes to lost/
   */
  private void salvage(
      String mountId,
      String bootId,
      FileMetadata connection,
      SliceStore slices,
      Set<ErrorCode> hopeless) {
    MountFolder folder = claim(mountId);
    Lifetime lifetime = new Lifetime(mountId, timers);
    try {
      MountSettings old = settings(folder);
      if (folder.hasSlices()) {
        unsalvaged.computeIfAbsent(mountId, _ -> pendingFromNow(old.fileSystem()));
      }
      Optional<MountKeys> keys;
      try {
        keys = fetchKeys(old, connection);
      } catch (KurveException e) {
        if (!hopeless.contains(e.code())) {
          throw e;
        }
        if (folder.hasSlices()) {
          folder.keepAllAsLost(old.fileSystem(), e.text());
        }
        endSalvage(folder, lifetime);
        return;
      }
      FileMetadata metadata = declaring(keys, connection);
      Ledger ledger = inheritLedger(folder, keys, lifetime);
      long oldSession = ledger.state().session();
      try {
        if (oldSession == 0 && old.bootId().equals(bootId)) {
          oldSession = Session.open(metadata, old.host(), bootId, mountId);
        }
        boolean keptTail = new Session(oldSession, metadata, ledger, lifetime).syncUnlessFenced();
        if (oldSession != 0) {
          Stages.await(Session.close(metadata, oldSession));
        }
        long session = Session.open(metadata, old.host(), bootId, mountId + "/salvage/" + bootId);
        new Salvage(context(folder, lifetime, ledger, session, keys, metadata, slices), oldSession)
            .run(keptTail ? Long.MAX_VALUE : ledger.state().tail().durablePosition());
        Stages.await(Session.close(metadata, session));
      } catch (KurveException e) {
        if (!hopeless.contains(e.code())) {
          throw e;
        }
        for (LoggedSlice slice : ledger.state().slices()) {
          folder.keepAsLost(slice, old, e.text());
        }
      }
      endSalvage(folder, lifetime);
    } catch (IOException | RuntimeException e) {
      throw giveUp(folder, lifetime, e);
    }
  }

  private void endSalvage(MountFolder folder, Lifetime lifetime) throws IOException {
    lifetime.end(MountStatus.State.CLOSED);
    Optional.ofNullable(unsalvaged.remove(folder.mountId()))
        .ifPresent(FileSystemMetrics.OfMount::end);
    if (Files.exists(folder.path())) {
      Folders.delete(folder.path());
    }
    inUse.remove(folder.mountId());
  }

  private FileSystemMetrics.OfMount pendingFromNow(String fileSystem) {
    long since = timers.nanoTime();
    FileSystemMetrics.OfMount meter = metrics.mount(fileSystem);
    meter.pendingFor(() -> Duration.ofNanos(timers.nanoTime() - since));
    return meter;
  }

  @Override
  public List<Path> lost() {
    return list(MountFolder.lost(root));
  }

  @Override
  public HostReport inspect(String host) {
    return health.inspect(host);
  }

  private MountContext context(
      MountFolder folder,
      Lifetime lifetime,
      Ledger ledger,
      long sessionId,
      Optional<MountKeys> keys,
      FileMetadata metadata,
      SliceStore slices) {
    MountSettings settings = ledger.state().settings();
    // A data volume is encrypted as a whole.
    boolean encrypts = keys.isPresent() && settings.hasBucket();
    SliceStore store = encrypts ? new SealedSlices(slices, keys.orElseThrow().slices()) : slices;
    Session session = new Session(sessionId, metadata, ledger, lifetime);
    return new MountContext(
        settings,
        folder,
        lifetime,
        ledger,
        session,
        health.watch(settings.fileSystem(), store, lifetime),
        cache,
        new SliceFiles(folder, cache, keys),
        new UploadMemory(uploadingBytes, heapBytes, encrypts),
        metrics,
        tracer);
  }

  private Mount serve(MountContext mount, FileMetadata metadata) throws IOException {
    Runnable whenLeft = () -> inUse.remove(mount.folder().mountId());
    return new CachedMount(mount, metadata, timers, clock, whenLeft).start(leaseBudget);
  }

  private MountFolder claim(String mountId) {
    MountFolder folder = new MountFolder(root, mountId);
    if (!inUse.add(mountId)) {
      throw new KurveException(
          ErrorCode.IN_USE, "the mount " + mountId + " is in use", "unmount it first");
    }
    return folder;
  }

  private KurveException giveUp(MountFolder folder, Lifetime lifetime, Exception cause) {
    lifetime.end(MountStatus.State.SUSPENDED);
    inUse.remove(folder.mountId());
    return switch (cause) {
      case KurveException known -> known;
      case IOException failed -> Folders.failure(folder.path(), failed);
      default ->
          new KurveException(
              ErrorCode.UNAVAILABLE,
              "the data in "
                  + folder.path()
                  + " cannot be committed: "
                  + lifetime.problem().orElseGet(cause::getMessage),
              "see `kurve cluster status`; the volume host tries again",
              cause);
    };
  }

  private static MountSettings settings(MountFolder folder) throws IOException {
    return WriteLog.settings(folder.path()).orElseThrow(() -> withoutLog(folder));
  }

  private static Ledger inheritLedger(
      MountFolder folder, Optional<MountKeys> keys, Lifetime lifetime) throws IOException {
    Optional<DataKey> key = keys.map(MountKeys::pending);
    WriteLog.Content content = WriteLog.read(folder.path(), key);
    if (content.entries().isEmpty()) {
      throw withoutLog(folder);
    }
    return new Ledger(folder, content, key, lifetime);
  }

  private static KurveException withoutLog(MountFolder folder) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "the write log in " + folder.path() + " is missing or damaged",
        "save the files in its folder `write`, delete the folder, and mount again");
  }

  private static List<Path> list(Path folder) {
    try {
      return Folders.list(folder);
    } catch (IOException e) {
      throw Folders.failure(folder, e);
    }
  }
}
