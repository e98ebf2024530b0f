package io.kurve.fsclient.mount;

import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.telemetry.Tracer;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.DiskSpace;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.Mounts;
import io.kurve.fsclient.SuspendedException;
import io.kurve.fsprotocol.FallocateModes;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Fallocate;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Time;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A host with one mount, and the kernel in front of it: it numbers requests, and resends one to a
 * successor if the host is killed. A suspension stands for the kill, as it writes nothing.
 */
final class TestHost {
  static final int O_RDWR = 02;
  static final int O_EXCL = 0200;
  static final int O_TRUNC = 01000;
  static final int O_APPEND = 02000;
  static final int O_NOATIME = 01000000;
  static final int O_SYNC = 04010000;
  static final long OWNER = 7;
  static final long MARGIN_BYTES = 50L << 30;

  /** A file descriptor. */
  record Open(long inode, long handle, int flags, boolean keepPages) {}

  final Path cache;
  final AtomicLong spareBytes = new AtomicLong(1L << 40);

  /** By the present process. The threads of a killed one may still send a little. */
  volatile List<FileRequest> sent = new CopyOnWriteArrayList<>();

  /** Answers a request in the metaserver's place. */
  volatile Function<FileRequest, Optional<CompletionStage<FileReply>>> intercept =
      _ -> Optional.empty();

  /** The metaserver applies such a request, but the host is killed before it has the reply. */
  volatile Predicate<FileRequest> killedDuring = _ -> false;

  /** Whether the host is killed after a call, before the kernel has the answer. */
  volatile BooleanSupplier killedBeforeAnswer = () -> false;

  private final TestFileSystem fileSystem;
  private final long cacheBytes;
  private final AtomicLong requests = new AtomicLong();
  private MountSettings settings;
  private CollectorRegistry registry = new CollectorRegistry();
  private Mounts mounts;
  private volatile Mount mount;

  TestHost(TestFileSystem fileSystem, String name, Path cache, CacheMode mode, long cacheBytes) {
    this.fileSystem = fileSystem;
    this.cache = cache;
    this.cacheBytes = cacheBytes;
    settings = new MountSettings(name, "files", name, "boot", mode, fileSystem.notes());
    mounts = process(cacheBytes, registry);
    mount = mounts.start(settings, metadata(), fileSystem.slices);
  }

  private Mounts process(long limitBytes, CollectorRegistry metrics) {
    return new CachedMounts(
        cache,
        limitBytes,
        fileSystem.heapBytes,
        () -> new DiskSpace(MARGIN_BYTES + spareBytes.get(), MARGIN_BYTES, 20),
        fileSystem.clock,
        InstantSource.offset(InstantSource.system(), fileSystem.hostClockOffset),
        metrics,
        Tracer.OFF);
  }

  private FileMetadata metadata() {
    List<FileRequest> own = new CopyOnWriteArrayList<>();
    sent = own;
    return request -> {
      own.add(request);
      CompletionStage<FileReply> reply =
          intercept.apply(request).orElseGet(() -> fileSystem.metaserver.call(request));
      if (killedDuring.test(request)) {
        Stages.await(reply);
        kill();
      }
      return reply;
    };
  }

  /** Makes the metaserver fail such requests. */
  void fail(Predicate<FileRequest> which, ErrorCode code) {
    intercept =
        request ->
            Optional.of(request)
                .filter(which)
                .map(_ -> CompletableFuture.failedStage(new KurveException(code, "planted", "")));
  }

  Mount mount() {
    return mount;
  }

  Mounts mounts() {
    return mounts;
  }

  synchronized void kill() {
    mount.suspend();
  }

  private void restart() {
    kill();
    registry = new CollectorRegistry();
    mounts = process(cacheBytes, registry);
    assertThat(mounts.leftBehind()).containsExactly(settings);
  }

  synchronized void resume() {
    restart();
    mount = mounts.resume(settings.mountId(), mount.keys(), metadata(), fileSystem.slices);
  }

  /** Salvages the old mount, and starts a new one. */
  void reboot() {
    restart();
    String boot = settings.bootId() + "x";
    mounts.salvage(settings.mountId(), boot, metadata(), fileSystem.slices);
    assertThat(mounts.leftBehind()).isEmpty();
    settings =
        new MountSettings(
            settings.mountId() + "x",
            "files",
            settings.host(),
            boot,
            settings.mode(),
            fileSystem.notes());
    mount = mounts.start(settings, metadata(), fileSystem.slices);
  }

  <T> T call(BiFunction<FileOperations, Long, T> operation) {
    long request = requests.addAndGet(2);
    boolean resent = false;
    while (true) {
      FileOperations files = mount.files();
      try {
        T result = operation.apply(files, request);
        if (!killedBeforeAnswer.getAsBoolean()) {
          answered(files, request, resent);
          return result;
        }
      } catch (SuspendedException e) {
        assertThat(mount.status().state()).isEqualTo(MountStatus.State.SUSPENDED);
      } catch (ErrnoException e) {
        answered(files, request, resent);
        throw e;
      }
      resume();
      resent = true;
    }
  }

  private static void answered(FileOperations files, long request, boolean resent) {
    files.answered(request);
    if (resent) {
      files.resendEnded();
    }
  }

  void run(Consumer<FileOperations> operation) {
    call((files, _) -> {
      operation.accept(files);
      return true;
    });
  }

