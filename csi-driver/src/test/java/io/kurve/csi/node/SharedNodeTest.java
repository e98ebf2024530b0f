package io.kurve.csi.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status.Code;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.ClusterFolder;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.csi.controller.ControllerDispatch;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeResponse;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeGetVolumeStatsRequest;
import io.kurve.csi.v1.NodeGetVolumeStatsResponse;
import io.kurve.csi.v1.NodePublishVolumeRequest;
import io.kurve.csi.v1.NodePublishVolumeResponse;
import io.kurve.csi.v1.NodeStageVolumeRequest;
import io.kurve.csi.v1.NodeStageVolumeResponse;
import io.kurve.csi.v1.NodeUnpublishVolumeRequest;
import io.kurve.csi.v1.NodeUnpublishVolumeResponse;
import io.kurve.csi.v1.NodeUnstageVolumeRequest;
import io.kurve.csi.v1.NodeUnstageVolumeResponse;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With real bind mounts, as root. The volume host mounts a new tmpfs for each session. */
@Tag("slow")
class SharedNodeTest {

  private static final String HANDLE = FakeFileSystems.CLUSTER + ":fs:1";

  @TempDir Path folder = Path.of("/");

  private final FakeFileSystems cluster = new FakeFileSystems();
  private final Host host = new Host();
  private final VolumeCapability.Builder capability = VolumeCapability.newBuilder();
  private SharedNode shared;
  private NodeDispatch node;
  private Path kubelet;
  private Path place;

  private final class Host implements MountService {
    Optional<MountState> state = Optional.empty();
    String problem = "";
    long pendingBytes;
    boolean visible = true;
    boolean copiedElsewhere;
    boolean openElsewhere;
    boolean forced;
    int mounts;
    Runnable beforeMount = () -> {};

    @Override
    public CompletionStage<Mounted> mount(String fileSystem, String path, boolean readOnly) {
      beforeMount.run();
      if (!state.equals(Optional.of(MountState.READY)) && visible) {
        takeOut();
        LoopVolume.run("mkdir", "-p", path);
        LoopVolume.run("mount", "-t", "tmpfs", "-o", readOnly ? "ro" : "rw", fileSystem, path);
        state = Optional.of(MountState.READY);
        cluster.sessions.add(new Session(++mounts, "node1", Duration.ZERO));
      }
      return CompletableFuture.completedStage(describe(MountState.READY));
    }

    private void takeOut() {
      if (state.filter(now -> now != MountState.DRAINING).isPresent()) {
        LoopVolume.run("umount", place.toString());
        state = Optional.of(MountState.DRAINING);
      }
    }

    @Override
    public CompletionStage<Void> unmount(String path, boolean force) {
      if (state.isEmpty()) {
        return refusal(ErrorCode.NOT_FOUND);
      }
      takeOut();
      forced |= force;
      if (!force && (openElsewhere || (copiedElsewhere && Files.exists(place)))) {
        return refusal(ErrorCode.IN_USE);
      }
      if (!force && pendingBytes > 0) {
        return refusal(ErrorCode.UNAVAILABLE);
      }
      state = Optional.empty();
      return CompletableFuture.allOf();
    }

    @Override
    public CompletionStage<List<Mounted>> list() {
      return CompletableFuture.completedStage(state.map(this::describe).stream().toList());
    }

    @Override
    public CompletionStage<Warmed> warmup(String path) {
      return refusal(ErrorCode.UNSUPPORTED);
    }

    private Mounted describe(MountState now) {
      return new Mounted(
          "pvc-1",
          place.toString(),
          false,
          now,
          problem,
          new MountUsage(40960, 8192, 2),
          pendingBytes);
    }

    private static <T> CompletionStage<T> refusal(ErrorCode code) {
      return CompletableFuture.failedStage(new KurveException(code, "the host refuses", "wait"));
    }
  }

  @BeforeEach
  void start() throws IOException {
    LoopVolume.run("mount", "--bind", "--make-private", folder.toString(), folder.toString());
    LoopVolume.run("mount", "--make-shared", folder.toString());
    kubelet = Files.createDirectory(folder.resolve("kubelet"));
    place = folder.resolve(FakeFileSystems.CLUSTER + "/mounts/1");
    NewFileSystem asked =
        new NewFileSystem("pvc-1", 1 << 20, Optional.empty(), CacheMode.THROUGH, Optional.empty());
    cluster.made.add(new FakeFileSystems.Made("request", asked, State.READY));
    cluster.readOnlyByHost.put("node1", false);
    cluster.host = host;
    shared = new SharedNode("node1", cluster.clusters(), folder, kubelet);
    node =
        new NodeDispatch(new NodeService("node1", 1, cluster.clusters(), folder, kubelet), shared);
    capability.getFileSystemBuilder().setType("kurvefs");
    capability.getSharingBuilder().setMode(Mode.MULTI_NODE_MULTI_WRITER);
  }

