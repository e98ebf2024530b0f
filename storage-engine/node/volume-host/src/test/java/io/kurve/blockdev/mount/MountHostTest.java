package io.kurve.blockdev.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.blockdev.block.HostFixture;
import io.kurve.blockdev.fuse.SharedBuffers;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.keeper.OldKernel;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.fsclient.CacheLimits;
import io.kurve.fsclient.mount.CachedMounts;
import io.kurve.fsprotocol.Publications;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountPoints;
import io.kurve.linux.posix.Posix;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real kernel mounts of a file system in memory. The test plays the keeper, and tells each
 * successor that the kernel cannot resend requests.
 */
@Timeout(300)
class MountHostTest {
  private static final FaultHandler FAULTS = (what, cause) -> new AssertionError(what, cause);

  private static final int SURPLUS = 8;

  @TempDir Path folder;

  private final Posix posix = new Posix();
  private final DescriptorOwner descriptors = new DescriptorOwner(posix);
  private final Map<AttachmentId, KeptAttachment> kept = new ConcurrentHashMap<>();
  private final ThreadEventLoop loop = new ThreadEventLoop("test", FAULTS).start();
  private final MemoryBackends backends = new MemoryBackends(loop);
  private final BlockingQueue<Runnable> retries = new LinkedBlockingQueue<>();
  private SharedBuffers buffers = new SharedBuffers(SURPLUS);
  private MountHost host;
  private Path path;

  @BeforeEach
  void mount() throws Exception {
    path = folder.resolve("a mount");
    host = startHost();
    get(host.mount("files", path.toString(), false));
  }

  @AfterEach
  void shutDown() throws Exception {
    assertThat(get(host.shutDown())).isTrue();
    assertThat(new MountPoints(posix, folder).all()).isEmpty();
    assertThat(descriptors.all()).isEmpty();
    assertThat(kept).isEmpty();
    loop.close();
  }

  @Test
  void whatIsWrittenIsThereInAReadOnlyMount() throws Exception {
    Path file = Files.writeString(Files.createDirectory(path.resolve("d")).resolve("f"), "text");
    Files.setAttribute(file, "user:colour", "green".getBytes(UTF_8));
    get(host.unmount(path.toString(), false));
    assertThat(path).isEmptyDirectory();

    assertThat(get(host.mount("files", path.toString(), true)).readOnly()).isTrue();

    assertThat(file).hasContent("text");
    assertThat((byte[]) Files.getAttribute(file, "user:colour")).asString(UTF_8).isEqualTo("green");
    assertThatThrownBy(() -> Files.delete(file)).hasMessageContaining("Read-only");
    assertThat(get(host.warmup(file.toString())).bytes()).isEqualTo(4);
    refused(ErrorCode.NOT_FOUND, host.warmup(path + "/absent"));
    refused(ErrorCode.NOT_FOUND, host.warmup(folder.toString()));
  }

  @Test
  void aListingOfManyPagesHasEachNameOnce() throws Exception {
    shell(
        "cd \"$0\"; seq -f 'name-%0100g' 400 | xargs touch; seq -f 'name-%0100g' 400 | cmp - <(ls)");
  }

  @Test
  void aFileThatIsOpenForAppendingCanBeMappedShared() throws Exception {
    shell(
        """
        for offset in 0 4; do
          xfs_io -f -a -c 'pwrite -q -S 0x61 0 3' -c 'mmap -rw 0 4096' \\
            -c "mwrite -S 0x62 $offset 1" -c 'pwrite -q -S 0x63 0 1' -c 'msync -s 0 4096' "$0/f"
        done
        """);
    get(host.unmount(path.toString(), false));
    get(host.mount("files", path.toString(), true));

    assertThat(path.resolve("f")).hasContent("baacbaac");
  }

  @Test
  void anIdmappedMountStoresThePodsOwnIdsAndEnforcesPermissions() throws Exception {
    IdmappedMount.run(
        path,
        """
        user='setpriv --reuid 7 --regid 8 --clear-groups'
        echo text >secret; chmod 600 secret; mkdir home; chown 7:8 home
        $user sh -ec 'echo text >home/old; mv home/old home/file; echo more >>home/file
          mkdir home/folder; ln -s file home/link; mkfifo home/fifo; flock home/file true'
        test "$(stat -c %u:%g home/* | uniq)" = 7:8
        if $user cat secret; then exit 1; fi
        """);

    shell(
        """
        cd "$0"; touch unmapped
        test "$(stat -c %u:%g secret unmapped | uniq)" = 0:0
        test "$(stat -c %u:%g home home/* | uniq)" = 7:8
        """);
    assertThat(path.resolve("home/file")).hasContent("text\nmore");
  }

