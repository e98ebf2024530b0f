package io.kurve.metaserver.records;

import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Time;
import io.kurve.metaserver.records.v1.InodeRecord;
import java.time.Instant;

/** A copy of an inode that one transaction may change and save. */
public final class Inode {
  public static final int TYPE_MASK = 0170000;
  public static final int FIFO = 0010000;
  public static final int CHARACTER_DEVICE = 0020000;
  public static final int DIRECTORY = 0040000;
  public static final int BLOCK_DEVICE = 0060000;
  public static final int REGULAR = 0100000;
  public static final int SYMLINK = 0120000;
  public static final int SOCKET = 0140000;

  /** The cookie of "..", after which a directory's entries follow. */
  public static final long PARENT_COOKIE = 2;

  private final InodeRecord.Builder record;
  private long storedCharge;

  private Inode(InodeRecord.Builder record) {
    this.record = record;
  }

  public static Inode stored(InodeRecord record) {
    Inode inode = new Inode(record.toBuilder());
    inode.storedCharge = inode.charge();
    return inode;
  }

  static Inode created(long id, int mode, Instant now) {
    Inode inode = new Inode(InodeRecord.newBuilder());
    Time time = time(now);
    inode.attributes().setInode(id).setMode(mode).setLinks(1);
    inode.attributes().setAtime(time).setMtime(time).setCtime(time);
    if (inode.isDirectory()) {
      inode.attributes().setLinks(2).setSize(FileLimits.PAGE_BYTES);
      inode.record.setLastCookie(PARENT_COOKIE);
    }
    return inode;
  }

  public InodeRecord.Builder record() {
    return record;
  }

  public Attributes.Builder attributes() {
    return record.getAttributesBuilder();
  }

  public long id() {
    return attributes().getInode();
  }

  public int type() {
    return attributes().getMode() & TYPE_MASK;
  }

  public boolean isDirectory() {
    return type() == DIRECTORY;
  }

  public boolean isOrphan() {
    return attributes().getLinks() == 0;
  }

  /** What the inode counts towards the quota, in bytes. Each of its names takes a page. */
  public long charge() {
    long names = isDirectory() ? 1 : Math.max(1, attributes().getLinks());
    return names * FileLimits.PAGE_BYTES + attributes().getAllocated() + record.getXattrBytes();
  }

  long replaceStoredCharge(long charge) {
    long earlier = storedCharge;
    storedCharge = charge;
    return earlier;
  }

  public void addLinks(int links) {
    attributes().setLinks(attributes().getLinks() + links);
  }

  public void addAllocated(long bytes) {
    attributes().setAllocated(attributes().getAllocated() + bytes);
  }

  /**
   * Sets ctime. A kernel drops its pages only if mtime has changed, so the time moves on even if
   * the clock has not, or if it is slightly behind that of the previous metaserver.
   */
  public void changed(Instant now) {
    Time ctime = attributes().getCtime();
    Instant next = Instant.ofEpochSecond(ctime.getSeconds(), ctime.getNanos() + 1L);
    boolean slightlyBehind = now.isBefore(next) && next.isBefore(now.plusSeconds(1));
    attributes().setCtime(time(slightlyBehind ? next : now));
  }

  /** Sets ctime and mtime. */
  public void modified(Instant now) {
    changed(now);
    attributes().setMtime(attributes().getCtime());
  }

  /** Sets ctime and mtime, and begins a new data version. */
  public void contentChanged(Instant now) {
    modified(now);
    attributes().setDataVersion(attributes().getDataVersion() + 1).clearLastWriter();
  }

  private static Time time(Instant instant) {
    return Time.newBuilder()
        .setSeconds(instant.getEpochSecond())
        .setNanos(instant.getNano())
        .build();
  }
}
