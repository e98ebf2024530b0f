# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurverestores.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
spec:
  group: "kurve.io"
  names:
    kind: "KurveRestore"
    categories:
    - "kurve"
    plural: "kurverestores"
    shortNames:
    - "kvr"
    singular: "kurverestore"
  scope: "Namespaced"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.phase"
      name: "Phase"
      type: "string"
    - jsonPath: ".status.taken"
      name: "Taken"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      name: "Message"
      type: "string"
    - jsonPath: ".status.backup"
      name: "Backup"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        properties:
          spec:
            properties:
              cluster:
                default: "kurve"
                description: "The KurveCluster that gets the new volume."
                pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                type: "string"
              encryptionKeySecret:
                description: "A Secret in the operator's namespace whose encryption-key\
                  \ decrypts the backup."
                pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                type: "string"
              objectStore:
                description: "The entry of the cluster's spec.objectStores that has\
                  \ the backup."
                pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                type: "string"
              source:
                properties:
                  asOf:
                    description: "Restores the newest backup whose snapshot was taken\
                      \ at or before this time, such as 2030-01-31T12:00:00Z. Defaults\
                      \ to the newest backup."
                    pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[-+][0-9]{2}:[0-9]{2})$"
                    type: "string"
                  claim:
                    description: "The name of the claim that was backed up."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                  namespace:
                    description: "The namespace of that claim. Defaults to the namespace\
                      \ of this object. Only a restore in the operator's namespace\
                      \ may name another."
                    pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                    type: "string"
                  recoveryPoint:
                    description: "Imports a recovery point of a shared claim from\
                      \ the object store that has its data, instead of restoring a\
                      \ backup. It needs target.storageClassName."
                    type: "boolean"
                required:
                - "claim"
                type: "object"
              target:
                description: "The claim to create. It must not exist."
                properties:
                  allowPlaintext:
                    description: "Allows the backup of an encrypted volume to be restored\
                      \ with a class that has no masterKey."
                    type: "boolean"
                  claim:
                    description: "The name of the new claim. Defaults to source.claim."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                  namespace:
                    description: "The namespace of the new claim. Defaults to the\
                      \ namespace of this object. Only a restore in the operator's\
                      \ namespace may name another."
                    pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                    type: "string"
                  size:
                    description: "The size that the new claim requests, for a backup\
                      \ that has not recorded it. It must round up to the size of\
                      \ the backup's volume."
                    pattern: "^[0-9]{1,15}([.][0-9]{1,9})?([KMGT]i|[kMGT])?$"
                    type: "string"
                  storageClassName:
                    description: "A class of Kurve's, for the kind of volume that\
                      \ was backed up. Defaults to the class of the old claim."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                type: "object"
            required:
            - "objectStore"
            - "source"
            type: "object"
          status:
            properties:
              backup:
                description: "The chosen backup, as VOLUME@NAME."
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
              phase:
                enum:
                - "Completed"
                - "Failed"
                - "Restoring"
                - "Waiting"
                type: "string"
              progress:
                description: "How much is copied, such as '1 GiB of 4 GiB (25 %)',\
                  \ while the copy runs."
                type: "string"
              taken:
                description: "When the backup's snapshot was taken."
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "a restore can't be changed: delete it, and create another"
          rule: "self.spec == oldSelf.spec"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