  @Test
  void mountingAgainChangesNothingAlsoThroughALink() throws Exception {
    Path link = Files.createSymbolicLink(folder.resolve("link"), path);

    assertThat(get(host.mount("files", link + "/.", false)).path()).isEqualTo(path.toString());

    assertThat(get(host.list())).extracting(Mounted::state).containsExactly(MountState.READY);
    refused(ErrorCode.ALREADY_EXISTS, host.mount("files", path.toString(), true));
    refused(ErrorCode.ALREADY_EXISTS, host.mount("other", path.toString(), false));
  }

  @Test
  void unsuitableDirectoriesAreRefused() throws Exception {
    Path file = Files.createFile(folder.resolve("file"));
    for (Object bad :
        List.of("relative", folder, file, file + "/below", path + "/inside", folder + "/cache/x")) {
      refused(ErrorCode.INVALID_ARGUMENT, host.mount("files", bad.toString(), false));
    }
    refused(ErrorCode.NOT_FOUND, host.unmount(folder.toString(), true));
  }

  @Test
  void aMountInUseGoesOnlyByForceAndItsWritesAreCommitted() throws Exception {
    OutputStream open = Files.newOutputStream(path.resolve("f"));
    open.write("accepted".getBytes(UTF_8));
    refused(ErrorCode.IN_USE, host.unmount(path.toString(), false));

    get(host.unmount(path.toString(), true));

    assertThatThrownBy(open::close).isInstanceOf(IOException.class);
    get(host.mount("files", path.toString(), false));
    assertThat(path.resolve("f")).hasContent("accepted");
  }

  @Test
  void aBindMountIsServedUntilItIsUnmountedToo() throws Exception {
    Path bound = Files.createDirectory(folder.resolve("bound"));
    shell("mount --bind \"$0\" \"$0/../bound\"");

    assertThat(refused(ErrorCode.IN_USE, host.unmount(path.toString(), false)))
        .contains(bound.toString());

    Files.writeString(bound.resolve("f"), "late");
    assertThat(get(host.list())).extracting(Mounted::state).containsExactly(MountState.DRAINING);
  }

  /** The CSI driver relies on this when a container has copied the mount. */
  @Test
  void aCopyInAnotherMountNamespaceGoesWithTheDirectory() throws Exception {
    Process stranger = start("exec unshare --mount --propagation private sh -c 'echo; read line'");
    try {
      assertThat(stranger.getInputStream().read()).isNotNegative();
      assertThat(refused(ErrorCode.IN_USE, host.unmount(path.toString(), false)))
          .contains("another mount namespace");

      Files.delete(path);

      // The mount is closing, or has closed already.
      try {
        Stages.await(host.unmount(path.toString(), false));
      } catch (KurveException closed) {
        assertThat(closed.code()).isEqualTo(ErrorCode.NOT_FOUND);
      }
    } finally {
      stranger.destroyForcibly().waitFor();
    }
  }

