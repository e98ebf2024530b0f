package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.time.SystemRandom;
import io.kurve.core.unit.TimeSpan;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.volume.PolicyRecord;
import io.kurve.metastore.embedded.EmbeddedMetaStore;
import io.kurve.metastore.etcd.EtcdAccess;
import io.kurve.metastore.etcd.EtcdMetaStore;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the metadata store that the command line names, and checks which cluster it belongs to. */
final class MetastoreOpening {
  private static final Logger LOG = LoggerFactory.getLogger(MetastoreOpening.class);

  /**
   * The deadline of a call to etcd. Two calls must fit into the time that a leader's lease lasts.
   */
  private static final Duration CALL_TIMEOUT = Duration.ofMillis(1500);

  private static final int HISTORY_REVISIONS = 10_000;

  /** etcd may still be starting when the MDS starts. */
  private static final int TRIES = 10;

  private static final long PAUSE_MILLIS = 500;
  private static final Set<PosixFilePermission> OF_OTHERS =
      Set.of(
          PosixFilePermission.GROUP_READ,
          PosixFilePermission.GROUP_WRITE,
          PosixFilePermission.OTHERS_READ,
          PosixFilePermission.OTHERS_WRITE);

  private final MdsArguments.Metastore metastore;
  private final ClusterId cluster;
  private final Duration patience;

  /**
   * @param patience how long calls that time out are repeated beyond the usual tries
   */
  MetastoreOpening(MdsArguments.Metastore metastore, ClusterId cluster, Duration patience) {
    this.patience = patience;
    this.metastore = metastore;
    this.cluster = cluster;
  }

  MetaStore open(FaultHandler faults) throws IOException {
    return switch (metastore) {
      case MdsArguments.Metastore.Embedded embedded ->
          EmbeddedMetaStore.open(
              embedded.directory(), EmbeddedMetaStore.Limits.DEFAULT, System::nanoTime, faults);
      case MdsArguments.Metastore.Etcd etcd ->
          EtcdMetaStore.open(
              new EtcdAccess(
                  etcd.members(),
                  etcd.prefix() + cluster + "/",
                  CALL_TIMEOUT,
                  HISTORY_REVISIONS,
                  etcd.tls(),
                  login(etcd.login())),
              new SystemRandom());
    };
  }

  /**
   * Works while an MDS has the store open.
   *
   * @param folder an empty directory, for a copy of an embedded store
   */
  MetaStore openToRead(Path folder, FaultHandler faults) throws IOException {
    return switch (metastore) {
      case MdsArguments.Metastore.Embedded embedded ->
          EmbeddedMetaStore.openCopy(
              embedded.directory(),
              folder,
              EmbeddedMetaStore.Limits.DEFAULT,
              System::nanoTime,
              faults);
      case MdsArguments.Metastore.Etcd _ -> open(faults);
    };
  }

