package io.kurve.cli.command;

import io.kurve.cli.output.Console;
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

  void run(Snapshots mds, String requestId, List<VolumeId> volumes, Console console) {
    if (!skip) {
      VolumeSync.await(mds, requestId, volumes).forEach(console::progress);
    }
  }
}
