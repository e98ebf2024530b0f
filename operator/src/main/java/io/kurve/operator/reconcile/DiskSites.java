package io.kurve.operator.reconcile;

import io.kurve.operator.api.KurveDisk;
import java.util.Optional;

/** A site is the place of one disk agent: a node, or a claim that is used as a disk. */
public final class DiskSites {
  /** The label of the pods that use a claim as a disk. */
  public static final String CLAIM_LABEL = "kurve.io/volume-claim";

  /** No node's name has a slash. */
  private static final String CLAIM_SITE = "claim/";

  private DiskSites() {}

  /** Names the agent that is responsible for the disk. */
  public static String site(KurveDisk disk) {
    String claim = disk.getSpec().volumeClaim();
    return claim == null ? disk.getSpec().node() : siteOfClaim(claim);
  }

  public static String siteOfClaim(String claim) {
    return CLAIM_SITE + claim;
  }

  /** Empty for a node. */
  public static Optional<String> claimAt(String site) {
    return site.startsWith(CLAIM_SITE)
        ? Optional.of(site.substring(CLAIM_SITE.length()))
        : Optional.empty();
  }

  public static boolean isOnClaim(KurveDisk disk) {
    return disk.getSpec().volumeClaim() != null;
  }
}
