# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurveschedules.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
spec:
  group: "kurve.io"
  names:
    kind: "KurveSchedule"
    categories:
    - "kurve"
    plural: "kurveschedules"
    shortNames:
    - "kvs"
    singular: "kurveschedule"
  scope: "Cluster"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".spec.schedule"
      name: "Schedule"
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".status.lastRun"
      name: "Last run"
      type: "date"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      name: "Message"
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        properties:
          spec:
            properties:
              backups:
                description: "Backs up each snapshot, and the cluster's metadata.\
                  \ If unset, the schedule only takes snapshots."
                properties:
                  encryptionKeySecret:
                    description: "A Secret in the operator's namespace whose encryption-key\
                      \ encrypts the backups."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                  keep:
                    default: 30
                    description: "The number of complete backups to keep for each\
                      \ claim, and of copies of the metadata."
                    minimum: 1.0
                    type: "integer"
                  maxAge:
                    description: "The age at which a claim's last backup raises the\
                      \ alert KurveBackupTooOld, such as 8d. Defaults to 36h."
                    pattern: "^[1-9][0-9]{0,2}(m|h|d)$"
                    type: "string"
                  objectStore:
                    description: "An entry of the cluster's spec.objectStores."
                    pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                    type: "string"
                  verify:
                    description: "Downloads and checks each claim's new backup before\
                      \ older ones are deleted. A failure raises the alert KurveBackupVerificationFailed."
                    type: "boolean"
                  verifyInterval:
                    description: "The least time from a claim's successful verification\
                      \ to its next, such as 7d. By default, every backup is verified."
                    pattern: "^[1-9][0-9]{0,2}(m|h|d)$"
                    type: "string"
                required:
                - "objectStore"
                type: "object"
                x-kubernetes-validations:
                - message: "verifyInterval needs verify"
                  rule: "!has(self.verifyInterval) || has(self.verify)"
              claimSelector:
                additionalProperties:
                  type: "string"
                description: "The labels that a claim must have. An empty map selects\
                  \ every bound claim."
                type: "object"
              cluster:
                default: "kurve"
                description: "The name of the KurveCluster."
                maxLength: 63
                pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                type: "string"
                x-kubernetes-validations:
                - message: "a schedule's cluster can't be changed"
                  rule: "self == oldSelf"
              groupByNamespace:
                description: "Snapshots the selected claims of each namespace at one\
                  \ instant, all or none. A namespace may have 32, of which a shared\
                  \ claim counts twice."
                type: "boolean"
              keepSnapshots:
                default: 7
                description: "The number of snapshots to keep for each claim. The\
                  \ snapshots of the last backup and of a running one are kept in\
                  \ addition."
                maximum: 250.0
                minimum: 1.0
                type: "integer"
              namespaces:
                description: "The namespaces of the claims: names, or patterns such\
                  \ as team-*. Defaults to all namespaces."
                items:
                  type: "string"
                minItems: 1
                type: "array"
              schedule:
                description: "When to run, in the syntax of a CronJob, such as '0\
                  \ 2 * * *'."
                type: "string"
              skipSync:
                default: false
                description: "Takes snapshots without first syncing the volumes on\
                  \ their nodes."
                type: "boolean"
              suspend:
                default: false
                description: "Starts no more runs. A run that has started is completed."
                type: "boolean"
              timeZone:
                default: "Etc/UTC"
                description: "The time zone of the schedule, such as Europe/Berlin."
                type: "string"
            required:
            - "claimSelector"
            - "schedule"
            type: "object"
          status:
            properties:
              claims:
                description: "The bound claims that the last run matched."
                items:
                  properties:
                    group:
                      properties:
                        followsCompleteGroup:
                          description: "Whether all backups of the previous group\
                            \ succeeded. No backup is pruned otherwise."
                          type: "boolean"
                        size:
                          type: "integer"
                      type: "object"
                    handle:
                      description: "The volumeHandle of the claim's block volume."
                      type: "string"
                    lastFailure:
                      properties:
                        message:
                          type: "string"
                        time:
                          type: "string"
                      type: "object"
                    lastSnapshot:
                      description: "The newest snapshot, as VOLUME@NAME."
                      type: "string"
                    lastSuccess:
                      description: "The last backup; or the last snapshot, if the\
                        \ schedule has no backups."
                      properties:
                        snapshot:
                          type: "string"
                        snapshotOnly:
                          description: "The schedule had no backups then."
                          type: "boolean"
                        time:
                          type: "string"
                      type: "object"
                    lastVerification:
                      properties:
                        passed:
                          type: "boolean"
                        snapshot:
                          type: "string"
                        time:
                          type: "string"
                      type: "object"
                    name:
                      type: "string"
                    namespace:
                      type: "string"
                    problem:
                      description: "What is wrong. The next success clears it."
                      type: "string"
                    progress:
                      description: "How far the running backup or its verification\
                        \ is, such as '1 GiB of 4 GiB (25 %)'."
                      type: "string"
                    refusedRuns:
                      description: "The number of runs in a row whose snapshot was\
                        \ refused for lack of space. They count towards keepSnapshots."
                      type: "integer"
                    runningBackup:
                      description: "The snapshot that is being backed up."
                      type: "string"
                    state:
                      enum:
                      - "BackingUp"
                      - "BackupDue"
                      - "Failed"
                      - "NotBackedUp"
                      - "SnapshotDue"
                      - "Succeeded"
                      type: "string"
                    syncStarted:
                      description: "Since when the snapshot has been waiting for the\
                        \ volume's sync."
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
              lastMetadataCopy:
                description: "When the metadata was last copied to the bucket."
                type: "string"
              lastRun:
                description: "When the last run started."
                type: "string"
              metadataProblem:
                description: "Why the last attempt to copy the metadata failed."
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name is the prefix of snapshot names: use at most 40 lower-case\
            \ letters, digits and dashes"
          rule: "self.metadata.name.matches('^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$')"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