  static Optional<EtcdAccess.Login> login(Optional<Path> file) throws IOException {
    if (file.isEmpty()) {
      return Optional.empty();
    }
    if (Files.getPosixFilePermissions(file.get()).stream().anyMatch(OF_OTHERS::contains)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          file.get() + " contains a password, but users other than its owner can read or write it",
          "chmod 600 " + file.get());
    }
    Properties lines = new Properties();
    lines.load(new StringReader(Files.readString(file.get())));
    String user = lines.getProperty("user", "");
    String password = lines.getProperty("password", "");
    if (user.isEmpty() || password.isEmpty() || lines.size() != 2) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          file.get() + " does not have the two lines user=NAME and password=WORD",
          "write those two lines, each with a value, and nothing else");
    }
    return Optional.of(new EtcdAccess.Login(user, password));
  }

  /**
   * Bootstraps the cluster if asked to. Refuses an empty store, or another cluster's, before any
   * port opens.
   */
  void check(MetaStore store, Optional<MdsArguments.Bootstrap> bootstrap) {
    if (bootstrap.isPresent()) {
      ClusterRecord wanted =
          new ClusterRecord(
              cluster,
              bootstrap.get().replicas(),
              bootstrap.get().chunkservers(),
              bootstrap.get().copysets(),
              InstantSource.system().instant());
      ClusterRecord stored =
          patiently(() ->
              ClusterBootstrap.bootstrap(
                  store, wanted, bootstrap.get().policy(), bootstrap.get().failureDomain()));
      LOG.info("cluster {} was created at {}", stored.cluster(), stored.created());
      List<String> ignored = ignoredOptions(store, stored, bootstrap.get());
      if (!ignored.isEmpty()) {
        LOG.warn(
            "--bootstrap changes nothing in a cluster that exists, and these options are ignored: {} — remove --bootstrap; `kurve pool set` and `kurve cluster policy` change the settings",
            String.join(", ", ignored));
      }
      return;
    }
    check(store);
  }

  List<String> ignoredOptions(
      MetaStore store, ClusterRecord stored, MdsArguments.Bootstrap wanted) {
    PoolRecord pool =
        stored(
            store,
            new PoolRecord(Pool.DEFAULT, stored.replicas(), FailureDomain.SERVER),
            PoolRecord.class);
    VolumePolicy policy =
        stored(store, new PolicyRecord(VolumePolicy.STANDARD), PolicyRecord.class).policy();
    return Stream.of(
            difference("--replicas", wanted.replicas(), pool.replicas()),
            difference("--chunkservers", wanted.chunkservers(), stored.chunkservers()),
            difference("--copysets", wanted.copysets(), stored.copysets()),
            difference(
                "--failure-domain", wanted.failureDomain().label(), pool.failureDomain().label()),
            difference(
                "--overcommit",
                wanted.policy().overcommitPercent() / 100.0,
                policy.overcommitPercent() / 100.0),
            difference(
                "--retention",
                TimeSpan.toHuman(wanted.policy().retention()),
                TimeSpan.toHuman(policy.retention())))
        .flatMap(Optional::stream)
        .toList();
  }

  private <R extends StoredRecord> R stored(MetaStore store, R ifAbsent, Class<R> type) {
    return patiently(() -> ClusterBootstrap.get(store, ifAbsent.key()))
        .map(entry -> type.cast(Tables.newImage().codec().decode(entry.key(), entry.value())))
        .orElse(ifAbsent);
  }

  private static Optional<String> difference(String option, Object wanted, Object stored) {
    return wanted.equals(stored)
        ? Optional.empty()
        : Optional.of("%s %s (the cluster has %s)".formatted(option, wanted, stored));
  }

  /**
   * @throws KurveException REFUSED when the store holds no cluster, or another one
   */
  void check(MetaStore store) {
    ClusterRecord found =
        patiently(() -> ClusterBootstrap.find(store))
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.REFUSED,
                    metastore.shown() + " has no cluster " + inIt() + "in it",
                    "if this is a new cluster, start once with --bootstrap; if not, the store"
                        + " is lost or the wrong one: recover it with --from-disks or restore it, and do not bootstrap"));
    if (!found.cluster().equals(cluster)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          metastore.shown() + " belongs to cluster " + found.cluster() + ", not " + cluster,
          "correct --data-dir or --cluster-id");
    }
  }

  private String inIt() {
    return switch (metastore) {
      case MdsArguments.Metastore.Embedded _ -> "";
      case MdsArguments.Metastore.Etcd _ -> cluster + " ";
    };
  }

  /** Retries while the store may still be starting. */
  <T> T patiently(Supplier<CompletionStage<T>> call) {
    long patientUntil = System.nanoTime() + patience.toNanos();
    int tries = 0;
    while (true) {
      long sentAt = System.nanoTime();
      try {
        return call.get().toCompletableFuture().join();
      } catch (CompletionException failed) {
        if (!(failed.getCause() instanceof KurveException known)) {
          throw failed;
        }
        boolean again =
            known.code() == ErrorCode.UNAVAILABLE || known.code() == ErrorCode.UNKNOWN_OUTCOME;
        boolean onlySlow =
            System.nanoTime() - sentAt >= CALL_TIMEOUT.toNanos() && sentAt - patientUntil < 0;
        if (!again || (!onlySlow && ++tries == TRIES)) {
          throw known;
        }
        LOG.info("{} does not respond yet: {}", metastore.shown(), known.text());
      }
      pause();
    }
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
