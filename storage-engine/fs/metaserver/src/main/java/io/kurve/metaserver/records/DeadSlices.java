package io.kurve.metaserver.records;

import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.records.v1.DeadSlice;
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
}
