package io.kurve.blockdev.mount;

import io.kurve.blockdev.fuse.FileConnection;
import io.kurve.blockdev.fuse.SharedBuffers;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.mount.Backends.Backend;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.Mounts;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountPoints;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.OwnedDescriptor.Role;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Makes mounts: new ones, and those that a predecessor left with the keeper. */
public final class Mounter {
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  /** Covers a metaserver's failover, and stays below the deadline of the caller's call. */
  private static final Duration SESSION_DEADLINE = Duration.ofSeconds(20);

  private static final Duration NEGOTIATION_DEADLINE = Duration.ofSeconds(10);

  /** What a mount needs of this process to serve the kernel. */
  public record Kernel(
      Posix posix,
      DescriptorOwner descriptors,
      MountDescriptorStore descriptorStore,
      MountPoints points,
      SharedBuffers buffers,
      FaultHandler faults) {}

  private final String host;
  private final String bootId;
  private final Kernel kernel;
  private final MountDeposit.Store store;
  private final Mounts clients;
  private final Backends backends;
  private final AbandonedOpenings abandoned = new AbandonedOpenings();

  public Mounter(String host, Kernel kernel, Mounts clients, Backends backends) throws IOException {
    this.host = host;
    this.bootId = Files.readString(BOOT_ID).strip();
    this.kernel = kernel;
    this.store =
        new MountDeposit.Store(kernel.posix(), kernel.descriptors(), kernel.descriptorStore());
    this.clients = clients;
    this.backends = backends;
  }

  MountPoints points() {
    return kernel.points();
  }

  Backends.Found find(String fileSystem) {
    return backends.find(fileSystem).toCompletableFuture().join();
  }

  HostedMount mount(String fileSystem, Backends.Found found, MountPlace place) throws IOException {
    abandoned.requireBelowLimit(found.id(), fileSystem);
    AttachmentId id = MountDeposit.newId(new SecureRandom());
    MountSettings settings =
        new MountSettings(
            MountDeposit.mountId(id),
            fileSystem,
            host,
            bootId,
            found.mode(),
            place.addedTo(found.address()));
    Backend backend = backends.connect(settings.notes());
    Mount client = openSession(found.id(), settings, backend);
    try {
      return mountSession(id, found.id(), client, backend);
    } catch (IOException | RuntimeException e) {
      try {
        store.release(id);
        client.abort();
        if (points().at(Path.of(place.path())).isPresent()) {
          points().detach(place.path());
        }
      } finally {
        backend.close().run();
      }
      throw e;
    }
  }

  /** If this fails, it closes the backend, but only after a session that opens late is closed. */
  private Mount openSession(long fileSystemId, MountSettings settings, Backend backend) {
    CompletableFuture<Mount> opening =
        Waiting.start(
            "opening a session with " + settings.fileSystem(),
            () -> clients.start(settings, backend.metadata(), backend.slices()));
    boolean ended = Stages.ends(opening, SESSION_DEADLINE);
    if (ended && !opening.isCompletedExceptionally()) {
      return opening.join();
    }
    var _ = opening.thenAccept(Mount::abort).whenComplete((_, _) -> backend.close().run());
    if (ended) {
      return opening.join();
    }
    abandoned.add(fileSystemId, opening);
    throw new KurveException(
        ErrorCode.UNAVAILABLE,
        "no metaserver of file system %s answered within %d s"
            .formatted(settings.fileSystem(), SESSION_DEADLINE.toSeconds()),
        "see `kurve cluster status`, then mount again");
  }

  private HostedMount mountSession(
      AttachmentId id, long fileSystemId, Mount client, Backend backend) throws IOException {
    String name = client.settings().fileSystem();
    MountPlace place = MountPlace.of(client.settings());
    OwnedDescriptor descriptor =
        kernel
            .descriptors()
            .own(id, Role.FUSE_CONNECTION, FileConnection.openDevice(kernel.posix()));
    OwnedDescriptor memoryFile =
        kernel.descriptors().own(id, Role.FLIGHT_TABLE, kernel.posix().memoryFile("kurve-" + id));
    FileConnection connection =
        FileConnection.create(resources(descriptor, memoryFile), client.files());
    boolean resends =
        connection
            .mount(points().source(name), place.path(), place.readOnly())
            .orTimeout(NEGOTIATION_DEADLINE.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    String device = points().at(Path.of(place.path())).orElseThrow().device();
    KernelReadAhead.raise(device);
    MountDeposit deposit =
        MountDeposit.make(
            store,
            MountDeposit.describe(id, fileSystemId, name, device, resends),
            clients.folder(client.settings().mountId()),
            client.keys());
    return new HostedMount(deposit, connection, client, backend);
  }

  /** Aborts the connection if it cannot be served. */
  HostedMount resume(KeptAttachment kept, List<MountSettings> leftBehind) throws IOException {
    try {
      String mountId = MountDeposit.mountId(kept.attachment());
      return resume(
          new MountDeposit(store, kept),
          leftBehind.stream()
              .filter(settings -> settings.mountId().equals(mountId))
              .findAny()
              .orElseThrow(() ->
                  new KurveException(
                      ErrorCode.NOT_FOUND,
                      clients.folder(mountId) + " is missing or damaged",
                      "keep the cache folder while file systems are mounted")));
    } catch (IOException | RuntimeException e) {
      store.release(kept.attachment());
      throw e;
    }
  }

  private HostedMount resume(MountDeposit deposit, MountSettings settings) throws IOException {
    Optional<MountKeys> keys =
        settings.wrappedKey().isPresent() ? Optional.of(deposit.keys()) : Optional.empty();
    Backend backend = backends.connect(settings.notes());
    try {
      Mount client = clients.resume(settings.mountId(), keys, backend.metadata(), backend.slices());
      try {
        AttachmentId id = deposit.kept().attachment();
        FileConnection.Resources resources =
            resources(
                store.descriptor(id, Role.FUSE_CONNECTION),
                store.descriptor(id, Role.FLIGHT_TABLE));
        FileConnection connection =
            FileConnection.resume(resources, deposit.limits(), client.files(), deposit.resends());
        return new HostedMount(deposit, connection, client, backend);
      } catch (PosixException | RuntimeException e) {
        client.suspend(); // frees the folder for a salvage
        throw e;
      }
    } catch (PosixException | RuntimeException e) {
      backend.close().run();
      throw e;
    }
  }

  List<MountSettings> leftBehind() {
    return clients.leftBehind();
  }

  /**
   * Commits the pending data of a mount whose connection is gone. Waits without limit.
   *
   * @param awaited whether a start, a mount or an unmount needs an end, even if the host is fenced
   */
  void salvage(MountSettings settings, boolean awaited) {
    Backend backend = backends.connect(settings.notes());
    try {
      if (awaited) {
        clients.salvage(settings.mountId(), bootId, backend.metadata(), backend.slices());
      } else {
        clients.salvageUnlessFenced(
            settings.mountId(), bootId, backend.metadata(), backend.slices());
      }
    } finally {
      backend.close().run();
    }
  }

  boolean isSalvaged(MountSettings settings) {
    return Files.notExists(clients.folder(settings.mountId()));
  }

  List<Path> lost() {
    return clients.lost();
  }

  private FileConnection.Resources resources(OwnedDescriptor device, OwnedDescriptor memoryFile) {
    return new FileConnection.Resources(
        kernel.posix(), device, memoryFile, kernel.buffers(), kernel.faults());
  }
}
