package io.kurve.csi.controller;

import static io.kurve.csi.controller.FakeSnapshots.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.Snapshots;
import io.kurve.csi.call.Answer;
import io.kurve.csi.v1.CreateVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.CreateVolumeGroupSnapshotResponse;
import io.kurve.csi.v1.DeleteSnapshotRequest;
import io.kurve.csi.v1.DeleteVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.GetSnapshotRequest;
import io.kurve.csi.v1.GetVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.GetVolumeGroupSnapshotResponse;
import io.kurve.csi.v1.ListSnapshotsRequest;
import io.kurve.csi.v1.ListSnapshotsResponse;
import io.kurve.csi.v1.Snapshot;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GroupControllerTest {

  private final FakeSnapshots mds = new FakeSnapshots();
  private final GroupController controller = new GroupController(mds::clusters);
  private final String first = mds.volume();
  private final String second = mds.volume();

  private Answer<CreateVolumeGroupSnapshotResponse> create(String name, String... volumes) {
    return Answer.of(
        controller::createVolumeGroupSnapshot,
        CreateVolumeGroupSnapshotRequest.newBuilder()
            .setName(name)
            .addAllVolumeHandles(List.of(volumes))
            .build());
  }

  private Answer<GetVolumeGroupSnapshotResponse> get(DeleteVolumeGroupSnapshotRequest group) {
    return Answer.of(
        controller::getVolumeGroupSnapshot,
        GetVolumeGroupSnapshotRequest.newBuilder()
            .setHandle(group.getHandle())
            .addAllSnapshotHandles(group.getSnapshotHandlesList())
            .build());
  }

  private static DeleteVolumeGroupSnapshotRequest named(CreateVolumeGroupSnapshotResponse entry) {
    return DeleteVolumeGroupSnapshotRequest.newBuilder()
        .setHandle(entry.getGroup().getHandle())
        .addAllSnapshotHandles(
            entry.getGroup().getSnapshotsList().stream().map(Snapshot::getHandle).toList())
        .build();
  }

  @Test
  void aRetryInAnotherOrderGetsTheSameGroup() {
    CreateVolumeGroupSnapshotResponse entry = create("g", second, first).ok();

    assertThat(create("g", first, second).ok()).isEqualTo(entry);
    assertThat(get(named(entry)).ok().getGroup()).isEqualTo(entry.getGroup());
    assertThat(entry.getGroup().getHandle()).isEqualTo(CLUSTER + ":group:3");
    assertThat(entry.getGroup().getSnapshotsList())
        .allMatch(member -> member.getGroupHandle().equals(entry.getGroup().getHandle()))
        .map(Snapshot::getVolumeHandle)
        .containsExactly(first, second);
    create("g", first).is(Code.ALREADY_EXISTS, "other volumes");
  }

  @Test
  void volumesThatCannotBeHeldTogetherAreRefused() {
    create("g").is(Code.INVALID_ARGUMENT, "no source volume id");

    create("g", first, new UUID(2, 2) + ":1").is(Code.FAILED_PRECONDITION, "several KurveClusters");
    create(
            "g",
            Stream.generate(mds::volume).limit(Snapshots.MOST_PER_GROUP + 1).toArray(String[]::new))
        .is(Code.FAILED_PRECONDITION, "at most 32");
    assertThat(mds.snapshots).isEmpty();
  }

  @Test
  void anInterruptedDeletionIsFinishedByItsRetry() {
    DeleteVolumeGroupSnapshotRequest group = named(create("g", first, second).ok());
    mds.answerOnce("deleteSnapshot", ErrorCode.UNAVAILABLE);
    Answer.of(controller::deleteVolumeGroupSnapshot, group).is(Code.UNAVAILABLE, "cause");
    get(group).is(Code.INVALID_ARGUMENT, "consists of");

    Answer.of(controller::deleteVolumeGroupSnapshot, group).ok();

    assertThat(mds.snapshots).isEmpty();
    Answer.of(controller::deleteVolumeGroupSnapshot, group).ok();
    get(group).is(Code.NOT_FOUND, group.getHandle());
  }

  @Test
  void membersAreListedWithoutTheirGroupAndCanBeDeletedOneByOne() {
    ControllerDispatch single = new ControllerDispatch(mds::clusters, 10);
    DeleteVolumeGroupSnapshotRequest group = named(create("g", first, second).ok());

    for (String member : group.getSnapshotHandlesList()) {
      GetSnapshotRequest one = GetSnapshotRequest.newBuilder().setHandle(member).build();
      ListSnapshotsRequest query = ListSnapshotsRequest.newBuilder().setHandle(member).build();
      ListSnapshotsResponse.Entry listed =
          Answer.of(single::listSnapshots, query).ok().getEntries(0);
      assertThat(listed.getSnapshot().getGroupHandle()).isEmpty();
      assertThat(Answer.of(single::getSnapshot, one).ok().getSnapshot())
          .isEqualTo(listed.getSnapshot());
      Answer.of(
              single::deleteSnapshot, DeleteSnapshotRequest.newBuilder().setHandle(member).build())
          .ok();
    }

    assertThat(mds.snapshots).isEmpty();
    Answer.of(controller::deleteVolumeGroupSnapshot, group).ok();
  }

  @Test
  void aMemberFitsTheClaimThatItWasTakenOf() {
    CreateVolumeGroupSnapshotResponse entry = create("g", mds.volume(112L << 20, "ext4")).ok();

    assertThat(entry.getGroup().getSnapshots(0).getSizeBytes()).isBetween(1L, 100L << 20);
  }

  @Test
  void aGroupIsDeletedOnlyWithTheListOfItsMembers() {
    DeleteVolumeGroupSnapshotRequest group = named(create("g", first, second).ok());
    String member = group.getSnapshotHandles(0);
    String stranger = named(create("other", first).ok()).getSnapshotHandles(0);

    Answer.of(
            controller::deleteVolumeGroupSnapshot,
            group.toBuilder().clearSnapshotHandles().addSnapshotHandles(member).build())
        .is(Code.INVALID_ARGUMENT, "also has " + group.getSnapshotHandles(1));
    Answer.of(
            controller::deleteVolumeGroupSnapshot,
            group.toBuilder().addSnapshotHandles(stranger).build())
        .is(Code.INVALID_ARGUMENT, "does not have " + stranger);

    assertThat(mds.snapshots).hasSize(3);
  }
}