  @AfterEach
  void clear() {
    LoopVolume.run("umount", "--lazy", folder.toString());
  }

  private Answer<NodeStageVolumeResponse> stage() {
    return Answer.of(
        node::nodeStageVolume,
        NodeStageVolumeRequest.newBuilder()
            .setHandle(HANDLE)
            .setStagingPath(kubelet + "/staging")
            .setCapability(capability)
            .build());
  }

  private Answer<NodePublishVolumeResponse> publish(String pod, boolean readOnly) {
    return Answer.of(
        node::nodePublishVolume,
        NodePublishVolumeRequest.newBuilder()
            .setHandle(HANDLE)
            .setStagingPath(kubelet + "/staging")
            .setTargetPath(kubelet + "/" + pod)
            .setCapability(capability)
            .setReadOnly(readOnly)
            .build());
  }

  private NodeUnstageVolumeRequest unstageAt(String name) {
    return NodeUnstageVolumeRequest.newBuilder()
        .setHandle(HANDLE)
        .setPath(kubelet + "/" + name)
        .build();
  }

  private NodeUnpublishVolumeRequest unpublishAt(String name) {
    return NodeUnpublishVolumeRequest.newBuilder()
        .setHandle(HANDLE)
        .setPath(kubelet + "/" + name)
        .build();
  }

  private NodeGetVolumeStatsRequest statsAt(String name) {
    return NodeGetVolumeStatsRequest.newBuilder()
        .setHandle(HANDLE)
        .setPath(kubelet + "/" + name)
        .build();
  }

  private NodeExpandVolumeRequest expandAt(String name) {
    return NodeExpandVolumeRequest.newBuilder()
        .setHandle(HANDLE)
        .setPath(kubelet + "/" + name)
        .build();
  }

  private Answer<NodeUnstageVolumeResponse> unstage() {
    return Answer.of(node::nodeUnstageVolume, unstageAt("staging"));
  }

  private NodeGetVolumeStatsResponse statistics(String pod) {
    return Answer.of(node::nodeGetVolumeStats, statsAt(pod)).ok();
  }

  @Test
  void podsShareOneMountAndNothingIsLeft() throws IOException {
    stage().ok();
    publish("writer", false).ok();
    publish("writer", false).ok();
    publish("reader", true).ok();
    publish("reader", false).is(Code.ALREADY_EXISTS, "but read only");

    Files.writeString(kubelet.resolve("writer/file"), "shared");
    assertThat(kubelet.resolve("reader/file")).hasContent("shared");
    assertThatThrownBy(() -> Files.delete(kubelet.resolve("reader/file")))
        .hasMessageContaining("Read-only");
    assertThat(host.mounts).isOne();
    unstage().is(Code.FAILED_PRECONDITION, "still published");

    for (String pod : List.of("writer", "reader", "reader")) {
      Answer.of(node::nodeUnpublishVolume, unpublishAt(pod)).ok();
    }
    unstage().ok();
    unstage().ok();
    assertThat(kubelet).isEmptyDirectory();
    assertThat(place).doesNotExist();
  }

  @Test
  void mountOptionsApplyToOnePodAndNeverAllowDevices() throws IOException {
    capability.getFileSystemBuilder().addMountOptions("noexec,noatime");
    publish("pod", false).ok();
    assertThat(Files.readString(Path.of("/proc/self/mountinfo")))
        .contains(kubelet + "/pod rw,nosuid,nodev,noexec,noatime");
    capability.getFileSystemBuilder().addMountOptions("dev");
    publish("other", false).is(Code.INVALID_ARGUMENT, "'dev'");
  }

  @Test
  void thePublicationDecidesWhetherAndHowItIsMounted() {
    cluster.readOnlyByHost.clear();
    stage().is(Code.FAILED_PRECONDITION, "not published to node1");
    cluster.readOnlyByHost.put("node1", true);
    publish("pod", false).ok();
    publish("pod", false).ok();
    assertThatThrownBy(() -> Files.createFile(kubelet.resolve("pod/file")))
        .hasMessageContaining("Read-only");
  }

  @Test
  void aClaimThatListsReadOnlyManyBeforeReadWriteManyIsWritable() throws IOException {
    capability.getSharingBuilder().setMode(Mode.MULTI_NODE_READER_ONLY);
    publish("pod", false).ok();
    assertThat(Files.createFile(kubelet.resolve("pod/file"))).exists();
  }

