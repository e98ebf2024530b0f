# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurvedisks.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
spec:
  group: "kurve.io"
  names:
    kind: "KurveDisk"
    categories:
    - "kurve"
    plural: "kurvedisks"
    shortNames:
    - "kvd"
    singular: "kurvedisk"
  scope: "Cluster"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.node"
      name: "Node"
      type: "string"
    - jsonPath: ".status.state"
      name: "State"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: "Reason"
      type: "string"
    - jsonPath: ".status.facts.size"
      name: "Size"
      type: "string"
    - jsonPath: ".status.facts.path"
      name: "Path"
      type: "string"
    - jsonPath: ".status.claim.cluster"
      name: "Cluster"
      type: "string"
    - jsonPath: ".status.claim.pool"
      name: "Pool"
      priority: 1
      type: "string"
    - jsonPath: ".status.claim.zone"
      name: "Zone"
      priority: 1
      type: "string"
    - jsonPath: ".status.facts.model"
      name: "Model"
      priority: 1
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      name: "Message"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        properties:
          spec:
            properties:
              confirmWipe:
                description: "Set to the disk's identity to allow destroying its contents.\
                  \ The operator uses the confirmation once and then removes it."
                type: "string"
              identity:
                description: "The disk's serial number; if it has none, its WWN; otherwise\
                  \ its name in /dev/disk/by-id or /dev/disk/by-path."
                type: "string"
              node:
                type: "string"
              volumeClaim:
                description: "The PersistentVolumeClaim that provides the disk, if\
                  \ any. Then node is where the disk was first attached."
                type: "string"
            required:
            - "identity"
            - "node"
            type: "object"
            x-kubernetes-validations:
            - message: "node and identity can't be changed: a KurveDisk describes\
                \ one disk on one node"
              rule: "self.node == oldSelf.node && self.identity == oldSelf.identity"
            - message: "volumeClaim can't be changed"
              rule: "has(self.volumeClaim) ? has(oldSelf.volumeClaim) && self.volumeClaim\
                \ == oldSelf.volumeClaim : !has(oldSelf.volumeClaim)"
            - message: "confirmWipe must repeat the identity of this disk"
              rule: "!has(self.confirmWipe) || self.confirmWipe == self.identity"
          status:
            properties:
              claim:
                properties:
                  cluster:
                    type: "string"
                  clusterId:
                    type: "string"
                  failureDomain:
                    type: "string"
                  formatted:
                    description: "Whether the disk has been formatted. It is never\
                      \ formatted again for this claim."
                    type: "boolean"
                  link:
                    description: "The disk's name in /dev/disk/by-id, by-path/NAME,\
                      \ or the path of its file."
                    type: "string"
                  overwrite:
                    description: "Whether overwriting the disk's contents was confirmed."
                    type: "boolean"
                  pool:
                    description: "The disk's pool, which never changes. It is absent\
                      \ for the pool default."
                    type: "string"
                  storeId:
                    description: "The id of the store assigned to this disk. The chunkserver\
                      \ refuses any other store, except the empty one that it creates\
                      \ after damage to its WAL."
                    type: "string"
                  zone:
                    description: "The rack or zone of the disk's node, once spec.zones\
                      \ applies."
                    type: "string"
                type: "object"
              conditions:
                items:
                  properties:
                    lastTransitionTime:
                      type: "string"
                    message:
                      description: "The cause and, if action is needed, the remedy."
                      type: "string"
                    observedGeneration:
                      type: "integer"
                    reason:
                      enum:
                      - "AsWanted"
                      - "BackedUp"
                      - "BackupFailed"
                      - "BackupWarning"
                      - "ClusterNotReady"
                      - "Degraded"
                      - "DiskFailed"
                      - "DiskMissing"
                      - "DiskOffline"
                      - "DuplicateIdentity"
                      - "EarlierClusterFound"
                      - "EtcdDegraded"
                      - "EtcdSecretUnusable"
                      - "EtcdStarting"
                      - "EtcdVolumeNotDurable"
                      - "FailoverSkipped"
                      - "FailoverWaits"
                      - "FileSystem"
                      - "FileSystemFailed"
                      - "ForeignSignature"
                      - "Formatting"
                      - "GrowthWaits"
                      - "HostSilent"
                      - "ImageTooOld"
                      - "Joining"
                      - "Lvm"
                      - "MasterKeyUnusable"
                      - "MdsUnreachable"
                      - "MetadataCopyFailed"
                      - "MetaserversStarting"
                      - "MetastoreLost"
                      - "Mounted"
                      - "NoFailureDomain"
                      - "NoStableName"
                      - "NoSuchCluster"
                      - "NoSuchDisk"
                      - "NodeFenced"
                      - "NodeReturned"
                      - "NodeTainted"
                      - "NotBackedUp"
                      - "NotSelected"
                      - "ObjectStoreRemoved"
                      - "ObjectStoreUnusable"
                      - "OldKernel"
                      - "OnePoolOnly"
                      - "OnlyShown"
                      - "PartitionTable"
                      - "PodDeleted"
                      - "PodNotReady"
                      - "ReadOnly"
                      - "Recovering"
                      - "Refused"
                      - "RestoreFailed"
                      - "RestoreWaits"
                      - "Restoring"
                      - "RetentionFailed"
                      - "RollWaits"
                      - "Rolling"
                      - "SecretLost"
                      - "SnapshotFailed"
                      - "SnapshotNotPublished"
                      - "SnapshotNotSynced"
                      - "SnapshotTaken"
                      - "Stalled"
                      - "Standby"
                      - "Stopping"
                      - "Suspended"
                      - "TooFewNodes"
                      - "TooSmall"
                      - "Unreadable"
                      - "VolumeClaimWaits"
                      - "VolumeGone"
                      - "VolumeHostsStarting"
                      - "VolumesBound"
                      - "VolumesReleased"
                      - "WaitingForClaims"
                      - "WaitingForDisks"
                      - "WaitingForMetaserver"
                      - "Wiping"
                      - "WrongContent"
                      type: "string"
                    status:
                      pattern: "^(True|False|Unknown)$"
                      type: "string"
                    type:
                      type: "string"
                  required:
                  - "reason"
                  - "status"
                  - "type"
                  type: "object"
                type: "array"
                x-kubernetes-list-type: "map"
                x-kubernetes-list-map-keys:
                - "type"
              facts:
                properties:
                  model:
                    type: "string"
                  path:
                    description: "The current device path, which may change."
                    type: "string"
                  sharedWith:
                    description: "Where another node was found to see this disk, as\
                      \ node:path."
                    type: "string"
                  size:
                    type: "string"
                  unused:
                    description: "The space that was added to the disk after it was\
                      \ formatted."
                    type: "string"
                type: "object"
              state:
                enum:
                - "Active"
                - "Claimed"
                - "Discovered"
                - "Failed"
                - "Ineligible"
                - "Preparing"
                type: "string"
            type: "object"
        type: "object"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
