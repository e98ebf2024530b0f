package io.kurve.operator.engine;

import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.Optional;

/** Tells the reports of file systems that can be relied on. */
public final class FileSystemReports {
  private FileSystemReports() {}

  /** The MDS keeps showing the last report of a metaserver that is unresponsive; this does not. */
  public static Optional<SharedFileSystem.Report> current(
      SharedFileSystem fileSystem, ClusterStatus status) {
    boolean unserved =
        status.reasons().stream()
            .anyMatch(reason ->
                reason.code().equals("FILE_SYSTEM_UNSERVED")
                    && reason.object().equals(fileSystem.name()));
    return fileSystem.report().filter(_ -> !unserved);
  }
}
