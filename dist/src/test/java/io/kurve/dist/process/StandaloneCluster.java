package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kurve.client.BlockVolume;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An MDS and chunkservers as processes on loopback, used by the embedded client. Nothing mounts.
 */
final class StandaloneCluster implements AutoCloseable {
  private static final String MDS = "mds";

  private final Path folder;
  private final ClusterId id = new ClusterId(UUID.randomUUID());
  private final Identity identity;
  private final Map<String, Shell.Running> servers = new LinkedHashMap<>();
  private HostAndPort address = new HostAndPort("127.0.0.1", 0);
  private @Nullable MdsClient mds;

  StandaloneCluster(Path folder) throws IOException {
    this.folder = folder;
    this.identity = Identity.of(id, ClusterKey.create(folder.resolve("key")), Role.CLIENT);
  }

  /** Replaces a running MDS, on the same port. */
  void startMds(String... options) throws Exception {
    kill(MDS);
    Path ready = folder.resolve("ready");
    Files.deleteIfExists(ready);
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(
        List.of(
            "--data-dir", folder.resolve("metadata").toString(),
            "--port", Integer.toString(address.port()),
            "--metrics-port", "0",
            "--ready-file", ready.toString()));
    start(MDS, MDS, arguments);
    Deadline.await("the MDS listens", () -> Files.exists(ready));
    if (mds == null) {
      Properties lines = new Properties();
      lines.load(new StringReader(Files.readString(ready)));
      address = HostAndPort.parse(lines.getProperty("address"));
      mds = new MdsClient(List.of(address), identity, MdsClientConfig.defaults());
    }
  }

  void addDisk(String name, String pool) throws Exception {
    String store = folder.resolve(name).toString();
    Shell.kurve("store", "format", store, "--cluster-id", id.toString(), "--size", "512MiB").ok();
    start(
        name,
        "chunkserver",
        List.of(
            "--store", store,
            "--mds", address.toString(),
            "--failure-domain", name,
            "--pool", pool));
  }

  private void start(String name, String role, List<String> options) throws IOException {
    List<String> command = new ArrayList<>(List.of(Shell.ROOT.resolve("kurve").toString(), role));
    command.addAll(
        List.of("--cluster-id", id.toString(), "--key-file", folder.resolve("key").toString()));
    command.addAll(options);
    servers.put(name, Shell.start(command.toArray(String[]::new)));
  }

  void kill(String name) throws IOException, InterruptedException {
    Shell.Running running = servers.remove(name);
    if (running != null) {
      Shell.end(running);
    }
  }

  void loseMetadata() throws IOException, InterruptedException {
    kill(MDS);
    Files.move(folder.resolve("metadata"), folder.resolve("lost-metadata"));
  }

  MdsClient mds() {
    return Objects.requireNonNull(mds);
  }

  List<ClusterInspection.Reason> reasons() {
    return await(mds().inspection().status()).reasons();
  }

  boolean hasDisks(int count) {
    return await(mds().inspection().disks()).size() == count;
  }

  boolean hasCurrentCopies() {
    return await(mds().inspection().status()).metadataCopies().current();
  }

  void createAndWrite(String name, String pool, String text) {
    await(mds().volumes().create(name, new NewVolume(name, 16 << 20, 4096, false, pool)));
    var _ = use(name, volume -> await(volume.write(0, UTF_8.encode(text)).thenApply(_ -> text)));
  }

  String read(String name, int bytes) {
    ByteBuffer read = ByteBuffer.allocate(bytes);
    return use(
        name,
        volume -> await(volume.read(0, read).thenApply(_ -> new String(read.array(), UTF_8))));
  }

  private <T> T use(String name, Function<BlockVolume, T> action) {
    try (KurveClient client =
        new KurveClient(
            identity,
            "test",
            mds().metadata(),
            new CollectorRegistry(),
            new HaltingFaultHandler())) {
      BlockVolume volume = await(client.open(name, AccessMode.EXCLUSIVE));
      try {
        return action.apply(volume);
      } finally {
        await(volume.close());
      }
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    if (mds != null) {
      mds.close();
    }
    for (String name : List.copyOf(servers.keySet())) {
      kill(name);
    }
  }
}
