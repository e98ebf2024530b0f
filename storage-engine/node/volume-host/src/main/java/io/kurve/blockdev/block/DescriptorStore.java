package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.mount.MountDescriptorStore;
import io.kurve.core.id.AttachmentId;
import java.util.Set;

/**
 * Holds copies of attachments' file descriptors outside this process, so that devices and mounts
 * survive a restart of the volume host. In production, the keeper holds the copies.
 */
public interface DescriptorStore extends MountDescriptorStore {
  /** Holds nothing, so devices end with this process. */
  DescriptorStore NONE =
      new DescriptorStore() {
        @Override
        public void deposit(Device device) {
          // nowhere
        }

        @Override
        public void deposit(KeptAttachment kept) {
          // nowhere
        }

        @Override
        public void remove(AttachmentId attachment) {
          // from nowhere
        }

        @Override
        public Set<Long> processes() {
          return Set.of();
        }
      };

  /**
   * Replaces the attachment's earlier deposit. When this returns, the descriptors are held or a
   * warning is logged.
   */
  void deposit(Device device);

  /** The ids of the processes that hold devices open for this host. */
  Set<Long> processes();
}
