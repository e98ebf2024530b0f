package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterFormat;
import java.util.regex.Pattern;

/** What to do, by the reason of a condition or by the gRPC status of a call to the CSI driver. */
final class Remedies {
  /** How gRPC for Go prints a status, in the kubelet and in the sidecars. */
  private static final Pattern GRPC_STATUS = Pattern.compile("rpc error: code = (\\w+) desc = ");

  /** Begins the remedy for a pod that has a volume and finds no node. */
  static final String NODE_LABEL =
      "the volume needs a node with the label csi.kurve.io/attaches=true, which the CSI driver sets; an autoscaler starts a node only if the label is in its NodePool or node template; ";

  private Remedies() {}

  /** Empty if the message has none. */
  static String grpcStatusIn(String message) {
    return GRPC_STATUS
        .matcher(message)
        .results()
        .findFirst()
        .map(found -> found.group(1))
        .orElse("");
  }

  /**
   * Whoever writes an event chooses its status, so none of these remedies changes anything.
   *
   * @param describe the command that shows all of the object's events
   */
  static String ofFailedCall(String message, String describe) {
    String check =
        switch (grpcStatusIn(message)) {
          case "InvalidArgument" ->
              "check the claim's size, modes and data source, and the class's mkfsOptions and mountOptions; ";
          case "OutOfRange" ->
              "check the claim's size against its source, and against the free space in `kurve pool list`; ";
          case "ResourceExhausted" ->
              "check the free space in `kurve pool list`, the class's allowedTopologies, and the node's volumes against the chart's csi.volumesPerNode; ";
          case "NotFound" ->
              "check that the volume or its source exists; `kurve volume list --deleted` shows the recycle bin; ";
          case "FailedPrecondition" ->
              "fix any other problem that is listed; otherwise check the conditions of the KurveCluster and of any KurveRestore that the event names, and that no other node uses the volume; ";
          case "Unavailable", "DeadlineExceeded", "Aborted" ->
              "wait, and fix any other problem that is listed; Kubernetes tries again; ";
          case "Internal", "PermissionDenied" ->
              "read the log of the CSI driver, and the node's dmesg; ";
          default -> "";
        };
    return check + "see " + describe;
  }

  /**
   * @param object as kubectl names it
   */
  static String ofCondition(String reason, String object) {
    String remedy =
        switch (reason) {
          case "SecretLost" ->
              "restore the cluster's Secret from your copy (docs/operate/metadata.md)";
          case "MetastoreLost" ->
              "restore the volumes of etcd's members, or a copy of the metadata (docs/operate/metadata.md)";
          case "EarlierClusterFound" ->
              "the disks hold data of the clusters in status.foundClusters (docs/operate/recover-from-disks.md); to start an empty cluster beside them, set spec.ignoreEarlierClusters";
          case "Recovering" ->
              "wait, and start the nodes that are down; for lost disks and nodes, see docs/operate/recover-from-disks.md";
          case "TooFewNodes" ->
              "add nodes, or correct chunkservers.nodeSelector and the placements";
          case "EtcdVolumeNotDurable" ->
              "give etcd storage that survives a reboot, with etcd.dataDir or etcd.storageClassName";
          case "EtcdSecretUnusable" -> "create or correct the Secrets of spec.etcd.external";
          case "WaitingForDisks", "NoSuchDisk" ->
              "compare the spec's devices with `kubectl get kurvedisks --output wide`, and add the missing disks";
          case "NoFailureDomain" ->
              "give every storage node the labels for its failure domain and zone";
          case "VolumeClaimWaits" ->
              "check the class and the size in volumeClaims, and the events of the disk's claim";
          case "DiskMissing", "WrongContent", "DiskFailed" ->
              "check the disk and its cable; if the disk is lost, replace it (docs/operate/replace-disk.md)";
          case "ObjectStoreUnusable" ->
              "correct the cluster's spec.objectStores, or create the missing Secret";
          case "ObjectStoreRemoved" ->
              "put the store back into spec.objectStores for as long as a file system uses it";
          case "MasterKeyUnusable" ->
              "keep each key that volumes use in spec.masterKeys, and restore its Secret from your copy (docs/troubleshoot/security.md)";
          case "RollWaits", "ClusterNotReady", "Stopping", "Wiping" ->
              "wait, and fix any other problem that is listed";
          case "VolumesBound" ->
              "the deletion waits for claims or snapshots that still exist (docs/operate/uninstall.md)";
          case "NoSuchCluster" -> "apply the KurveCluster, or correct its name";
          case "Refused" -> "correct the object's spec, or the operator's permissions";
          case "VolumeGone" -> "look for the volume in `kurve volume list --deleted`";
          case "OnlyShown" -> "undo the change to the KurveVolume, and change the claim instead";
          case "GrowthWaits" -> "check the claim's conditions and the log of the node's CSI plugin";
          case "NotSelected" ->
              "label the claims, or correct the schedule's claimSelector and namespaces";
          case "NotBackedUp" ->
              "remove the schedule's label from the claim, and copy its files instead";
          case "SnapshotFailed" ->
              "check the free space in `kurve pool list` and the volume's number of snapshots, or the condition FileSystemsUpToDate for a shared claim, then start a run";
          case String other
              when other.equals("MetadataCopyFailed") && object.startsWith("kurvecluster/") ->
              "follow the message of the condition ClaimsSaved";
          case "BackupFailed", "MetadataCopyFailed" ->
              "check the object store, its keys and the bucket's rules, then start a run (docs/use/schedules.md)";
          default -> "read the object's conditions and events";
        };
    return remedy + "; see `kubectl describe " + object + "`";
  }

  /** Continues the remedy of a condition that a recovery from the disks ends. Otherwise empty. */
  static String ofRecovery(String reason, Resource cluster, String object) {
    String found =
        cluster.text("/status/foundClusters/1").isEmpty()
            ? cluster.text("/status/foundClusters/0")
            : "";
    String id =
        switch (reason) {
          case "EarlierClusterFound" -> found;
          case "SecretLost" -> cluster.text("/status/clusterId", found);
          // Without a capacity, no MDS has reported the format yet.
          case "MetastoreLost" ->
              Integer.parseInt(cluster.text("/status/formatVersion", "1"))
                          >= ClusterFormat.WITH_METADATA_COPIES
                      || cluster.text("/status/capacity").isEmpty()
                  ? cluster.text("/status/clusterId")
                  : "";
          default -> "";
        };
    if (!id.matches("[0-9a-f-]{36}")) {
      return "";
    }
    return cluster.text("/metadata/annotations/kurve.io~1recover-from-disks").equals(id)
        ? "; to recover from the disks, first remove the earlier order: `kubectl annotate %s kurve.io/recover-from-disks- kurve.io/lost-disks- kurve.io/accept-loss-`"
            .formatted(object)
        : "; or recover from the disks: `kubectl annotate --overwrite %s kurve.io/recover-from-disks=%s`"
            .formatted(object, id);
  }
}
