package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.core.security.DataKey;
import io.kurve.crypto.Gcm;
import io.kurve.crypto.Hkdf;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * A pending slice of an encrypted file system. Each append adds records, so that it never rewrites
 * the bytes of a write that is answered already (F10).
 *
 * <pre>
 * record  length 4 | nonce 12 | ciphertext of that length | tag 16
 * </pre>
 *
 * The key belongs to the file, and the record's offset in the slice is associated data (S15). No
 * record crosses the end of a part, so the position of each part's first record is enough to read.
 */
final class SealedPendingFile implements PendingFile {
  private static final int OVERHEAD_BYTES = Integer.BYTES + Gcm.OVERHEAD_BYTES;

  /** Takes in many small records with one read. */
  private static final int READ_BYTES = CHECKSUM_BYTES + OVERHEAD_BYTES;

  private final FileChannel file;
  private final Gcm gcm;

  /** Guarded by this. Reads complete it for a predecessor's file. */
  private final List<Long> partPositions = new ArrayList<>(List.of(0L));

  // Only the writer uses these.
  private int length;
  private long endPosition;

  SealedPendingFile(FileChannel file, DataKey pendingKey, String mountId, long number) {
    this.file = file;
    this.gcm =
        new Gcm(
            Hkdf.derive(
                pendingKey.bytes(),
                "kurve fs 1 pending slice " + mountId + " " + number,
                Gcm.KEY_BYTES));
  }

  @Override
  public void append(int offset, ByteBuffer data) throws IOException {
    if (offset != length) {
      throw new IOException("the slice has " + length + " bytes, not " + offset);
    }
    ByteBuffer plain = data.slice();
    int records = Math.ceilDiv(offset % CHECKSUM_BYTES + plain.limit(), CHECKSUM_BYTES);
    ByteBuffer sealed = ByteBuffer.allocate(plain.limit() + records * OVERHEAD_BYTES);
    List<Long> nextParts = new ArrayList<>(0);
    for (int done = 0; done < plain.limit(); ) {
      int at = offset + done;
      int bytes = Math.min(plain.limit() - done, CHECKSUM_BYTES - at % CHECKSUM_BYTES);
      gcm.seal(plain.slice(done, bytes), associatedData(at), sealed.putInt(bytes));
      done += bytes;
      if ((at + bytes) % CHECKSUM_BYTES == 0) {
        nextParts.add(endPosition + sealed.position());
      }
    }
    Folders.write(file, sealed.flip(), endPosition);
    length += plain.limit();
    endPosition += sealed.limit();
    // Before the write is logged, and so before any reader can get to these parts.
    synchronized (this) {
      partPositions.addAll(nextParts);
    }
  }

  @Override
  public void read(int offset, ByteBuffer into) throws IOException {
    Records records = recordsFromPartAtOrBefore(offset);
    while (records.offset < offset) {
      records.skip();
    }
    while (into.hasRemaining()) {
      records.open(into);
    }
  }

  /** Copies the slice up to its first damaged record, and returns how many bytes that are. */
  int copyIntactStart(OutputStream out) throws IOException {
    Records records = new Records(0, 0);
    ByteBuffer plain = ByteBuffer.allocate(CHECKSUM_BYTES);
    while (true) {
      try {
        records.open(plain.clear());
      } catch (DamagedRecord endOfIntactStart) {
        return records.offset;
      }
      out.write(plain.array(), 0, plain.position());
    }
  }

  private synchronized Records recordsFromPartAtOrBefore(int offset) {
    int part = Math.min(offset / CHECKSUM_BYTES, partPositions.size() - 1);
    return new Records(part * CHECKSUM_BYTES, partPositions.get(part));
  }

  private synchronized void notePart(int part, long position) {
    if (part == partPositions.size()) {
      partPositions.add(position);
    }
  }

  @Override
  public long storedBytes(int sliceBytes) throws IOException {
    // The log does not say how many records a predecessor wrote.
    return sliceBytes == length ? endPosition : file.size();
  }

  @Override
  public void sync() throws IOException {
    file.force(false);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private static byte[] associatedData(int offset) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(offset).array();
  }

  private static final class DamagedRecord extends IOException {
    private static final long serialVersionUID = 1;

    DamagedRecord(int offset) {
      super("the sealed bytes from " + offset + " on are missing or altered");
    }
  }

  /** Reads the records in order. */
  private final class Records {
    /** The next record's offset in the slice; {@link #position} is its position in the file. */
    int offset;

    private long position;
    private ByteBuffer buffered = ByteBuffer.allocate(0);

    Records(int offset, long position) {
      this.offset = offset;
      this.position = position;
    }

    void skip() throws IOException {
      advance(next());
    }

    void open(ByteBuffer into) throws IOException {
      ByteBuffer sealed = next();
      if (sealed.remaining() - Gcm.OVERHEAD_BYTES > into.remaining()
          || !gcm.open(sealed, associatedData(offset), into)) {
        throw new DamagedRecord(offset);
      }
      advance(sealed);
    }

    private ByteBuffer next() throws IOException {
      require(Integer.BYTES);
      int bytes = buffered.getInt(buffered.position());
      if (bytes <= 0 || bytes > CHECKSUM_BYTES - offset % CHECKSUM_BYTES) {
        throw new DamagedRecord(offset);
      }
      require(bytes + OVERHEAD_BYTES);
      return buffered.slice(buffered.position() + Integer.BYTES, bytes + Gcm.OVERHEAD_BYTES);
    }

    private void advance(ByteBuffer sealed) {
      int recordBytes = Integer.BYTES + sealed.remaining();
      buffered.position(buffered.position() + recordBytes);
      position += recordBytes;
      offset += recordBytes - OVERHEAD_BYTES;
      if (offset % CHECKSUM_BYTES == 0) {
        notePart(offset / CHECKSUM_BYTES, position);
      }
    }

    private void require(int bytes) throws IOException {
      if (buffered.remaining() >= bytes) {
        return;
      }
      // Most slices are small, and a buffer for a whole part would cost more than their read.
      int wanted = Math.clamp(file.size() - position, 0, READ_BYTES);
      buffered = buffered.capacity() >= wanted ? buffered.clear() : ByteBuffer.allocate(wanted);
      Folders.read(file, buffered, position);
      if (buffered.flip().remaining() < bytes) {
        throw new DamagedRecord(offset);
      }
    }
  }
}
