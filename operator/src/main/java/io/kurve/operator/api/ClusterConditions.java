package io.kurve.operator.api;

/** The types of a KurveCluster's conditions, besides {@link Condition#READY}. */
public final class ClusterConditions {
  public static final String METASTORE_READY = "MetastoreReady";
  public static final String HEALTHY = "Healthy";
  public static final String DISKS_FOUND = "DisksFound";
  public static final String SCRUB_CLEAN = "ScrubClean";
  public static final String UP_TO_DATE = "UpToDate";
  public static final String DELETION_BLOCKED = "DeletionBlocked";
  public static final String RECOVERED_FROM_DISKS = "RecoveredFromDisks";
  public static final String KERNELS_SUPPORTED = "KernelsSupported";
  public static final String MASTER_KEYS_READY = "MasterKeysReady";
  public static final String MESH_MATCHES = "MeshMatches";
  public static final String METASERVERS_READY = "MetaserversReady";
  public static final String NODE_UPGRADES_SAFE = "NodeUpgradesSafe";
  public static final String OBJECT_STORES_READY = "ObjectStoresReady";
  public static final String PODS_READY = "PodsReady";
  public static final String POLICY_APPLIED = "PolicyApplied";
  public static final String POOLS_READY = "PoolsReady";
  public static final String FILE_SYSTEMS_UP_TO_DATE = "FileSystemsUpToDate";
  public static final String FORMAT_UP_TO_DATE = "FormatUpToDate";
  public static final String TLS_UP_TO_DATE = "TlsUpToDate";
  public static final String CLAIMS_SAVED = "ClaimsSaved";
  public static final String CLAIMS_RESTORED = "ClaimsRestored";

  private ClusterConditions() {}
}
