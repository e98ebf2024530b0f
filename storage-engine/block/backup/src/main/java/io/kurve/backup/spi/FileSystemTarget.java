package io.kurve.backup.spi;

import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import java.util.List;

/** The cluster in which an import or a restore makes a file system. Calls block. */
public interface FileSystemTarget {
  ClusterAccess cluster();

  int clusterFormat();

  /** In all states. */
  List<SharedFileSystem> fileSystems();

  /** See {@link io.kurve.core.metadata.FileSystems#unwrapKey}. */
  DataKey unwrap(WrappedKey key);

  /** See {@link io.kurve.core.metadata.FileSystemSnapshots#adoptFileSystem}. */
  SharedFileSystem adopt(FileSystemSnapshots.Adoption adoption);
}
