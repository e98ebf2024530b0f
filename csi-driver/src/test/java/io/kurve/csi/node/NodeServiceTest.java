package io.kurve.csi.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.Volume;
import io.kurve.csi.call.Driver;
import io.kurve.csi.tool.Programs;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeExpandVolumeResponse;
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
import io.kurve.linux.posix.MountTable;
import io.kurve.testkit.disk.LoopDeviceLock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With real loop devices, mkfs and mounts; as root. */
@Tag("slow")
@ExtendWith(LoopDeviceLock.class)
class NodeServiceTest {

  @TempDir Path folder = Path.of("/");

  private LoopVolume volume;
  private NodeService node;
  private final List<String> programs = new ArrayList<>();

  /** The program with which the plug-in dies, when that has run. */
  private String fatal = "";

  private Runnable beforeProgram = () -> {};
  private String mkfsOptions = "";
  private String staging = "staging";
  private VolumeCapability capability = capability("ext4", Mode.SINGLE_NODE_MULTI_WRITER);

  /** Nothing catches it, so nothing is undone. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  @BeforeEach
  void start() {
    LoopVolume.run("mount", "--bind", "--make-private", folder.toString(), folder.toString());
    LoopVolume.run("mount", "--make-shared", folder.toString());
    volume = new LoopVolume(folder);
    node =
        new NodeService(
            LoopVolume.HOST,
            1,
            volume,
            folder.resolve("notes"),
            folder,
            command -> {
              boolean dry = command.contains("-n") || command.contains("-N");
              programs.add(dry ? "dry run" : command.getFirst());
              beforeProgram.run();
              Programs.Result result = Programs.onThisMachine(command);
              if (programs.getLast().equals(fatal)) {
                throw new Killed();
              }
              return result;
            });
  }

  @AfterEach
  void clear() throws Exception {
    for (String name : List.of("pod", "second", "staging")) {
      new Mounts(Programs::onThisMachine).unmount(folder.resolve(name));
    }
    volume.close();
    LoopVolume.run("umount", "--lazy", folder.toString());
  }

  private static VolumeCapability capability(String type, Mode mode) {
    VolumeCapability.Builder capability = VolumeCapability.newBuilder();
    capability.getFileSystemBuilder().setType(type);
    capability.getSharingBuilder().setMode(mode);
    return capability.build();
  }

  private static <T> Status call(Consumer<StreamObserver<T>> call, Consumer<T> answer) {
    AtomicReference<Status> status = new AtomicReference<>(Status.OK);
    call.accept(
        new StreamObserver<>() {
          @Override
          public void onNext(T value) {
            answer.accept(value);
          }

          @Override
          public void onError(Throwable failure) {
            status.set(Status.fromThrowable(failure));
          }

          @Override
          public void onCompleted() {}
        });
    return Objects.requireNonNull(status.get());
  }

  private static <T> Status call(Consumer<StreamObserver<T>> call) {
    return call(call, _ -> {});
  }

  private Status stage() {
    NodeStageVolumeRequest request =
        NodeStageVolumeRequest.newBuilder()
            .setHandle(LoopVolume.HANDLE.toString())
            .putPublishContext(Driver.PUBLICATION, "1")
            .putVolumeContext("mkfsOptions", mkfsOptions)
            .setStagingPath(folder.resolve(staging).toString())
            .setCapability(capability)
            .build();
    return NodeServiceTest.<NodeStageVolumeResponse>call(out -> node.nodeStageVolume(request, out));
  }

  private Status publish(String target, boolean readOnly) {
    NodePublishVolumeRequest request =
        NodePublishVolumeRequest.newBuilder()
            .setHandle(LoopVolume.HANDLE.toString())
            .setStagingPath(folder.resolve(staging).toString())
            .setTargetPath(folder.resolve(target).toString())
            .setCapability(capability)
            .setReadOnly(readOnly)
            .build();
    return NodeServiceTest.<NodePublishVolumeResponse>call(
        out -> node.nodePublishVolume(request, out));
  }

  private NodeUnstageVolumeRequest unstageAt(String name) {
    return NodeUnstageVolumeRequest.newBuilder()
        .setHandle(LoopVolume.HANDLE.toString())
        .setPath(folder + "/" + name)
        .build();
  }

  private NodeUnpublishVolumeRequest unpublishAt(String name) {
    return NodeUnpublishVolumeRequest.newBuilder()
        .setHandle(LoopVolume.HANDLE.toString())
        .setPath(folder + "/" + name)
        .build();
  }

  private NodeGetVolumeStatsRequest statsAt(String name) {
    return NodeGetVolumeStatsRequest.newBuilder()
        .setHandle(LoopVolume.HANDLE.toString())
        .setPath(folder + "/" + name)
        .build();
  }

  private NodeExpandVolumeRequest expandAt(String name) {
    return NodeExpandVolumeRequest.newBuilder()
        .setHandle(LoopVolume.HANDLE.toString())
        .setPath(folder + "/" + name)
        .build();
  }

  private Status unpublish(String target) {
    return NodeServiceTest.<NodeUnpublishVolumeResponse>call(
        out -> node.nodeUnpublishVolume(unpublishAt(target), out));
  }

  private Status unstage() {
    return NodeServiceTest.<NodeUnstageVolumeResponse>call(
        out -> node.nodeUnstageVolume(unstageAt("staging"), out));
  }

  private static void ok(Status status) {
    assertThat(status.isOk()).as(status.toString()).isTrue();
  }

  private static void is(Status.Code code, String text, Status status) {
    assertThat(status.getCode()).as(status.toString()).isEqualTo(code);
    assertThat(status.getDescription()).contains(text);
  }

  private Optional<String> source(String name) throws IOException {
    return new Mounts(Programs::onThisMachine)
        .at(folder.resolve(name))
        .map(MountTable.Mount::source);
  }

  private void fill() throws IOException {
    ok(stage());
    Files.writeString(folder.resolve("staging/file"), "kept");
    LoopVolume.run("sync", "-f", folder + "/staging/file");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void rule32ItIsOnRecordBeforeItIsMadeAndIsMadeOnce(String type) throws IOException {
    capability = capability(type, Mode.SINGLE_NODE_WRITER);
    fill();
    ok(stage());
    ok(unstage());
    ok(unstage());
    ok(stage());

    assertThat(folder.resolve("staging/file")).hasContent("kept");
    assertThat(volume.steps).containsExactly("attach", "begun", "whole", "detach", "attach");
    assertThat(programs).containsOnlyOnce("mkfs." + type);
    assertThat(LoopVolume.run("blkid", "-p", volume.bytes().toString()))
        .contains(volume.formatted.orElseThrow().uuid());
  }

  @Test
  void rule32AVolumeWhoseFirstMebibyteIsZerosIsNotFormattedAgain() throws IOException {
    fill();
    ok(unstage());
    LoopVolume.run(
        "dd", "if=/dev/zero", "of=" + volume.bytes(), "bs=1M", "count=1", "conv=notrunc");

    is(Status.Code.FAILED_PRECONDITION, "never formatted twice", stage());
    assertThat(programs).containsOnlyOnce("mkfs.ext4");
  }

  @Test
  void rule32WhatWasWrittenWithoutAFileSystemIsNotFormatted() {
    volume.mappedBytes = 1 << 30;
    is(Status.Code.FAILED_PRECONDITION, "has been written to", stage());
    volume.mappedBytes = 0;
    LoopVolume.run(
        "dd", "if=/dev/urandom", "of=" + volume.bytes(), "bs=4k", "count=1", "seek=81919");
    is(Status.Code.FAILED_PRECONDITION, "has been written to", stage());
    assertThat(programs).doesNotContain("mkfs.ext4");
    assertThat(volume.device).as("what a refused stage has attached").isEmpty();
  }

  @Test
  void rule32NoMkfsGoesOnOnceTheRawDeviceWasHandedOut() throws Exception {
    fatal = "mkfs.ext4";
    assertThatThrownBy(this::stage).isInstanceOf(Killed.class);
    fatal = "";
    ok(unstage());
    VolumeCapability asFileSystem = capability;
    capability =
        capability.toBuilder().setBlock(VolumeCapability.BlockVolume.getDefaultInstance()).build();
    ok(publish("pod", false));
    LoopVolume.run("dd", "if=/dev/zero", "of=" + folder + "/pod", "bs=1M", "count=1");
    ok(unpublish("pod"));
    ok(unstage());
    capability = asFileSystem;

    is(Status.Code.FAILED_PRECONDITION, "never formatted twice", stage());
    assertThat(programs).containsOnlyOnce("mkfs.ext4");
  }

  @Test
  void rule32ADeviceThatCanNotBeReadIsNotEmpty() {
    volume.afterAttach = () -> LoopVolume.run("truncate", "-s", "0", volume.bytes().toString());

    is(Status.Code.INTERNAL, "Input/output error", stage());
    assertThat(volume.formatted).isEmpty();
    assertThat(programs).doesNotContain("mkfs.ext4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"blockdev", "blkid", "mkfs.ext4", "sync", "e2fsck", "mount", "resize2fs"})
  void rule32KilledAfterAnyStepItGoesOnWithTheSameFileSystem(String program) throws IOException {
    fatal = program;
    assertThatThrownBy(this::stage).isInstanceOf(Killed.class);
    Optional<Volume.Formatted> recorded = volume.formatted;
    fatal = "";

    ok(stage());
    assertThat(source("staging")).contains(volume.device.orElseThrow().device());
    assertThat(volume.steps).containsOnlyOnce("attach", "whole");
    recorded.ifPresent(first -> assertThat(volume.formatted).contains(first));
  }

  @Test
  void aFileSystemThatSomebodyElseMadeIsPutOnRecordAndKept() {
    LoopVolume.run("mkfs.xfs", "-q", volume.bytes().toString());
    is(Status.Code.FAILED_PRECONDITION, "has xfs, not ext4", stage());
    capability = capability("", Mode.SINGLE_NODE_WRITER);
    ok(stage());
    assertThat(volume.steps).containsExactly("attach", "detach", "attach", "whole");
  }

  @Test
  void rule30ADeviceThatHasBecomeAnotherVolumesIsNotTouched() {
    Path other = folder.resolve("other");
    LoopVolume.run("truncate", "-s", "320M", other.toString());
    volume.afterAttach = () -> volume.giveDeviceTo(other);

    is(Status.Code.FAILED_PRECONDITION, "is not the device of", stage());
    assertThat(programs).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"blockdev", "blkid", "mkfs.ext4", "sync", "e2fsck", "mount", "resize2fs"})
  void rule30BetweenTwoStepsNoOtherVolumeGetsTheDevice(String program) {
    Path other = folder.resolve("other");
    LoopVolume.run("truncate", "-s", "320M", other.toString());
    List<String> tried = new ArrayList<>();
    beforeProgram =
        () -> {
          if (programs.getLast().equals(program)) {
            tried.add(program);
            assertThatThrownBy(() -> volume.giveDeviceTo(other)).hasMessageContaining("busy");
          }
        };

    ok(stage());

    assertThat(tried).isNotEmpty();
    assertThat(LoopVolume.run("stat", "-c", "%b", other.toString()))
        .as("blocks written")
        .isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nothingIsMountedWhereTheKubeletWouldNotSeeIt(boolean block, @TempDir Path elsewhere)
      throws IOException {
    if (block) {
      capability =
          capability.toBuilder()
              .setBlock(VolumeCapability.BlockVolume.getDefaultInstance())
              .build();
    }
    Files.createSymbolicLink(folder.resolve("link"), elsewhere);
    Files.createSymbolicLink(folder.resolve("dangling"), elsewhere.resolve("absent"));
    for (String path : List.of(elsewhere + "/x", "link", "link/x", "dangling/x", "absent/x")) {
      staging = "staging";
      is(Status.Code.FAILED_PRECONDITION, "csi.kubeletDir", publish(path, false));
      staging = path;
      is(Status.Code.FAILED_PRECONDITION, "csi.kubeletDir", stage());
      is(Status.Code.FAILED_PRECONDITION, "csi.kubeletDir", publish("pod", false));
    }
    staging = elsewhere + "/plugins/kubernetes.io/csi/csi.kurve.io/1/globalmount";
    is(Status.Code.FAILED_PRECONDITION, "csi.kubeletDir to " + elsewhere + ";", stage());
    staging = "staging";
    LoopVolume.run("mount", "--make-private", folder.toString());
    is(Status.Code.FAILED_PRECONDITION, "Bidirectional", stage());

    assertThat(elsewhere).isEmptyDirectory();
    assertThat(programs).isEmpty();
    assertThat(volume.steps).isEmpty();
  }

  @Test
  void aLinkThatStaysInTheKubeletsFolderIsFollowed() throws IOException {
    Files.createSymbolicLink(folder.resolve("link"), folder);
    ok(publish("link/pod", false));
    assertThat(source("pod")).isPresent();
  }

  @Test
  void optionsReachMkfsAndMount() {
    mkfsOptions = "-L asked";
    VolumeCapability.Builder wanted = capability.toBuilder();
    wanted.getFileSystemBuilder().addMountOptions("noatime").addMountOptions("noexec");
    capability = wanted.build();

    ok(stage());
    ok(publish("pod", false));
    ok(publish("second", true));

    assertThat(LoopVolume.run("findmnt", "-no", "OPTIONS", folder + "/second"))
        .startsWith("ro,")
        .contains("noexec");
    assertThat(LoopVolume.run("blkid", "-p", volume.bytes().toString()))
        .contains("LABEL=\"asked\"");
    assertThat(LoopVolume.run("findmnt", "-no", "OPTIONS", folder + "/pod")).contains("noatime");
  }

  private void ask(String type, String... mountOptions) {
    VolumeCapability.Builder wanted = capability(type, Mode.SINGLE_NODE_MULTI_WRITER).toBuilder();
    wanted.getFileSystemBuilder().addAllMountOptions(List.of(mountOptions));
    capability = wanted.build();
  }

  @ParameterizedTest
  @CsvSource({
    "xfs, -s size=512, BLOCK_SIZE=\"512\"",
    "xfs, -b size=2k, TYPE=\"xfs\"",
    "xfs, -m uuid=11111111-1111-1111-1111-111111111111, UUID=\"11111111-",
    "ext4, -b 1024 -E stride=4, BLOCK_SIZE=\"1024\"",
    "ext4, -t ext3, TYPE=\"ext3\""
  })
  void aUsersMkfsOptionsWin(String type, String options, String found) {
    ask(type);
    mkfsOptions = options;
    ok(stage());
    ok(unstage());
    ok(stage());
    assertThat(LoopVolume.run("blkid", "-p", volume.bytes().toString())).contains(found);
  }

  @Test
  void aToolsOwnErrorIsTheAnswerAndAMistakeThatIsTakenBackHeals() {
    ask("xfs");
    mkfsOptions = "-i 4096";
    Status refusal = stage();
    is(Status.Code.INVALID_ARGUMENT, "unknown option -i 4096", refusal);
    assertThat(refusal.getDescription()).doesNotContain("Usage");
    ask("ext4", "nosuch");
    is(Status.Code.INTERNAL, "Unknown parameter 'nosuch'", stage());
    ask("ext4", "noatime,ro");
    ok(stage());
    assertThat(LoopVolume.run("findmnt", "-no", "OPTIONS", folder + "/staging")).startsWith("ro,");
  }

  @Test
  void aNewReadOnlyVolumeIsFormattedByItsFirstNodeAlone() {
    capability = capability("ext4", Mode.MULTI_NODE_READER_ONLY);
    Publication own = new Publication(1, LoopVolume.HOST, new Access(true, true));
    for (Publication other :
        List.of(
            new Publication(0, "earlier", new Access(true, true)),
            new Publication(2, "writer", new Access(false, true)))) {
      volume.publications = List.of(own, other);
      is(Status.Code.FAILED_PRECONDITION, "another node has it too", stage());
    }
    assertThat(volume.formatted).isEmpty();
    volume.publications = List.of(own, new Publication(2, "later", new Access(true, true)));
    ok(publish("pod", false));
    assertThat(LoopVolume.run("blockdev", "--getro", volume.device.orElseThrow().device()))
        .isEqualTo("1");
    is(
        Status.Code.FAILED_PRECONDITION,
        "next mounted writable",
        NodeServiceTest.<NodeExpandVolumeResponse>call(
            out -> node.nodeExpandVolume(expandAt("pod"), out), _ -> {}));
  }

  @ParameterizedTest
  @CsvSource({
    "ext4, errors=remount-ro, error, ext4 has become read-only",
    "ext4, errors=continue, error, ext4 has found errors",
    "xfs, defaults, shutdown, xfs has shut down"
  })
  void aFailedFileSystemIsReportedAndGivenToNoNewPod(
      String type, String option, String how, String said) throws IOException {
    ask(type, option);
    fill();
    ok(publish("pod", false));
    node.reportFailures();
    assertThat(volume.reports).isEmpty();
    if (how.equals("shutdown")) {
      LoopVolume.run("xfs_io", "-x", "-c", "shutdown", folder + "/pod");
    } else {
      Path loop = Path.of(volume.device.orElseThrow().device()).getFileName();
      Files.writeString(Path.of("/sys/fs/ext4/" + loop + "/trigger_fs_error"), "test");
      // The kernel counts the error in the background.
      LoopVolume.run(
          "timeout",
          "120",
          "sh",
          "-c",
          "while grep -qx 0 $0; do :; done",
          "/sys/fs/ext4/" + loop + "/errors_count");
    }

    node.reportFailures();
    List<NodeGetVolumeStatsResponse> statistics = new ArrayList<>();
    ok(
        NodeServiceTest.<NodeGetVolumeStatsResponse>call(
            out -> node.nodeGetVolumeStats(statsAt("pod"), out), statistics::add));
    assertThat(statistics.getFirst().getCondition().getAbnormal()).isTrue();
    assertThat(statistics.getFirst().getCondition().getText()).contains(said);
    is(Status.Code.FAILED_PRECONDITION, said, publish("second", false));
    assertThat(folder.resolve("second")).doesNotExist();
    ok(publish("pod", false));

    ok(unpublish("pod"));
    ok(publish("second", false));
    assertThat(folder.resolve("second/file")).hasContent("kept");
    Files.writeString(folder.resolve("second/new"), "written");
    node.reportFailures();
    node.reportFailures();
    assertThat(volume.reports).hasSize(2).endsWith("works");
    assertThat(volume.reports.getFirst()).startsWith(said);
  }

  /** The file is synced, but its name is only in the journal. */
  private void becomeCloneOfAMountedFileSystem(String type, long sizeBytes) throws IOException {
    capability = capability(type, Mode.SINGLE_NODE_WRITER);
    ok(stage());
    Files.writeString(folder.resolve("staging/file"), "kept");
    LoopVolume.run("sync", folder + "/staging/file", folder + "/staging");
    Path snapshot = volume.snapshot();
    ok(unstage());
    volume.becomeCloneOf(snapshot, sizeBytes);
    programs.clear();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void aLargerCloneIsRecoveredAndGrownBesideItsSource(String type) throws IOException {
    becomeCloneOfAMountedFileSystem(type, 1L << 30);
    Path source = folder.resolve("source");
    LoopVolume.run("cp", "--sparse=always", volume.bytes().toString(), source.toString());
    Path mounted = Files.createDirectory(folder.resolve("second"));
    LoopVolume.run("mount", "-o", "loop", source.toString(), mounted.toString());

    ok(stage());

    assertThat(folder.resolve("staging/file")).hasContent("kept");
    assertThat(Files.getFileStore(folder.resolve("staging")).getTotalSpace())
        .isGreaterThan(900L << 20);
    assertThat(programs).doesNotContain("mkfs." + type);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void theFirstReaderOfACloneReplaysItsJournalForAllReaders(String type) throws IOException {
    becomeCloneOfAMountedFileSystem(type, 320L << 20);
    capability = capability(type, Mode.MULTI_NODE_READER_ONLY);
    volume.logicalBlockBytes = 4096;
    Publication own = new Publication(1, LoopVolume.HOST, new Access(true, true));
    List<Publication> second = List.of(own, new Publication(0, "earlier", new Access(true, true)));
    volume.publications = second;
    is(Status.Code.FAILED_PRECONDITION, "needs its journal replayed", stage());

    volume.publications = List.of(own);
    ok(stage());
    assertThat(folder.resolve("staging/file")).hasContent("kept");
    assertThat(LoopVolume.run("blockdev", "--getro", volume.device.orElseThrow().device()))
        .isEqualTo("1");

    ok(unstage());
    volume.publications = second;
    ok(stage());
    assertThat(folder.resolve("staging/file")).hasContent("kept");
  }

  @ParameterizedTest
  @CsvSource({"ext4, -b 1024", "xfs, -s size=512"})
  void aCloneWhoseSectorsAreTooLargeForItsFileSystemIsRefused(String type, String options)
      throws IOException {
    mkfsOptions = options;
    becomeCloneOfAMountedFileSystem(type, 320L << 20);
    volume.logicalBlockBytes = 4096;

    is(Status.Code.FAILED_PRECONDITION, "has sectors of 4096 bytes", stage());
  }

  @Test
  void noJournalIsReplayedIfAWriterIsPublishedDuringTheStage() throws IOException {
    becomeCloneOfAMountedFileSystem("ext4", 320L << 20);
    capability = capability("ext4", Mode.MULTI_NODE_READER_ONLY);
    Publication own = new Publication(1, LoopVolume.HOST, new Access(true, true));
    volume.publications = List.of(own);
    beforeProgram =
        () -> {
          if (programs.getLast().equals("mount")) {
            volume.publications =
                List.of(own, new Publication(2, "writer", new Access(false, false)));
          }
        };

    is(Status.Code.FAILED_PRECONDITION, "needs its journal replayed", stage());
  }

  @Test
  void aVolumeThatWasRolledBackIsStagedAndUnstagedByItsOldHandle() throws IOException {
    Path note = folder.resolve("notes").resolve(LoopVolume.HANDLE.toString());
    fill();
    assertThat(note).hasContent("kurve-staged 1\nv\nmount\n" + folder + "/staging");
    ok(unstage());
    volume.volumeId = new VolumeId(99);

    ok(publish("pod", false));

    assertThat(folder.resolve("pod/file")).hasContent("kept");
    assertThat(note).hasContent("kurve-staged 2\nv\nmount\n" + folder + "/staging\n99");
    ok(unpublish("pod"));
    ok(unstage());
    assertThat(volume.device).isEmpty();
  }

  @Test
  void aFileSystemThatItsCheckCanNotMendIsNotMounted() throws IOException {
    fill();
    ok(unstage());
    for (String damage : List.of("clri <2>", "ssv state 2")) {
      LoopVolume.run("debugfs", "-w", "-R", damage, volume.bytes().toString());
    }

    is(Status.Code.FAILED_PRECONDITION, "run e2fsck on it", stage());

    assertThat(source("staging")).isEmpty();
  }

  @Test
  void whatCanNotBeServedHereIsAFailedPrecondition() {
    NodePublishVolumeRequest unstaged =
        NodePublishVolumeRequest.newBuilder()
            .setHandle(LoopVolume.HANDLE.toString())
            .setTargetPath(folder + "/pod")
            .setCapability(capability)
            .build();
    is(
        Status.Code.FAILED_PRECONDITION,
        "stage the volume first",
        NodeServiceTest.<NodePublishVolumeResponse>call(
            out -> node.nodePublishVolume(unstaged, out)));
    capability = capability("btrfs", Mode.SINGLE_NODE_WRITER);
    is(Status.Code.FAILED_PRECONDITION, "use ext4 or xfs", stage());
  }

  @Test
  void rule33AMountOfAnAttachmentThatIsFencedIsReplacedBeforeAPodGetsIt() throws IOException {
    fill();
    String dead = volume.device.orElseThrow().device();
    volume.admitted.clear();
    volume.steps.clear();

    ok(publish("pod", false));
    assertThat(volume.steps).containsExactly("detach by force", "attach");
    assertThat(source("pod"))
        .contains(volume.device.orElseThrow().device())
        .isNotEqualTo(Optional.of(dead));
    assertThat(folder.resolve("pod/file")).hasContent("kept");
  }

  @Test
  void rule33WhatAnEarlierBootHadIsFencedFirst() throws Exception {
    fill();
    new Mounts(Programs::onThisMachine).unmount(folder.resolve("staging"));
    volume.loseDevice();
    volume.steps.clear();

    ok(stage());
    assertThat(volume.steps).containsExactly("fence", "attach");
  }

  @Test
  void rule33NothingIsAttachedUnderAnotherPublicationOrNone() {
    volume.publications = List.of(new Publication(3, LoopVolume.HOST, new Access(false, false)));
    is(Status.Code.FAILED_PRECONDITION, "not published", stage());
    volume.publications = List.of();
    is(Status.Code.FAILED_PRECONDITION, "not published", publish("pod", false));
    assertThat(volume.steps).isEmpty();
  }

  @Test
  void podsGetItAsTheyMay() throws IOException {
    fill();
    ok(publish("pod", true));
    ok(publish("pod", true));
    is(Status.Code.ALREADY_EXISTS, "read only", publish("pod", false));
    assertThatThrownBy(() -> Files.writeString(folder.resolve("pod/file"), "no"))
        .hasMessageContaining("Read-only");
    capability = capability("ext4", Mode.SINGLE_NODE_SINGLE_WRITER);
    is(Status.Code.FAILED_PRECONDITION, "limited to one pod", publish("second", false));

    ok(unpublish("pod"));
    assertThat(folder.resolve("pod")).doesNotExist();
    ok(publish("second", false));
    Files.writeString(folder.resolve("second/file"), "yes");
  }

  @Test
  void statisticsSayWhenTheDeviceIsDead() throws IOException {
    fill();
    List<NodeGetVolumeStatsResponse> said = new ArrayList<>();
    ok(
        NodeServiceTest.<NodeGetVolumeStatsResponse>call(
            out -> node.nodeGetVolumeStats(statsAt("staging"), out), said::add));
    volume.loseDevice();
    ok(
        NodeServiceTest.<NodeGetVolumeStatsResponse>call(
            out -> node.nodeGetVolumeStats(statsAt("staging"), out), said::add));

    assertThat(said.getFirst().getUsage(0).getTotal()).isBetween(256L << 20, 320L << 20);
    assertThat(said).map(one -> one.getCondition().getAbnormal()).containsExactly(false, true);
  }

  @Test
  void atItsStartItLeavesWhatIsWholeAndClearsWhatIsHalf() throws Exception {
    fill();
    assertThat(node.repair()).isTrue();
    assertThat(source("staging")).isPresent();

    new Mounts(Programs::onThisMachine).unmount(folder.resolve("staging"));
    assertThat(node.repair()).isTrue();
    assertThat(volume.device).as("an attachment without a mount").isEmpty();

    ok(stage());
    volume.loseDevice();
    assertThat(node.repair()).isTrue();
    assertThat(folder.resolve("staging")).as("a mount without an attachment").doesNotExist();
    assertThat(folder.resolve("notes")).isEmptyDirectory();
  }

  @Test
  void aDeadVolumeIsSweptWhenNoPodHasItThoughNobodyUnstages() throws Exception {
    fill();
    node.sweep();
    assertThat(source("staging")).isPresent();
    ok(publish("pod", false));
    volume.loseDevice();
    node.sweep();
    assertThat(source("staging")).isPresent();
    programs.clear();
    ok(unpublish("pod"));
    assertThat(programs).containsExactly("sync", "umount");
    node.sweep();
    assertThat(folder.resolve("staging")).doesNotExist();
    assertThat(folder.resolve("notes")).isEmptyDirectory();
  }

  @Test
  void aRefusedStageIsUndoneThoughAnEarlierOneLeftItsNote() throws Exception {
    fill();
    new Mounts(Programs::onThisMachine).unmount(folder.resolve("staging"));
    volume.loseDevice();
    capability = capability("xfs", Mode.SINGLE_NODE_WRITER);
    is(Status.Code.FAILED_PRECONDITION, "not xfs", stage());
    assertThat(volume.device).isEmpty();
  }

  @Test
  void aPodKeepsTheNumberOfItsDeadRawDevice() throws IOException {
    capability =
        capability.toBuilder().setBlock(VolumeCapability.BlockVolume.getDefaultInstance()).build();
    ok(publish("pod", false));
    try (InputStream _ =
        Files.newInputStream(folder.resolve("pod"))) { // as the kubelet's lock does
      volume.admitted.clear();
      is(Status.Code.FAILED_PRECONDITION, "delete the pod", publish("pod", false));
    }
  }
}
