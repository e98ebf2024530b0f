package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.metadata.VolumeHostService.DeviceState;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.call.Use;
import io.kurve.csi.node.StagedNotes.Note;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.tool.Programs;
import io.kurve.linux.loop.HeldDevice;
import io.kurve.linux.posix.MountTable.Mount;
import io.kurve.linux.posix.Posix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a volume to this node and takes it away. That something is mounted proves nothing (rule
 * 33): each time the mount is compared with the device, and the device with what the MDS admits.
 *
 * <pre>
 *   published to this node? ── no ──> FAILED_PRECONDITION
 *   the host's device is of an attachment that the MDS has? ── no ──> unmount, detach it by force
 *   fence what else this node has had (an earlier boot) ── note ── attach ── hold the device
 *   raw: done.   the staging path has this device? ── no ──> unmount, file system, mount
 *   the file system has failed, and no pod has it? ── yes ──> unmount, check, mount
 * </pre>
 *
 * Whoever calls has the volume to himself.
 */
final class Staging {

  private static final Logger LOG = LoggerFactory.getLogger(Staging.class);

  private final String host;
  private final Clusters clusters;
  private final StagedNotes notes;
  private final Programs programs;
  private final Mounts mounts;
  private final FileSystems fileSystems;
  private final Posix posix = new Posix();

  Staging(String host, Clusters clusters, StagedNotes notes, Programs programs) {
    this.host = host;
    this.clusters = clusters;
    this.notes = notes;
    this.programs = programs;
    this.mounts = new Mounts(programs);
    this.fileSystems = new FileSystems(programs, mounts);
  }

  /**
   * @param publication as the publish context names it; empty when it names none
   */
  record Wanted(
      VolumeHandle handle, String publication, Path staging, Use use, String mkfsOptions) {}

  /** Returns the device, held. Without effect when all is as wanted. */
  HeldDevice stage(Wanted wanted) throws IOException, InterruptedException {
    Cluster cluster = clusters.of(wanted.handle());
    Provisioned volume = Stages.await(cluster.provisioning().provisioned(wanted.handle().volume()));
    boolean readOnly = publication(volume, wanted).access().readOnly();
    Note note =
        new Note(
            wanted.handle(),
            volume.volume().id(),
            volume.volume().name(),
            wanted.use().block(),
            wanted.staging());
    boolean first = notes.read(wanted.handle()).isEmpty() || isAbandoned(wanted.handle());
    try {
      return prepare(cluster, attach(cluster, volume, note), wanted, readOnly);
    } catch (IOException | RuntimeException failure) {
      // The kubelet takes a volume that it could not stage for one that it need not unstage.
      if (first) {
        undo(note, failure);
      }
      throw failure;
    }
  }

  private void undo(Note note, Exception failure) throws InterruptedException {
    try {
      unstage(note.handle(), note.staging());
    } catch (IOException | CsiException | KurveException also) {
      failure.addSuppressed(also);
    }
  }

  private HeldDevice prepare(
      Cluster cluster, AttachedDevice attached, Wanted wanted, boolean readOnly)
      throws IOException, InterruptedException {
    HeldDevice device = hold(attached);
    boolean prepared = false;
    try {
      // The flag outlives a loop device's file, so it is set either way.
      setReadOnly(device, readOnly);
      if (wanted.use().block()) {
        endResumption(cluster, attached);
      } else if (!isMounted(device, wanted)) {
        mount(cluster, attached, device, wanted, readOnly, false);
      } else if (failure(wanted.staging()).isPresent()
          && mounts.besides(device, wanted.staging()).isEmpty()) {
        LOG.warn("volume {}: its failed file system is mounted anew", attached.volumeName());
        mounts.unmountEverywhere(wanted.staging());
        mount(cluster, attached, device, wanted, readOnly, true);
      }
      prepared = true;
      return device;
    } finally {
      if (!prepared) {
        device.close();
      }
    }
  }

  private void setReadOnly(HeldDevice device, boolean readOnly)
      throws IOException, InterruptedException {
    programs.run("blockdev", readOnly ? "--setro" : "--setrw", device.path().toString()).orThrow();
  }

  /** Empty unless a file system that has failed is mounted at that staging path. */
  Optional<String> failure(Path staging) throws IOException {
    Optional<Mount> mount = mounts.at(staging);
    return mount.isEmpty() ? Optional.empty() : FileSystemFailure.of(mount.get());
  }

