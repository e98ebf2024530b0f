package io.kurve.csi.controller;

import static io.kurve.csi.controller.FakeSnapshots.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateSnapshotResponse;
import io.kurve.csi.v1.CreateVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.DeleteSnapshotRequest;
import io.kurve.csi.v1.DeleteVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.GetSnapshotRequest;
import io.kurve.csi.v1.GetVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.ListSnapshotsRequest;
import io.kurve.csi.v1.ListSnapshotsResponse;
import io.kurve.csi.v1.Snapshot;
import io.kurve.csi.v1.Volume;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import io.kurve.csi.v1.VolumeGroupSnapshot;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Snapshots, clones and rollback of shared claims. */
class SharedSnapshotsTest {

  private static final long QUOTA = 100 << 20;

  private final FakeSnapshots mds = new FakeSnapshots();
  private final FakeFileSystems fileSystems = mds.fileSystems;
  private final ControllerDispatch controller = new ControllerDispatch(mds::clusters, 10);
  private final String source = create("source", _ -> {}).ok().getVolume().getHandle();

  private static VolumeCapability capability(Mode mode) {
    VolumeCapability.Builder capability = VolumeCapability.newBuilder();
    capability.getFileSystemBuilder();
    capability.getSharingBuilder().setMode(mode);
    return capability.build();
  }

  private Answer<CreateVolumeResponse> create(
      String name, Consumer<CreateVolumeRequest.Builder> change) {
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .setSize(CapacityRange.newBuilder().setLeastBytes(QUOTA))
            .putParameters("fsType", "kurvefs")
            .addCapabilities(capability(Mode.SINGLE_NODE_WRITER));
    change.accept(request);
    return Answer.of(controller::createVolume, request.build());
  }

  private static Consumer<CreateVolumeRequest.Builder> fromSnapshot(String handle) {
    return request -> request.getSourceBuilder().getSnapshotBuilder().setHandle(handle);
  }

  private static Consumer<CreateVolumeRequest.Builder> fromVolume(String handle) {
    return request -> request.getSourceBuilder().getVolumeBuilder().setHandle(handle);
  }

  private Answer<CreateSnapshotResponse> snapshot(String name, String volume) {
    return Answer.of(
        controller::createSnapshot,
        CreateSnapshotRequest.newBuilder().setName(name).setVolumeHandle(volume).build());
  }

  private Snapshot snapshot() {
    return snapshot("s", source).ok().getSnapshot();
  }

  private List<Snapshot> list(Consumer<ListSnapshotsRequest.Builder> change) {
    ListSnapshotsRequest.Builder query = ListSnapshotsRequest.newBuilder();
    change.accept(query);
    return Answer.of(controller::listSnapshots, query.build()).ok().getEntriesList().stream()
        .map(ListSnapshotsResponse.Entry::getSnapshot)
        .toList();
  }

  private void deleteSnapshot(String handle) {
    Answer.of(
            controller::deleteSnapshot,
            DeleteSnapshotRequest.newBuilder().setHandle(handle).build())
        .ok();
  }

  private void deleteVolume(String handle) {
    Answer.of(controller::deleteVolume, DeleteVolumeRequest.newBuilder().setHandle(handle).build())
        .ok();
  }

  @Test
  void aSnapshotIsTakenOnceAndListedBesideThoseOfVolumes() {
    Snapshot ofVolume = snapshot("block", mds.volume()).ok().getSnapshot();
    Snapshot taken = snapshot();

    assertThat(snapshot()).isEqualTo(taken);
    assertThat(taken.getVolumeHandle()).isEqualTo(source);
    assertThat(taken.getSizeBytes()).isEqualTo(QUOTA);
    snapshot("s", create("other", _ -> {}).ok().getVolume().getHandle())
        .is(Code.ALREADY_EXISTS, "other file systems");
    assertThat(list(_ -> {})).containsExactlyInAnyOrder(ofVolume, taken);
    assertThat(list(query -> query.setVolumeHandle(source))).containsExactly(taken);
    GetSnapshotRequest get = GetSnapshotRequest.newBuilder().setHandle(taken.getHandle()).build();
    assertThat(Answer.of(controller::getSnapshot, get).ok().getSnapshot()).isEqualTo(taken);

    deleteSnapshot(taken.getHandle());
    deleteSnapshot(taken.getHandle());

    assertThat(list(_ -> {})).containsExactly(ofVolume);
    Answer.of(controller::getSnapshot, get).is(Code.NOT_FOUND, "no Kurve snapshot");
  }

