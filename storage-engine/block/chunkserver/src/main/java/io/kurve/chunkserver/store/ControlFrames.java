package io.kurve.chunkserver.store;

import io.kurve.core.disk.Disk;
import io.kurve.core.id.StoreId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.zip.CRC32C;

/**
 * Writes and reads the frames of a control area, past the cache. A frame is a header page and a
 * payload of entries, each of which starts with its length. {@link ControlImage} has the drawing.
 */
final class ControlFrames {
  private static final int TRANSFER_BYTES = 1 << 20;

  private final Disk disk;
  private final StoreId store;

  enum Kind {
    /** "KURVECTL" */
    IMAGE(0x4b5552564543544cL),
    /** "KURVEDLT" */
    DELTA(0x4b55525645444c54L);

    private final long magic;

    Kind(long magic) {
      this.magic = magic;
    }
  }

  record Header(int entries, long storeGeneration, long sequence, long payloadBytes, int checksum) {
    /** The size of the whole frame, which ends at a page boundary. */
    long frameBytes() {
      return Page.BYTES + Math.ceilDiv(payloadBytes, Page.BYTES) * Page.BYTES;
    }
  }

  /** There is no intact frame at an offset. */
  static final class BadFrame extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean empty;

    BadFrame(String why) {
      this(why, false);
    }

    private BadFrame(String why, boolean empty) {
      super(why);
      this.empty = empty;
    }

    String why() {
      return String.valueOf(getMessage());
    }

    /** Whether the header page holds zeros. */
    boolean isEmpty() {
      return empty;
    }
  }

  ControlFrames(Disk disk, StoreId store) {
    this.disk = disk;
    this.store = store;
  }

  /** Durable on return. */
  Header write(long offset, Kind kind, ControlImage of, Iterator<byte[]> entries)
      throws IOException {
    ByteBuffer transfer = transferFor(of.payloadBytes());
    CRC32C checksum = new CRC32C();
    int count = 0;
    long bytes = 0;
    long at = offset + Page.BYTES;
    while (entries.hasNext()) {
      byte[] entry = entries.next();
      checksum.update(entry);
      count++;
      bytes += entry.length;
      for (int done = 0; done < entry.length; ) {
        int step = Math.min(entry.length - done, transfer.remaining());
        transfer.put(entry, done, step);
        done += step;
        if (!transfer.hasRemaining()) {
          at = flush(transfer, at);
        }
      }
    }
    flush(transfer, at);
    // The header comes last: before it the payload is not part of anything.
    Header header =
        new Header(count, of.storeGeneration(), of.sequence(), bytes, (int) checksum.getValue());
    putHeader(transfer, kind, header);
    flush(transfer, offset);
    return header;
  }

  /** No larger than needed: all of it is zeroed, at each checkpoint. */
  private static ByteBuffer transferFor(long payloadBytes) {
    long pages = Math.max(1, Math.ceilDiv(payloadBytes, Page.BYTES));
    return Disk.allocateAligned((int) Math.min(TRANSFER_BYTES, pages * Page.BYTES));
  }

  private void putHeader(ByteBuffer page, Kind kind, Header header) {
    Page.clear(page);
    page.putLong(0, kind.magic);
    page.putInt(8, StoreLayout.FORMAT_VERSION);
    page.putInt(12, header.entries());
    Superblock.putUuid(page, 16, store.value());
    page.putLong(32, header.storeGeneration());
    page.putLong(40, header.sequence());
    page.putLong(48, header.payloadBytes());
    page.putInt(56, header.checksum());
    Page.seal(page);
    page.position(Page.BYTES);
  }

  /** Writes what is in the buffer, filled up with zeros to a whole page. */
  private long flush(ByteBuffer transfer, long offset) throws IOException {
    while (transfer.position() % Page.BYTES != 0) {
      transfer.put((byte) 0);
    }
    int length = transfer.position();
    if (length > 0) {
      disk.writeDurably(offset, transfer.flip());
    }
    transfer.clear();
    return offset + length;
  }

  /** So that no later start finds a frame there. */
  void erase(long offset) throws IOException {
    disk.writeDurably(offset, Page.allocate());
  }

  /**
   * @param end of the area
   */
  Header readHeader(long offset, long end, Kind kind) throws BadFrame {
    ByteBuffer page = Page.allocate();
    read(offset, page);
    if (Page.isZero(page)) {
      throw new BadFrame("it is empty", true);
    }
    if (page.getLong(0) != kind.magic
        || !Page.isSealed(page)
        || page.getInt(8) != StoreLayout.FORMAT_VERSION) {
      throw new BadFrame("its header is damaged");
    }
    if (!Superblock.uuid(page, 16).equals(store.value())) {
      throw new BadFrame("it belongs to another store");
    }
    long length = page.getLong(48);
    if (length < 0 || length > end - offset - Page.BYTES) {
      throw new BadFrame("its payload is longer than the area");
    }
    return new Header(page.getInt(12), page.getLong(32), page.getLong(40), length, page.getInt(56));
  }

  /** The entries of the frame at the offset, verified. */
  Queue<byte[]> readEntries(long offset, Header header) throws BadFrame {
    Payload payload = new Payload(offset, header);
    Queue<byte[]> entries = new ArrayDeque<>();
    while (payload.left > 0) {
      ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
      payload.fill(length);
      payload.require(Integer.toUnsignedLong(length.getInt(0)));
      ByteBuffer entry = ByteBuffer.allocate(Integer.BYTES + length.getInt(0)).put(length.flip());
      payload.fill(entry);
      entries.add(entry.array());
    }
    if ((int) payload.checksum.getValue() != header.checksum()
        || entries.size() != header.entries()) {
      throw damagedPayload();
    }
    return entries;
  }

  /** Read piece by piece: a payload can be larger than any array that the heap has room for. */
  private final class Payload {
    private final CRC32C checksum = new CRC32C();
    private final ByteBuffer transfer;
    private final long end;
    private long at;
    private long left;

    Payload(long offset, Header header) {
      transfer = transferFor(header.payloadBytes()).limit(0);
      end = offset + header.frameBytes();
      at = offset + Page.BYTES;
      left = header.payloadBytes();
    }

    void require(long bytes) throws BadFrame {
      if (bytes > left) {
        throw damagedPayload();
      }
    }

    void fill(ByteBuffer target) throws BadFrame {
      require(target.remaining());
      while (target.hasRemaining()) {
        if (!transfer.hasRemaining()) {
          read(at, transfer.clear().limit((int) Math.min(transfer.capacity(), end - at)));
          at += transfer.flip().remaining();
        }
        int step = Math.min(target.remaining(), transfer.remaining());
        ByteBuffer piece = transfer.slice(transfer.position(), step);
        checksum.update(piece);
        target.put(piece.rewind());
        transfer.position(transfer.position() + step);
        left -= step;
      }
    }
  }

  private static BadFrame damagedPayload() {
    return new BadFrame("its payload is damaged");
  }

  private void read(long offset, ByteBuffer target) throws BadFrame {
    try {
      disk.readDirect(offset, target);
    } catch (IOException e) {
      throw new BadFrame("it can't be read: " + e.getMessage());
    }
  }
}
