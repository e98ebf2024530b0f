package io.kurve.backup;

import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.List;

/** The cluster in which an import or a restore makes a file system. Calls block. */
public interface FileSystemTarget {
  ClusterAccess cluster();

  /** In all states. */
  List<SharedFileSystem> fileSystems();

  /** See {@link io.kurve.core.metadata.FileSystemSnapshots#adoptFileSystem}. */
  SharedFileSystem adopt(FileSystemSnapshots.Adoption adoption);
}
