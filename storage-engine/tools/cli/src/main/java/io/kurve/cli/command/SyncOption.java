package io.kurve.cli.command;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.VolumeSync;
import java.util.List;
import picocli.CommandLine.Option;

/** The sync before a volume is snapshotted or cloned. */
final class SyncOption {
  @Option(
      names = "--no-sync",
      description = "do not ask the source volume's host to write out its cached files first")
  private boolean skip;

  /** Returns warnings, to be printed only on success: a command that fails prints one line. */
  List<String> run(Snapshots mds, String requestId, List<VolumeId> volumes) {
    return skip ? List.of() : VolumeSync.await(mds, requestId, volumes);
  }
}
