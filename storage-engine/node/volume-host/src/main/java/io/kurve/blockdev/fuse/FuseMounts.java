package io.kurve.blockdev.fuse;

import io.kurve.client.BlockVolume;
import io.kurve.client.Resumption;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Volume;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Makes mounts, each in a directory of its own named after the attachment. */
public final class FuseMounts {
  public static final Path DEVICE = Path.of("/dev/fuse");

  /** Half of it is as many as one device can have in flight. */
  public static final int SURPLUS_BUFFERS = 128;

  private static final String PURPOSE = "create a block device";
  private static final Duration NEGOTIATION_DEADLINE = Duration.ofSeconds(10);

  private final Posix posix;
  private final DescriptorOwner descriptors;
  private final Path parent;
  private final FuseLimits limits;
  private final SharedBuffers buffers;
  private final FuseMetrics metrics;
  private final FaultHandler faults;

  /**
   * @param parent where the mounts' directories are made
   */
  public FuseMounts(
      Posix posix,
      DescriptorOwner descriptors,
      Path parent,
      FuseLimits limits,
      FuseMetrics metrics,
      FaultHandler faults) {
    this.posix = posix;
    this.descriptors = descriptors;
    this.parent = parent;
    this.limits = limits;
    this.buffers = new SharedBuffers(SURPLUS_BUFFERS);
    this.metrics = metrics;
    this.faults = faults;
  }

  /** Makes the directory for a mount, durably. */
  public void remember(AttachmentId attachment) throws IOException {
    Files.createDirectories(parent.resolve(attachment.toString()));
    try (FileChannel names = FileChannel.open(parent)) {
      names.force(true);
    }
  }

  /**
   * @param volume whose attachment has its directory
   * @param onRefused told why, once, when the mount has become EIO for ever
   * @throws KurveException UNSUPPORTED when this machine or user can't mount
   */
  public FuseMount mount(BlockVolume volume, Consumer<String> onRefused)
      throws IOException, InterruptedException {
    int number = FuseDevice.open(posix, PURPOSE);
    OwnedDescriptor descriptor =
        descriptors.own(volume.attachment(), OwnedDescriptor.Role.FUSE_CONNECTION, number);
    Path directory = parent.resolve(volume.attachment().toString());
    FuseMount.Parts parts;
    try {
      RequestFile file = createRequestFile(volume.attachment());
      FlightTable flights = FlightTable.fresh(file.firstPage());
      volume.dataKey().ifPresent(flights::storeKey);
      Requests none = new Requests(file, flights, List.of());
      mountOn(directory, number, volume);
      parts = parts(descriptor, volume, limits, none, onRefused);
    } catch (IOException | RuntimeException e) {
      closeAll(volume.attachment());
      throw e;
    }
    FuseMount mount = new FuseMount(posix, descriptors, directory, volume, parts);
    parts.connection().start(faults);
    awaitNegotiation(mount, parts.connection(), directory);
    return mount;
  }

  private RequestFile createRequestFile(AttachmentId attachment) throws PosixException {
    int number = posix.memoryFile("kurve-" + attachment);
    OwnedDescriptor owned = descriptors.own(attachment, OwnedDescriptor.Role.FLIGHT_TABLE, number);
    RequestFile file = new RequestFile(posix, owned, RequestFile.DEVICE_MARKER_AT);
    file.format();
    return file;
  }

  /** What a device's memory file holds. */
  private record Requests(RequestFile file, FlightTable flights, List<RequestBuffer> inherited) {}

  /**
   * A mount that another process made and served until it ended.
   *
   * @param known its limits, as the kernel was told; its descriptors are owned already
   * @param resends whether the kernel sends unanswered requests again
   * @throws KurveException UNSUPPORTED if its unanswered requests cannot be found
   */
  public Inherited inherit(AttachmentId attachment, FuseLimits known, boolean resends)
      throws PosixException {
    OwnedDescriptor connection = owned(attachment, OwnedDescriptor.Role.FUSE_CONNECTION);
    OwnedDescriptor table = owned(attachment, OwnedDescriptor.Role.FLIGHT_TABLE);
    RequestFile file = new RequestFile(posix, table, RequestFile.DEVICE_MARKER_AT);
    FlightTable flights = FlightTable.left(file.firstPage());
    List<RequestBuffer> inherited = new FuseDevice(posix, connection).takeOver(file, resends);
    return new Inherited(
        attachment, known, resends, connection, new Requests(file, flights, inherited));
  }

