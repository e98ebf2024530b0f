package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.fsclient.v1.Origin;
import io.kurve.fsclient.v1.TimesSet;
import io.kurve.fsclient.v1.Written;
import io.kurve.fsprotocol.v1.Append;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.fsprotocol.v1.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the write log says about a slice that is not settled yet. */
public final class LoggedSlice {
  private final long number;
  private Origin origin;
  private final List<Extent> extents = new ArrayList<>();
  private final List<Integer> checksums = new ArrayList<>();
  private int length;
  private long end;
  private long credit;
  private Time time = Time.getDefaultInstance();
  private Optional<SliceId> id = Optional.empty();
  private Optional<SetAttributes> times = Optional.empty();

  LoggedSlice(long number, Origin origin) {
    this.number = number;
    this.origin = origin;
  }

  void add(Written written) {
    checksums.subList(length / CHECKSUM_BYTES, checksums.size()).clear();
    checksums.addAll(written.getChecksumsList());
    for (Extent extent : written.getExtentsList()) {
      if (continuesAt(extent.getFileOffset())) {
        Extent last = extents.removeLast();
        extents.add(last.toBuilder().setLength(last.getLength() + extent.getLength()).build());
      } else {
        extents.add(extent);
      }
      length += extent.getLength();
      end = Math.max(end, extent.getFileOffset() + extent.getLength());
    }
    credit += written.getCredit();
    time = written.getTime();
  }

  void name(SliceId given) {
    id = Optional.of(given);
  }

  void setTimes(TimesSet set) {
    times = Optional.of(set.getTimes());
    time = set.getTime();
  }

  void dropTimes() {
    times = Optional.empty();
  }

  /** The times that the file gets with this slice. */
  public Optional<SetAttributes> times() {
    return times;
  }

  /** Makes this slice as late as an earlier one that it builds on. */
  void takeBasisOf(LoggedSlice late) {
    origin =
        origin.toBuilder()
            .setPosition(late.origin.getPosition())
            .setDataVersion(late.origin.getDataVersion())
            .build();
  }

  public boolean continuesAt(long fileOffset) {
    return !extents.isEmpty()
        && extents.getLast().getFileOffset() + extents.getLast().getLength() == fileOffset;
  }

  public long number() {
    return number;
  }

  public Origin origin() {
    return origin;
  }

  /** Whether the write is not answered yet, because the quota may refuse it. */
  public boolean isTentative() {
    return origin.getWaitingRequest() != 0;
  }

  /** If so, the metaserver places the slice, and the offset of its one extent is a guess. */
  public boolean isAppend() {
    return origin.getAppend();
  }

  /**
   * @param session the session that the log belongs to
   */
  public Writer writer(long session) {
    return Writer.newBuilder().setSession(session).setEntry(number).build();
  }

  public long block() {
    return extents.getFirst().getFileOffset() / BLOCK_BYTES;
  }

  public long blockEnd() {
    return (block() + 1) * BLOCK_BYTES;
  }

  /** In the order of writing. */
  public List<Extent> extents() {
    return extents;
  }

  public int length() {
    return length;
  }

  /** The highest file offset that the slice reaches. */
  public long end() {
    return end;
  }

  public long credit() {
    return credit;
  }

  public Time time() {
    return time;
  }

  public Optional<SliceId> id() {
    return id;
  }

  public Slice describe() {
    Slice.Builder slice = Slice.newBuilder().setLength(length).addAllChecksums(checksums);
    id.ifPresent(slice::setId);
    return slice.build();
  }

  /**
   * @param session the session that the log belongs to
   */
  public Commit.Builder commit(SliceId as, long session) {
    Commit.Builder commit =
        Commit.newBuilder()
            .setInode(origin.getInode())
            .setSlice(describe().toBuilder().setId(as))
            .setWriter(writer(session));
    extents.forEach(extent -> commit.addExtents(extent.toBuilder().setSlice(as.getId())));
    return commit;
  }

  /** The commit of the session that wrote the slice, with its credit and its basis. */
  public Commit.Builder liveCommit(SliceId as, long session) {
    Commit.Builder commit = commit(as, session).setCredit(credit);
    // The log of an earlier release has no position.
    if (origin.getPosition() != 0) {
      commit
          .getBasisBuilder()
          .setPosition(origin.getPosition())
          .setDataVersion(origin.getDataVersion());
    }
    return commit;
  }

  public Append.Builder append(SliceId as, long session) {
    return Append.newBuilder()
        .setInode(origin.getInode())
        .setSlice(describe().toBuilder().setId(as))
        .setWriter(writer(session));
  }

  Written snapshot() {
    return Written.newBuilder()
        .setSlice(number)
        .setOrigin(origin)
        .addAllExtents(extents)
        .addAllChecksums(checksums)
        .setCredit(credit)
        .setTime(time)
        .build();
  }
}
