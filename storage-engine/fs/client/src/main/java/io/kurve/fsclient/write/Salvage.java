package io.kurve.fsclient.write;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Settled;
import io.kurve.fsprotocol.Writers;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits what a mount has left in its folder, as after a reboot. The old session is closed first,
 * so none of its commits can arrive later; a new session uploads the slices with new ids.
 *
 * <p>The log may lack its last entries, so the file's attributes decide. A slice that they show as
 * applied is skipped. An append goes to the file's end. Any other slice is committed if the file is
 * as this mount left it, and otherwise goes to {@code lost/}, never over newer data (F19).
 */
public final class Salvage {
  private static final Logger LOG = LoggerFactory.getLogger(Salvage.class);

  private final MountContext mount;
  private final long oldSession;
  private final SliceIds ids;

  /**
   * @param mount with the new session
   */
  public Salvage(MountContext mount, long oldSession) {
    this.mount = mount;
    this.oldSession = oldSession;
    this.ids = new SliceIds(mount.session(), mount.ledger());
  }

  /**
   * @param survivingPosition what the mount has seen beyond this position may have been undone
   */
  public void run(long survivingPosition) throws IOException {
    mount.session().forgetInheritedRequests();
    for (LoggedSlice slice : List.copyOf(mount.ledger().state().slices())) {
      Optional<String> failure =
          slice.isTentative() ? Optional.empty() : commit(slice, survivingPosition);
      if (failure.isPresent()) {
        mount.folder().keepAsLost(slice, mount.settings(), failure.get());
      }
      Settled.Builder settled =
          Settled.newBuilder()
              .setSlice(slice.number())
              .setErrno(failure.isPresent() ? Errno.EIO.number() : 0);
      mount.ledger().record(LogEntry.newBuilder().setSettled(settled));
    }
  }

  /** Returns why the slice must be kept as lost. */
  private Optional<String> commit(LoggedSlice slice, long survivingPosition) throws IOException {
    if (slice.origin().getPosition() > survivingPosition) {
      return Optional.of("the data follows unsynced changes that may have been lost");
    }
    InodeRef.Builder inode = InodeRef.newBuilder().setInode(slice.origin().getInode());
    FileReply found = mount.session().call(FileRequest.newBuilder().setOpen(inode));
    if (found.getErrno() == Errno.ESTALE.number() || found.getErrno() == Errno.ENOENT.number()) {
      return Optional.empty();
    }
    if (found.getErrno() != 0) {
      return Optional.of("the file's attributes are unreadable, with errno " + found.getErrno());
    }
    Attributes file = found.getAttributes();
    if (Writers.isApplied(file, slice.writer(oldSession))) {
      return Optional.empty();
    }
    if (slice.isAppend()) {
      if (Writers.mayBeForgotten(file, oldSession)) {
        return Optional.of(
            "so many mounts have appended since that it is unknown whether the file has this data");
      }
    } else if (Writers.isChangedByOthers(file, oldSession, slice.origin().getDataVersion())) {
      return Optional.of("the file has been changed since");
    }
    ByteBuffer content;
    try {
      content = mount.sliceFiles().readPending(slice);
    } catch (IOException e) {
      return Optional.of("the cache file was not synced, or is damaged: " + e);
    }
    SliceId id = ids.name(slice.number());
    upload(id, content);
    FileReply reply =
        slice.isAppend()
            ? append(slice, id, content)
            : change(
                FileRequest.newBuilder()
                    .setCommit(
                        slice
                            .commit(id, oldSession)
                            .setExpectedDataVersion(file.getDataVersion())));
    if (reply.getErrno() != 0) {
      return Optional.of("the metaserver refused the commit with errno " + reply.getErrno());
    }
    slice.times().ifPresent(this::setTimes);
    return Optional.empty();
  }

  private void setTimes(SetAttributes times) {
    int errno = change(FileRequest.newBuilder().setSetAttributes(times)).getErrno();
    if (errno != 0) {
      LOG.warn(
          "Inode {} of {} keeps the time of its salvage: {}",
          times.getInode(),
          mount.settings().fileSystem(),
          Errno.describe(errno));
    }
  }

  private FileReply append(LoggedSlice slice, SliceId id, ByteBuffer content) {
    AppendCommit.Steps steps =
        new AppendCommit.Steps() {
          @Override
          public FileReply send(FileRequest.Builder commit) {
            return change(commit);
          }

          @Override
          public void refused() {
            // Each change takes a slot of its own.
          }

          @Override
          public Optional<SliceId> storeCopy() {
            SliceId copy = ids.nameCopy();
            upload(copy, content);
            return Optional.of(copy);
          }
        };
    return new AppendCommit(mount.session(), slice.append(id, oldSession), steps).run();
  }

  private FileReply change(FileRequest.Builder commit) {
    for (Backoff backoff = Retries.whileBusy(); ; mount.lifetime().pause(backoff.next())) {
      FileReply reply = mount.session().changeRepeatably(commit);
      if (reply.getErrno() != Errno.EAGAIN.number()) {
        return reply;
      }
    }
  }

  private void upload(SliceId id, ByteBuffer content) {
    long since = mount.lifetime().nanoTime();
    for (Backoff backoff = Retries.afterFailure(); ; mount.lifetime().pause(backoff.next())) {
      try {
        mount.lifetime().await(mount.store().put(id, content));
        mount.metrics().transferred("put", content.remaining());
        return;
      } catch (KurveException e) {
        mount.metrics().storeError("put");
        if (mount.lifetime().hasPassed(Retries.STORE_TIMEOUT, since)) {
          throw e;
        }
      }
    }
  }
}
