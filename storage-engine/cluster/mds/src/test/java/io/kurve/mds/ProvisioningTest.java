package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.mds.volume.ProvisionRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Volumes that an orchestrator hands to hosts, with callers that die and messages that come late.
 */
class ProvisioningTest {

  private static final Access ALONE = new Access(false, false);
  private static final Access TOGETHER = new Access(false, true);
  private static final Volume.Formatted EXT4 = new Volume.Formatted("ext4", "0-1");

  private final TestCluster cluster = TestCluster.started(3, 4);
  private int names;
  private Volume volume = provision(false, Optional.empty());

  private Provisioning mds() {
    return cluster.mds.services().provisioning();
  }

  private Volume provision(boolean shared, Optional<Duration> retention) {
    String name = "v" + ++names;
    return cluster.await(
        mds().provision(name, new NewVolume(name, 16 * TestCluster.MIB, 4096, shared), retention));
  }

  private Provisioned now() {
    return cluster.await(mds().provisioned(volume.id()));
  }

  private CompletionStage<Publication> publish(String host, Access access) {
    return mds().publish(volume.id(), now().epoch(), host, access, 100);
  }

  private CompletionStage<Void> unpublish(String host) {
    return mds().unpublish(volume.id(), now().epoch(), Optional.of(host));
  }

  private CompletionStage<Opened> open(String host) {
    AccessMode mode = volume.shared() ? AccessMode.SHARED : AccessMode.EXCLUSIVE;
    return cluster
        .mds
        .services()
        .metadata()
        .open(volume.name(), host, "open-" + ++names, mode, TakeOver.FROM_THE_SILENT);
  }

  private AttachmentId use(String host, Access access) {
    cluster.await(publish(host, access));
    AttachmentId attachment = cluster.await(open(host)).attachment();
    cluster.await(cluster.mds.services().metadata().segment(volume.id(), attachment, 0, true));
    return attachment;
  }

  private ErrorCode refusal(CompletionStage<?> call) {
    return cluster.refusal(call).code();
  }

  private boolean isAdmitted(AttachmentId attachment) {
    return cluster.chunkservers.copysets.values().stream()
        .anyMatch(copyset -> copyset.admits(volume.id(), attachment));
  }

