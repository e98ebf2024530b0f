package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The disks of virtual machines, which two hosts attach during a live migration. */
class MigratableVolumesTest {
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(3);

  private final TestCluster cluster = TestCluster.started(3, 3);
  private final Volume disk = create("disk", 512, true);
  private final Set<String> paused = new HashSet<>();
  private int requests;

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 9, 11})
  void rule65ASecondHostFencesAPausedHolder(int secondsSincePause) {
    attachAndPause("a");
    cluster.run(Duration.ofSeconds(secondsSincePause));

    Opened second = cluster.await(open("b"));

    assertIsOnlyWriter(second);
  }

  @Test
  void rule65AnElectionDoesNotMakeAPausedHolderLookAlive() {
    attachAndPause("a");
    cluster.run(Duration.ofSeconds(11));
    cluster.killMdsAndRestart();

    assertIsOnlyWriter(cluster.await(open("b")));
  }

  @Test
  void rule65AThirdHostFencesBothPausedHolders() {
    attachAndPause("a");
    cluster.run(Duration.ofSeconds(1));
    paused.clear();
    cluster.await(open("b"));
    paused.add("a");
    cluster.run(Duration.ofSeconds(7));
    paused.add("b");
    cluster.run(Duration.ofSeconds(4));

    assertIsOnlyWriter(cluster.await(open("c")));
  }

  @Test
  void rule65ATakeoverFencesALiveHolderAtOnce() {
    Opened first = cluster.await(open("a"));
    mapFirstSegment(first);

    assertIsOnlyWriter(cluster.await(open("b", TakeOver.from(Set.of(first.attachment())))));
  }

  @Test
  void rule65AnOpenThatMayFenceNobodyIsRefusedBesideAPausedHolder() {
    attachAndPause("a");

    assertThat(cluster.refusal(open("b", TakeOver.FROM_NOBODY)).code())
        .isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);
    assertThat(holders()).containsExactly("a");
  }

  @Test
  void aMigrationsTargetAttachesAtTheSourcesNextRenewal() {
    cluster.await(open("a"));

    CompletableFuture<Opened> target = open("b").toCompletableFuture();
    cluster.run(RENEWAL_INTERVAL.plusMillis(200));

    assertThat(target).isCompleted();
    assertThat(holders()).containsExactly("a", "b");
  }

  @Test
  void waitingOpensLeaveCapacityForRenewals() {
    cluster.await(open("a"));

    for (int i = 0; i < 5000; i++) {
      var _ = metadata().open("disk", "b", "same", AccessMode.SHARED, TakeOver.FROM_THE_SILENT);
      cluster.run(Duration.ZERO);
    }
    cluster.run(RENEWAL_INTERVAL.plusMillis(200));

    assertThat(holders()).containsExactly("a", "b");
  }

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
    cluster.await(open("b"));
    paused.add("a");
    cluster.run(Duration.ofSeconds(11));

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
    return open(host, TakeOver.FROM_THE_SILENT);
  }

  /** The host then renews its lease, unless it is paused. */
  private CompletionStage<Opened> open(String host, TakeOver takeOver) {
    return metadata()
        .open("disk", host, "r" + ++requests, AccessMode.SHARED, takeOver)
        .thenApply(opened -> {
          renewLater(host, opened.attachment());
          return opened;
        });
  }

  private void renewLater(String host, AttachmentId attachment) {
    var _ =
        cluster.loop.schedule(
            RENEWAL_INTERVAL,
            () -> {
              if (!paused.contains(host)) {
                var _ = metadata().renew(host, List.of(attachment));
              }
              renewLater(host, attachment);
            });
  }

  private void attachAndPause(String host) {
    mapFirstSegment(cluster.await(open(host)));
    paused.add(host);
  }

  private void mapFirstSegment(Opened opened) {
    cluster.await(metadata().segment(disk.id(), opened.attachment(), 0, true));
  }

  private void assertIsOnlyWriter(Opened opened) {
    assertThat(
            cluster.chunkservers.copysets.values().stream()
                .flatMap(copyset -> Stream.ofNullable(copyset.grants.get(disk.id()))))
        .as("the copysets' grants")
        .isNotEmpty()
        .allSatisfy(grant -> assertThat(grant.admitted()).containsExactly(opened.attachment()));
    assertThat(holders()).hasSize(1);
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
