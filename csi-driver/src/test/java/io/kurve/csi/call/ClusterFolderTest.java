package io.kurve.csi.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.control.ClusterContact;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFolderTest {

  @Test
  void aClusterHasTheObjectStoresThatItsFileNamesNow(@TempDir Path folder) throws IOException {
    // No call is made, so nothing connects.
    List<HostAndPort> mds = List.of(HostAndPort.parse("127.0.0.1:1"));
    Path contact = folder.resolve("kurve");
    Files.writeString(
        contact, new ClusterContact(FakeFileSystems.CLUSTER, "ab".repeat(32), mds).toText());
    ClusterFolder clusters = new ClusterFolder(folder, folder);
    assertThat(clusters.all().getFirst().shared().objectStores()).isEmpty();

    Files.writeString(folder.resolve(".kurve.object-stores"), "main https://s3.example/data\n\n");
    Files.writeString(folder.resolve(".other.object-stores"), "other https://s3.example/other\n");

    assertThat(clusters.all())
        .map(cluster -> cluster.shared().objectStores())
        .containsExactly(Map.of("main", "https://s3.example/data"));
    Files.delete(contact);
    assertThat(clusters.all()).isEmpty();
  }

  @Test
  void theAdministratorsContactReplacesTheNodes(@TempDir Path folder) throws IOException {
    List<HostAndPort> mds = List.of(HostAndPort.parse("127.0.0.1:1"));
    Path admin = folder.resolve(".kurve.admin");
    Files.writeString(
        admin, new ClusterContact(FakeFileSystems.CLUSTER, "ab".repeat(32), mds).toText());
    Files.writeString(folder.resolve("kurve"), "not read");
    ClusterFolder clusters = new ClusterFolder(folder, folder);

    assertThat(clusters.all()).map(Cluster::name).containsExactly("kurve");

    Files.delete(folder.resolve("kurve"));
    assertThat(clusters.all()).isEmpty();
  }
}
