package io.kurve.blockdev.mount;

import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.core.id.AttachmentId;

/** Where a mount's descriptors are held besides this process. */
public interface MountKeeping {
  /** When this returns, the descriptors are held or a warning is logged. */
  void deposit(KeptAttachment kept);

  /** When this returns, no other process holds the descriptors. */
  void remove(AttachmentId id);
}
