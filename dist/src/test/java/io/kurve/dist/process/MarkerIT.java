package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.object.Bucket;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.object.S3TestServer;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes markers through a volume and two file systems, and searches everything that the playground
 * sends or stores. The plain run shows that the search can find them.
 */
@Tag("long")
final class MarkerIT {
  private static final String VOLUME = "volume-name-4f1c9a";
  private static final String FILE = "file-name-7be203d5";
  private static final String BLOCK_DATA = "block-data-91d6c4a07e";
  private static final String FILE_DATA = "file-data-c3085fb216";
  private static final int LARGE_BYTES = 1 << 20;

  /** Short enough to travel inside its commit. */
  private static final int SMALL_BYTES = 3000;

  private static final int MAX_OBJECT_BYTES = 64 << 20;

  private final Path folder;
  private final MarkerSearch markers = new MarkerSearch();

  MarkerIT(@TempDir Path folder) {
    this.folder = folder;
    markers.add("volume name", VOLUME.getBytes(US_ASCII));
    markers.add("file name", FILE.getBytes(US_ASCII));
    markers.add("block data", BLOCK_DATA.getBytes(US_ASCII));
    markers.add("file data", FILE_DATA.getBytes(US_ASCII));
  }

  @Test
  void ruleS11WithTlsAndEncryptionOnlyTheVolumesNameIsFound() throws Exception {
    writeAndSearch(true);
    assertThat(markers.hits())
        .allMatch(hit -> hit.startsWith("volume name in "))
        .doesNotContain("volume name in traffic")
        .contains("volume name in metadata", "volume name in logs");
  }

  @Test
  void ruleS11OnAPlainPlaygroundTheSameSearchFindsEveryMarker() throws Exception {
    writeAndSearch(false);
    assertThat(markers.hits())
        .contains(
            "block data in traffic",
            "block data in disks",
            "block data in bucket",
            "file data in traffic",
            "file data in disks",
            "file data in bucket",
            "file data in caches",
            "file name in traffic",
            "file name in disks",
            "volume name in traffic",
            "volume name in metadata",
            "volume name in logs");
  }