  /**
   * What is written to the raw device from now on is somebody's data: no mkfs that was begun goes
   * on.
   */
  private static void endResumption(Cluster cluster, AttachedDevice attached) {
    Provisioned volume = Stages.await(cluster.provisioning().provisioned(attached.volume()));
    if (volume.fileSystemBegun()) {
      Stages.await(
          cluster
              .provisioning()
              .recordFileSystem(
                  attached.volume(),
                  attached.attachment(),
                  volume.volume().formatted().orElseThrow(),
                  true));
    }
  }

  private Publication publication(Provisioned volume, Wanted wanted) {
    return volume
        .publicationOf(host)
        .filter(found -> List.of("", Long.toString(found.id())).contains(wanted.publication()))
        .orElseThrow(() ->
            new CsiException(
                Status.Code.FAILED_PRECONDITION,
                "volume %s is not published to %s (publication %s)"
                    .formatted(volume.volume().name(), host, wanted.publication()),
                "if this persists, delete the pod so that its VolumeAttachment is recreated"));
  }

  private AttachedDevice attach(Cluster cluster, Provisioned volume, Note note)
      throws IOException, InterruptedException {
    List<Attachment> own =
        volume.use().attachments().stream().filter(one -> one.host().equals(host)).toList();
    Optional<Note> before = notes.read(note.handle());
    Optional<AttachedDevice> present = device(cluster, note.volumeName());
    Optional<AttachedDevice> current = present.filter(device -> isAdmitted(device, own));
    if (current.isPresent()
        && before.isPresent()
        && !before.get().equals(note)
        && isUsed(before.get())) {
      throw new CsiException(
          Status.Code.ALREADY_EXISTS,
          "volume %s is already staged at %s with different options"
              .formatted(note.volumeName(), before.get().staging()),
          "stop the workload that uses the volume on this node first");
    }
    if (!before.equals(Optional.of(note))) {
      notes.write(note);
    }
    if (current.isPresent()) {
      return current.get();
    }
    // Fenced before its device goes: nothing that it still holds may arrive later.
    for (Attachment earlier : own) {
      Stages.await(cluster.volumes().fence(earlier.id()));
    }
    if (present.isPresent()) {
      LOG.warn(
          "volume {}: {} is dead and is replaced", note.volumeName(), present.get().attachment());
      detach(cluster, present.get(), true);
    }
    AttachedDevice fresh = Stages.await(cluster.host().get().attach(note.volumeName()));
    if (!fresh.volume().equals(note.volume())) {
      throw new CsiException(
          Status.Code.ABORTED,
          "another volume now has the name " + note.volumeName(),
          "retry the call");
    }
    return fresh;
  }

  private boolean isUsed(Note note) throws IOException {
    return note.block() || mounts.at(note.staging()).isPresent();
  }

  private static boolean isAdmitted(AttachedDevice device, List<Attachment> own) {
    return device.state() == DeviceState.READY
        && own.stream()
            .anyMatch(one ->
                one.id().equals(device.attachment())
                    && List.of(Attachment.State.OPEN, Attachment.State.LEASE_EXPIRED)
                        .contains(one.state()));
  }

  private boolean isMounted(HeldDevice device, Wanted wanted) throws IOException {
    Optional<Mount> mount = mounts.at(wanted.staging());
    if (mount.isEmpty() || !Mounts.isOf(mount.get(), device)) {
      return false;
    }
    if (!List.of("", mount.get().type()).contains(wanted.use().fileSystem())) {
      throw new CsiException(
          Status.Code.ALREADY_EXISTS,
          "volume %s is staged as %s".formatted(wanted.handle(), mount.get().type()),
          "set that fsType in its PersistentVolume");
    }
    return true;
  }

