package io.kurve.core.metadata;

import java.util.concurrent.CompletionStage;

/** Reads and raises a cluster's format. A new cluster starts with the newest format. */
public interface FormatUpgrade {
  CompletionStage<ClusterFormat> format();

  /**
   * Raises the format permanently. Succeeds if the cluster has this format or a later one. REFUSED
   * names a disk that has not reported support for the format; INVALID_ARGUMENT is for an unknown
   * format or a return to format 1.
   */
  CompletionStage<ClusterFormat> upgradeFormat(int version);
}