  /** The attacher passes a summary of the access modes, and the kubelet only the first one. */
  enum PersistentVolume {
    OWNER("pvc-1", true, "RWX", false),
    OWNER_WITH_BOTH_MODES("pvc-1", true, "ROX RWX", false),
    READ_ONLY_OWNER("pvc-1", true, "ROX", false),
    STATIC_WRITER("writer", false, "RWX", false),
    STATIC_WITH_BOTH_MODES("writer", false, "ROX RWX", false),
    READER("reader", false, "ROX", true),
    READER_COPIED_FROM_OWNER("copy", true, "ROX", false),
    READER_BY_FLAG("flagged", false, "RWX", true);

    final String objectName;
    final boolean provisioned;
    final String modes;
    final boolean readOnly;

    PersistentVolume(String objectName, boolean provisioned, String modes, boolean readOnly) {
      this.objectName = objectName;
      this.provisioned = provisioned;
      this.modes = modes;
      this.readOnly = readOnly;
    }

    Map<String, String> attributes() {
      return provisioned ? Map.of("storage.kubernetes.io/csiProvisionerIdentity", "1") : Map.of();
    }

    boolean isWritable() {
      return modes.contains("RWX") && !readOnly;
    }

    String target(String pod) {
      return "pods/" + pod + "/volumes/kubernetes.io~csi/" + objectName + "/mount";
    }
  }

  private VolumeCapability onManyNodes(boolean writes) {
    capability
        .getSharingBuilder()
        .setMode(writes ? Mode.MULTI_NODE_MULTI_WRITER : Mode.MULTI_NODE_READER_ONLY);
    return capability.build();
  }

  private ControllerPublishVolumeResponse attach(PersistentVolume volume) {
    cluster.readOnlyByHost.clear();
    return Answer.of(
            new ControllerDispatch(cluster.clusters(), 1)::controllerPublishVolume,
            ControllerPublishVolumeRequest.newBuilder()
                .setHandle(HANDLE)
                .setNode("node/node1")
                .setCapability(onManyNodes(volume.modes.contains("RWX")))
                .setReadOnly(volume.readOnly)
                .putAllVolumeContext(volume.attributes())
                .build())
        .ok();
  }

  private void assertOwnAccess(
      String pod, PersistentVolume volume, ControllerPublishVolumeResponse attachment)
      throws IOException {
    Path target = Files.createDirectories(kubelet.resolve(volume.target(pod)));
    Answer.of(
            node::nodePublishVolume,
            NodePublishVolumeRequest.newBuilder()
                .setHandle(HANDLE)
                .setStagingPath(kubelet + "/staging")
                .setTargetPath(target.toString())
                .setCapability(onManyNodes(volume.modes.startsWith("RWX")))
                .putAllVolumeContext(volume.attributes())
                .putAllPublishContext(attachment.getContextMap())
                .build())
        .ok();
    assertThat(Files.isWritable(target)).as(volume + " is writable").isEqualTo(volume.isWritable());
  }

  @ParameterizedTest
  @CsvSource({
    "READER, OWNER", "OWNER, READER",
    "READER, OWNER_WITH_BOTH_MODES", "OWNER_WITH_BOTH_MODES, READER",
    "READER, STATIC_WRITER", "STATIC_WRITER, READER",
    "READER_COPIED_FROM_OWNER, OWNER", "OWNER, READER_COPIED_FROM_OWNER",
    "READ_ONLY_OWNER, STATIC_WRITER", "STATIC_WRITER, READ_ONLY_OWNER",
    "READER_BY_FLAG, OWNER", "READER_BY_FLAG, READER_BY_FLAG",
    "STATIC_WITH_BOTH_MODES, STATIC_WITH_BOTH_MODES"
  })
  void eachPersistentVolumeHasItsOwnAccessAndOutlastsTheOther(
      PersistentVolume first, PersistentVolume second) throws IOException {
    ControllerPublishVolumeResponse attachment = attach(first);
    assertOwnAccess("a", first, attachment);
    assertOwnAccess("b", second, attachment);
    assertOwnAccess("a", first, attachment);
    Files.writeString(place.resolve("file"), "shared");

    Answer.of(node::nodeUnpublishVolume, unpublishAt(first.target("a"))).ok();

    assertThat(kubelet.resolve(second.target("b")).resolve("file")).hasContent("shared");
    assertOwnAccess("b", second, attachment);
  }

  @Test
  void anUnpublishDoesNotOvertakeThePublishOfTheSamePod() {
    publish("other", false).ok();
    List<Answer<NodeUnpublishVolumeResponse>> meanwhile = new ArrayList<>();
    host.beforeMount =
        () -> {
          meanwhile.add(Answer.of(node::nodeUnpublishVolume, unpublishAt("pod")));
          meanwhile.add(Answer.of(node::nodeUnpublishVolume, unpublishAt("other")));
        };

    publish("pod", false).ok();

    meanwhile.getFirst().is(Code.ABORTED, "in progress");
    meanwhile.getLast().ok();
  }

