package io.kurve.blockdev.block;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;

/** The attachments of this host by volume name: at most one for each volume. */
final class Attachments {
  /** Guards the map. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Map<String, VolumeAttachment> attachments = new TreeMap<>();

  VolumeAttachment putIfAbsent(VolumeAttachment fresh) {
    lock.lock();
    try {
      VolumeAttachment present = attachments.putIfAbsent(fresh.volumeName(), fresh);
      return present == null ? fresh : present;
    } finally {
      lock.unlock();
    }
  }

  void forget(VolumeAttachment attachment) {
    attachment.released();
    lock.lock();
    try {
      attachments.remove(attachment.volumeName(), attachment);
    } finally {
      lock.unlock();
    }
  }

  VolumeAttachment find(String volumeName) {
    lock.lock();
    try {
      VolumeAttachment attachment = attachments.get(volumeName);
      if (attachment == null) {
        throw VolumeAttachment.notAttached(volumeName);
      }
      return attachment;
    } finally {
      lock.unlock();
    }
  }

  List<VolumeAttachment> all() {
    lock.lock();
    try {
      return List.copyOf(attachments.values());
    } finally {
      lock.unlock();
    }
  }
}
