package io.kurve.fsclient.write;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.session.Session;
import io.kurve.fsprotocol.Writers;
import io.kurve.fsprotocol.v1.Append;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.util.Optional;

/**
 * Commits a stored slice at the end of its file, in one piece (F31, ADR 128).
 *
 * <pre>
 * Append ─┬─ EXDEV: the slice reaches into a second block ──► store a copy, Append again
 *         └─ ENOSYS: an older metaserver ──► Commit at the size, if the data version is unchanged
 * </pre>
 */
final class AppendCommit {
  /** How the slice's owner reaches the metaserver and the store. */
  interface Steps {
    FileReply send(FileRequest.Builder change);

    /** The last change was refused, and the next one differs. */
    void refused();

    /** Stores the slice's content under a second id. Empty if the content is unreadable. */
    Optional<SliceId> storeCopy();
  }

  private final Session session;
  private final Append.Builder append;
  private final Steps steps;

  AppendCommit(Session session, Append.Builder append, Steps steps) {
    this.session = session;
    this.append = append;
    this.steps = steps;
  }

  /**
   * Returns a final reply, and may be repeated after a failure.
   *
   * @throws ErrnoException ENOSYS if only a newer metaserver can place the slice
   */
  FileReply run() {
    while (true) {
      FileReply reply = steps.send(FileRequest.newBuilder().setAppend(append));
      if (reply.getErrno() == Errno.ENOSYS.number()) {
        FileReply found = attributes();
        if (found.getErrno() != 0 || Writers.isApplied(found.getAttributes(), append.getWriter())) {
          return found;
        }
        reply = steps.send(FileRequest.newBuilder().setCommit(atEndOf(found.getAttributes())));
      }
      if (reply.getErrno() == Errno.EXDEV.number()) {
        Optional<SliceId> copy = steps.storeCopy();
        if (copy.isEmpty()) {
          return FileReply.newBuilder().setErrno(Errno.EIO.number()).build();
        }
        append.setCopy(copy.get());
      } else if (reply.getErrno() != Errno.ESTALE.number() || attributes().getErrno() != 0) {
        return reply;
      }
      steps.refused();
    }
  }

  private FileReply attributes() {
    return session.call(
        FileRequest.newBuilder()
            .setGetAttributes(InodeRef.newBuilder().setInode(append.getInode())));
  }

  private Commit.Builder atEndOf(Attributes file) {
    Slice slice = append.getSlice();
    if (file.getSize() % BLOCK_BYTES + slice.getLength() > BLOCK_BYTES) {
      throw new ErrnoException(Errno.ENOSYS);
    }
    return Commit.newBuilder()
        .setInode(append.getInode())
        .setSlice(slice)
        .setCredit(append.getCredit())
        .setWriter(append.getWriter())
        .setExpectedDataVersion(file.getDataVersion())
        .addExtents(
            Extent.newBuilder()
                .setFileOffset(file.getSize())
                .setLength(slice.getLength())
                .setSlice(slice.getId().getId()));
  }
}
