package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.MetadataCopy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetadataFilesTest {
  @Test
  @Tag("long")
  void anImportTriesSeveralTimesToReachEtcd(@TempDir Path folder) throws Exception {
    TestCluster cluster = TestCluster.started(3, 4);
    MetadataCopy copy =
        cluster.await(
            CopyExport.read(
                cluster.store.connect(), Tables.codec(), cluster.loop, TestCluster.BIRTH));
    Path file = Files.write(folder.resolve("copy"), copy.encode());
    AtomicInteger connections = new AtomicInteger();
    try (ServerSocket etcd = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread.ofPlatform().start(() -> hangUpOnAll(etcd, connections));
      List<String> store =
          List.of(
              "--cluster-id",
              copy.cluster().cluster().toString(),
              "--metastore",
              "etcd:127.0.0.1:" + etcd.getLocalPort());

      assertThatThrownBy(() -> MetadataFiles.importFrom(store, file))
          .hasMessageContaining("the metadata store does not answer");
    }
    assertThat(connections).hasValueGreaterThan(3);
  }

  private static void hangUpOnAll(ServerSocket listener, AtomicInteger connections) {
    while (!listener.isClosed()) {
      try (Socket _ = listener.accept()) {
        connections.incrementAndGet();
      } catch (IOException closed) {
        // The loop ends if the listener was closed.
      }
    }
  }
}
