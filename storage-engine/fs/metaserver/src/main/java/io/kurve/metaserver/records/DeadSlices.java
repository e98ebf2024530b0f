package io.kurve.metaserver.records;

import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.v1.DeadSlice;
import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Converts between slices and what is recorded of them once no file uses them. */
public final class DeadSlices {
  private DeadSlices() {}

  /** Without the positions of its birth and death. */
  public static DeadSlice.Builder of(Slice slice) {
    return DeadSlice.newBuilder()
        .setId(slice.getId().getId())
        .setToken(slice.getId().getToken())
        .setLength(slice.getLength())
        .setDigest(digest(slice.getChecksumsList()));
  }

  public static SliceId id(DeadSlice slice) {
    return SliceId.newBuilder().setId(slice.getId()).setToken(slice.getToken()).build();
  }

  /** The specification of {@link List#hashCode} fixes the result, so it can be stored. */
  public static int digest(List<Integer> checksums) {
    return List.copyOf(checksums).hashCode();
  }

  /** The digest of the remaining bytes. The buffer's position does not move. */
  public static int digest(ByteBuffer content) {
    List<Integer> checksums = new ArrayList<>();
    for (int at = content.position(); at < content.limit(); at += FileLimits.CHECKSUM_BYTES) {
      int length = Math.min(FileLimits.CHECKSUM_BYTES, content.limit() - at);
      checksums.add(Checksums.of(content.slice(at, length)));
    }
    return digest(checksums);
  }
}