  private void writeAndSearch(boolean encrypted) throws Exception {
    Path traffic = folder.resolve("traffic.pcap");
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestPlayground playground =
            TestPlayground.upWithVariables(
                folder,
                S3TestServer.KEYS,
                "--tls",
                encrypted ? "required" : "off",
                "--size",
                "16MiB",
                "--disk-size",
                "2GiB",
                "--copysets",
                "4")) {
      String bucket = s3.createBucket("data");
      List<String> masterKey = encrypted ? List.of("--master-key", "default") : List.of();
      try (TrafficCapture _ = new TrafficCapture(playground, traffic)) {
        run(playground, masterKey, "volume", "create", VOLUME, "--size", "16MiB");
        if (encrypted) {
          addKeysAsMarkers(playground);
          Shell.Result lowered = playground.kurve("playground", "up", "--tls", "optional");
          assertThat(lowered.exit()).isEqualTo(5);
          assertThat(lowered.err()).contains("TLS stays required");
        }
        useVolume(playground, bucket, encrypted);
        run(playground, masterKey, "fs", "create", "local", "--size", "64MiB");
        run(
            playground,
            masterKey,
            "fs",
            "create",
            "remote",
            "--size",
            "64MiB",
            "--s3",
            bucket + "/files");
        useFileSystem(playground, "local");
        useFileSystem(playground, "remote");
        playground.json("fs", "recovery-point", "create", "remote");
        searchCacheOfFrozenHost(playground);
      }
      List<JsonNode> processes = playground.status().findParents("role");
      playground.kurve("playground", "down").ok();
      markers.search("traffic", traffic);
      searchBucket(bucket);
      for (JsonNode process : processes) {
        searchProcess(playground.directory(), process);
      }
      System.out.println(markers.hits());
    }
  }

  private void addKeysAsMarkers(TestPlayground playground) throws Exception {
    String masterKey = Files.readString(playground.directory().resolve("master-keys/default.1"));
    addKey("master key", HexFormat.of().parseHex(masterKey.strip()));
    ClusterFile file = ClusterFile.read(playground.directory().resolve(ClusterFile.NAME));
    Identity self = Identity.of(file.cluster(), file.credentials().load(file.cluster()), Role.CLI);
    try (MdsClient mds = new MdsClient(file.mds(), self, MdsClientConfig.defaults())) {
      Opened opened =
          await(
              mds.metadata()
                  .open(
                      new OpenRequest(
                          VOLUME,
                          "test",
                          "open",
                          AccessMode.EXCLUSIVE,
                          TakeOver.FROM_NOBODY,
                          true)));
      addKey("data key", opened.key().orElseThrow().bytes());
      await(mds.metadata().close("test", opened.attachment()));
    }
  }

  private void addKey(String name, byte[] key) {
    markers.add(name, key);
    markers.add(name + " as text", HexFormat.of().formatHex(key).getBytes(US_ASCII));
  }

  private void useVolume(TestPlayground playground, String bucket, boolean encrypted)
      throws Exception {
    Path data = Files.write(folder.resolve("data"), content(BLOCK_DATA, LARGE_BYTES));
    String device = playground.json("volume", "attach", VOLUME).get("device").asText();
    Shell.run("dd", "if=" + data, "of=" + device, "bs=64k", "oflag=direct", "conv=fsync").ok();
    Shell.run("cmp", "-n", "" + LARGE_BYTES, data.toString(), device).ok();
    playground.json("snapshot", "create", VOLUME + "@one");

    List<String> backup = new ArrayList<>(List.of("env"));
    S3TestServer.KEYS.forEach((name, value) -> backup.add(name + "=" + value));
    backup.addAll(
        List.of(Shell.ROOT.resolve("kurve").toString(), "backup", "create", VOLUME + "@one"));
    backup.addAll(List.of("--s3", bucket + "/backups", "--dir", playground.directory().toString()));
    if (encrypted) {
      Path key = folder.resolve("backup.key");
      Shell.kurve("cluster", "make-key", key.toString()).ok();
      backup.addAll(List.of("--encryption-key-file", key.toString()));
    }
    Shell.run(backup.toArray(String[]::new)).ok();
  }

  /** The second mount reads from the servers, not from the kernel's cache. */
  private void useFileSystem(TestPlayground playground, String name) throws Exception {
    Path mount = folder.resolve(name);
    playground.json("fs", "mount", name, mount.toString());
    for (int size : List.of(SMALL_BYTES, LARGE_BYTES)) {
      Files.write(mount.resolve(FILE + size), content(FILE_DATA, size));
    }
    playground.json("fs", "unmount", mount.toString());
    playground.json("fs", "mount", name, mount.toString());
    for (int size : List.of(SMALL_BYTES, LARGE_BYTES)) {
      assertThat(mount.resolve(FILE + size)).hasBinaryContent(content(FILE_DATA, size));
    }
  }

  /** A running host could remove a file during the search. */
  private void searchCacheOfFrozenHost(TestPlayground playground) throws Exception {
    ProcessHandle host = playground.handle("host-1");
    TestPlayground.signal(host, "STOP");
    try {
      markers.search("caches", playground.cache("host-1"));
    } finally {
      TestPlayground.signal(host, "CONT");
    }
  }

  private void searchBucket(String url) {
    try (S3ObjectStore bucket = new S3ObjectStore(Bucket.parse(url), S3TestServer.KEYS)) {
      List<String> keys = await(bucket.list("", "", 1000));
      assertThat(keys).isNotEmpty().hasSizeLessThan(1000);
      for (String key : keys) {
        ByteBuffer object = await(bucket.get(key, 0, MAX_OBJECT_BYTES));
        byte[] content = new byte[object.remaining()];
        object.get(content);
        markers.search("bucket", key.getBytes(US_ASCII));
        markers.search("bucket", content);
      }
    }
  }

  private void searchProcess(Path playground, JsonNode process) throws Exception {
    try (Stream<Path> files = Files.list(playground.resolve(process.get("name").asText()))) {
      for (Path file : files.toList()) {
        String place =
            switch (file.getFileName().toString()) {
              case "disk" -> "disks";
              case "metadata" -> "metadata";
              case "run" -> "caches";
              default -> "logs";
            };
        markers.search(place, file);
      }
    }
  }

  /** Random bytes around the marker keep compression from hiding it. */
  private static byte[] content(String marker, int size) {
    byte[] content = new byte[size];
    new Random(size).nextBytes(content);
    for (int offset = 100; offset + marker.length() < size; offset += 4096) {
      System.arraycopy(marker.getBytes(US_ASCII), 0, content, offset, marker.length());
    }
    return content;
  }

  private static void run(TestPlayground playground, List<String> options, String... command)
      throws Exception {
    playground.json(Stream.concat(Stream.of(command), options.stream()).toArray(String[]::new));
  }

  private static <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    return Connections.await(stage, Deadline.HANG, "the server");
  }
}
