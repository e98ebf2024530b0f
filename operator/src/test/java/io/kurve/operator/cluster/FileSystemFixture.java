package io.kurve.operator.cluster;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** File systems that no metaserver serves. */
public final class FileSystemFixture {
  private FileSystemFixture() {}

  public static SharedFileSystem of(
      long id, SharedFileSystem.State state, Optional<Bucket> bucket, List<Long> formerIds) {
    return new SharedFileSystem(
        id,
        new UUID(0, id),
        "files",
        1L << 30,
        bucket,
        SharedFileSystem.CacheMode.THROUGH,
        new SharedFileSystem.BackingVolume(new VolumeId(id + 1), "metadata", 64 << 20),
        Optional.empty(),
        state,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Pool.DEFAULT,
        SharedFileSystem.NEWEST_FORMAT,
        new Ancestry(!formerIds.isEmpty(), Optional.empty(), List.of(), false, formerIds));
  }
}
