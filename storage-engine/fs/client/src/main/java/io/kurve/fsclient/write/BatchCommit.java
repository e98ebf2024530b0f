package io.kurve.fsclient.write;

import com.google.protobuf.UnsafeByteOperations;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.SliceParts;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsclient.session.PendingSlice.Delivery;
import io.kurve.fsclient.v1.Batched;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Batch;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the ready slices of a file in one request, with the bytes of the small ones (F23, ADR
 * 173). The log names a batch's slices before it is sent, so a successor sends the same batch in
 * the same slot. After a refusal, the first slice is stored and committed alone.
 */
final class BatchCommit {
  private static final Logger LOG = LoggerFactory.getLogger(BatchCommit.class);

  /** While the metaserver has no space for inline bytes, small slices are uploaded side by side. */
  private static final Duration PAUSE_WHEN_FULL = Duration.ofSeconds(1);

  private final MountContext mount;
  private final Ledger ledger;
  private volatile OptionalLong refusedNanos = OptionalLong.empty();

  BatchCommit(MountContext mount) {
    this.mount = mount;
    this.ledger = mount.ledger();
  }

  boolean mayInline(LoggedSlice slice) {
    OptionalLong refused = refusedNanos;
    return slice.length() <= FileLimits.INLINE_BYTES
        && mount.session().supports(Feature.INLINE_SLICES)
        && (refused.isEmpty() || mount.lifetime().hasPassed(PAUSE_WHEN_FULL, refused.getAsLong()));
  }

  /**
   * The batch that starts with the file's first slice: a predecessor's, or a new one. Empty if a
   * plain commit does the same.
   */
  Optional<Batched> begin(FileState file) {
    synchronized (ledger) {
      PendingSlice first = file.pending.getFirst();
      Optional<Batched> inherited = ledger.state().batchOf(first.logged.number());
      if (inherited.isPresent() || !mount.session().supports(Feature.INLINE_SLICES)) {
        return inherited;
      }
      List<PendingSlice> ready =
          file.pending.stream()
              .takeWhile(slice -> slice.delivery != Delivery.UNDECIDED)
              .limit(FileLimits.STEPS_PER_BATCH)
              .toList();
      boolean isPlain = first.delivery == Delivery.STORED && first.logged.times().isEmpty();
      if (ready.isEmpty() || (ready.size() == 1 && isPlain)) {
        return Optional.empty();
      }
      Batched.Builder batch = Batched.newBuilder();
      ready.forEach(slice ->
          batch
              .addMembersBuilder()
              .setSlice(slice.logged.number())
              .setInline(slice.delivery == Delivery.INLINE));
      ledger.record(LogEntry.newBuilder().setBatched(batch));
      return Optional.of(batch.build());
    }
  }

  /**
   * Returns a final reply, and may be repeated.
   *
   * @param members the batch's slices
   */
  FileReply send(Batched batched, List<PendingSlice> members) {
    Batch.Builder batch = Batch.newBuilder();
    try {
      for (int index = 0; index < members.size(); index++) {
        batch.addSteps(step(members.get(index), batched.getMembers(index).getInline()));
      }
    } catch (IOException e) {
      // The slot must still be asked, since a predecessor may have sent the whole batch.
      mount.lifetime().check();
      LOG.debug("A batch ends before a damaged slice, whose upload will report the damage", e);
    }
    FileReply reply =
        mount
            .session()
            .commit(batched.getMembers(0).getSlice(), FileRequest.newBuilder().setBatch(batch));
    if (reply.getErrno() == Errno.EBUSY.number()) {
      refusedNanos = OptionalLong.of(mount.lifetime().nanoTime());
    }
    return reply;
  }

  private Batch.Step.Builder step(PendingSlice slice, boolean inline) throws IOException {
    LoggedSlice logged = slice.logged;
    SliceId id = logged.id().orElseThrow();
    long session = mount.session().id();
    Batch.Step.Builder step = Batch.Step.newBuilder();
    if (logged.isAppend()) {
      step.setAppend(logged.append(id, session).setCredit(logged.credit()));
    } else {
      step.setCommit(logged.liveCommit(id, session));
    }
    if (inline) {
      step.setContent(
          UnsafeByteOperations.unsafeWrap(SliceParts.all(logged.describe()).read(slice.content)));
    }
    logged.times().ifPresent(step::setTimes);
    return step;
  }
}
