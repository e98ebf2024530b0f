package io.kurve.fsclient;

import io.kurve.core.metadata.HostReport;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.SliceStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The mounts of one host, which share a disk cache. Calls block, and fail with a {@link
 * io.kurve.core.failure.KurveException}. The caller closes the ports when a mount has ended;
 * closing them also ends a call that waits for the metaserver.
 */
public interface Mounts {
  /** Opens a session. */
  Mount start(MountSettings settings, FileMetadata metadata, SliceStore slices);

  /** The mounts of earlier processes that were neither closed nor resumed or salvaged. */
  List<MountSettings> leftBehind();

  /** The folder that holds everything a successor needs. Its name is the mount's id. */
  Path folder(String mountId);

  /**
   * Continues a mount whose FUSE connection has survived, after a suspension or a kill. Does not
   * wait for the metaserver.
   *
   * @param keys see {@link Mount#keys}
   */
  Mount resume(String mountId, Optional<MountKeys> keys, FileMetadata metadata, SliceStore slices);

  /**
   * Ends a mount whose FUSE connection is gone, as after a reboot: commits its pending data unless
   * another mount has written to the file since, closes the session and deletes the folder.
   *
   * @param bootId that of the running kernel
   */
  void salvage(String mountId, String bootId, FileMetadata metadata, SliceStore slices);

  /**
   * As {@link #salvage}, but fails and keeps the folder while this host is fenced: the file system
   * may be published here again.
   */
  void salvageUnlessFenced(String mountId, String bootId, FileMetadata metadata, SliceStore slices);

  /**
   * The folders in {@code lost/}: one for each file with data that could not be committed, or for
   * each mount whose keys this host no longer gets.
   */
  List<Path> lost();

  /** Finds what impairs this host's file systems, and updates the metrics of that. */
  HostReport inspect(String host);
}
