package io.kurve.blockdev.mount;

import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.core.id.AttachmentId;

/** Holds copies of mounts' file descriptors outside this process, so that mounts outlive it. */
public interface MountDescriptorStore {
  /** When this returns, the descriptors are held or a warning is logged. */
  void deposit(KeptAttachment kept);

  /** When this returns, no other process holds the descriptors. */
  void remove(AttachmentId id);
}