  @Test
  void f10ASuccessorServesOpenFilesAndAnswersAWaitForALock() throws Exception {
    try (FileChannel open =
        FileChannel.open(path.resolve("f"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      open.write(ByteBuffer.wrap("one ".getBytes(UTF_8)));
      Process holder = holdLock();
      Process waiter = start("flock \"$0/lock\" true");
      backends.awaitRefusedLock();

      get(host.handOver());
      host = startHost();

      open.write(ByteBuffer.wrap("two".getBytes(UTF_8)));
      assertThat(waiter.isAlive()).isTrue();
      holder.getOutputStream().close();
      assertThat(waiter.waitFor()).isZero();
    }
    assertThat(path.resolve("f")).hasContent("one two");
  }

  @Test
  void f10AnUnansweredAppendIsInheritedTwiceAndAppliedOnce() throws Exception {
    shell("head -c 100000 /dev/urandom >\"$0/../data\"");
    Process writer;
    try (var _ = backends.stallCommits()) {
      writer =
          start(
              "dd if=\"$0/../data\" of=\"$0/f\" bs=1M oflag=append,sync conv=notrunc status=none");
      backends.awaitCommit();
      for (int n = 0; n < 2; n++) {
        get(host.handOver());
        host = startHost();
      }
    }
    assertThat(writer.waitFor()).isZero();
    assertThat(path.resolve("f")).hasSameBinaryContentAs(folder.resolve("data"));
  }

  @Test
  void aSuccessorEndsAWaitWhoseInterruptItsPredecessorHadRead() throws Exception {
    Process holder = holdLock();
    Process waiter = start("exec flock \"$0/lock\" true");
    backends.awaitRefusedLock();
    get(host.handOver());
    waiter.destroy();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(2 << 20, 8);
      int device = descriptors.all().getFirst().number();
      assertThat(posix.read(device, request, arena.allocate(Posix.CAPTURE_BYTES, 8))).isPositive();
      assertThat(request.get(ValueLayout.JAVA_INT, 4)).as("FUSE_INTERRUPT").isEqualTo(36);
    }

    host = startHost();

    assertThat(waiter.waitFor()).isNotZero();
    holder.getOutputStream().close();
  }

  @Test
  @Tag("long")
  void moreLockWaitsThanBuffersSurviveAHandOver() throws Exception {
    Process holder = holdLock();
    Process waiters = start("seq 300 | xargs -P 300 -n 1 flock --shared \"$0/lock\" true");
    HostFixture.awaitTrue("all wait", () -> backends.refusedLockOwners() == 300);

    get(host.handOver());
    host = startHost();

    holder.getOutputStream().close();
    assertThat(waiters.waitFor()).isZero();
    assertThat(buffers.bytes() >> 20).isOne();
  }

  @Test
  @Tag("long")
  void interruptsAndUnlocksPassWritesThatHoldAllBorrowedBuffers() throws Exception {
    Process holder = holdLock();
    Process waiter = start("exec flock \"$0/lock\" true");
    backends.awaitRefusedLock();
    Process writers;
    try (var _ = backends.stallCommits()) {
      writers =
          start(
              "seq 8 | xargs -P 8 -I {} dd if=/dev/zero of=\"$0/{}\" bs=64k count=1 oflag=sync status=none");
      HostFixture.awaitTrue("all writes are read", () -> buffers.bytes() >> 20 >= 8);

      waiter.destroy();
      assertThat(waiter.waitFor()).isNotZero();
      holder.getOutputStream().close();
      shell("flock \"$0/lock\" true");
    }
    assertThat(writers.waitFor()).isZero();
  }

  @Test
  @Tag("long")
  void fiftyBusyMountsShareTheSurplus() throws Exception {
    int mounts = 50;
    for (int n = 1; n < mounts; n++) {
      get(host.mount("files", path + "-" + n, false));
    }
    Process busy =
        start(
            """
            cd "$0/.."; head -c 200000 /dev/urandom >data
            for mount in a\\ mount*; do seq -f "$mount/$mount.%g" 6; done |
              xargs -d '\\n' -P 300 -n 1 sh -c \\
                'dd if=data of="$0" bs=1M oflag=sync status=none && dd if="$0" bs=1M iflag=direct status=none | cmp - data'
            """);
    long peak = 0;
    while (!busy.waitFor(5, TimeUnit.MILLISECONDS)) {
      peak = Math.max(peak, buffers.bytes());
    }

    assertThat(busy.exitValue()).isZero();
    assertThat(peak >> 20).isLessThanOrEqualTo(2 * mounts + SURPLUS + SURPLUS / 2);
  }

  /** The process holds the lock until its input is closed. */
  private Process holdLock() throws IOException {
    Process holder = start("flock \"$0/lock\" sh -c 'echo; read line'");
    assertThat(holder.getInputStream().read()).isNotNegative();
    return holder;
  }

  @Test
  void aDeadMountIsReportedAndReplacedAndItsWritesAreCommitted() throws Exception {
    writeAndLoseTheMount();

    host = startHost();

    assertThat(get(host.list())).extracting(Mounted::state).containsExactly(MountState.FAILED);
    assertThat(get(host.mount("files", path.toString(), false)).state())
        .isEqualTo(MountState.READY);
    assertThat(path.resolve("f")).hasContent("accepted");
  }

  @Test
  void whileAnEarlierMountsDataIsNotCommittedItsPathIsNeitherUnmountedNorMounted()
      throws Exception {
    writeAndLoseTheMount();
    backends.refuseSessions(true);
    host = startHost();

    refused(ErrorCode.UNAVAILABLE, host.unmount(path.toString(), false));
    refused(ErrorCode.UNAVAILABLE, host.mount("files", path.toString(), false));

    backends.refuseSessions(false);
    get(host.mount("files", path.toString(), false));
    assertThat(path.resolve("f")).hasContent("accepted");
  }

  @Test
  void aFailedSalvageIsRepeatedWithoutAnotherMount() throws Exception {
    writeAndLoseTheMount();
    backends.refuseSessions(true);
    host = startHost();
    retries.take().run();
    Runnable next = retries.take();
    refused(ErrorCode.UNAVAILABLE, host.mount("files", path.toString(), false));
    assertThat(retries).as("one retry is due at a time").isEmpty();

    backends.refuseSessions(false);
    next.run();

    backends.awaitCommit();
    get(host.mount("files", path.toString(), false));
    assertThat(path.resolve("f")).hasContent("accepted");
  }

  @Test
  void aRetryKeepsTheDataWhileTheHostIsUnpublishedOrTheFolderIsUnreadable() throws Exception {
    Publications publications = backends.publications();
    get(publications.publish("node", new Access(false, true)));
    writeAndLoseTheMount();
    backends.refuseSessions(true);
    host = startHost();
    Runnable first = retries.take();
    backends.refuseSessions(false);
    get(publications.unpublish(Optional.of("node")));
    first.run();
    Runnable second = retries.take();

    Path mount;
    try (Stream<Path> mounts = Files.list(folder.resolve("cache/mounts"))) {
      mount = mounts.findAny().orElseThrow();
    }
    Path aside = Files.move(mount, folder.resolve("aside"));
    Files.createDirectory(mount);
    second.run();
    Files.move(aside, mount, StandardCopyOption.REPLACE_EXISTING);

    get(publications.publish("node", new Access(false, true)));
    retries.take().run();
    backends.awaitCommit();
    get(host.mount("files", path.toString(), false));
    assertThat(path.resolve("f")).hasContent("accepted");
  }

  @Test
  void aRetryLeavesTheMountsOfAHandOverAlone() throws Exception {
    writeAndLoseTheMount();
    backends.refuseSessions(true);
    host = startHost();
    Runnable retry = retries.take();
    backends.refuseSessions(false);
    get(host.mount("files", path.toString(), false));
    try (OutputStream open = Files.newOutputStream(path.resolve("g"))) {
      open.write("one ".getBytes(UTF_8));
      get(host.handOver());

      retry.run();

      host = startHost();
      open.write("two".getBytes(UTF_8));
    }
    assertThat(path.resolve("g")).hasContent("one two");
  }

  @Test
  void aFencedMountIsReportedAndReplaced() throws Exception {
    backends.evict("node");
    assertThatThrownBy(() -> Files.createFile(path.resolve("f")))
        .hasMessageContaining("Input/output");
    assertThat(get(host.list())).extracting(Mounted::state).containsExactly(MountState.FAILED);

    get(host.mount("files", path.toString(), false));

    assertThat(Files.createFile(path.resolve("f"))).exists();
  }

  @Test
  void anUnpublishedHostIsFencedAndMountsOnlyWhenItIsPublishedAgain() throws Exception {
    Publications publications = backends.publications();
    Access access = new Access(false, true);
    assertThat(get(publications.publish("node", access)).sessions()).hasSize(1);

    assertThat(get(publications.unpublish(Optional.of("node"))).sessions()).isEmpty();

    assertThatThrownBy(() -> Files.createFile(path.resolve("f")))
        .hasMessageContaining("Input/output");
    refused(ErrorCode.FENCED, host.mount("files", path.toString(), false));
    get(publications.publish("node", new Access(true, true)));
    get(host.mount("files", path.toString(), true));
    assertThat(path).isEmptyDirectory();
    get(host.unmount(path.toString(), false));
    assertThat(get(publications.admitted()).sessions()).isEmpty();
  }

  private void writeAndLoseTheMount() throws Exception {
    OutputStream open = Files.newOutputStream(path.resolve("f"));
    open.write("accepted".getBytes(UTF_8));
    get(host.handOver());
    kept.clear();
    descriptors.all().forEach(one -> descriptors.close(one.attachment(), one.role()));
    assertThatThrownBy(open::close).isInstanceOf(IOException.class);
  }

  private MountHost startHost() throws IOException {
    MountDescriptorStore descriptorStore =
        new MountDescriptorStore() {
          @Override
          public void deposit(KeptAttachment one) {
            kept.put(one.attachment(), OldKernel.withoutResending(one));
          }

          @Override
          public void remove(AttachmentId id) {
            kept.remove(id);
          }
        };
    buffers = new SharedBuffers(SURPLUS);
    Path cache = folder.resolve("cache");
    Mounter mounter =
        new Mounter(
            "node",
            new Mounter.Kernel(
                posix,
                descriptors,
                descriptorStore,
                new MountPoints(posix, folder),
                buffers,
                FAULTS),
            new CachedMounts(
                cache,
                new CacheLimits(64 << 20, 0),
                loop,
                InstantSource.system(),
                new CollectorRegistry(),
                Tracer.OFF),
            backends);
    MountHost started = new MountHost(mounter, cache, retries::add);
    started.inherit(List.copyOf(kept.values()));
    return started;
  }

  private void shell(String script) throws Exception {
    assertThat(start(script).waitFor()).as(script).isZero();
  }

  /** The mount is $0. */
  private Process start(String script) throws IOException {
    return new ProcessBuilder("bash", "-ec", script, path.toString())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get();
  }

  /** Returns the refusal's text. */
  private static String refused(ErrorCode code, CompletionStage<?> stage) {
    KurveException refusal =
        assertThatThrownBy(() -> stage.toCompletableFuture().get())
            .cause()
            .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.type(KurveException.class))
            .actual();
    assertThat(refusal.code()).as(refusal.text()).isEqualTo(code);
    return refusal.text();
  }
}