  private void mute(boolean mute) {
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = mute);
  }

  @Test
  void rule33OnlyWhomItIsPublishedToOpensItHoweverLongAfter() {
    Publication publication = cluster.await(publish("a", ALONE));
    cluster.run(Duration.ofMinutes(10));
    cluster.killMdsAndRestart();
    assertThat(cluster.await(publish("a", ALONE))).isEqualTo(publication);
    assertThat(cluster.await(open("a")).attachment()).isNotNull();
    cluster.await(unpublish("a"));

    assertThat(cluster.refusal(open("a")).text()).contains("not published to a");
    assertThat(cluster.await(publish("a", ALONE)).id()).isGreaterThan(publication.id());
  }

  @Test
  void rule34UnpublishIsDoneWhenEveryCopysetHasCommittedItAndNobodyComesBefore() {
    volume = provision(true, Optional.empty());
    AttachmentId old = use("a", ALONE);
    mute(true);

    KurveException waiting = cluster.refusal(unpublish("a"));
    assertThat(waiting.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(waiting.text()).contains("copyset");
    assertThat(isAdmitted(old)).isTrue();
    cluster.killMdsAndRestart();
    assertThat(refusal(unpublish("a"))).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(refusal(publish("b", ALONE))).isEqualTo(ErrorCode.IN_USE);

    mute(false);
    cluster.await(unpublish("a"));
    assertThat(isAdmitted(old)).isFalse();
    assertThat(isAdmitted(use("b", ALONE))).isTrue();
  }

  /**
   * A controller has read and died; its one message arrives before, between or after the next
   * one's.
   */
  @ParameterizedTest
  @CsvSource({"true,a", "true,b", "false,a", "false,b"})
  void rule34ALateCallUndoesNothingThatCameAfterIt(boolean lateOnePublishes, String next) {
    for (int arrival = 0; arrival < 3; arrival++) {
      volume = provision(false, Optional.empty());
      if (!lateOnePublishes) {
        use("a", ALONE);
      }
      long read = now().epoch();
      AtomicReference<AttachmentId> holder = new AtomicReference<>();
      List<Runnable> steps =
          new ArrayList<>(
              List.of(() -> cluster.await(unpublish("a")), () -> holder.set(use(next, ALONE))));
      steps.add(
          arrival,
          () -> {
            CompletionStage<?> late =
                lateOnePublishes
                    ? mds().publish(volume.id(), read, "a", ALONE, 100)
                    : mds().unpublish(volume.id(), read, Optional.of("a"));
            cluster.until(late.toCompletableFuture()::isDone);
          });
      steps.forEach(Runnable::run);

      assertThat(now().publications()).extracting(Publication::host).containsExactly(next);
      assertThat(now().use().attachments())
          .extracting(Attachment::id)
          .containsExactly(holder.get());
      assertThat(isAdmitted(Objects.requireNonNull(holder.get()))).isTrue();
    }
  }

  @Test
  void rule34APublishThatAnUnpublishHasOvertakenIsRefused() {
    long read = now().epoch();
    cluster.await(unpublish("a"));

    assertThat(refusal(mds().publish(volume.id(), read, "a", ALONE, 100)))
        .isEqualTo(ErrorCode.REFUSED);
    assertThat(now().publications()).isEmpty();
  }

  @Test
  void rule32AFileSystemThatIsWholeIsNeverBegunAgain() {
    AttachmentId holder = use("a", ALONE);
    cluster.await(mds().recordFileSystem(volume.id(), holder, EXT4, false));
    cluster.await(mds().recordFileSystem(volume.id(), holder, EXT4, false));
    assertThat(now().fileSystemBegun()).isTrue();
    assertThat(
            refusal(
                mds()
                    .recordFileSystem(
                        volume.id(), holder, new Volume.Formatted("xfs", "0-2"), false)))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    cluster.await(mds().recordFileSystem(volume.id(), holder, EXT4, true));
    cluster.killMdsAndRestart();

    assertThat(refusal(mds().recordFileSystem(volume.id(), holder, EXT4, false)))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(now().volume().formatted()).contains(EXT4);
    assertThat(now().fileSystemBegun()).isFalse();
    cluster.await(unpublish("a"));
    assertThat(refusal(mds().recordFileSystem(volume.id(), holder, EXT4, true)))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void aFailedFileSystemIsShownWhileItsHolderSaysSo() {
    AttachmentId holder = use("a", ALONE);
    Optional<String> failure = Optional.of("xfs has shut down");
    List<Runnable> ends =
        List.of(
            () -> cluster.await(mds().reportFileSystem(volume.id(), holder, Optional.empty())),
            () -> cluster.run(Provisioning.REPORT_HOLDS),
            () -> cluster.await(unpublish("a")));
    for (Runnable end : ends) {
      cluster.await(mds().reportFileSystem(volume.id(), holder, failure));
      assertThat(now().fileSystemFailure()).contains("xfs has shut down on a");
      end.run();
      assertThat(now().fileSystemFailure()).isEmpty();
    }
    assertThat(refusal(mds().reportFileSystem(volume.id(), holder, failure)))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void aRefusalForSpaceNamesThePurgeCommandWhenTheRecycleBinHasSome() {
    long room = cluster.await(mds().room());
    NewVolume more = new NewVolume("more", room + 16 * TestCluster.MIB, 512, false);
    assertThat(cluster.refusal(mds().provision("r", more, Optional.empty())).cure())
        .doesNotContain("`");
    cluster.await(
        cluster.mds.services().volumes().delete(volume.id(), Optional.of(Duration.ofHours(1))));
    assertThat(cluster.refusal(mds().provision("r", more, Optional.empty())).cure())
        .contains("`kurve volume purge %s --id %d`".formatted(volume.name(), volume.id().value()));
  }

  @Test
  void whoIsInTheWayIsNamed() {
    cluster.await(publish("a", TOGETHER));
    assertThat(cluster.refusal(publish("b", TOGETHER)).text())
        .contains("published to a", "not created as a shared volume");
    assertThat(refusal(publish("a", ALONE))).isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(refusal(cluster.mds.services().volumes().delete(volume.id(), Optional.empty())))
        .isEqualTo(ErrorCode.IN_USE);

    volume = provision(false, Optional.empty());
    assertThat(refusal(mds().publish(volume.id(), 0, "a", ALONE, 1))).isEqualTo(ErrorCode.NO_SPACE);
    cluster.await(open("by-hand"));
    assertThat(cluster.refusal(publish("b", ALONE)).text()).contains("attached to by-hand");
  }

  @Test
  void aSharedVolumeIsTakenFromOneHostOrFromAll() {
    volume = provision(true, Optional.empty());
    List<AttachmentId> holders = Stream.of("a", "b", "c").map(host -> use(host, TOGETHER)).toList();
    assertThat(refusal(publish("d", ALONE))).isEqualTo(ErrorCode.ATTACHED_ELSEWHERE);

    cluster.await(unpublish("a"));
    assertThat(holders).map(this::isAdmitted).containsExactly(false, true, true);
    cluster.await(mds().unpublish(volume.id(), now().epoch(), Optional.empty()));
    assertThat(holders).noneMatch(this::isAdmitted);
  }

  @Test
  void itsOwnRetentionCountsAndItsRecordGoesWithIt() {
    long room = cluster.await(mds().room());
    volume = provision(false, Optional.of(Duration.ofMinutes(1)));
    cluster.await(cluster.mds.services().volumes().delete(volume.id(), Optional.empty()));
    cluster.run(Duration.ofSeconds(30));
    assertThat(cluster.await(mds().room())).isEqualTo(room - volume.sizeBytes());
    assertThat(refusal(mds().provisioned(volume.id()))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(cluster.await(mds().allProvisioned())).hasSize(1);

    cluster.run(Duration.ofMinutes(1));
    assertThat(cluster.await(mds().room())).isEqualTo(room);
    assertThat(
            cluster.await(
                cluster.session.get(ProvisionRecord.first(volume.id(), Optional.empty()).key())))
        .isEmpty();
  }
}
