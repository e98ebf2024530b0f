package io.kurve.fsclient.cache;

import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.SliceCipher;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** How a file of the read cache holds its parts: as the slice's object in a bucket does. */
sealed interface CacheFormat {
  SliceBytes reader(FileChannel file, SliceId slice);

  void write(FileChannel file, SliceParts parts, ByteBuffer content) throws IOException;

  int storedBytes(int plainBytes);

  enum Plain implements CacheFormat {
    BYTES;

    @Override
    public SliceBytes reader(FileChannel file, SliceId slice) {
      return (offset, into) -> Folders.read(file, into, offset);
    }

    @Override
    public void write(FileChannel file, SliceParts parts, ByteBuffer content) throws IOException {
      Folders.write(file, content, parts.from());
    }

    @Override
    public int storedBytes(int plainBytes) {
      return plainBytes;
    }
  }

  record Sealed(DataKey sliceKey) implements CacheFormat {
    @Override
    public SliceBytes reader(FileChannel file, SliceId slice) {
      SliceCipher cipher = new SliceCipher(sliceKey, slice);
      return (offset, into) -> {
        ByteBuffer sealed = ByteBuffer.allocate(storedBytes(into.remaining()));
        Folders.read(file, sealed, storedBytes(offset));
        if (!cipher.open(offset, sealed.flip(), into)) {
          throw new IOException("a sealed part from " + offset + " on is missing or altered");
        }
      };
    }

    @Override
    public void write(FileChannel file, SliceParts parts, ByteBuffer content) throws IOException {
      ByteBuffer sealed =
          new SliceCipher(sliceKey, parts.slice().getId()).seal(parts.from(), content);
      Folders.write(file, sealed, storedBytes(parts.from()));
    }

    @Override
    public int storedBytes(int plainBytes) {
      return SliceCipher.sealedBytes(plainBytes);
    }
  }
}
