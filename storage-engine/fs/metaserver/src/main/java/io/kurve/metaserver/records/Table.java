package io.kurve.metaserver.records;

/**
 * The kinds of record. A key is the table's code, big-endian numbers of 8 bytes, and in some tables
 * a name. The key of a split value ends with the number of the part; see {@link Records#split}.
 */
public enum Table {
  /** No numbers: Header. */
  HEADER(0x01),
  /** Session: SessionRecord. */
  SESSIONS(0x02),
  /** Session, slot: SlotRecord. */
  SLOTS(0x03),
  /** Host name: Publication. */
  PUBLICATIONS(0x04),
  /** No numbers: SweepRecord. */
  SWEEP(0x05),
  /** No numbers: OwnerRecord. */
  OWNER(0x06),
  /** Journal position of the opening: PinRecord. */
  PINS(0x07),
  /** No numbers: LineageRecord, split. */
  LINEAGE(0x08),
  /** No numbers: the key that seals the slices, split. */
  SLICE_KEY(0x09),
  /** No numbers: EpochRecord. */
  EPOCH(0x0a),
  /** Inode: InodeRecord. */
  INODES(0x10),
  /** Directory, name: EntryRecord without the name. */
  ENTRIES(0x11),
  /** Directory, cookie: EntryRecord. */
  COOKIES(0x12),
  /** Inode, directory, cookie: empty. Lets a check count a file's links. */
  LINKS(0x13),
  /** Inode: the target, split. */
  SYMLINKS(0x14),
  /** Inode: XattrsRecord, split. */
  XATTRS(0x15),
  /** Inode: LocksRecord, split. */
  LOCKS(0x16),
  /** Journal position of the unlinking, inode: empty. */
  ORPHANS(0x17),
  /**
   * Inode, complement of the block's index, so that the last block is first: BlockRecord, split.
   */
  BLOCKS(0x20),
  /** Slice id: SliceRecord. */
  SLICES(0x21),
  /** Slice id: DeadSlice. */
  DOOMED(0x22),
  /** Slice id divided by the size of a range: IdRangeRecord. */
  ID_RANGES(0x23),
  /** Slice id: DeadSlice. */
  HELD(0x28),
  /** Journal position of the pin's opening, slice id: empty. */
  HELD_BY_PIN(0x29),
  /** Urgency, complement of the wasted bytes, inode, block: empty. */
  CANDIDATES(0x24),
  /** Slice id: the bytes of an inline slice, split. */
  INLINE(0x30),
  /** Journal position of the commit, inode, block, slice id: empty. */
  INLINE_QUEUE(0x31);

  private final byte code;

  Table(int code) {
    this.code = (byte) code;
  }

  public Key key(long... numbers) {
    return Key.of(new byte[] {code}).and(numbers);
  }
}
