package io.kurve.chunkserver.copyset;

import static io.kurve.chunkserver.copyset.Locks.lock;

import io.kurve.chunkserver.copyset.CopysetStateMachine.ControlWriter;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/** A replica's control state on the disk: a checkpoint, or the mark of an install. */
final class DurableControl {
  private final ControlWriter writer;
  private final ReentrantLock checkpointing = new ReentrantLock();
  private volatile CopysetControl persisted;
  private volatile boolean installing;

  /** The replica is about to be removed, and persists and shows nothing any more. */
  private volatile boolean retired;

  DurableControl(ControlWriter writer, CopysetControl found) {
    this.writer = writer;
    this.persisted = found;
    this.installing = found.installing();
  }

  CopysetControl persisted() {
    return persisted;
  }

  /** Returns false, and writes nothing, if a newer checkpoint is durable already. */
  boolean persistCheckpoint(CopysetControl image) throws IOException {
    checkpointing.lock();
    try {
      if (installing || retired) {
        throw new IOException(
            image.copyset() + " is being installed or removed and can't take a checkpoint");
      }
      if (image.at().index() < persisted.at().index()) {
        return false;
      }
      replace(image);
      return true;
    } finally {
      checkpointing.unlock();
    }
  }

  /**
   * @param progress empty in format 1, whose marks keep the state of the last checkpoint
   */
  void persistMark(List<Slot> slots, Optional<Bytes> progress) throws IOException {
    checkpointing.lock();
    try {
      CopysetControl before = persisted;
      replace(
          new CopysetControl(
              before.copyset(),
              before.at(),
              before.membership(),
              true,
              slots,
              progress.orElse(before.state())));
    } finally {
      checkpointing.unlock();
    }
  }

  /** Replaces whatever is durable, even by an older position. */
  void replace(CopysetControl control) throws IOException {
    checkpointing.lock();
    try {
      requireNotRetired();
      writer.persist(control);
      persisted = control;
    } finally {
      checkpointing.unlock();
    }
  }

  /** While set, checkpoints are refused, also those that were captured before. */
  void setInstalling(boolean now) {
    installing = now;
  }

  boolean isInstalling() {
    return installing;
  }

  /** Waits for a write that has begun; none follows. */
  void retire() {
    lock(checkpointing, () -> retired = true);
  }

  void requireNotRetired() throws IOException {
    if (retired) {
      throw new IOException(persisted.copyset() + " was removed from this disk");
    }
  }
}