  @Test
  void readWriteOncePodAdmitsOnePod() {
    capability.getSharingBuilder().setMode(Mode.SINGLE_NODE_SINGLE_WRITER);
    publish("first", false).ok();
    publish("second", false).is(Code.FAILED_PRECONDITION, "limited to one pod");
  }

  @Test
  void aNewPodGetsANewMountAndTheOldPodIsToldToRestart() {
    publish("old", false).ok();
    host.state = Optional.of(MountState.FAILED);
    assertThat(statistics("old").getCondition().getText()).contains("restart the pod");

    publish("new", false).ok();

    assertThat(statistics("new").getCondition().getAbnormal()).isFalse();
    assertThat(statistics("old").getCondition().getAbnormal()).isTrue();
  }

  @Test
  void aFenceThatTheHostHasNotNoticedReplacesTheMountToo() {
    stage().ok();
    cluster.sessions.clear();
    publish("pod", false).ok();
    assertThat(host.mounts).isEqualTo(2);
  }

  @Test
  void aPodNeverGetsTheBareFolder() throws IOException {
    Files.createDirectories(place);
    host.visible = false;
    publish("pod", false).is(Code.FAILED_PRECONDITION, "does not see the volume host's mount");
    assertThat(kubelet).isEmptyDirectory();
  }

  @Test
  void statisticsAndProblemsComeFromTheHost() {
    Answer.of(node::nodeGetVolumeStats, statsAt("pod")).is(Code.NOT_FOUND, "is not at");
    publish("pod", false).ok();
    Answer.of(node::nodeExpandVolume, expandAt("pod")).ok();
    assertThat(statistics("pod").getUsageList())
        .map(usage -> List.of(usage.getTotal(), usage.getUsed(), usage.getAvailable()))
        .containsExactly(List.of(40960L, 8192L, 32768L), List.of(10L, 2L, 8L));
    host.problem = "503 SlowDown";
    assertThat(statistics("pod").getCondition().getAbnormal()).isTrue();
    assertThat(statistics("pod").getCondition().getText()).isEqualTo("503 SlowDown");
  }

  @Test
  void unstagingWaitsForPendingData() {
    stage().ok();
    host.pendingBytes = 1;
    unstage().is(Code.UNAVAILABLE, "the host refuses");
    host.pendingBytes = 0;
    unstage().ok();
    assertThat(host.forced).isFalse();
  }

  @Test
  void aCopyInAnotherMountNamespaceGoesWithTheFolder() {
    stage().ok();
    host.copiedElsewhere = true;
    unstage().ok();
    assertThat(host.forced).isFalse();
  }

  @Test
  void aStrangersOpenFileHoldsTheMountOnlyWhileDataIsPending() {
    stage().ok();
    host.openElsewhere = true;
    host.pendingBytes = 1;
    unstage().is(Code.FAILED_PRECONDITION, "the host refuses");
    assertThat(host.forced).isFalse();
    host.pendingBytes = 0;
    unstage().ok();
    assertThat(host.state).isEmpty();
  }

  @Test
  void theSweepFinishesAnUnstageThatAStrangerHasHeldUp() throws Exception {
    stage().ok();
    host.openElsewhere = true;
    host.pendingBytes = 1;
    shared.sweep();
    shared.sweep();
    assertThat(host.state).contains(MountState.DRAINING);

    host.pendingBytes = 0;
    shared.sweep();

    assertThat(host.state).isEmpty();
    assertThat(place).doesNotExist();
  }

  @Test
  void anUnreadableListOfClustersDoesNotEndThePlugIn() throws IOException {
    Path contacts = Files.createDirectory(folder.resolve("clusters"));
    SharedNode sweeper =
        new SharedNode("node1", new ClusterFolder(contacts, folder), folder, kubelet);
    Files.createSymbolicLink(contacts.resolve("kurve"), contacts.resolve("..data"));
    assertThatCode(sweeper::sweep).doesNotThrowAnyException();
    Files.writeString(contacts.resolve("..data"), "malformed");
    assertThatCode(sweeper::sweep).doesNotThrowAnyException();
  }

  @Test
  void aMountWithoutAPodGoesAtTheSecondSweep() throws Exception {
    publish("pod", false).ok();
    shared.sweep();
    shared.sweep();
    Answer.of(node::nodeUnpublishVolume, unpublishAt("pod")).ok();
    shared.sweep();
    assertThat(host.state).contains(MountState.READY);
    shared.sweep();
    assertThat(host.state).isEmpty();
  }

  @Test
  void stagingWaitsForAMetaserverThatIsStarting() {
    cluster.failures.put(
        "admitted", new KurveException(ErrorCode.UNAVAILABLE, "no metaserver answered", ""));

    stage().ok();

    assertThat(cluster.failures).isEmpty();
    unstage().ok();
  }
}
