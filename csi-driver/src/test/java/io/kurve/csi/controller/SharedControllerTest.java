package io.kurve.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.object.Bucket;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerExpandVolumeResponse;
import io.kurve.csi.v1.ControllerGetVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeResponse;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeResponse;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.GetCapacityRequest;
import io.kurve.csi.v1.ListVolumesRequest;
import io.kurve.csi.v1.ListVolumesResponse;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesRequest;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SharedControllerTest {

  private static final String HANDLE = FakeFileSystems.CLUSTER + ":fs:1";
  private static final DeleteVolumeRequest FIRST =
      DeleteVolumeRequest.newBuilder().setHandle(HANDLE).build();
  private static final String URL = "https://s3.example/data";

  private final FakeFileSystems cluster = new FakeFileSystems();
  private final ControllerDispatch controller = new ControllerDispatch(cluster.clusters(), 10);

  private static VolumeCapability capability(String type, Mode mode) {
    VolumeCapability.Builder capability = VolumeCapability.newBuilder();
    capability.getFileSystemBuilder().setType(type);
    capability.getSharingBuilder().setMode(mode);
    return capability.build();
  }

  private Answer<CreateVolumeResponse> create(Consumer<CreateVolumeRequest.Builder> change) {
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName("pvc-1")
            .setSize(CapacityRange.newBuilder().setLeastBytes(100 << 20))
            .addCapabilities(capability("kurvefs", Mode.MULTI_NODE_MULTI_WRITER));
    change.accept(request);
    return Answer.of(controller::createVolume, request.build());
  }

  private String create() {
    return create(_ -> {}).ok().getVolume().getHandle();
  }

  private Answer<ControllerPublishVolumeResponse> publish(String node, Mode mode) {
    return Answer.of(
        controller::controllerPublishVolume,
        ControllerPublishVolumeRequest.newBuilder()
            .setHandle(HANDLE)
            .setNode(node)
            .setCapability(capability("", mode))
            .build());
  }

  private Answer<ControllerUnpublishVolumeResponse> unpublish(String node) {
    return Answer.of(
        controller::controllerUnpublishVolume,
        ControllerUnpublishVolumeRequest.newBuilder().setHandle(HANDLE).setNode(node).build());
  }

  private Answer<ControllerExpandVolumeResponse> expand(long bytes) {
    return Answer.of(
        controller::controllerExpandVolume,
        ControllerExpandVolumeRequest.newBuilder()
            .setHandle(HANDLE)
            .setSize(CapacityRange.newBuilder().setLeastBytes(bytes))
            .build());
  }

  private ListVolumesResponse list(int most, String token) {
    return Answer.of(
            controller::listVolumes,
            ListVolumesRequest.newBuilder().setMostEntries(most).setToken(token).build())
        .ok();
  }

  @Test
  void aFileSystemGoesIntoThePoolOfItsClass() {
    create(request -> request.putParameters("pool", "ssd"))
        .is(Code.FAILED_PRECONDITION, "no pool ssd");
    create(request -> request.putParameters("pool", "hdd")).ok();
    create(_ -> {}).is(Code.ALREADY_EXISTS, "other parameters");

    assertThat(cluster.made).map(one -> one.asked.pool()).containsExactly("hdd");
  }

  @Test
  void aClaimGetsOneFileSystemWithItsNameAndSize() {
    assertThat(create()).isEqualTo(HANDLE);
    assertThat(create()).isEqualTo(HANDLE);
    assertThat(cluster.made)
        .map(one -> one.asked.name() + " " + one.quotaBytes)
        .containsExactly("pvc-1 104857600");
    create(request -> request.getSizeBuilder().setLeastBytes(1L << 30))
        .is(Code.ALREADY_EXISTS, "another size");
    create(request -> request.putParameters("cacheMode", "back"))
        .is(Code.ALREADY_EXISTS, "other parameters");
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "UNKNOWN_OUTCOME"})
  void theFirstCreationWaitsUntilTheMetaserversHaveStarted(ErrorCode code) {
    cluster.fail("createFileSystem", code, "the MDS is waiting for a metaserver");

    assertThat(create()).isEqualTo(HANDLE);
    assertThat(cluster.made).hasSize(1);
  }

  @Test
  void aLaterCreationThatOutlastsItsCallIsFinishedByTheNext() {
    create(request -> request.setName("earlier")).ok();
    cluster.fail("createFileSystem", ErrorCode.UNAVAILABLE, "the MDS is waiting for a metaserver");
    create(_ -> {}).is(Code.UNAVAILABLE, "waiting for a metaserver");
    create(_ -> {}).ok();
    assertThat(cluster.made).map(made -> made.state).containsExactly(State.READY, State.READY);
  }

  @Test
  void theClassChoosesStoreModeAndRetention() {
    cluster.objectStores.put("main", URL);
    create(request ->
            request.putAllParameters(
                Map.of("objectStore", "main", "cacheMode", "back", "retention", "1h")))
        .ok();
    assertThat(cluster.made.getFirst().asked.bucket()).contains(Bucket.parse(URL));
    assertThat(cluster.made.getFirst().asked.cacheMode()).isEqualTo(CacheMode.BACK);
    assertThat(cluster.made.getFirst().asked.retention()).contains(Duration.ofHours(1));
  }

  @Test
  void aClaimHasEarlyRepliesExactlyIfItsClassAsks() {
    create(request -> request.putParameters("earlyReplies", "true")).ok();
    create(_ -> {}).is(Code.ALREADY_EXISTS, "other parameters");
    for (String value : List.of("false", "true")) {
      create(request ->
              request
                  .setName("clone-" + value)
                  .putParameters("earlyReplies", value)
                  .getSourceBuilder()
                  .getVolumeBuilder()
                  .setHandle(HANDLE))
          .ok();
    }

    assertThat(cluster.made)
        .map(one -> one.asked.earlyReplies())
        .containsExactly(true, false, true);
  }

  @Test
  void aBlockClassCannotAskForEarlyReplies() {
    create(request ->
            request
                .putParameters("earlyReplies", "true")
                .setCapabilities(0, capability("ext4", Mode.SINGLE_NODE_WRITER)))
        .is(Code.INVALID_ARGUMENT, "there is no parameter earlyReplies");
  }

  @Test
  void theEventHasTheAnswerOfS3() {
    cluster.fail("createFileSystem", ErrorCode.INVALID_ARGUMENT, "403 SignatureDoesNotMatch");
    create(_ -> {}).is(Code.FAILED_PRECONDITION, "403 SignatureDoesNotMatch");
    assertThat(create()).isEqualTo(HANDLE);
  }

  @ParameterizedTest
  @CsvSource({
    "objectStore, mian, FAILED_PRECONDITION, 'no object store mian; it has archive, main'",
    "cacheMode, around, INVALID_ARGUMENT, use through or back",
    "earlyReplies, yes, INVALID_ARGUMENT, earlyReplies is",
    "retention, soon, INVALID_ARGUMENT, use a duration",
    "mkfsOptions, -m1, INVALID_ARGUMENT, there is no parameter mkfsOptions"
  })
  void aBadParameterCreatesNothing(String name, String value, Code code, String text) {
    cluster.objectStores.putAll(Map.of("main", URL, "archive", URL + "2"));
    create(request -> request.putParameters(name, value)).is(code, text);
    assertThat(cluster.made).isEmpty();
  }

  @Test
  void whatCannotBeMountedIsNotCreated() {
    create(request ->
            request
                .putParameters("cacheMode", "through")
                .getCapabilitiesBuilder(0)
                .setBlock(VolumeCapability.BlockVolume.getDefaultInstance()))
        .is(Code.INVALID_ARGUMENT, "raw device");
    create(request ->
            request
                .getCapabilitiesBuilder(0)
                .getFileSystemBuilder()
                .addMountOptions("noatime,suid"))
        .is(Code.INVALID_ARGUMENT, "'suid' is not a valid mount option");
    create(request -> request.getSizeBuilder().setLeastBytes(1L << 51))
        .is(Code.OUT_OF_RANGE, "1Pi");
    cluster.fail("createFileSystem", ErrorCode.NO_SPACE, "does not fit");
    create(_ -> {}).is(Code.RESOURCE_EXHAUSTED, "free: does not fit");
    assertThat(cluster.made).isEmpty();
  }

  @Test
  void aDeletedFileSystemIsGoneForKubernetesAndItsNameIsFree() {
    Answer.of(controller::deleteVolume, FIRST).ok();
    create();
    Answer.of(controller::deleteVolume, FIRST).ok();
    assertThat(cluster.made.getFirst().state).isEqualTo(State.DELETED);
    Answer.of(
            controller::controllerGetVolume,
            ControllerGetVolumeRequest.newBuilder().setHandle(HANDLE).build())
        .is(Code.NOT_FOUND, "is deleted");
    assertThat(list(0, "").getEntriesList()).isEmpty();
    cluster.fail("admitted", ErrorCode.NOT_FOUND, "no such file system");
    unpublish("node/a").ok();
    assertThat(create()).endsWith(":fs:2");
  }

  @Test
  void aListingHasPagesAndThePublishedNodes() {
    create();
    create(request -> request.setName("pvc-2")).ok();
    publish("node/a", Mode.MULTI_NODE_MULTI_WRITER).ok();
    publish("node/b", Mode.MULTI_NODE_READER_ONLY).ok();
    publish("stranger", Mode.MULTI_NODE_MULTI_WRITER).is(Code.NOT_FOUND, "stranger");
    assertThat(cluster.readOnlyByHost).isEqualTo(Map.of("a", false, "b", false));

    ListVolumesResponse first = list(1, "");
    assertThat(first.getEntries(0).getState().getPublishedNodesList())
        .containsExactly("node/a", "node/b");
    assertThat(list(1, first.getNextToken()).getEntries(0).getVolume().getHandle())
        .endsWith(":fs:2");
  }

  @Test
  void aReadOnlyPublicationOfAnEarlierReleaseIsRepeatedUnchanged() {
    create();
    cluster.readOnlyByHost.put("a", true);

    publish("node/a", Mode.MULTI_NODE_READER_ONLY).ok();

    assertThat(cluster.readOnlyByHost).isEqualTo(Map.of("a", true));
  }

  @Test
  void aListingSurvivesAnAbsentMetaserverAndAnOlderMds() {
    create();
    cluster.fail("admitted", ErrorCode.UNAVAILABLE, "no metaserver");
    assertThat(list(0, "").getEntriesCount()).isOne();
    cluster.fail("listFileSystems", ErrorCode.UNSUPPORTED, "no such call");
    assertThat(list(0, "").getEntriesCount()).isZero();
  }

  @Test
  void anUnpublishFencesADeadNodeAndWaitsForALiveOne() {
    create();
    cluster.readOnlyByHost.putAll(Map.of("live", false, "dead", false));
    cluster.sessions.add(new Session(1, "live", Duration.ofSeconds(2)));
    cluster.sessions.add(new Session(2, "dead", Duration.ofSeconds(20)));

    unpublish("node/dead").ok();
    unpublish("node/dead").ok();
    unpublish("node/live").is(Code.ABORTED, "`kurve fs evict pvc-1 --host live`");

    assertThat(cluster.sessions).map(Session::host).containsExactly("live");
    assertThat(cluster.readOnlyByHost).containsOnlyKeys("live");
  }

  @Test
  void anExpansionRaisesTheQuotaAndNeedsNoNode() {
    create();
    assertThat(expand(1L << 30).ok().getNodeMustFollow()).isFalse();
    assertThat(expand(200 << 20).ok().getSizeBytes()).isEqualTo(1L << 30);
    cluster.fail("resizeFileSystem", ErrorCode.NO_SPACE, "does not fit");
    expand(1L << 40).is(Code.OUT_OF_RANGE, "does not fit");
  }

  @ParameterizedTest
  @CsvSource({"kurvefs, true", "'', true", "ext4, false"})
  void itIsConfirmedOnlyAsKurvefs(String type, boolean confirmed) {
    create();
    ValidateVolumeCapabilitiesRequest request =
        ValidateVolumeCapabilitiesRequest.newBuilder()
            .setHandle(HANDLE)
            .addCapabilities(capability(type, Mode.MULTI_NODE_MULTI_WRITER))
            .build();
    assertThat(Answer.of(controller::validateVolumeCapabilities, request).ok().hasConfirmed())
        .isEqualTo(confirmed);
  }

  @Test
  void theCapacityIsTheLargestQuotaThatFits() {
    cluster.objectStores.put("main", URL);
    GetCapacityRequest.Builder request =
        GetCapacityRequest.newBuilder().putParameters("cacheMode", "through");
    assertThat(Answer.of(controller::getCapacity, request.build()).ok().getFreeBytes())
        .isEqualTo(1L << 30);
    request.putParameters("objectStore", "main");
    assertThat(Answer.of(controller::getCapacity, request.build()).ok().getFreeBytes())
        .isEqualTo(1L << 50);
  }

  @Test
  void aQuotaAboveEightTebibytesNeedsAnObjectStore() {
    CapacityRange large = CapacityRange.newBuilder().setLeastBytes((8L << 40) + 1).build();
    create(request -> request.setSize(large)).is(Code.OUT_OF_RANGE, "at most 8Ti");
    create();
    expand(large.getLeastBytes()).is(Code.OUT_OF_RANGE, "at most 8Ti");
    expand(8L << 40).ok();

    cluster.objectStores.put("main", URL);
    create(request -> request.setName("pvc-2").setSize(large).putParameters("objectStore", "main"))
        .ok();
  }

  @Test
  void aLargerQuotaOfAnEarlierReleaseIsKept() {
    long bytes = 9L << 40;
    create();
    cluster.shared().mds().resizeFileSystem(1, bytes).toCompletableFuture().join();

    assertThat(expand(bytes).ok().getSizeBytes()).isEqualTo(bytes);
    create(request -> request.setSize(CapacityRange.newBuilder().setLeastBytes(bytes))).ok();
  }
}
