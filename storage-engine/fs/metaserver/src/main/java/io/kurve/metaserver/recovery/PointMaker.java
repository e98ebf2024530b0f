package io.kurve.metaserver.recovery;

import io.kurve.backup.RecoveryPoints;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.List;
import java.util.function.Supplier;

/** What the file systems of a metaserver share to make recovery points. Calls block. */
public interface PointMaker {
  boolean isHourly();

  /** Runs the work while no other point is being made. */
  <T> T inTurn(Supplier<T> work);

  /** See {@link RecoveryPoints#add}. */
  long make(RecoveryPoints points, SharedFileSystem fileSystem, List<Ancestry.Ancestor> ancestors);
}
