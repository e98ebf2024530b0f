package io.kurve.fsclient.write;

import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsclient.session.Times;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.TimesSet;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.SetAttributes;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Orders a change of attributes behind the file's pending data. Explicit times join the last
 * pending slice, and are applied with it or after it, so no node sees them with older content
 * (F33). In cache mode {@code back}, neither they nor a new mode or owner wait for uploads.
 */
final class AttributeOrder {
  private final MountContext mount;
  private final Ledger ledger;
  private final Uploads uploads;
  private final InstantSource clock;

  AttributeOrder(MountContext mount, Uploads uploads, InstantSource clock) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.uploads = uploads;
    this.clock = clock;
  }

  Optional<SetAttributes> behindWrites(FileState file, SetAttributes change) {
    boolean waits = mount.settings().mode() == CacheMode.THROUGH;
    if (!waits && (change.hasMode() || change.hasUid() || change.hasGid())) {
      awaitOverwrites(file);
    }
    boolean dependsOnOrder =
        change.hasSize() || change.hasAtime() || change.getAtimeNow() || change.getMtimeNow();
    if (!waits && !dependsOnOrder && !change.hasMtime()) {
      return Optional.of(change);
    }
    Optional<PendingSlice> carrier =
        hasExplicitTimes(change) && (!waits || mount.session().supports(Feature.INLINE_SLICES))
            ? attach(file, change)
            : Optional.empty();
    if (waits || carrier.isEmpty()) {
      uploads.drain(file);
      requireComplete(file, change);
      if (carrier.filter(slice -> slice.timesApplied).isEmpty()) {
        return Optional.of(change);
      }
    }
    return Optional.of(change.toBuilder().clearAtime().clearMtime().build())
        .filter(rest ->
            !rest.toBuilder().clearInode().build().equals(rest.getDefaultInstanceForType()));
  }

  /** A new mode or owner must not let anybody read bytes that were overwritten before. */
  private void awaitOverwrites(FileState file) {
    synchronized (ledger) {
      // A file that is only known from a predecessor's log may have any size.
      long end = file.isKnown() ? file.committedSize() : Long.MAX_VALUE;
      Optional<PendingSlice> lastOverwrite = Optional.empty();
      for (PendingSlice slice : file.pending) {
        LoggedSlice logged = slice.logged;
        long written = end;
        if (!logged.isAppend()
            && logged.extents().stream().anyMatch(extent -> extent.getFileOffset() < written)) {
          lastOverwrite = Optional.of(slice);
        }
        end = Math.max(end, logged.end());
      }
      if (lastOverwrite.isPresent()) {
        uploads.seal(file);
        uploads.await(lastOverwrite.get()::isSettled);
      }
    }
  }

  /** With its source's mtime, an incomplete copy would pass for a complete one (F33). */
  private void requireComplete(FileState file, SetAttributes change) {
    if (change.hasMtime() && !change.getMtimeNow() && !change.hasSize()) {
      synchronized (ledger) {
        ledger.state().handles().stream()
            .filter(handle -> handle.getInode() == file.inode)
            .forEach(handle -> ErrnoException.check(handle.getErrno()));
      }
    }
  }

  private static boolean hasExplicitTimes(SetAttributes change) {
    return change.hasMtime() && !change.hasSize() && !change.getAtimeNow() && !change.getMtimeNow();
  }

  /** Empty if nothing is pending, or if the last commit may already be on its way. */
  private Optional<PendingSlice> attach(FileState file, SetAttributes change) {
    synchronized (ledger) {
      PendingSlice last = file.pending.peekLast();
      if (last == null
          || last.logged.isTentative()
          || ledger.state().isSent(last.logged.number())) {
        return Optional.empty();
      }
      requireComplete(file, change);
      TimesSet.Builder set =
          TimesSet.newBuilder().setSlice(last.logged.number()).setTime(Times.of(clock.instant()));
      SetAttributes.Builder times =
          set.getTimesBuilder()
              .mergeFrom(last.logged.times().orElse(SetAttributes.getDefaultInstance()));
      times.setInode(file.inode).setMtime(change.getMtime());
      if (change.hasAtime()) {
        times.setAtime(change.getAtime());
      }
      ledger.record(LogEntry.newBuilder().setTimesSet(set));
      // The next sync must cover the new entry, and the next write must move the mtime again.
      last.synced = false;
      uploads.stopAwaitingRest(file);
      uploads.seal(file);
      return Optional.of(last);
    }
  }
}
