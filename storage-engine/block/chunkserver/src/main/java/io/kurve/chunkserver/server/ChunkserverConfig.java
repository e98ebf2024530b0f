package io.kurve.chunkserver.server;

import io.kurve.chunkserver.service.ReadMode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Pool;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.protocol.handshake.CredentialFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The command line of {@code kurve chunkserver}.
 *
 * @param failureDomain the server's name; the replicas of a copyset are in different domains
 * @param host the volume host on the same machine
 * @param diskName the name under which users see the disk
 * @param reads how a leader confirms its leadership before a read
 * @param expected the store that the disk must hold
 */
public record ChunkserverConfig(
    Path store,
    ClusterId cluster,
    CredentialFiles credentials,
    List<HostAndPort> mds,
    Ports ports,
    String failureDomain,
    String host,
    String diskName,
    DiskLabels labels,
    ReadMode reads,
    Optional<StoreId> expected) {

  /**
   * Where the chunkserver listens; port 0 picks a free port.
   *
   * @param advertised the host that others connect to, if it differs from the host listened on
   * @param readyFile receives the addresses once all ports are open
   */
  public record Ports(
      String host,
      int data,
      int control,
      int metrics,
      Optional<String> advertised,
      Optional<Path> readyFile) {}

  private static final Option<Path> STORE =
      Option.path("--store", "PATH", "the disk or file that holds the store").required();
  private static final Option<ClusterId> CLUSTER_ID = Option.clusterId();
  private static final Option<List<HostAndPort>> MDS = Option.mds();
  private static final Option<String> FAILURE_DOMAIN =
      Option.text(
              "--failure-domain",
              "NAME",
              "the server's name; the replicas of a copyset are placed on different servers")
          .notBlank()
          .required();
  private static final Option<String> HOST =
      Option.text(
              "--host",
              "NAME",
              "the --host of this machine's volume host, which then reads from this disk; the"
                  + " --failure-domain if omitted")
          .notBlank();
  private static final Option<String> DISK_NAME =
      Option.text(
              "--disk-name",
              "NAME",
              "the name under which users see the disk; the store's file name if omitted")
          .notBlank();
  private static final Option<String> POOL =
      Option.of(
              "--pool",
              "NAME",
              "the pool that the disk belongs to; see `kurve pool create`",
              ChunkserverConfig::poolName)
          .withDefault(Pool.DEFAULT);
  private static final Option<String> ZONE =
      Option.of(
          "--zone",
          "NAME",
          "the server's rack or zone, for pools whose failure domain is the zone",
          DiskLabels::checkZone);
  private static final Option<StoreId> STORE_ID =
      Option.of(
          "--store-id",
          "UUID",
          "the store that the disk must hold; any other store is left untouched",
          StoreId::parse);
  private static final Option<ReadMode> READS =
      Option.of(
              "--reads",
              "lease|quorum",
              "whether a leader serves reads under its lease or asks a majority first; use quorum"
                  + " if the machines' clocks are unreliable",
              ChunkserverConfig::readMode)
          .withDefault("lease");
  private static final Option<String> BIND =
      Option.text("--bind", "HOST", "the address to listen on").notBlank().withDefault("127.0.0.1");
  private static final Option<Integer> DATA_PORT =
      Option.port("--data-port", "the port of the data plane").withDefault("0");
  private static final Option<Integer> CONTROL_PORT =
      Option.port("--control-port", "the port of the control plane").withDefault("0");
  private static final Option<Integer> METRICS_PORT =
      Option.port("--metrics-port", "the port of /metrics, /healthz and /readyz").withDefault("0");
  private static final Option<String> ADVERTISE =
      Option.text(
              "--advertise",
              "HOST",
              "the host that others connect to, if it differs from --bind; needed with --bind"
                  + " 0.0.0.0")
          .notBlank();
  private static final Option<Path> READY_FILE =
      Option.path(
          "--ready-file",
          "FILE",
          "receives the pid and addresses, as properties, once the chunkserver listens");

  static final Syntax SYNTAX =
      new Syntax(
          "chunkserver",
          "Stores and serves the replicas on one disk.\n",
          List.of(
              STORE,
              CLUSTER_ID,
              CredentialFiles.KEY_FILE,
              CredentialFiles.TLS_DIR,
              MDS,
              FAILURE_DOMAIN,
              HOST,
              DISK_NAME,
              POOL,
              ZONE,
              STORE_ID,
              READS,
              BIND,
              DATA_PORT,
              CONTROL_PORT,
              METRICS_PORT,
              ADVERTISE,
              READY_FILE));

  /**
   * @throws KurveException INVALID_ARGUMENT that names everything that is wrong
   */
  public static ChunkserverConfig parse(String... arguments) {
    CommandLine line = SYNTAX.parse(List.of(arguments));
    Path store = line.get(STORE);
    return new ChunkserverConfig(
        store,
        line.get(CLUSTER_ID),
        CredentialFiles.of(line),
        line.get(MDS),
        new Ports(
            line.get(BIND),
            line.get(DATA_PORT),
            line.get(CONTROL_PORT),
            line.get(METRICS_PORT),
            line.find(ADVERTISE),
            line.find(READY_FILE)),
        line.get(FAILURE_DOMAIN),
        line.find(HOST).orElse(line.get(FAILURE_DOMAIN)),
        line.find(DISK_NAME).orElse(String.valueOf(store.getFileName())),
        new DiskLabels(line.get(POOL), line.find(ZONE)),
        line.get(READS),
        line.find(STORE_ID));
  }

  private static String poolName(String text) {
    try {
      return Pool.checkName(text);
    } catch (KurveException invalid) {
      throw new IllegalArgumentException(invalid.cure(), invalid);
    }
  }

  private static ReadMode readMode(String text) {
    return switch (text) {
      case "lease" -> ReadMode.LEASE;
      case "quorum" -> ReadMode.QUORUM;
      default -> throw new IllegalArgumentException("neither lease nor quorum");
    };
  }
}
