package io.kurve.csi.node;

import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.node.StagedNotes.Note;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the MDS of file systems that have failed, where the operator finds them: the plug-in has no
 * access to Kubernetes, and few kubelets pass a volume's condition on. For one thread.
 */
final class FailureReports {

  private static final Logger LOG = LoggerFactory.getLogger(FailureReports.class);

  private final Clusters clusters;
  private final StagedNotes notes;
  private final Staging staging;
  private final Map<VolumeHandle, String> failed = new HashMap<>();

  FailureReports(Clusters clusters, StagedNotes notes, Staging staging) {
    this.clusters = clusters;
    this.notes = notes;
    this.staging = staging;
  }

  void send() throws IOException {
    List<VolumeHandle> staged = notes.all();
    failed.keySet().retainAll(staged);
    MountTable table = MountTable.own();
    for (VolumeHandle handle : staged) {
      try {
        Optional<Note> note = notes.read(handle).filter(found -> !found.block());
        if (note.isPresent()) {
          send(note.get(), Mounts.at(table, note.get().staging()));
        }
      } catch (CsiException | KurveException | IOException e) {
        LOG.info("the state of volume {} will be reported later: {}", handle, e.getMessage());
      }
    }
  }

  private void send(Note note, Optional<Mount> mount) throws IOException {
    VolumeHandle handle = note.handle();
    // One that has failed and is no longer mounted is being checked, or its check has failed.
    Optional<String> failure =
        mount.isPresent()
            ? FileSystemFailure.of(mount.get())
            : Optional.ofNullable(failed.get(handle));
    if (failure.isEmpty() && !failed.containsKey(handle)) {
      return;
    }
    if (failure.isPresent() && failed.put(handle, failure.get()) == null) {
      LOG.warn("volume {}: {}", note.volumeName(), failure.get());
    }
    Optional<AttachedDevice> device = staging.device(note);
    if (device.isPresent()) {
      Stages.await(
          clusters
              .of(handle)
              .provisioning()
              .reportFileSystem(handle.volume(), device.get().attachment(), failure));
    }
    if (failure.isEmpty()) {
      failed.remove(handle);
    }
  }
}
