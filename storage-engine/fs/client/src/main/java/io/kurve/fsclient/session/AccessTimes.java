package io.kurve.fsclient.session;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Access;
import io.kurve.fsprotocol.v1.Accesses;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileRequest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates access times by the rule of {@code relatime}, in background batches. A read never waits
 * for its update, so the updates of the last second are lost if the host is killed.
 */
public final class AccessTimes {
  private static final Logger LOG = LoggerFactory.getLogger(AccessTimes.class);
  private static final Duration MAX_AGE = Duration.ofDays(1);

  /** A file that is read beyond this limit is updated at its next read. */
  private static final int MAX_PENDING = 32_768;

  private final Session session;
  private final Inodes inodes;
  private final InstantSource clock;
  private final Map<Long, Access> pending = new ConcurrentHashMap<>();
  private final ReentrantLock sending = new ReentrantLock();
  private volatile boolean readOnly;

  public AccessTimes(MountContext mount, Inodes inodes, InstantSource clock) {
    this.session = mount.session();
    this.readOnly = mount.settings().readOnly();
    this.inodes = inodes;
    this.clock = clock;
  }

  public boolean isDue(Attributes file) {
    if (readOnly
        || !session.supports(Feature.ACCESS_TIMES)
        || pending.containsKey(file.getInode())) {
      return false;
    }
    return !Times.isAfter(file.getAtime(), Times.later(file.getMtime(), file.getCtime()))
        || file.getAtime().getSeconds() <= clock.instant().minus(MAX_AGE).getEpochSecond();
  }

  public void note(Attributes file) {
    if (isDue(file) && pending.size() < MAX_PENDING) {
      pending.putIfAbsent(
          file.getInode(),
          Access.newBuilder()
              .setInode(file.getInode())
              .setReplaces(file.getAtime())
              .setTime(Times.of(clock.instant()))
              .build());
    }
  }

  /** Adds the update that has not been sent yet. */
  public Attributes complete(Attributes file) {
    Access access = pending.get(file.getInode());
    return access != null && access.getReplaces().equals(file.getAtime())
        ? file.toBuilder().setAtime(access.getTime()).build()
        : file;
  }

  /** A time that a program sets must outlast its earlier reads, as with tar --atime-preserve. */
  public void cancel(long inode) {
    if (pending.containsKey(inode)) {
      sending.lock();
      try {
        pending.remove(inode);
      } finally {
        sending.unlock();
      }
    }
  }

  public void send() {
    for (int left = pending.size(); left > 0; left -= FileLimits.ACCESSES_PER_REQUEST) {
      sending.lock();
      try {
        send(pending.values().stream().limit(FileLimits.ACCESSES_PER_REQUEST).toList());
      } finally {
        sending.unlock();
      }
    }
  }

  private void send(List<Access> batch) {
    FileRequest.Builder request =
        FileRequest.newBuilder().setNoteAccesses(Accesses.newBuilder().addAllAccesses(batch));
    try {
      ErrnoException.check(session.changeRepeatably(request));
    } catch (ErrnoException e) {
      if (e.errno() == Errno.EROFS.number()) {
        readOnly = true;
      }
      LOG.debug("Session {} has not updated access times: errno {}", session.id(), e.errno());
    }
    for (Access access : batch) {
      inodes.forgetAttributes(access.getInode());
      pending.remove(access.getInode());
    }
  }
}
