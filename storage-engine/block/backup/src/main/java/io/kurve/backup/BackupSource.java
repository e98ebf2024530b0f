package io.kurve.backup;

import java.time.Instant;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** What one backup stores: a volume's snapshot, or the slices of a file system's snapshot. */
interface BackupSource {
  Description.Source source();

  Description.Shape shape();

  default Instant volumeCreated() {
    return Instant.EPOCH;
  }

  /** Selects the earlier backups that may be parents. */
  Predicate<Description> parentFilter();

  Changes all();

  /** Empty if the backup cannot build on this parent. */
  Optional<Changes> since(Manifest parent);

  /** Whether an interrupted run of this source has put the same data at the same offsets. */
  boolean canResume(Description interrupted, Changes changes);

  /** Calls the upload with a reader of the content that the changes describe. */
  Manifest read(BackupId run, Changes changes, Function<PackReader, Manifest> upload);

  /** Gathers a pack's blocks. */
  interface PackReader {
    byte[] read(Place segment, BlockSpan span, BitSet blocks);
  }
}