  private void mount(
      Cluster cluster,
      AttachedDevice attached,
      HeldDevice device,
      Wanted wanted,
      boolean readOnly,
      boolean failed)
      throws IOException, InterruptedException {
    mounts.unmount(wanted.staging());
    VolumeId id = attached.volume();
    // Read now that nobody else can write: what was read before may be of another holder's time.
    Provisioned volume = Stages.await(cluster.provisioning().provisioned(id));
    if (volume.volume().sizeBytes() > attached.sizeBytes()) {
      Stages.await(cluster.host().get().resize(attached.volumeName()));
    }
    boolean readerFormats = readOnly && lacksFileSystem(volume);
    if (readerFormats) {
      requireFirstReader(volume, "has no file system yet", "formatted it");
      setReadOnly(device, false);
    } else if (readOnly) {
      // udev may have read the device while another node was still formatting it.
      programs.run("blockdev", "--flushbufs", attached.device()).orThrow();
    }
    String type =
        fileSystems.ensure(
            device,
            volume,
            new FileSystems.Wish(wanted.use(), wanted.mkfsOptions()),
            (fileSystem, whole) ->
                Stages.await(
                    cluster
                        .provisioning()
                        .recordFileSystem(id, attached.attachment(), fileSystem, whole)));
    if (readerFormats) {
      setReadOnly(device, true);
    }
    if (readOnly) {
      mountReadOnly(cluster, id, device, type, wanted);
    } else {
      fileSystems.mount(device, type, wanted.use().mountOptions(), failed, wanted.staging());
    }
    LOG.info(
        "volume {} is staged: {} at {}", attached.volumeName(), device.path(), wanted.staging());
  }

  /**
   * A snapshot of a mounted file system has synced data that is only in the journal, so the journal
   * is replayed, not skipped. The kernel does that in a read-only mount of a writable device. It
   * marks the journal clean last, and until then no other node can mount the volume (ADR 102).
   */
  private void mountReadOnly(
      Cluster cluster, VolumeId id, HeldDevice device, String type, Wanted wanted)
      throws IOException, InterruptedException {
    MountOptions options = MountOptions.of(type, wanted.use().mountOptions(), true);
    if (mounts.mountIfClean(device, type, options, wanted.staging())) {
      return;
    }
    // The probe and the mount can take long, and a writer may have been published meanwhile.
    Provisioned volume = Stages.await(cluster.provisioning().provisioned(id));
    requireFirstReader(volume, "needs its journal replayed", "replayed the journal");
    setReadOnly(device, false);
    try {
      mounts.mount(device, type, options, wanted.staging());
      mounts.unmount(wanted.staging());
    } finally {
      setReadOnly(device, true);
    }
    LOG.info("volume {}: its journal is replayed", volume.volume().name());
    mounts.mount(device, type, options, wanted.staging());
  }

  private static boolean lacksFileSystem(Provisioned volume) {
    return volume.fileSystemBegun()
        || (volume.volume().formatted().isEmpty() && volume.volume().mappedBytes() == 0);
  }

