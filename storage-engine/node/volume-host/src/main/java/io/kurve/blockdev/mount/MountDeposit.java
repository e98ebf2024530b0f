package io.kurve.blockdev.mount;

import io.kurve.blockdev.fuse.FileConnection;
import io.kurve.blockdev.fuse.FuseLimits;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.OwnedDescriptor.Role;
import io.kurve.linux.posix.Posix;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * What the keeper holds of a mount. A running keeper may be of a release that knows only block
 * devices, so a mount takes the form of an attachment:
 *
 * <pre>
 *   attachment id   random, at least 2^62; in hexadecimal it names the mount's cache folder
 *   volume          the file system's id and name
 *   loop device     -1; its link is the mount's device number, such as 0:57
 *   descriptors     the FUSE connection, the cache folder, and the memory file of requests;
 *                   an encrypted mount has its {@link KeyFile} in the place of the folder
 * </pre>
 */
record MountDeposit(Store store, KeptAttachment kept) {
  private static final long LEAST_ID = 1L << 62;

  /** This process's descriptors and their keeper. */
  record Store(Posix posix, DescriptorOwner descriptors, MountDescriptorStore descriptorStore) {
    OwnedDescriptor descriptor(AttachmentId id, Role role) {
      return descriptors.of(id).get(role.ordinal());
    }

    /** The kernel aborts the connection, unless it has ended already. */
    void release(AttachmentId id) {
      descriptorStore.remove(id);
      for (Role role : Role.values()) {
        descriptors.close(id, role);
      }
    }
  }

  static AttachmentId newId(RandomGenerator random) {
    return new AttachmentId(LEAST_ID + random.nextLong(LEAST_ID));
  }

  static String mountId(AttachmentId id) {
    return Long.toHexString(id.value());
  }

  static KeptAttachment describe(
      AttachmentId id, long fileSystem, String name, String device, boolean resends) {
    FuseLimits limits = FileConnection.LIMITS;
    return new KeptAttachment(
        id,
        new KeptAttachment.KeptVolume(new VolumeId(fileSystem), name, 0, 0, true, 0),
        new KeptAttachment.KeptDevice(KeptAttachment.NO_LOOP, device),
        new KeptAttachment.KernelTerms(limits.maxBackground(), limits.maxWriteBytes(), resends));
  }

  /** The store must own the FUSE connection and the memory file already. */
  static MountDeposit make(Store store, KeptAttachment kept, Path folder, Optional<MountKeys> keys)
      throws IOException {
    Posix posix = store.posix();
    AttachmentId id = kept.attachment();
    int descriptor =
        keys.isPresent()
            ? posix.memoryFile("kurve-keys-" + id)
            : posix.open(folder.toString(), Posix.O_RDONLY);
    var _ = store.descriptors().own(id, Role.LOOP_DEVICE, descriptor);
    if (keys.isPresent()) {
      KeyFile.of(descriptor).write(keys.get());
    }
    store.descriptorStore().deposit(kept);
    return new MountDeposit(store, kept);
  }

  /** Only of an encrypted mount. */
  MountKeys keys() throws IOException {
    return KeyFile.of(store.descriptor(kept.attachment(), Role.LOOP_DEVICE).number()).read();
  }

  String device() {
    return kept.device().link();
  }

  boolean resends() {
    return kept.kernel().resends();
  }

  FuseLimits limits() {
    return new FuseLimits(1, kept.kernel().maxBackground(), kept.kernel().maxWriteBytes());
  }

  void release() {
    store.release(kept.attachment());
  }
}
