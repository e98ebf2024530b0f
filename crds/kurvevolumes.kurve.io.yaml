# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurvevolumes.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
spec:
  group: "kurve.io"
  names:
    kind: "KurveVolume"
    categories:
    - "kurve"
    plural: "kurvevolumes"
    shortNames:
    - "kvv"
    singular: "kurvevolume"
  scope: "Cluster"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.size"
      name: "Size"
      type: "string"
    - jsonPath: ".status.used"
      name: "Used"
      type: "string"
    - jsonPath: ".spec.pool"
      name: "Pool"
      type: "string"
    - jsonPath: ".status.attachedTo"
      name: "Node"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: "Health"
      type: "string"
    - jsonPath: ".status.kind"
      name: "Kind"
      priority: 1
      type: "string"
    - jsonPath: ".status.handle"
      name: "Handle"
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
              deletionPolicy:
                default: "Retain"
                description: "What happens to the volume when this object is deleted.\
                  \ Retain keeps the volume; Delete moves it to the recycle bin."
                enum:
                - "Delete"
                - "Retain"
                type: "string"
              masterKey:
                description: "Encrypts the volume with this entry of the cluster's\
                  \ spec.masterKeys."
                maxLength: 63
                pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                type: "string"
              pool:
                description: "The name of a KurvePool: CLUSTER for the pool default,\
                  \ or else CLUSTER.POOL."
                type: "string"
                x-kubernetes-validations:
                - message: "a volume's pool can't be changed"
                  rule: "self == oldSelf"
              shared:
                default: false
                description: "Whether several nodes can attach the volume at the same\
                  \ time."
                type: "boolean"
                x-kubernetes-validations:
                - message: "shared can't be changed after the volume is created"
                  rule: "self == oldSelf"
              size:
                description: "The volume's size, rounded up to a multiple of 16Mi."
                maxLength: 16
                pattern: "^[1-9][0-9]{0,8}(Mi|Gi|Ti)$"
                type: "string"
            required:
            - "pool"
            - "size"
            type: "object"
            x-kubernetes-validations:
            - message: "masterKey can't be changed after the volume is created"
              rule: "has(self.masterKey) ? has(oldSelf.masterKey) && self.masterKey\
                \ == oldSelf.masterKey : !has(oldSelf.masterKey)"
          status:
            properties:
              attachedTo:
                description: "The nodes that have it attached or mounted."
                type: "string"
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
              handle:
                description: "The volumeHandle to use in a PersistentVolume for this\
                  \ volume."
                type: "string"
              kind:
                enum:
                - "BlockVolume"
                - "SharedFileSystem"
                type: "string"
              size:
                maxLength: 32
                type: "string"
              used:
                description: "The used space. For a block volume, it is the data that\
                  \ the volume and its snapshots hold."
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "a volume's name must have at most 63 characters"
          rule: "size(self.metadata.name) <= 63"
        - message: "a volume can only grow; a size that was refused can be reset to\
            \ status.size"
          rule: "!quantity(self.spec.size).isLessThan(quantity(oldSelf.spec.size))\
            \ || has(oldSelf.status) && oldSelf.status.conditions.exists(one, one.reason\
            \ == 'Refused') && !(has(oldSelf.status.size) && quantity(self.spec.size).isLessThan(quantity(oldSelf.status.size)))"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