  @Test
  void aRecoveryPointCanBeNeitherSeenNorClonedNorDeleted() {
    Stages.await(
        fileSystems
            .shared()
            .mds()
            .createFileSystemSnapshots(
                "point", NewSnapshots.of(1, "point", FileSystemSnapshot.Kind.RECOVERY_POINT)));
    String handle = CLUSTER + ":snapshot:" + fileSystems.snapshots.getFirst().id().value();

    assertThat(list(_ -> {})).isEmpty();
    create("clone", fromSnapshot(handle)).is(Code.NOT_FOUND, "no Kurve snapshot");
    deleteSnapshot(handle);
    assertThat(fileSystems.snapshots).hasSize(1);
  }

  @Test
  void anMdsOfAnEarlierReleaseStillServesItsVolumesAndFileSystems() {
    Snapshot ofVolume = snapshot("block", mds.volume()).ok().getSnapshot();
    fileSystems.fail("listFileSystemSnapshots", ErrorCode.UNSUPPORTED, "unknown call");
    assertThat(list(_ -> {})).containsExactly(ofVolume);
    fileSystems.fail("fileSystemSnapshotById", ErrorCode.UNSUPPORTED, "unknown call");
    deleteSnapshot(ofVolume.getHandle());
    fileSystems.fail("currentFileSystem", ErrorCode.UNSUPPORTED, "unknown call");
    deleteVolume(source);

    assertThat(mds.snapshots).isEmpty();
    assertThat(fileSystems.made.getFirst().state).isEqualTo(State.DELETED);
  }

  /**
   * Velero keeps only the handle, and imports it once for the restore and once for the deletion.
   */
  @Test
  void aSnapshotIsRestoredAndDeletedByItsHandleAfterItsClaimIsGone() {
    Snapshot taken = snapshot();
    deleteVolume(source);

    assertThat(list(query -> query.setHandle(taken.getHandle()))).containsExactly(taken);
    Volume restored = create("restored", fromSnapshot(taken.getHandle())).ok().getVolume();
    deleteSnapshot(taken.getHandle());

    assertThat(restored.getSource().getSnapshot().getHandle()).isEqualTo(taken.getHandle());
    assertThat(fileSystems.snapshots).isEmpty();
    assertThat(create("restored", fromSnapshot(taken.getHandle())).ok().getVolume())
        .isEqualTo(restored);
  }

  @Test
  void aCloneHoldsItsSourceAndMayBeReadOnlyMany() {
    Consumer<CreateVolumeRequest.Builder> clone = fromVolume(source);

    assertThat(
            create("small", clone.andThen(request -> request.getSizeBuilder().setLeastBytes(1)))
                .ok()
                .getVolume()
                .getSizeBytes())
        .isEqualTo(QUOTA);
    assertThat(
            create(
                    "large",
                    clone.andThen(request ->
                        request
                            .setCapabilities(0, capability(Mode.MULTI_NODE_READER_ONLY))
                            .getSizeBuilder()
                            .setLeastBytes(2 * QUOTA)))
                .ok()
                .getVolume()
                .getSizeBytes())
        .isEqualTo(2 * QUOTA);
    create(
            "tight",
            clone.andThen(
                request -> request.getSizeBuilder().setLeastBytes(1).setMostBytes(QUOTA - 1)))
        .is(Code.OUT_OF_RANGE, "smaller than its source");
  }

  @Test
  void aNameHasOneSource() {
    create("clone", fromVolume(source)).ok();

    create("clone", fromSnapshot(snapshot().getHandle())).is(Code.ALREADY_EXISTS, "another source");
    create("clone", _ -> {}).is(Code.ALREADY_EXISTS, "another source");
    create("source", fromSnapshot(snapshot().getHandle()))
        .is(Code.ALREADY_EXISTS, "another source");
    assertThat(fileSystems.made).hasSize(2);
  }

