package io.kurve.dist;

import io.kurve.admin.ClusterFile;
import io.kurve.chunkserver.server.ChunkserverMain;
import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.cli.KurveCli;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.disk.Preallocation;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.TlsMode;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.MdsMain;
import io.kurve.metaserver.server.MetaserverMain;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.CredentialFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/** The servers of the training run, all in this JVM. They run until the JVM exits. */
final class TrainingCluster {
  static final String LOOPBACK = "127.0.0.1";
  static final String MASTER_KEY = "training";

  private static final int CHUNKSERVERS = 3;
  private static final ByteSize DISK = new ByteSize(512L << 20);

  private final Path folder;
  private final Tracer tracer;
  private final Path key;
  private final Path certificates;
  private final ClusterId cluster = new ClusterId(UUID.randomUUID());

  TrainingCluster(Path folder, Tracer tracer) {
    this.folder = folder;
    this.tracer = tracer;
    this.key = folder.resolve("cluster.key");
    this.certificates = folder.resolve("tls");
  }

  /** Starts the servers, which do not use TLS yet, and returns the cluster file. */
  Path start() throws IOException {
    ClusterKey.create(key);
    setMode(TlsMode.ACCEPT);
    HostAndPort mds = startMds();
    for (int number = 1; number <= CHUNKSERVERS; number++) {
      startChunkserver("chunkserver-" + number, mds);
    }
    startMetaserver(mds);
    Path file = folder.resolve(ClusterFile.NAME);
    new ClusterFile(List.of(mds), cluster, key).write(file);
    return file;
  }

  /**
   * Returns a cluster file with a certificate. The switch does not wait between its steps, so the
   * servers may refuse each other for a second.
   */
  Path requireTls() throws IOException {
    for (TlsMode mode : TlsMode.values()) {
      setMode(mode);
    }
    Path file = folder.resolve("tls.yaml");
    CredentialFiles credentials =
        new CredentialFiles(
            Optional.empty(), Optional.of(certificates.resolve(CertificateRole.ADMIN.word())));
    new ClusterFile(ClusterFile.read(folder.resolve(ClusterFile.NAME)).mds(), cluster, credentials)
        .write(file);
    return file;
  }

  private void setMode(TlsMode mode) throws IOException {
    if (KurveCli.run(
            "cluster",
            "make-certificates",
            certificates.toString(),
            "--cluster-id",
            cluster.toString(),
            "--mode",
            mode.word())
        != 0) {
      throw new IOException(certificates + " did not get the TLS mode " + mode.word());
    }
  }

  private HostAndPort startMds() throws IOException {
    Path masterKeys = folder.resolve("master-keys");
    new MasterKeyFolder(masterKeys).create(new MasterKeyName(MASTER_KEY));
    Path ready = folder.resolve("mds.ready");
    MdsMain.main(
        arguments(
            CertificateRole.MDS,
            "--ready-file",
            ready,
            "--data-dir",
            folder.resolve("mds"),
            "--master-keys",
            masterKeys,
            "--port",
            "0",
            "--metrics-port",
            "0",
            "--bootstrap"),
        tracer);
    Properties properties = new Properties();
    try (var reader = Files.newBufferedReader(ready)) {
      properties.load(reader);
    }
    return HostAndPort.parse(properties.getProperty("address"));
  }

  private void startChunkserver(String name, HostAndPort mds) throws IOException {
    Path store = folder.resolve(name);
    new Preallocation().createFile(store, DISK);
    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    try (Disk disk = FileDisk.open(store)) {
      StoreCreation.format(
          disk, FormatRequest.of(new StoreIdentity(cluster, new StoreId(UUID.randomUUID()), now)));
    }
    ChunkserverMain.main(
        arguments(
            CertificateRole.CHUNKSERVER,
            "--ready-file",
            folder.resolve(name + ".ready"),
            "--store",
            store,
            "--mds",
            mds,
            "--failure-domain",
            name,
            "--bind",
            LOOPBACK),
        tracer);
  }

  /** The creation of a file system waits for the metaserver, so nothing waits here. */
  private void startMetaserver(HostAndPort mds) {
    String[] arguments =
        arguments(
            CertificateRole.METASERVER,
            "--mds",
            mds,
            "--bind",
            LOOPBACK,
            "--port",
            "0",
            "--metrics-port",
            "0");
    Thread.ofPlatform()
        .daemon()
        .name("metaserver")
        .start(() -> {
          try {
            MetaserverMain.run(List.of(arguments), tracer);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private String[] arguments(CertificateRole role, Object... own) {
    List<Object> all = new ArrayList<>(List.of(own));
    all.addAll(
        List.of(
            "--cluster-id",
            cluster,
            "--key-file",
            key,
            "--tls-dir",
            certificates.resolve(role.word())));
    return all.stream().map(Object::toString).toArray(String[]::new);
  }
}
