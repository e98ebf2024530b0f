package io.kurve.blockdev.mount;

import io.kurve.fsclient.CacheMode;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** How mounts reach the metadata and the slices of their file systems. */
public interface Backends {
  /**
   * @param address all that {@link #connect} needs; it is stored with the mount, so that a
   *     successor does not need the MDS
   */
  record Found(long id, CacheMode mode, Map<String, String> address) {}

  /**
   * @param close fails the calls that wait
   */
  record Backend(FileMetadata metadata, SliceStore slices, Runnable close) {}

  CompletionStage<Found> find(String fileSystem);

  /** Does not wait. Ignores keys that {@link #find} did not give. */
  Backend connect(Map<String, String> address);
}