  @Test
  void aSourceMustExistAndFitTheClass() {
    fileSystems.objectStores.put("s3", "http://127.0.0.1:9/bucket");
    Consumer<CreateVolumeRequest.Builder> restore = fromSnapshot(snapshot().getHandle());

    create("c", fromSnapshot("non-existing-snapshot-id")).is(Code.NOT_FOUND, "no Kurve snapshot");
    create("c", fromVolume("fake-vol-id-1")).is(Code.NOT_FOUND, "fake-vol-id-1");
    create("c", fromVolume(CLUSTER + ":fs:9")).is(Code.NOT_FOUND, "no such file system");
    create("c", fromVolume(mds.volume())).is(Code.INVALID_ARGUMENT, "is a block volume");
    create("c", restore.andThen(CreateVolumeRequest.Builder::clearParameters))
        .is(Code.INVALID_ARGUMENT, "is of a shared file system");
    create("c", restore.andThen(request -> request.putParameters("objectStore", "s3")))
        .is(Code.INVALID_ARGUMENT, "a clone stays with its source");
    assertThat(fileSystems.made).hasSize(1);
  }

  @Test
  void aGroupHasVolumesAndFileSystems() {
    GroupController groups = new GroupController(mds::clusters);
    String volume = mds.volume();
    VolumeGroupSnapshot group =
        Answer.of(
                groups::createVolumeGroupSnapshot,
                CreateVolumeGroupSnapshotRequest.newBuilder()
                    .setName("g")
                    .addAllVolumeHandles(List.of(source, volume))
                    .build())
            .ok()
            .getGroup();
    List<String> members = group.getSnapshotsList().stream().map(Snapshot::getHandle).toList();

    assertThat(group.getSnapshotsList())
        .map(Snapshot::getVolumeHandle)
        .containsExactly(volume, source);
    assertThat(
            Answer.of(
                    groups::getVolumeGroupSnapshot,
                    GetVolumeGroupSnapshotRequest.newBuilder()
                        .setHandle(group.getHandle())
                        .addAllSnapshotHandles(members)
                        .build())
                .ok()
                .getGroup())
        .isEqualTo(group);
    Answer.of(
            groups::deleteVolumeGroupSnapshot,
            DeleteVolumeGroupSnapshotRequest.newBuilder()
                .setHandle(group.getHandle())
                .addAllSnapshotHandles(members)
                .build())
        .ok();
    assertThat(list(_ -> {})).isEmpty();
  }

  @Test
  void theHandleFollowsARollback() {
    fileSystems.rollBack(1);
    String node = Driver.nodeId("node1");

    Answer.of(
            controller::controllerPublishVolume,
            ControllerPublishVolumeRequest.newBuilder()
                .setHandle(source)
                .setNode(node)
                .setCapability(capability(Mode.MULTI_NODE_READER_ONLY))
                .build())
        .ok();
    assertThat(fileSystems.readOnlyByHost).containsOnlyKeys("node1");
    Answer.of(
            controller::controllerUnpublishVolume,
            ControllerUnpublishVolumeRequest.newBuilder().setHandle(source).setNode(node).build())
        .ok();
    assertThat(fileSystems.readOnlyByHost).isEmpty();
    Answer.of(
            controller::controllerExpandVolume,
            ControllerExpandVolumeRequest.newBuilder()
                .setHandle(source)
                .setSize(CapacityRange.newBuilder().setLeastBytes(2 * QUOTA))
                .build())
        .ok();
    assertThat(SharedController.entries(mds.clusters().getFirst()))
        .map(entry -> entry.getVolume().getHandle())
        .containsExactly(source);
    assertThat(snapshot().getVolumeHandle()).isEqualTo(source);
    assertThat(create("clone", fromVolume(source)).ok().getVolume().getSizeBytes())
        .isEqualTo(2 * QUOTA);
    deleteVolume(source);
    assertThat(fileSystems.made.get(1).state).isEqualTo(State.DELETED);
  }
}
