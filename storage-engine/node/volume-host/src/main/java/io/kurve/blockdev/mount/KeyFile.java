package io.kurve.blockdev.mount;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.MountKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The memory file in which the keeper holds an encrypted mount's keys, so that a successor needs no
 * server to resume the mount (S13).
 *
 * <pre>
 * magic "KFKY" 4 | version 4 | slice key 32 | pending key 32 | CRC32C of the rest 4
 * </pre>
 */
record KeyFile(Path path) {
  private static final int MAGIC = 0x4b464b59;
  private static final int VERSION = 1;
  private static final int CHECKSUM_AT = 2 * Integer.BYTES + 2 * DataKey.BYTES;
  private static final int BYTES = CHECKSUM_AT + Integer.BYTES;

  static KeyFile of(int descriptor) {
    return new KeyFile(Path.of("/proc/self/fd", Integer.toString(descriptor)));
  }

  void write(MountKeys keys) throws IOException {
    ByteBuffer file = ByteBuffer.allocate(BYTES).putInt(MAGIC).putInt(VERSION);
    file.put(keys.slices().bytes()).put(keys.pending().bytes());
    Files.write(path, file.putInt(checksum(file)).array());
  }

  MountKeys read() throws IOException {
    ByteBuffer file;
    try (InputStream in = Files.newInputStream(path)) {
      file = ByteBuffer.wrap(in.readNBytes(BYTES));
    }
    if (file.remaining() != BYTES
        || file.getInt() != MAGIC
        || file.getInt() != VERSION
        || file.getInt(CHECKSUM_AT) != checksum(file)) {
      throw new KurveException(
          ErrorCode.KEY_UNAVAILABLE,
          "the keeper holds the mount's keys in a form that this release cannot read",
          "mount again; the pending data is committed first");
    }
    return new MountKeys(key(file), key(file));
  }

  private static DataKey key(ByteBuffer file) {
    byte[] key = new byte[DataKey.BYTES];
    file.get(key);
    return new DataKey(key);
  }

  private static int checksum(ByteBuffer file) {
    CRC32C crc = new CRC32C();
    crc.update(file.slice(0, CHECKSUM_AT));
    return (int) crc.getValue();
  }
}
