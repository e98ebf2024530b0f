package io.kurve.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.security.MasterKeyName;
import io.kurve.csi.call.Answer;
import io.kurve.csi.v1.CreateSnapshotRequest;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import io.kurve.csi.v1.VolumeContentSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The StorageClass parameter masterKey. */
class EncryptedClaimsTest {
  private static final Optional<MasterKeyName> KEY = Optional.of(new MasterKeyName("a"));

  private final FakeSnapshots mds = new FakeSnapshots();
  private final ControllerDispatch controller = new ControllerDispatch(mds::clusters, 10);

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "kurvefs"})
  void aCloneNeedsTheKeyOfItsSource(String type) {
    String volume = create(request("source", type, "a")).ok().getVolume().getHandle();
    VolumeContentSource.Builder ofVolume = VolumeContentSource.newBuilder();
    ofVolume.getVolumeBuilder().setHandle(volume);
    VolumeContentSource.Builder ofSnapshot = VolumeContentSource.newBuilder();
    ofSnapshot
        .getSnapshotBuilder()
        .setHandle(
            Answer.of(
                    controller::createSnapshot,
                    CreateSnapshotRequest.newBuilder().setName("s").setVolumeHandle(volume).build())
                .ok()
                .getSnapshot()
                .getHandle());

    for (VolumeContentSource.Builder source : List.of(ofVolume, ofSnapshot)) {
      String name = "clone-" + source.hasVolume();
      create(request(name, type, "b").setSource(source))
          .is(Code.INVALID_ARGUMENT, "has master key a, but the StorageClass has master key b");
      create(request(name, type, "a").removeParameters("masterKey").setSource(source))
          .is(Code.INVALID_ARGUMENT, "the StorageClass has no master key");
      create(request(name, type, "a").setSource(source)).ok();
    }

    assertThat(
            Stream.concat(
                mds.volumes.stream().map(one -> one.masterKey()),
                mds.fileSystems.made.stream().map(one -> one.asked.masterKey())))
        .containsExactly(KEY, KEY, KEY);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "kurvefs"})
  void aPlainVolumeNeverPassesForAnEncryptedOne(String type) {
    create(request("v", type, "")).is(Code.INVALID_ARGUMENT, "spec.masterKeys");
    create(request("v", type, "a").removeParameters("masterKey")).ok();

    create(request("v", type, "a")).is(Code.ALREADY_EXISTS, "other parameters");
  }

  @Test
  void aMissingKeyIsReportedWithItsRemedy() {
    mds.answerOnce("provision", ErrorCode.KEY_UNAVAILABLE);

    create(request("v", "ext4", "a")).is(Code.FAILED_PRECONDITION, "the MDS's remedy");
  }

  private static CreateVolumeRequest.Builder request(String name, String type, String key) {
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .putParameters("fsType", type)
            .putParameters("masterKey", key);
    VolumeCapability.Builder capability = request.addCapabilitiesBuilder();
    capability.getFileSystemBuilder();
    capability.getSharingBuilder().setMode(Mode.SINGLE_NODE_WRITER);
    return request;
  }

  private Answer<CreateVolumeResponse> create(CreateVolumeRequest.Builder request) {
    return Answer.of(controller::createVolume, request.build());
  }
}
