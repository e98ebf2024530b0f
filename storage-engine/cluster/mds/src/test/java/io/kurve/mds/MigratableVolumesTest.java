package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The disks of virtual machines, which two hosts attach during a live migration. */
class MigratableVolumesTest {
  private final TestCluster cluster = TestCluster.started(3, 3);
  private final Volume disk = create("disk", 512, true);
  private int requests;

  @Test
  void aThirdHostAttachesOnlyAfterOneHasDetached() {
    Opened source = cluster.await(open("a"));
    cluster.await(open("b"));

    KurveException refusal = cluster.refusal(open("c"));

    assertThat(refusal.code()).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(refusal.text()).contains("a and b");
    cluster.await(metadata().close("a", source.attachment()));
    cluster.await(open("c"));
    assertThat(holders()).containsExactly("b", "c");
  }

  @Test
  void aThirdHostReplacesOnlyTheHostWhoseLeaseHasExpired() {
    cluster.await(open("a"));
    Opened target = cluster.await(open("b"));
    cluster.run(Duration.ofSeconds(11));
    cluster.await(metadata().renew("b", List.of(target.attachment())));

    cluster.await(open("c"));

    assertThat(holders()).containsExactly("b", "c");
  }

  @Test
  void aClientThatComparesOnlyChecksumsIsRefused() {
    OpenRequest released =
        new OpenRequest(
            "disk", "a", "r", AccessMode.SHARED, TakeOver.FROM_NOBODY, true, false, false);

    assertThat(cluster.refusal(metadata().open(released)).code()).isEqualTo(ErrorCode.UNSUPPORTED);
  }

  @Test
  void aThirdNodeGetsNoPublication() {
    cluster.await(publish("a"));
    cluster.await(publish("b"));

    assertThat(cluster.refusal(publish("c")).code()).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
  }

  @Test
  void aCloneIsMigratableOnRequestOrLikeItsSource() {
    Volume golden = create("golden", 512, false);

    assertThat(cluster.await(clone(golden, Optional.empty(), true)).isMigratable()).isTrue();
    assertThat(cluster.await(clone(disk, Optional.empty(), false)).isMigratable()).isTrue();
    assertThat(cluster.refusal(clone(golden, Optional.of(true), false)).cure())
        .contains("--migratable");
    assertThat(cluster.refusal(clone(create("large", 4096, false), Optional.empty(), true)).text())
        .contains("4096 bytes, not 512");
  }

  private Volume create(String name, int blockBytes, boolean shared) {
    return cluster.await(
        cluster
            .mds
            .services()
            .volumes()
            .create(name, new NewVolume(name, GIB, blockBytes, shared)));
  }

  private CompletionStage<Volume> clone(
      Volume source, Optional<Boolean> shared, boolean migratable) {
    String name = "clone-" + ++requests;
    return cluster
        .mds
        .services()
        .snapshots()
        .cloneVolume(
            name,
            new NewClone(
                name,
                new Source.OfVolume(source.id()),
                Optional.empty(),
                shared,
                Optional.empty(),
                Optional.empty(),
                migratable));
  }

  private CompletionStage<Opened> open(String host) {
    return metadata()
        .open("disk", host, "r" + ++requests, AccessMode.SHARED, TakeOver.FROM_THE_SILENT);
  }

  private CompletionStage<?> publish(String host) {
    Provisioning provisioning = cluster.mds.services().provisioning();
    long epoch = cluster.await(provisioning.provisioned(disk.id())).epoch();
    return provisioning.publish(disk.id(), epoch, host, new Provisioning.Access(false, true), 100);
  }

  private List<String> holders() {
    return cluster.await(cluster.mds.services().volumes().info("disk")).attachments().stream()
        .map(Attachment::host)
        .toList();
  }

  private MetadataService metadata() {
    return cluster.mds.services().metadata();
  }
}
