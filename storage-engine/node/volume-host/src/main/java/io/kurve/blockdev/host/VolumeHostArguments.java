package io.kurve.blockdev.host;

import io.kurve.blockdev.keeper.RestartedBy;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.option.Syntax.Leniency;
import io.kurve.core.unit.ByteSize;
import io.kurve.fsclient.CacheLimits;
import io.kurve.protocol.handshake.CredentialFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The command line of {@code kurve volume-host}.
 *
 * @param host the name under which the cluster records this host's attachments
 * @param readyFile written once the API is serving
 */
public record VolumeHostArguments(
    List<HostAndPort> mds,
    ClusterId clusterId,
    CredentialFiles credentials,
    String host,
    Places places,
    HostAndPort metrics,
    Path readyFile,
    RestartedBy restartedBy,
    Cache cache,
    int clientThreads,
    boolean syncsVolumes) {
  private static final Option<List<HostAndPort>> MDS = Option.mds();
  private static final Option<ClusterId> CLUSTER_ID = Option.clusterId();
  private static final Option<String> HOST =
      Option.text(
              "--host", "NAME", "the name under which the cluster records this host's attachments")
          .required();
  private static final Option<Path> RUN_DIR =
      Option.path("--run-dir", "DIR", "holds the mounts; only one volume host can use it at a time")
          .required();
  private static final Option<Path> SOCKET =
      Option.path("--socket", "FILE", "the Unix socket of the volume host's API").required();
  private static final Option<HostAndPort> METRICS = Option.metrics();
  private static final Option<Path> READY_FILE =
      Option.path("--ready-file", "FILE", "receives the metrics address once the API is serving")
          .required();
  private static final Option<Path> LINK_DIR =
      Option.path("--link-dir", "DIR", "holds a link with a stable name for each device")
          .withDefault("/dev/kurve");
  private static final Option<Path> KEEPER =
      Option.path(
          "--keeper",
          "FILE",
          "the socket of the keeper, which holds the devices open while this process restarts;"
              + " without a keeper the devices fail when this process ends");
  private static final Option<RestartedBy> RESTARTED_BY =
      Option.of(
              "--restarted-by",
              "keeper|supervisor",
              "what starts this process; under a supervisor, a stopping volume host leaves its"
                  + " devices to the keeper, and waits for the keeper if it is down",
              RestartedBy::parse)
          .withDefault("keeper");
  private static final Option<String> SYNC_VOLUMES =
      Option.flag(
          "--sync-volumes",
          "syncs volumes before snapshots under a supervisor too; the supervisor must restart this"
              + " process without waiting for its children");
  private static final Option<Path> CACHE_DIR =
      Option.path(
          "--cache-dir",
          "DIR",
          "the disk cache of shared file systems, on a local disk and for this host alone; by"
              + " default, cache in the run directory");
  private static final Option<ByteSize> CACHE_SIZE =
      Option.of(
              "--cache-size",
              "SIZE",
              "the most that the disk cache takes",
              VolumeHostArguments::cacheSize)
          .withDefault(new ByteSize(CacheLimits.DEFAULT.bytes()).toArgument());
  private static final Option<Integer> CACHE_FREE =
      Option.number(
          "--cache-free-percent",
          0,
          90,
          "how much of its disk the cache leaves free; by default "
              + CacheLimits.DEFAULT.freePercent()
              + ", or 0 with --cache-free-size");
  private static final Option<ByteSize> CACHE_FREE_SIZE =
      Option.of(
          "--cache-free-size",
          "SIZE",
          "a fixed size that the cache leaves free; the larger of the two margins applies",
          ByteSize::parse);

  private static final int MOST_DEFAULT_THREADS = 8;
  private static final Option<Integer> CLIENT_THREADS =
      Option.number(
          "--client-threads",
          1,
          KurveClient.MOST_THREADS,
          "how many threads serve the volumes; by default one for each core, at most "
              + MOST_DEFAULT_THREADS);

  /** Half of it takes a few whole slices of pending writes. */
  private static final ByteSize LEAST_CACHE = new ByteSize(64 << 20);

  static final Syntax SYNTAX =
      new Syntax(
          "volume-host",
          "Attaches volumes as block devices and mounts shared file systems on this machine.\n",
          List.of(
              MDS,
              CLUSTER_ID,
              CredentialFiles.KEY_FILE,
              CredentialFiles.TLS_DIR,
              HOST,
              RUN_DIR,
              SOCKET,
              METRICS,
              READY_FILE,
              LINK_DIR,
              KEEPER,
              RESTARTED_BY,
              SYNC_VOLUMES,
              CACHE_DIR,
              CACHE_SIZE,
              CACHE_FREE,
              CACHE_FREE_SIZE,
              CLIENT_THREADS),
          Set.of(Leniency.LAST_VALUE_WINS, Leniency.DASHES_OPTIONAL));

  /**
   * @param run this host's own directory; two hosts cannot share one
   * @param socket the socket of the API
   * @param links the directory of the devices' stable names
   * @param keeper the keeper's socket
   */
  public record Places(Path run, Path socket, Path links, Optional<Path> keeper) {}

  /** The disk cache of shared file systems. */
  public record Cache(Path folder, CacheLimits limits) {}

  private static CacheLimits cacheLimits(CommandLine line) {
    Optional<Long> fixed = line.find(CACHE_FREE_SIZE).map(ByteSize::bytes);
    return new CacheLimits(
        line.get(CACHE_SIZE).bytes(),
        line.find(CACHE_FREE).orElse(fixed.isPresent() ? 0 : CacheLimits.DEFAULT.freePercent()),
        fixed.orElse(0L));
  }

  private static ByteSize cacheSize(String text) {
    ByteSize size = ByteSize.parse(text);
    if (size.bytes() < LEAST_CACHE.bytes()) {
      throw new IllegalArgumentException("must be at least " + LEAST_CACHE.toHuman());
    }
    return size;
  }

  /**
   * @throws KurveException INVALID_ARGUMENT that names everything that is wrong
   */
  public static VolumeHostArguments parse(String... arguments) {
    CommandLine line = SYNTAX.parse(List.of(arguments));
    return new VolumeHostArguments(
        line.get(MDS),
        line.get(CLUSTER_ID),
        CredentialFiles.of(line),
        line.get(HOST),
        new Places(line.get(RUN_DIR), line.get(SOCKET), line.get(LINK_DIR), line.find(KEEPER)),
        line.get(METRICS),
        line.get(READY_FILE),
        line.get(RESTARTED_BY),
        new Cache(
            line.find(CACHE_DIR).orElseGet(() -> line.get(RUN_DIR).resolve("cache")),
            cacheLimits(line)),
        line.find(CLIENT_THREADS)
            .orElse(Math.min(Runtime.getRuntime().availableProcessors(), MOST_DEFAULT_THREADS)),
        line.get(RESTARTED_BY) != RestartedBy.SUPERVISOR || line.has(SYNC_VOLUMES));
  }
}
