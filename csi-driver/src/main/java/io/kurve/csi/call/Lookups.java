package io.kurve.csi.call;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** For calls on objects that may not exist. */
public final class Lookups {

  private Lookups() {}

  /** Empty if the server answers NOT_FOUND. */
  public static <T> Optional<T> find(CompletionStage<T> read) {
    try {
      return Optional.of(Stages.await(read));
    } catch (KurveException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Empty also if the MDS is of a release that does not know the call. */
  public static <T> Optional<T> findIfSupported(CompletionStage<T> read) {
    try {
      return find(read);
    } catch (KurveException e) {
      if (e.code() == ErrorCode.UNSUPPORTED) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Ignores NOT_FOUND, for a step that has nothing to do if its object does not exist. */
  public static void unlessGone(Runnable step) {
    try {
      step.run();
    } catch (KurveException e) {
      if (e.code() != ErrorCode.NOT_FOUND) {
        throw e;
      }
    }
  }

  /** The handle's own id if the file system is gone: the MDS still answers a retry then. */
  public static long currentId(Cluster cluster, FileSystemHandle handle) {
    return findIfSupported(cluster.shared().mds().currentFileSystem(handle.id()))
        .map(SharedFileSystem::id)
        .orElse(handle.id());
  }
}
