# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurvevolumes.kurve.io"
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
      priority: 0
      type: "string"
    - jsonPath: ".status.used"
      name: "Used"
      priority: 0
      type: "string"
    - jsonPath: ".spec.pool"
      name: "Pool"
      priority: 0
      type: "string"
    - jsonPath: ".status.attachedTo"
      name: "Node"
      priority: 0
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      priority: 0
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: "Health"
      priority: 0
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
                description: "Delete puts it into the recycle bin when this object\
                  \ is deleted."
                enum:
                - "Delete"
                - "Retain"
                type: "string"
              pool:
                description: "A KurvePool; each is called as its cluster is."
                type: "string"
                x-kubernetes-validations:
                - message: "a volume stays in its pool"
                  rule: "self == oldSelf"
              shared:
                default: false
                description: "Several nodes can have it at once."
                type: "boolean"
                x-kubernetes-validations:
                - message: "a volume is shared or not from its making on"
                  rule: "self == oldSelf"
              size:
                description: "Rounded up to 16Mi."
                maxLength: 16
                pattern: "^[1-9][0-9]{0,8}(Mi|Gi|Ti)$"
                type: "string"
            required:
            - "pool"
            - "size"
            type: "object"
          status:
            properties:
              attachedTo:
                type: "string"
              conditions:
                items:
                  properties:
                    lastTransitionTime:
                      type: "string"
                    message:
                      description: "What is the matter, and the next step."
                      type: "string"
                    observedGeneration:
                      type: "integer"
                    reason:
                      enum:
                      - "AsWanted"
                      - "ClusterNotReady"
                      - "Degraded"
                      - "DiskFailed"
                      - "DiskMissing"
                      - "DiskOffline"
                      - "DuplicateIdentity"
                      - "EtcdDegraded"
                      - "EtcdStarting"
                      - "FileSystem"
                      - "ForeignSignature"
                      - "Formatting"
                      - "GrowthWaits"
                      - "HostSilent"
                      - "Joining"
                      - "Lvm"
                      - "MdsUnreachable"
                      - "MetastoreLost"
                      - "Mounted"
                      - "NoFailureDomain"
                      - "NoStableName"
                      - "NoSuchCluster"
                      - "NotSelected"
                      - "OnePoolOnly"
                      - "OnlyShown"
                      - "PartitionTable"
                      - "PodNotReady"
                      - "ReadOnly"
                      - "Refused"
                      - "RollWaits"
                      - "Rolling"
                      - "SecretLost"
                      - "Stalled"
                      - "Stopping"
                      - "TooFewNodes"
                      - "TooSmall"
                      - "Unreadable"
                      - "VolumeGone"
                      - "VolumeHostsStarting"
                      - "VolumesBound"
                      - "WaitingForDisks"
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
                description: "The volumeHandle of a PersistentVolume for it."
                type: "string"
              size:
                maxLength: 32
                type: "string"
              used:
                description: "In segments of 1 GiB that have been written to."
                type: "string"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "a volume's name has at most 63 characters"
          rule: "size(self.metadata.name) <= 63"
        - message: "a volume only grows; a size that was refused can be taken back\
            \ to status.size"
          rule: "!quantity(self.spec.size).isLessThan(quantity(oldSelf.spec.size))\
            \ || has(oldSelf.status) && oldSelf.status.conditions.exists(one, one.reason\
            \ == 'Refused') && !(has(oldSelf.status.size) && quantity(self.spec.size).isLessThan(quantity(oldSelf.status.size)))"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
