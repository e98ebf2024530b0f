package io.kurve.csi.controller;

import static io.kurve.csi.controller.FakeSnapshots.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.Use;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.Snapshot;
import io.kurve.csi.v1.Volume;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import io.kurve.csi.v1.VolumeContentSource;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CreateVolume with a content source. */
class CloneCreationTest {

  private static final long GIB = 1L << 30;

  private final FakeSnapshots mds = new FakeSnapshots();
  private final ControllerDispatch controller = new ControllerDispatch(mds::clusters, 10);
  private final String volume = mds.volume();
  private final String snapshot =
      Answer.of(
              controller::createSnapshot,
              CreateSnapshotRequest.newBuilder().setName("s").setVolumeHandle(volume).build())
          .ok()
          .getSnapshot()
          .getHandle();

  private static CreateVolumeRequest.Builder request() {
    CreateVolumeRequest.Builder request = CreateVolumeRequest.newBuilder().setName("pvc-1");
    VolumeCapability.Builder capability = request.addCapabilitiesBuilder();
    capability.getFileSystemBuilder();
    capability.getSharingBuilder().setMode(Mode.SINGLE_NODE_WRITER);
    return request;
  }

  private Answer<CreateVolumeResponse> restore(Consumer<CreateVolumeRequest.Builder> change) {
    CreateVolumeRequest.Builder request = request();
    request.getSourceBuilder().getSnapshotBuilder().setHandle(snapshot);
    change.accept(request);
    return Answer.of(controller::createVolume, request.build());
  }

  private Answer<CreateVolumeResponse> cloneOf(String handle) {
    return restore(request -> request.getSourceBuilder().getVolumeBuilder().setHandle(handle));
  }

  private Answer<CreateVolumeResponse> restoreFrom(String handle) {
    return restore(request -> request.getSourceBuilder().getSnapshotBuilder().setHandle(handle));
  }

  @ParameterizedTest
  @ValueSource(
      longs = {
        1,
        1_000_000,
        1 << 20,
        16 << 20,
        (16 << 20) + 1,
        100 << 20,
        107_374_183,
        300 << 20,
        305 << 20,
        500_000_000,
        1_000_000_000,
        GIB,
        3 * GIB / 2,
        73_000_000_000L,
        256L << 40
      })
  void theRequestOfTheSourceRestoresItsSnapshotAndClonesIt(long requestBytes) {
    CapacityRange range = CapacityRange.newBuilder().setLeastBytes(requestBytes).build();
    for (String type : List.of(Use.EXT4, Use.XFS)) {
      Use use = new Use(false, type, List.of(), Mode.SINGLE_NODE_WRITER);
      long deviceBytes = Sizes.within("source", range, List.of(use));
      String source = mds.volume(deviceBytes, type);
      Snapshot taken =
          Answer.of(
                  controller::createSnapshot,
                  CreateSnapshotRequest.newBuilder().setName(type).setVolumeHandle(source).build())
              .ok()
              .getSnapshot();
      CreateVolumeRequest.Builder restored = request().setName("restored-" + type).setSize(range);
      restored.getSourceBuilder().getSnapshotBuilder().setHandle(taken.getHandle());
      CreateVolumeRequest.Builder cloned = request().setName("cloned-" + type).setSize(range);
      cloned.getSourceBuilder().getVolumeBuilder().setHandle(source);
      CreateVolumeRequest.Builder smallest = restored.clone().setName("smallest-" + type);
      smallest.getSizeBuilder().setLeastBytes(taken.getSizeBytes());

      // The provisioner makes this comparison before it calls the driver.
      assertThat(taken.getSizeBytes()).isBetween(1L, requestBytes);
      assertThat(List.of(restored, cloned, smallest))
          .map(one ->
              Answer.of(controller::createVolume, one.build()).ok().getVolume().getSizeBytes())
          .containsOnly(deviceBytes);
    }
  }

  @Test
  void aRetryGetsItsCloneEvenIfTheSourceIsGone() {
    mds.answerOnce("cloneVolume", ErrorCode.UNKNOWN_OUTCOME);
    restoreFrom(snapshot).is(Code.UNAVAILABLE, "cause");
    mds.snapshots.clear();

    Volume facts = restoreFrom(snapshot).ok().getVolume();

    assertThat(facts.getSource().getSnapshot().getHandle()).isEqualTo(snapshot);
    assertThat(mds.clones)
        .map(Snapshots.NewClone::source)
        .containsExactly(new Source.OfSnapshot(new SnapshotId(2)));
  }

  @Test
  void aNameIsNotGivenToAnotherSourceOrToNone() {
    assertThat(cloneOf(volume).ok().getVolume().getSource().getVolume().getHandle())
        .isEqualTo(volume);

    restoreFrom(snapshot).is(Code.ALREADY_EXISTS, "in use");
    cloneOf(mds.volume()).is(Code.ALREADY_EXISTS, "in use");
    restore(CreateVolumeRequest.Builder::clearSource).is(Code.ALREADY_EXISTS, "another source");
    restore(request -> request.setName("v1")).is(Code.ALREADY_EXISTS, "in use");
    assertThat(mds.clones)
        .map(Snapshots.NewClone::source)
        .containsExactly(new Source.OfVolume(new VolumeId(1)));
  }