  /**
   * One node alone prepares a volume that is only read: the one that has had it longest, while
   * nobody else can write.
   */
  private void requireFirstReader(Provisioned volume, String need, String done) {
    Optional<String> first =
        volume.publications().stream()
            .min(Comparator.comparingLong(Publication::id))
            .map(Publication::host);
    if (!first.equals(Optional.of(host))
        || !volume.publications().stream().allMatch(one -> one.access().readOnly())
        || volume.use().attachments().stream()
            .anyMatch(one -> one.state() == Attachment.State.FENCING)) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "volume %s is requested read-only and %s, and another node has it too"
              .formatted(volume.volume().name(), need),
          "wait until that node has " + done);
    }
  }

  /** Needs no MDS. Without effect when it is not staged there. */
  void unstage(VolumeHandle handle, Path staging) throws IOException, InterruptedException {
    mounts.unmount(staging);
    Optional<Note> note = notes.read(handle).filter(found -> found.staging().equals(staging));
    if (note.isPresent()) {
      if (!note.get().block()) {
        mounts.unmountEverywhere(staging);
      }
      Cluster cluster = clusters.of(handle);
      Optional<AttachedDevice> device = device(cluster, note.get().volumeName());
      if (device.isEmpty()) {
        // An attach of a plug-in that died may be under way: this waits for it.
        Lookups.find(
            cluster.host().get().detach(note.get().volumeName(), false).thenApply(_ -> true));
      } else if (device.get().volume().equals(note.get().volume())) {
        detach(cluster, device.get(), device.get().state() == DeviceState.FAILED);
      }
      notes.remove(handle);
      LOG.info("volume {} is unstaged", note.get().volumeName());
    }
  }

  private void detach(Cluster cluster, AttachedDevice device, boolean force)
      throws IOException, InterruptedException {
    if (device.state() == DeviceState.READY && !force) {
      // Whoever gets its number next must be able to write. Held no longer: the host would refuse.
      try (HeldDevice held = hold(device)) {
        setReadOnly(held, false);
        // Here, not in the volume host's container: one that a stalled process keeps from ending is
        // not started again.
        programs.run("sync", "-d", held.path().toString()).orThrow();
      }
    }
    Stages.await(cluster.host().get().detach(device.volumeName(), force));
  }

  /**
   * Clears what a crash, a reboot or a dead volume host has left of one volume. A pod that needs it
   * gets it again: the kubelet stages or publishes it, and either does all that is missing.
   */
  void repair(VolumeHandle handle) throws IOException, InterruptedException {
    Optional<Note> found = notes.read(handle);
    if (found.isEmpty()) {
      return;
    }
    Note note = found.get();
    Optional<AttachedDevice> device = device(note).filter(one -> one.state() == DeviceState.READY);
    if (device.isPresent() && isUsed(note)) {
      return;
    }
    LOG.warn(
        "volume {} is left over at {}, {}; unstaging it",
        note.volumeName(),
        note.staging(),
        device.isPresent() ? "attached and not mounted" : "without a device");
    unstage(handle, note.staging());
    if (!note.block()) {
      Files.deleteIfExists(note.staging());
    }
  }

  /** Whether it has no device that works, and is mounted for no pod. */
  boolean isAbandoned(VolumeHandle handle) throws IOException {
    Optional<Note> note = notes.read(handle);
    if (note.isEmpty()) {
      return false;
    }
    Optional<AttachedDevice> device = device(note.get());
    return device.filter(one -> one.state() != DeviceState.FAILED).isEmpty()
        && !mounts.isHandedOn(note.get().staging(), device.map(one -> Path.of(one.device())));
  }

  /** Returns its size in bytes, which device and file system have then. */
  long expand(VolumeHandle handle, Path path) throws IOException, InterruptedException {
    Note note = noteOf(handle, path);
    AttachedDevice attached =
        Stages.await(clusters.of(handle).host().get().resize(note.volumeName()));
    if (note.block()) {
      return attached.sizeBytes();
    }
    try (HeldDevice device = hold(attached)) {
      Optional<Mount> mount = mounts.at(note.staging());
      if (mount.isEmpty() || !Mounts.isOf(mount.get(), device)) {
        throw notAt(handle, note.staging());
      }
      // With any other code the kubelet would start no pod until the growth has succeeded.
      if (mount.get().readOnly() || FileSystemFailure.of(mount.get()).isPresent()) {
        throw new CsiException(
            Status.Code.FAILED_PRECONDITION,
            "volume %s has grown, but its file system on node %s is read-only or has failed"
                .formatted(note.volumeName(), host),
            "the file system grows when it is next mounted writable");
      }
      if (!fileSystems.growMounted(device, mount.get().type(), note.staging())) {
        throw new CsiException(
            Status.Code.FAILED_PRECONDITION,
            "volume %s has grown, but node %s does not let ext4 grow while it is mounted (no CAP_SYS_RESOURCE)"
                .formatted(note.volumeName(), host),
            "the file system grows when the volume is next staged: stop all its pods, then start"
                + " them again");
      }
      return attached.sizeBytes();
    }
  }

  /**
   * @throws CsiException NOT_FOUND unless it is staged, and at this path or published there
   */
  Note noteOf(VolumeHandle handle, Path path) throws IOException {
    Note note = notes.read(handle).orElseThrow(() -> notAt(handle, path));
    if (!path.equals(note.staging()) && mounts.at(path).isEmpty()) {
      throw notAt(handle, path);
    }
    return note;
  }

  /** What the volume host has of it. */
  Optional<AttachedDevice> device(Note note) throws IOException {
    return device(clusters.of(note.handle()), note.volumeName())
        .filter(device -> device.volume().equals(note.volume()));
  }

  private static Optional<AttachedDevice> device(Cluster cluster, String volumeName) {
    return Lookups.find(cluster.host().get().info(volumeName));
  }

  private HeldDevice hold(AttachedDevice device) throws IOException {
    return HeldDevice.open(posix, Path.of(device.device()), device.attachment());
  }

  private CsiException notAt(VolumeHandle handle, Path path) {
    return new CsiException(
        Status.Code.NOT_FOUND,
        "volume %s is not at %s on node %s".formatted(handle, path, host),
        "start a pod that uses it there");
  }
}
