package io.kurve.csi.controller;

import static io.kurve.csi.controller.FakeSnapshots.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.csi.call.Answer;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateSnapshotResponse;
import io.kurve.csi.v1.DeleteSnapshotRequest;
import io.kurve.csi.v1.DeleteSnapshotResponse;
import io.kurve.csi.v1.GetSnapshotRequest;
import io.kurve.csi.v1.ListSnapshotsRequest;
import io.kurve.csi.v1.ListSnapshotsResponse;
import io.kurve.csi.v1.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class SnapshotControllerTest {

  private final FakeSnapshots mds = new FakeSnapshots();
  private final ControllerDispatch controller = new ControllerDispatch(mds::clusters, 10);
  private final String volume = mds.volume();

  private Answer<CreateSnapshotResponse> create(String name, String source) {
    return Answer.of(
        controller::createSnapshot,
        CreateSnapshotRequest.newBuilder().setName(name).setVolumeHandle(source).build());
  }

  private Answer<DeleteSnapshotResponse> delete(String handle) {
    return Answer.of(
        controller::deleteSnapshot, DeleteSnapshotRequest.newBuilder().setHandle(handle).build());
  }

  private Answer<ListSnapshotsResponse> list(Consumer<ListSnapshotsRequest.Builder> change) {
    ListSnapshotsRequest.Builder query = ListSnapshotsRequest.newBuilder();
    change.accept(query);
    return Answer.of(controller::listSnapshots, query.build());
  }

  private List<String> listed(Consumer<ListSnapshotsRequest.Builder> change) {
    return list(change).ok().getEntriesList().stream()
        .map(entry -> entry.getSnapshot().getHandle())
        .toList();
  }

  @Test
  void aRetryAfterALostAnswerGetsTheSameReadySnapshot() {
    mds.answerOnce("createSnapshots", ErrorCode.UNKNOWN_OUTCOME);
    create("s", volume).is(Code.UNAVAILABLE, "the MDS's cause");

    Snapshot snapshot = create("s", volume).ok().getSnapshot();

    assertThat(mds.snapshots).hasSize(1);
    assertThat(snapshot.getHandle()).isEqualTo(CLUSTER + ":snapshot:2");
    assertThat(snapshot.getVolumeHandle()).isEqualTo(volume);
    assertThat(snapshot.getSizeBytes()).isEqualTo((1008L << 20) + 1);
    assertThat(snapshot.getCreated().getSeconds()).isEqualTo(FakeSnapshots.NOW.getEpochSecond());
    assertThat(snapshot.getReady()).isTrue();
    assertThat(snapshot.getGroupHandle()).isEmpty();
  }

  @Test
  void theVolumeIsSyncedUnlessTheClassSaysOtherwise() {
    CreateSnapshotRequest.Builder request =
        CreateSnapshotRequest.newBuilder().setName("s").setVolumeHandle(volume);
    mds.answerOnce("syncVolumes", ErrorCode.UNAVAILABLE);

    Answer.of(controller::createSnapshot, request.putParameters("sync", "no").build())
        .is(Code.INVALID_ARGUMENT, "sync is 'no'");
    Answer.of(controller::createSnapshot, request.putParameters("sync", "false").build()).ok();
    create("t", volume).is(Code.UNAVAILABLE, "the MDS's cause");

    mds.answerOnce("syncVolumes", ErrorCode.UNSUPPORTED);
    assertThat(create("t", volume).ok().getSnapshot().getReady()).as("with an older MDS").isTrue();
  }

  @Test
  void aNameBelongsToOneVolume() {
    create("Any Name", volume).ok();

    create("Any Name", mds.volume()).is(Code.ALREADY_EXISTS, "other volumes");
    assertThat(mds.snapshots)
        .singleElement()
        .matches(one -> one.name().matches("csi_[0-9a-f]{40}"));
  }

  @Test
  void aSecondCallInFlightIsAborted() {
    List<Answer<CreateSnapshotResponse>> second = new ArrayList<>();
    mds.after.put("createSnapshots", () -> second.add(create("s", volume)));

    create("s", volume).ok();

    second.getFirst().is(Code.ABORTED, "volume snapshot s is in progress");
  }

  @Test
  void refusalsHaveTheSpecificationsCodes() {
    create("", volume).is(Code.INVALID_ARGUMENT, "no name");
    create("s", "").is(Code.INVALID_ARGUMENT, "no volume id");
    create("s", CLUSTER + ":fs:1").is(Code.NOT_FOUND, "no such file system");
    create("s", CLUSTER + ":99").is(Code.NOT_FOUND, "does not exist");
    Answer.of(
            controller::createSnapshot,
            CreateSnapshotRequest.newBuilder()
                .setName("s")
                .setVolumeHandle(volume)
                .putParameters("retention", "1h")
                .build())
        .is(Code.INVALID_ARGUMENT, "this one has retention");
    assertThat(mds.snapshots).isEmpty();
    mds.answerOnce("createSnapshots", ErrorCode.NO_SPACE);
    create("s", volume).is(Code.RESOURCE_EXHAUSTED, "the MDS's remedy");
    mds.answerOnce("createSnapshots", ErrorCode.UNSUPPORTED);
    create("s", volume).is(Code.FAILED_PRECONDITION, "the MDS's remedy");
  }

  @Test
  void deletingWhatIsGoneSucceedsButAnUnknownClusterIsNotGone() {
    String handle = create("s", volume).ok().getSnapshot().getHandle();
    delete(CLUSTER + ":2").ok();
    assertThat(mds.snapshots).hasSize(1);

    delete(handle).ok();
    delete(handle).ok();

    assertThat(mds.snapshots).isEmpty();
    delete(new UUID(2, 2) + ":snapshot:2").is(Code.UNAVAILABLE, "does not know");
  }

  @Test
  void aSnapshotIsFoundUntilItIsDeleted() {
    CreateSnapshotResponse entry = create("s", volume).ok();
    GetSnapshotRequest request =
        GetSnapshotRequest.newBuilder().setHandle(entry.getSnapshot().getHandle()).build();
    assertThat(Answer.of(controller::getSnapshot, request).ok().getSnapshot())
        .isEqualTo(entry.getSnapshot());

    delete(request.getHandle()).ok();

    Answer.of(controller::getSnapshot, request).is(Code.NOT_FOUND, "no Kurve snapshot");
  }

  @Test
  void aListIsFilteredAndItsTokenOutlivesItsSnapshot() {
    String other = mds.volume();
    String first = create("a", volume).ok().getSnapshot().getHandle();
    String second = create("b", other).ok().getSnapshot().getHandle();
    String third = create("c", volume).ok().getSnapshot().getHandle();

    assertThat(listed(query -> query.setVolumeHandle(volume))).containsExactly(first, third);
    assertThat(listed(query -> query.setHandle(second))).containsExactly(second);
    assertThat(listed(query -> query.setHandle(second).setVolumeHandle(volume))).isEmpty();
    assertThat(listed(query -> query.setVolumeHandle(CLUSTER + ":fs:1"))).isEmpty();
    String token = list(query -> query.setMostEntries(1)).ok().getNextToken();
    delete(first).ok();
    assertThat(listed(query -> query.setHandle(first))).isEmpty();
    assertThat(listed(query -> query.setToken(token))).containsExactly(second, third);
    assertThat(list(query -> query.setMostEntries(2)).ok().getNextToken()).isEmpty();
    list(query -> query.setToken("other")).is(Code.ABORTED, "not a valid list token");
  }
}
