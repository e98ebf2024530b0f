package io.kurve.core.metadata;

import java.util.concurrent.CompletionStage;

/** Reads and raises a cluster's format. A new cluster starts with the newest format. */
public interface FormatUpgrade {
  CompletionStage<ClusterFormat> format();

  /**
   * Raises the format permanently. Succeeds if the cluster has this format already. REFUSED names a
   * disk that has not reported support for the format; INVALID_ARGUMENT is for a lower or unknown
   * format.
   */
  CompletionStage<ClusterFormat> upgradeFormat(int version);
}
