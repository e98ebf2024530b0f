package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.mount.MountKeeping;
import io.kurve.core.id.AttachmentId;
import java.util.Set;

/** Where an attachment's descriptors are held besides this process. */
public interface Keeping extends MountKeeping {
  /** Nobody holds them: devices die with this process. */
  Keeping NONE =
      new Keeping() {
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

  /** In place of what was deposited of the attachment before. Held when it ends, or logged. */
  void deposit(Device device);

  /** Who has devices open for us. */
  Set<Long> processes();
}