  @Test
  void aCloneHasTheSmallestSizeThatHoldsItsSource() {
    restore(request -> request.getSizeBuilder().setMostBytes(GIB - 1))
        .is(Code.OUT_OF_RANGE, "smaller than its source, snapshot v1@s");
    restore(request -> request.setName("same")).ok();
    restore(request -> request.setName("less").getSizeBuilder().setLeastBytes(1)).ok();
    restore(request -> request.getSizeBuilder().setLeastBytes(2 * GIB - 1)).ok();

    assertThat(mds.clones)
        .map(clone -> clone.sizeBytes().orElseThrow())
        .containsExactly(GIB, GIB, 2 * GIB);
    restore(request -> request.getSizeBuilder().setLeastBytes(3 * GIB))
        .is(Code.ALREADY_EXISTS, "another size");
  }

  @Test
  void aCloneThatCouldNeverBeUsedIsNotCreated() {
    restore(request -> request.putParameters("fsType", "ext4"))
        .is(Code.INVALID_ARGUMENT, "has xfs, but the StorageClass asks for ext4");
    restore(request ->
            request
                .getCapabilitiesBuilder(0)
                .getFileSystemBuilder()
                .addMountOptions("data=ordered"))
        .is(Code.INVALID_ARGUMENT, "not a valid mount option of xfs");
    restoreRaw(Mode.MULTI_NODE_MULTI_WRITER).is(Code.INVALID_ARGUMENT, "sectors of 512 bytes");
    assertThat(mds.clones).isEmpty();
  }

  @Test
  void aRawDeviceIsClonedForManyReaders() {
    restoreRaw(Mode.MULTI_NODE_READER_ONLY).ok();

    assertThat(mds.clones).hasSize(1);
  }

  @Test
  void aGoldenImageIsClonedIntoAMigratableDisk() {
    restoreRaw("migratable", Mode.MULTI_NODE_MULTI_WRITER).ok();

    assertThat(mds.clones).singleElement().matches(clone -> clone.migratable());
  }

  private Answer<CreateVolumeResponse> restoreRaw(Mode mode) {
    return restoreRaw("allowSharedBlock", mode);
  }

  private Answer<CreateVolumeResponse> restoreRaw(String flag, Mode mode) {
    return restore(request ->
        request
            .putParameters(flag, "true")
            .getCapabilitiesBuilder(0)
            .setBlock(VolumeCapability.BlockVolume.getDefaultInstance())
            .getSharingBuilder()
            .setMode(mode));
  }

  private Answer<CreateVolumeResponse> restoreWith(String mkfsOptions, Mode mode) {
    return restore(request ->
        request
            .putParameters("mkfsOptions", mkfsOptions)
            .getCapabilitiesBuilder(0)
            .getSharingBuilder()
            .setMode(mode));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-b 1024", "-b2k", "-K -s size=512", "-b size=2048", "-d sectsize=512"})
  void aFileSystemWithSmallBlocksIsClonedOnlyForOneNode(String options) {
    restoreWith(options, Mode.MULTI_NODE_READER_ONLY)
        .is(Code.INVALID_ARGUMENT, "sectors of 4096 bytes");
    assertThat(mds.clones).isEmpty();

    restoreWith(options, Mode.SINGLE_NODE_WRITER).ok();
  }

  @Test
  void smallInodesDoNotPreventACloneForManyReaders() {
    restoreWith("-i size=512 -s size=4096", Mode.MULTI_NODE_READER_ONLY).ok();

    assertThat(mds.clones).hasSize(1);
  }

  @Test
  void aFileSystemCanBeRestoredAsARawDeviceOrForManyReaders() {
    restore(request ->
            request
                .setName("raw")
                .putParameters("fsType", "ext4")
                .getCapabilitiesBuilder(0)
                .setBlock(VolumeCapability.BlockVolume.getDefaultInstance()))
        .ok();
    restore(request ->
            request
                .getCapabilitiesBuilder(0)
                .getSharingBuilder()
                .setMode(Mode.MULTI_NODE_READER_ONLY))
        .ok();

    assertThat(mds.clones).map(clone -> clone.shared().orElseThrow()).containsExactly(false, true);
  }

  @Test
  void aSourceMustBeABlockVolumeOrSnapshotOfTheSameCluster() {
    UUID other = new UUID(2, 2);
    restoreFrom(other + ":snapshot:2").is(Code.INVALID_ARGUMENT, "not in KurveCluster kurve");
    cloneOf(other + ":1").is(Code.INVALID_ARGUMENT, "not in KurveCluster kurve");
    restoreFrom(CLUSTER + ":snapshot:99").is(Code.NOT_FOUND, "does not exist");
    restoreFrom(volume).is(Code.NOT_FOUND, "no Kurve snapshot");
    cloneOf(CLUSTER + ":99").is(Code.NOT_FOUND, "does not exist");
    cloneOf(CLUSTER + ":fs:1").is(Code.INVALID_ARGUMENT, "is a shared file system");
    restore(request -> request.putParameters("fsType", "kurvefs"))
        .is(Code.INVALID_ARGUMENT, "is of a block volume");
    restore(request -> request.setSource(VolumeContentSource.getDefaultInstance()))
        .is(Code.INVALID_ARGUMENT, "no snapshot id");
    assertThat(mds.clones).isEmpty();
  }
}