  private OwnedDescriptor owned(AttachmentId attachment, OwnedDescriptor.Role role) {
    return descriptors.of(attachment).stream()
        .filter(descriptor -> descriptor.role() == role)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(attachment + " has no " + role));
  }

  /** A mount on its way from one process to the next. */
  public final class Inherited {
    private final AttachmentId attachment;
    private final FuseLimits known;
    private final boolean resends;
    private final OwnedDescriptor connection;
    private final Requests requests;

    private Inherited(
        AttachmentId attachment,
        FuseLimits known,
        boolean resends,
        OwnedDescriptor connection,
        Requests requests) {
      this.attachment = attachment;
      this.known = known;
      this.resends = resends;
      this.connection = connection;
      this.requests = requests;
    }

    /** With what its volume is resumed. */
    public Resumption resumption(Volume volume) {
      FlightTable flights = requests.flights();
      return new Resumption(
          volume, attachment, flights.highest(), flights.unanswered(), flights.key());
    }

    /**
     * Serves it, beginning with what the last process did not answer.
     *
     * @param onRefused told why, once, when the mount has become EIO for ever
     */
    public FuseMount serve(BlockVolume volume, Consumer<String> onRefused) throws IOException {
      FuseMount.Parts parts = parts(connection, volume, known, requests, onRefused);
      FuseMount mount =
          new FuseMount(posix, descriptors, parent.resolve(attachment.toString()), volume, parts);
      parts.connection().resume(faults, requests.inherited(), resends);
      return mount;
    }
  }

  private FuseMount.Parts parts(
      OwnedDescriptor descriptor,
      BlockVolume volume,
      FuseLimits agreed,
      Requests requests,
      Consumer<String> onRefused)
      throws PosixException {
    BufferPool pool =
        new BufferPool(buffers, requests.file(), requests.inherited(), agreed.buffers());
    FuseReplies replies = new FuseReplies(posix, descriptor, pool);
    DataRequests data = new DataRequests(volume, replies, requests.flights(), metrics, onRefused);
    // Its device may be idle: no request would tell.
    var unused = volume.fenced().thenAccept(data::refuse);
    FuseConnection connection =
        new FuseConnection(posix, descriptor, volume, agreed, pool, replies, data);
    return new FuseMount.Parts(agreed, pool, data, connection);
  }

  private void closeAll(AttachmentId attachment) {
    descriptors.close(attachment, OwnedDescriptor.Role.FUSE_CONNECTION);
    descriptors.close(attachment, OwnedDescriptor.Role.FLIGHT_TABLE);
  }

  /** What a mount agrees on with the kernel. */
  public FuseLimits limits() {
    return limits;
  }

  /** For the host's file systems too. */
  public SharedBuffers buffers() {
    return buffers;
  }

  /** Ends a mount that nobody serves: what waits in it fails. */
  public void abort(AttachmentId attachment) throws PosixException {
    try {
      posix.unmount(
          parent.resolve(attachment.toString()).toString(), Posix.MNT_FORCE | Posix.MNT_DETACH);
    } catch (PosixException e) {
      if (!e.is(Errno.EINVAL) && !e.is(Errno.ENOENT)) { // not mounted any more is fine
        throw e;
      }
    }
  }

  /** Removes the directory that a mount had. */
  public void forget(AttachmentId attachment) throws IOException {
    Files.deleteIfExists(parent.resolve(attachment.toString()));
  }

  /** The volume's series go with its last mount on this host. */
  public void forgetMetrics(String volumeName) {
    metrics.forget(volumeName);
  }

  private static void awaitNegotiation(FuseMount mount, FuseConnection connection, Path directory)
      throws IOException, InterruptedException {
    try {
      connection
          .negotiated()
          .orTimeout(NEGOTIATION_DEADLINE.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException e) {
      mount.close();
      if (e.getCause() instanceof KurveException known) {
        throw known;
      }
      if (e.getCause() instanceof TimeoutException) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            "the kernel did not initialize the FUSE connection on " + directory,
            "look in dmesg for the reason",
            e);
      }
      throw e;
    }
  }

  private void mountOn(Path directory, int number, BlockVolume volume) throws PosixException {
    // Otherwise only a number of pages limits a read, and pages may have 16 or 64 KiB.
    String options =
        "fd=" + number + ",rootmode=40000,user_id=0,group_id=0,max_read=" + limits.maxWriteBytes();
    try {
      posix.mount(
          "kurve-" + volume.attachment(),
          directory.toString(),
          MountTable.VOLUME_TYPE,
          Posix.MS_NOSUID | Posix.MS_NODEV | Posix.MS_NOEXEC,
          options);
    } catch (PosixException e) {
      throw FuseDevice.refused(PURPOSE, e);
    }
  }
}
