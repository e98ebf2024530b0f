package io.kurve.fsclient.cache;

import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.v1.Slice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * A mount's only way to slices on the node's disk, so that none of an encrypted file system gets
 * there unsealed (S11).
 *
 * @param keys present if the file system is encrypted
 */
public record SliceFiles(MountFolder folder, DiskCache cache, Optional<MountKeys> keys) {
  /** Creates the file if it is missing. */
  public PendingFile openPending(long number) throws IOException {
    return pending(Folders.openOrCreate(folder.slice(number)), number);
  }

  /** Fails if the slice is missing or damaged. */
  public ByteBuffer readPending(LoggedSlice slice) throws IOException {
    try (PendingFile file =
        pending(FileChannel.open(folder.slice(slice.number())), slice.number())) {
      return SliceParts.all(slice.describe()).read(file);
    }
  }

  private PendingFile pending(FileChannel file, long number) {
    return keys.isPresent()
        ? new SealedPendingFile(file, keys.get().pending(), folder.mountId(), number)
        : new PendingFile.Plain(file);
  }

  /** See {@link DiskCache#read}. */
  public boolean readCached(SliceParts parts, int offset, ByteBuffer into) {
    return cache.read(parts, format(), offset, into);
  }

  public void cache(SliceParts parts, ByteBuffer content) {
    cache.store(parts, format(), content);
  }

  /** Caches a pending slice that is complete, and has got its id. */
  public void cachePending(long number, Slice slice, SliceBytes content) {
    if (keys.isPresent()) {
      cache.copy(slice, format(), content);
    } else {
      cache.link(slice, folder.slice(number));
    }
  }

  private CacheFormat format() {
    return keys.isPresent() ? new CacheFormat.Sealed(keys.get().slices()) : CacheFormat.Plain.BYTES;
  }
}
