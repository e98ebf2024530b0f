package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.NodeRequest;
import io.kurve.protocol.control.MdsServices;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** What an MDS with {@code --published-only} gives to a node certificate. */
final class PublishedVolumesTest {
  private final TestCluster cluster = TestCluster.started(3, 4);
  private final MdsServices admin = cluster.mds.servicesForPublished(Optional::empty);
  private final Volume volume = cluster.create("data", TestCluster.GIB);

  @Test
  void ruleS8ANodeOpensAVolumeOnlyWhileItIsPublishedThere() {
    assertThat(code(open("data", "node-a"))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(code(open("absent", "node-a"))).isEqualTo(ErrorCode.NOT_FOUND);

    publish();
    assertThat(code(open("data", "node-b"))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    AttachmentId own = cluster.await(open("data", "node-a")).attachment();
    var _ = cluster.await(using(own).metadata().segment(volume.id(), own, 0, true));

    cluster.await(admin.provisioning().unpublish(volume.id(), 1, Optional.empty()));
    assertThat(code(open("data", "node-a"))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(code(using(own).metadata().segment(volume.id(), own, 0, false)))
        .isEqualTo(ErrorCode.FENCED);
    cluster.await(using(own).metadata().close("node-a", own));
  }

  @Test
  void ruleS8ANodeOpensNoSnapshotOfAPublishedVolume() {
    publish();
    var _ = cluster.await(admin.snapshots().createSnapshots("s", List.of(volume.id()), "s", false));
    Snapshot snapshot = cluster.await(admin.snapshots().snapshotByName("data", "s"));
    Volume reader = cluster.await(admin.snapshots().createReader("r", snapshot.id()));

    assertThat(code(open(reader.name(), "node-a"))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(cluster.open(reader.name(), "backup").volume().id()).isEqualTo(reader.id());
  }

  @Test
  void ruleS8ANodeNeitherUsesNorFencesAClientsAttachment() {
    AttachmentId foreign = cluster.open("data", "application").attachment();
    MdsServices node = using(foreign);

    assertThat(code(node.metadata().segment(volume.id(), foreign, 0, false)))
        .isEqualTo(ErrorCode.REFUSED);
    assertThat(code(node.metadata().close("application", foreign))).isEqualTo(ErrorCode.REFUSED);
    assertThat(code(node.volumes().fence(foreign))).isEqualTo(ErrorCode.REFUSED);
    assertThat(cluster.await(admin.metadata().renew("application", List.of(foreign)))).isEmpty();
  }

  @Test
  void ruleS8ANodeGetsNoVolumeOfAFileSystemUnderItsMetaserversName() {
    FakeMetaserver metaserver = new FakeMetaserver(cluster, "m-1");
    cluster.run(Duration.ofSeconds(15));
    FileSystems.NewFileSystem wanted =
        new FileSystems.NewFileSystem(
            "home", 64 * TestCluster.MIB, Optional.empty(), CacheMode.THROUGH, Optional.empty());
    SharedFileSystem home = cluster.await(admin.fileSystems().createFileSystem("home", wanted));
    AttachmentId held = List.copyOf(metaserver.open.values()).getFirst();

    assertThat(cluster.refusal(open(home.metadataVolume().name(), metaserver.name)).text())
        .contains("a node may open no other volume");
    assertThat(code(using(held).metadata().close(metaserver.name, held)))
        .isEqualTo(ErrorCode.REFUSED);
  }

  @Test
  void aNodeFencesItsEarlierAttachmentOfAPublishedVolume() {
    publish();
    AttachmentId own = cluster.await(open("data", "node-a")).attachment();

    cluster.await(using(own).volumes().fence(own));

    assertThat(cluster.await(admin.metadata().renew("node-a", List.of(own)))).containsExactly(own);
  }

  private void publish() {
    var _ =
        cluster.await(
            admin.provisioning().publish(volume.id(), 0, "node-a", new Access(false, false), 1));
  }

  private CompletionStage<Opened> open(String name, String host) {
    return asNode(new NodeRequest.Open(name, host))
        .metadata()
        .open(name, host, "open-" + ++cluster.requests, AccessMode.EXCLUSIVE);
  }

  private MdsServices using(AttachmentId attachment) {
    return asNode(new NodeRequest.Use(attachment));
  }

  private MdsServices asNode(NodeRequest request) {
    return cluster.mds.servicesForPublished(() -> Optional.of(request));
  }

  private ErrorCode code(CompletionStage<?> call) {
    return cluster.refusal(call).code();
  }
}