  static Make.Builder file(String name) {
    return Make.newBuilder()
        .setParent(ROOT_INODE)
        .setName(ByteString.copyFromUtf8(name))
        .setMode(0100644);
  }

  Open create(String name) {
    return create(file(name).build(), O_RDWR);
  }

  Open create(Make make, int flags) {
    return opened(call((files, request) -> files.create(request, make, flags)), flags);
  }

  long inode(String name) {
    return attributes(name).getInode();
  }

  Open open(String name, int flags) {
    long inode = inode(name);
    return opened(call((files, request) -> files.open(request, inode, flags)), flags);
  }

  private static Open opened(FileOperations.Opened opened, int flags) {
    return new Open(opened.attributes().getInode(), opened.handle(), flags, opened.keepPages());
  }

  int write(Open file, long offset, byte[] data) {
    // As the volume host does, which tries the path without waits first.
    return call((files, request) ->
        data.length <= 8 << 10 && writeAtOnce(files, request, file, offset, data)
            ? data.length
            : files.write(
                request, file.inode(), file.handle(), offset, ByteBuffer.wrap(data), file.flags()));
  }

  boolean writeAtOnce(Open file, long offset, byte[] data) {
    return call((files, request) -> writeAtOnce(files, request, file, offset, data));
  }

  private static boolean writeAtOnce(
      FileOperations files, long request, Open file, long offset, byte[] data) {
    return files.writeAtOnce(
        request, file.inode(), file.handle(), offset, ByteBuffer.wrap(data), file.flags());
  }

  byte[] read(Open file, long offset, int length) {
    return call((files, _) -> {
      byte[] bytes = new byte[length];
      Arrays.fill(bytes, (byte) 0x55);
      ByteBuffer into = ByteBuffer.wrap(bytes);
      files.read(file.inode(), offset, into);
      return Arrays.copyOf(bytes, into.position());
    });
  }

  long size(Open file) {
    return call((files, _) -> files.getAttributes(file.inode())).getSize();
  }

  void truncate(Open file, long size) {
    SetAttributes change = SetAttributes.newBuilder().setInode(file.inode()).setSize(size).build();
    call((files, request) -> files.setAttributes(request, change));
  }

  Attributes setMtime(Open file, long seconds) {
    SetAttributes.Builder change =
        SetAttributes.newBuilder()
            .setInode(file.inode())
            .setMtime(Time.newBuilder().setSeconds(seconds));
    return call((files, request) -> files.setAttributes(request, change.build()));
  }

  Attributes attributes(String name) {
    return call((files, _) -> files.lookup(ROOT_INODE, ByteString.copyFromUtf8(name)));
  }

  void punch(Open file, long offset, long length) {
    fallocate(file, FallocateModes.PUNCH_HOLE, offset, length);
  }

  void fallocate(Open file, int mode, long offset, long length) {
    Fallocate.Builder range =
        Fallocate.newBuilder()
            .setInode(file.inode())
            .setOffset(offset)
            .setLength(length)
            .setMode(mode);
    call((files, request) -> {
      files.fallocate(request, range.build());
      return true;
    });
  }

  void remove(String name) {
    Remove.Builder remove =
        Remove.newBuilder().setParent(ROOT_INODE).setName(ByteString.copyFromUtf8(name));
    call((files, request) -> {
      files.remove(request, remove.build());
      return true;
    });
  }

  void rename(String from, String to) {
    Rename.Builder rename =
        Rename.newBuilder()
            .setParent(ROOT_INODE)
            .setName(ByteString.copyFromUtf8(from))
            .setNewParent(ROOT_INODE)
            .setNewName(ByteString.copyFromUtf8(to));
    call((files, request) -> {
      files.rename(request, rename.build());
      return true;
    });
  }

  static Lock whole(Open file) {
    return Lock.newBuilder()
        .setInode(file.inode())
        .setOwner(OWNER)
        .setExclusive(true)
        .setLast(Long.MAX_VALUE)
        .build();
  }

  void lock(Open file) {
    run(files -> files.lock(file.handle(), whole(file)));
  }

  void fsync(Open file) {
    run(files -> files.fsync(file.inode(), file.handle()));
  }

  void close(Open file) {
    run(files -> files.flush(file.inode(), file.handle(), OWNER));
    run(files -> files.release(file.handle()));
  }

  /** Any call on a file displaces the state of another. */
  void displaceClosedFiles() {
    for (long other = 1000; other < 41_000; other++) {
      mount.files().flush(other, 0, OWNER);
    }
  }

  void save(String name, byte[] content) {
    Open file = create(name);
    assertThat(write(file, 0, content)).isEqualTo(content.length);
    close(file);
  }

  byte[] load(String name) {
    Open file = open(name, 0);
    byte[] content = read(file, 0, (int) size(file) + 1);
    close(file);
    return content;
  }

  long pendingBytes() {
    return mount.status().pendingBytes();
  }

  Path pendingFolder() {
    return mounts.folder(settings.mountId()).resolve("write");
  }

  long cachedBytes() {
    return (long) metric("read_cache_bytes", Map.of());
  }

  double metric(String name, Map<String, String> labels) {
    String[] keys =
        Stream.of("volume", "operation", "cache", "result")
            .filter(labels::containsKey)
            .toArray(String[]::new);
    String[] values = Arrays.stream(keys).map(labels::get).toArray(String[]::new);
    return Objects.requireNonNull(registry.getSampleValue("kurve_fsclient_" + name, keys, values));
  }
}
