# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurvepools.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
spec:
  group: "kurve.io"
  names:
    kind: "KurvePool"
    categories:
    - "kurve"
    plural: "kurvepools"
    shortNames:
    - "kvp"
    singular: "kurvepool"
  scope: "Cluster"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      type: "string"
    - jsonPath: ".spec.replicas"
      name: "Replicas"
      type: "integer"
    - jsonPath: ".spec.failureDomainLabel"
      name: "Domain"
      type: "string"
    - jsonPath: ".status.zoneLabel"
      name: "Zones"
      type: "string"
    - jsonPath: ".status.capacity"
      name: "Capacity"
      type: "string"
    - jsonPath: ".status.free"
      name: "Free"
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
              cluster:
                type: "string"
              deviceClass:
                default: "Any"
                enum:
                - "Any"
                - "Hdd"
                - "Ssd"
                type: "string"
              failureDomainLabel:
                default: "kubernetes.io/hostname"
                type: "string"
              replicas:
                default: 3
                maximum: 7.0
                minimum: 1.0
                type: "integer"
              volumeDefaults:
                default:
                  retention: "24h"
                  overcommitPercent: 100
                description: "They apply to all pools, and are set in the KurvePool\
                  \ that has the cluster's name."
                properties:
                  overcommitPercent:
                    default: 100
                    description: "The limit on the total size of a pool's volumes,\
                      \ as a percentage of its capacity."
                    maximum: 10000.0
                    minimum: 10.0
                    type: "integer"
                  retention:
                    default: "24h"
                    description: "How long a deleted volume can be restored, unless\
                      \ its StorageClass sets another retention."
                    pattern: "^(0|[0-9]{1,4}(s|m|h)|[0-9]{1,3}d)$"
                    type: "string"
                type: "object"
            required:
            - "cluster"
            type: "object"
            x-kubernetes-validations:
            - message: "only volumeDefaults can be changed in a pool"
              rule: "self.cluster == oldSelf.cluster && self.replicas == oldSelf.replicas\
                \ && self.failureDomainLabel == oldSelf.failureDomainLabel && self.deviceClass\
                \ == oldSelf.deviceClass"
          status:
            properties:
              capacity:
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
              free:
                type: "string"
              zoneLabel:
                description: "The node label of the zones, if replicas are kept in\
                  \ different zones."
                type: "string"
            type: "object"
        type: "object"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
