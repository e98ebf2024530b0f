package io.kurve.mds;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.option.Syntax.Leniency;
import io.kurve.core.unit.TimeSpan;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.mds.topology.CopysetCounts;
import io.kurve.metastore.etcd.EtcdAccess;
import io.kurve.protocol.handshake.CredentialFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command line of {@code kurve mds}. */
record MdsArguments(
    Metastore metastore,
    Place place,
    ClusterId cluster,
    CredentialFiles credentials,
    Optional<Bootstrap> bootstrap,
    Optional<DiskRecoveryOrder> fromDisks,
    RepairPolicy repair,
    boolean publishedOnly,
    Optional<Path> readyFile,
    Optional<Path> masterKeys) {
  private static final String ETCD = "etcd:";

  private static final Option<ClusterId> CLUSTER_ID = Option.clusterId();
  private static final Option<List<HostAndPort>> METASTORE =
      Option.of(
          "--metastore",
          "etcd:HOST:PORT[,...]",
          "the members of an etcd cluster to keep the metadata in; several clusters can share one"
              + " etcd",
          MdsArguments::members);
  private static final Option<Path> DATA_DIR =
      Option.path(
              "--data-dir",
              "DIR",
              "the embedded metadata store, for one MDS at a time; created if missing")
          .notBlank()
          .required()
          .onlyWithout(METASTORE);
  private static final Option<Path> ETCD_CA =
      Option.path("--etcd-ca", "FILE", "use TLS, and verify etcd with this CA certificate (PEM)")
          .notBlank()
          .onlyWith(METASTORE);
  private static final Option<Path> ETCD_CERT =
      Option.path("--etcd-cert", "FILE", "the client certificate (PEM), if etcd requires one")
          .notBlank()
          .onlyWith(METASTORE);
  private static final Option<Path> ETCD_KEY =
      Option.path("--etcd-key", "FILE", "the client certificate's key (PEM, PKCS 8)")
          .notBlank()
          .onlyWith(METASTORE);
  private static final Option<Path> ETCD_LOGIN =
      Option.path(
              "--etcd-login",
              "FILE",
              "has the lines user=NAME and password=WORD; must be readable only by its owner")
          .onlyWith(METASTORE);
  private static final Option<String> ETCD_PREFIX =
      Option.text("--etcd-prefix", "TEXT", "what the keys have before the cluster's id")
          .notBlank()
          .withDefault("kurve/")
          .onlyWith(METASTORE);
  private static final Option<String> BIND =
      Option.text("--bind", "HOST", "the address to listen on").withDefault("127.0.0.1");
  private static final Option<Integer> PORT =
      Option.port("--port", "the port of the control plane").withDefault("7400");
  private static final Option<Integer> METRICS_PORT =
      Option.port("--metrics-port", "the port of /metrics, /healthz and /readyz")
          .withDefault("7401");
  private static final Option<HostAndPort> ADVERTISE =
      Option.of(
          "--advertise",
          "HOST:PORT",
          "the address that standbys send clients to, if it differs from --bind and --port",
          MdsArguments::address);
  private static final Option<Duration> GRACE =
      Option.of(
              "--grace",
              "TIME",
              "how long a disk may be unresponsive before its replicas are rebuilt on other disks",
              MdsArguments::grace)
          .withDefault("10m");
  private static final Option<String> PUBLISHED_ONLY =
      Option.flag(
          "--published-only",
          "let node certificates use only the volumes that Kubernetes has published");
  private static final Option<Path> READY_FILE =
      Option.path(
          "--ready-file",
          "FILE",
          "receives the lines pid=, address= and metrics= once this MDS leads or stands by");
  private static final Option<Path> MASTER_KEYS =
      Option.path(
              "--master-keys",
              "DIR",
              "the master keys of encrypted volumes; changes take effect without a restart")
          .notBlank();
  private static final Option<String> BOOTSTRAP =
      Option.flag("--bootstrap", "create the cluster; omit it on later starts");
  private static final Option<Integer> REPLICAS =
      Option.number("--replicas", 1, Pool.MOST_REPLICAS, "the number of replicas of each copyset")
          .withDefault("3")
          .onlyWith(BOOTSTRAP);
  private static final Option<Integer> CHUNKSERVERS =
      Option.number(
              "--chunkservers",
              1,
              10_000,
              "how many chunkservers must register before the pool is created")
          .withDefault("3")
          .onlyWith(BOOTSTRAP);
  private static final Option<Integer> COPYSETS =
      Option.number(
              "--copysets",
              1,
              4096,
              "the pool's initial number of copysets; more are added with disks")
          .withDefault(String.valueOf(CopysetCounts.INITIAL))
          .onlyWith(BOOTSTRAP);
  private static final Option<FailureDomain> FAILURE_DOMAIN =
      Option.of(
              "--failure-domain",
              "server|zone",
              "what the replicas of a copyset in the default pool must not share",
              FailureDomain::parse)
          .withDefault("server")
          .onlyWith(BOOTSTRAP);
  private static final Option<Integer> OVERCOMMIT =
      Option.of(
              "--overcommit",
              "FACTOR",
              "the volumes' total size may be this multiple of the pool's capacity",
              VolumePolicy::overcommitPercent)
          .withDefault(String.valueOf(VolumePolicy.STANDARD.overcommitPercent() / 100.0))
          .onlyWith(BOOTSTRAP);
  private static final Option<Duration> RETENTION =
      Option.of(
              "--retention",
              "TIME",
              "how long a deleted volume can be restored; 0 deletes it at once",
              TimeSpan::parse)
          .withDefault(VolumePolicy.STANDARD.retention().toHours() + "h")
          .onlyWith(BOOTSTRAP);

  private static final Option<String> FROM_DISKS =
      Option.flag(
          "--from-disks",
          "if the metadata store is empty, recover it from the copies on the disks");
  private static final Option<String> LOST =
      Option.text(
              "--lost",
              "DISK[,...]",
              "the names or ids of permanently lost disks, which the recovery does not wait for; a value that an earlier recovery was given counts only as DISK@NUMBER, which the status prints")
          .notBlank()
          .onlyWith(FROM_DISKS);
  private static final Option<String> ACCEPT_LOSS =
      Option.flag(
              "--accept-loss",
              "recover even if a copyset has no majority without the lost disks, and give up copysets that have no replica left if --lost has the ids of their disks; ignored if an earlier recovery was given this option")
          .onlyWith(FROM_DISKS);
  private static final Option<Long> ACCEPT_LOSS_FOR =
      Option.of(
              "--accept-loss-for",
              "NUMBER",
              "as --accept-loss, for the one recovery whose status prints this number",
              MdsArguments::occasion)
          .onlyWith(FROM_DISKS);

  private static final List<Option<?>> ETCD_OPTIONS =
      List.of(ETCD_CA, ETCD_CERT, ETCD_KEY, ETCD_LOGIN, ETCD_PREFIX);

  static final Syntax SYNTAX =
      new Syntax(
          "mds",
          """
          Runs the metadata server (MDS). One MDS can use the embedded store in --data-dir. Several MDS share
          etcd through --metastore and elect a leader. The MDS refuses a store of another cluster.
          A TIME is a whole number and a unit, such as 30s, 15m, 24h or 7d.
          """,
          List.of(
              CLUSTER_ID,
              CredentialFiles.KEY_FILE,
              CredentialFiles.TLS_DIR,
              DATA_DIR,
              METASTORE,
              ETCD_CA,
              ETCD_CERT,
              ETCD_KEY,
              ETCD_LOGIN,
              ETCD_PREFIX,
              BIND,
              PORT,
              METRICS_PORT,
              ADVERTISE,
              GRACE,
              PUBLISHED_ONLY,
              MASTER_KEYS,
              READY_FILE,
              BOOTSTRAP,
              REPLICAS,
              CHUNKSERVERS,
              COPYSETS,
              FAILURE_DOMAIN,
              OVERCOMMIT,
              RETENTION,
              FROM_DISKS,
              LOST,
              ACCEPT_LOSS,
              ACCEPT_LOSS_FOR),
          Set.of(Leniency.LAST_VALUE_WINS));

  /** The options that name a store, which export and import pass on. */
  private static final Syntax STORE_SYNTAX =
      new Syntax(
          SYNTAX.server(),
          SYNTAX.description(),
          Stream.concat(
                  Stream.<Option<?>>of(CLUSTER_ID, DATA_DIR, METASTORE), ETCD_OPTIONS.stream())
              .toList());

  record Bootstrap(
      int replicas,
      int chunkservers,
      int copysets,
      FailureDomain failureDomain,
      VolumePolicy policy) {}

  /**
   * @param advertised the address that others connect to, if it differs from {@code listen}
   */
  record Place(HostAndPort listen, HostAndPort metrics, Optional<HostAndPort> advertised) {}

  /** Where the cluster's metadata is stored. */
  sealed interface Metastore {
    /** The name of the store in an error message. */
    String shown();

    record Embedded(Path directory) implements Metastore {
      @Override
      public String shown() {
        return "the metadata store in " + directory;
      }
    }

    record Etcd(
        List<HostAndPort> members,
        Optional<EtcdAccess.Tls> tls,
        Optional<Path> login,
        String prefix)
        implements Metastore {
      @Override
      public String shown() {
        return "etcd at " + String.join(", ", members.stream().map(HostAndPort::toString).toList());
      }
    }
  }

  /** A store, and the cluster that it must belong to. */
  record ClusterStore(Metastore metastore, ClusterId cluster) {}

  /**
   * @param arguments only the options that name the store and the cluster
   * @throws KurveException INVALID_ARGUMENT
   */
  static ClusterStore store(List<String> arguments) {
    CommandLine line = STORE_SYNTAX.parse(arguments);
    return new ClusterStore(metastore(line), line.get(CLUSTER_ID));
  }

  /**
   * @throws KurveException INVALID_ARGUMENT
   */
  static MdsArguments parse(List<String> arguments) {
    CommandLine line = SYNTAX.parse(arguments);
    Place place =
        new Place(
            new HostAndPort(line.get(BIND), line.get(PORT)),
            new HostAndPort(line.get(BIND), line.get(METRICS_PORT)),
            line.find(ADVERTISE));
    if (line.has(METASTORE) && place.listen().port() == 0 && place.advertised().isEmpty()) {
      throw SYNTAX.invalid(
          "--port 0 with etcd needs --advertise, so that others can find this MDS");
    }
    return new MdsArguments(
        metastore(line),
        place,
        line.get(CLUSTER_ID),
        CredentialFiles.of(line),
        line.has(BOOTSTRAP) ? Optional.of(bootstrap(line)) : Optional.empty(),
        fromDisks(line),
        RepairPolicy.standard().withGrace(line.get(GRACE)),
        line.has(PUBLISHED_ONLY),
        line.find(READY_FILE),
        line.find(MASTER_KEYS));
  }

  private static Optional<DiskRecoveryOrder> fromDisks(CommandLine line) {
    if (!line.has(FROM_DISKS)) {
      if (line.has(LOST) || line.has(ACCEPT_LOSS) || line.has(ACCEPT_LOSS_FOR)) {
        throw SYNTAX.invalid("--lost and --accept-loss are for --from-disks");
      }
      return Optional.empty();
    }
    if (line.has(BOOTSTRAP)) {
      throw SYNTAX.invalid(
          "--from-disks recovers a cluster, and --bootstrap creates one: give only one of them");
    }
    Set<String> lost =
        line.find(LOST).stream()
            .flatMap(names -> Stream.of(names.split(",")))
            .map(String::strip)
            .collect(Collectors.toSet());
    return Optional.of(
        new DiskRecoveryOrder(
            line.get(CLUSTER_ID),
            lost,
            line.has(ACCEPT_LOSS),
            line.find(ACCEPT_LOSS_FOR).stream().mapToLong(Long::longValue).findFirst()));
  }

  private static long occasion(String text) {
    if (!text.matches("\\d{1,18}")) {
      throw new IllegalArgumentException("the value is not the number that the status prints");
    }
    return Long.parseLong(text);
  }

  private static Bootstrap bootstrap(CommandLine line) {
    try {
      return new Bootstrap(
          line.get(REPLICAS),
          line.get(CHUNKSERVERS),
          line.get(COPYSETS),
          line.get(FAILURE_DOMAIN),
          new VolumePolicy(line.get(OVERCOMMIT), line.get(RETENTION)));
    } catch (IllegalArgumentException outOfRange) {
      throw SYNTAX.invalid(String.valueOf(outOfRange.getMessage()));
    }
  }

  private static Metastore metastore(CommandLine line) {
    if (!line.has(METASTORE)) {
      for (Option<?> option : ETCD_OPTIONS) {
        if (line.has(option)) {
          throw SYNTAX.invalid(option.name() + " is for --metastore etcd:HOST:PORT");
        }
      }
      return new Metastore.Embedded(line.get(DATA_DIR));
    }
    if (line.has(DATA_DIR)) {
      throw SYNTAX.invalid("--data-dir is for the embedded metadata store, not for --metastore");
    }
    return new Metastore.Etcd(
        line.get(METASTORE), tls(line), line.find(ETCD_LOGIN), line.get(ETCD_PREFIX));
  }

  private static Optional<EtcdAccess.Tls> tls(CommandLine line) {
    if (line.has(ETCD_CERT) != line.has(ETCD_KEY)) {
      throw SYNTAX.invalid("--etcd-cert and --etcd-key belong together: give both or neither");
    }
    if (line.has(ETCD_CERT) && !line.has(ETCD_CA)) {
      throw SYNTAX.invalid("--etcd-cert needs --etcd-ca");
    }
    Optional<EtcdAccess.Own> own =
        line.find(ETCD_CERT)
            .map(certificate -> new EtcdAccess.Own(certificate, line.get(ETCD_KEY)));
    return line.find(ETCD_CA).map(trusted -> new EtcdAccess.Tls(trusted, own));
  }

  private static List<HostAndPort> members(String text) {
    if (!text.startsWith(ETCD)) {
      throw new IllegalArgumentException("the value is not etcd:HOST:PORT[,HOST:PORT...]");
    }
    return Stream.of(text.substring(ETCD.length()).split(",", -1))
        .map(MdsArguments::address)
        .toList();
  }

  private static HostAndPort address(String text) {
    return HostAndPort.parse(text.strip());
  }

  private static Duration grace(String text) {
    Duration grace = TimeSpan.parse(text);
    if (grace.compareTo(Duration.ofSeconds(1)) < 0) {
      throw new IllegalArgumentException("less than 1s, so every restart would move replicas");
    }
    return grace;
  }
}
