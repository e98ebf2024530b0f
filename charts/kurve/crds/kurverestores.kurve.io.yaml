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
              promote:
                description: "Ends the standby, and binds its claims. Newest first\
                  \ applies the newest backups, and so needs the object store. Now\
                  \ uses the data that is already applied."
                enum:
                - "Newest"
                - "Now"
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
                  clusterId:
                    description: "With namespaces: uses only the backups of the cluster\
                      \ that had this status.clusterId."
                    pattern: "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$"
                    type: "string"
                  namespace:
                    description: "The namespace of that claim. Defaults to the namespace\
                      \ of this object. Only a restore in the operator's namespace\
                      \ may name another."
                    pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                    type: "string"
                  namespaces:
                    description: "Instead of claim: restores all claims of these namespaces,\
                      \ given as names or patterns such as team-*. Only a restore\
                      \ in the operator's namespace may do so."
                    items:
                      type: "string"
                    maxItems: 256
                    minItems: 1
                    type: "array"
                  recoveryPoint:
                    description: "Imports a recovery point of a shared claim from\
                      \ the object store that has its data, instead of restoring a\
                      \ backup. It needs target.storageClassName."
                    type: "boolean"
                  schedule:
                    description: "With namespaces: uses only the backups of this KurveSchedule."
                    pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "give either claim or namespaces"
                  rule: "has(self.claim) != has(self.namespaces)"
                - message: "namespace and recoveryPoint need claim; clusterId and\
                    \ schedule need namespaces"
                  rule: "has(self.namespaces) ? !has(self.__namespace__) && !has(self.recoveryPoint)\
                    \ : !has(self.clusterId) && !has(self.schedule)"
              standby:
                description: "Keeps applying new backups of source.namespaces. The\
                  \ claims stay Pending until the promotion."
                properties:
                  maxAge:
                    default: "15m"
                    description: "The age of the applied data that raises the alert\
                      \ KurveStandbyTooOld."
                    pattern: "^[1-9][0-9]{0,2}(m|h|d)$"
                    type: "string"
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
            x-kubernetes-validations:
            - message: "standby needs source.namespaces"
              rule: "has(self.source.namespaces) || !has(self.standby)"
            - message: "with source.namespaces, target can only give another namespace\
                \ to a single one that is named without a pattern"
              rule: "!has(self.source.namespaces) || !has(self.target) || (size(self.source.namespaces)\
                \ == 1 && self.source.namespaces[0].matches('^[-a-z0-9]+$') && !has(self.target.claim)\
                \ && !has(self.target.storageClassName) && !has(self.target.size)\
                \ && !has(self.target.allowPlaintext))"
            - message: "promote needs standby"
              rule: "has(self.standby) || !has(self.promote)"
          status:
            properties:
              backup:
                description: "The chosen backup, as VOLUME@NAME."
                type: "string"
              claims:
                description: "The claims of source.namespaces."
                items:
                  properties:
                    applied:
                      description: "The operator's record of the backup that a promotion\
                        \ would use."
                      type: "string"
                    bindable:
                      description: "Whether the rest of the claim's group allows it\
                        \ to be bound. A claim that is not restored may get an empty\
                        \ volume once its Pending claim is deleted."
                      type: "boolean"
                    found:
                      description: "When a search first found the claim."
                      type: "string"
                    name:
                      type: "string"
                    namespace:
                      type: "string"
                    phase:
                      enum:
                      - "Completed"
                      - "Failed"
                      - "Restoring"
                      - "Skipped"
                      - "Standby"
                      - "Waiting"
                      type: "string"
                    replaced:
                      description: "Whether a newer group without this claim has been\
                        \ applied."
                      type: "boolean"
                    taken:
                      description: "When the snapshot of the restored or applied backup\
                        \ was taken."
                      type: "string"
                    volume:
                      description: "The block volume that is being promoted."
                      type: "string"
                    wanted:
                      description: "The operator's record of the backup to restore."
                      type: "string"
                  type: "object"
                type: "array"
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
              phase:
                enum:
                - "Completed"
                - "Failed"
                - "Restoring"
                - "Skipped"
                - "Standby"
                - "Waiting"
                type: "string"
              progress:
                description: "How much is copied, such as '1 GiB of 4 GiB (25 %)',\
                  \ while the copy runs."
                type: "string"
              promotionStarted:
                description: "When the standby stopped following its backups."
                type: "string"
              taken:
                description: "When the backup's snapshot was taken; for several claims,\
                  \ the oldest such time."
                type: "string"
              warning:
                description: "The damaged or unreadable backups that the search has\
                  \ passed over, or why a standby's last search has failed."
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "a restore can't be changed, except for a standby's source, maxAge,\
            \ encryptionKeySecret and promote: create another under a new name, and\
            \ then delete this one"
          rule: "self.spec == oldSelf.spec || (has(self.spec.standby) && has(oldSelf.spec.standby)\
            \ && self.spec.cluster == oldSelf.spec.cluster && self.spec.objectStore\
            \ == oldSelf.spec.objectStore && has(self.spec.target) == has(oldSelf.spec.target)\
            \ && (!has(self.spec.target) || (self.spec.target == oldSelf.spec.target\
            \ && self.spec.source.namespaces == oldSelf.spec.source.namespaces)) &&\
            \ (has(self.spec.promote) || !has(oldSelf.spec.promote)))"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
