# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurvedisks.kurve.io"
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
      priority: 0
      type: "string"
    - jsonPath: ".status.state"
      name: "State"
      priority: 0
      type: "string"
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: "Reason"
      priority: 0
      type: "string"
    - jsonPath: ".status.facts.size"
      name: "Size"
      priority: 0
      type: "string"
    - jsonPath: ".status.facts.path"
      name: "Path"
      priority: 0
      type: "string"
    - jsonPath: ".status.claim.cluster"
      name: "Cluster"
      priority: 0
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
                description: "The identity again: what is on the disk may be destroyed.\
                  \ Used once, and removed."
                type: "string"
              identity:
                description: "Its serial, else its WWN, else its name in /dev/disk/by-id."
                type: "string"
              node:
                type: "string"
            required:
            - "identity"
            - "node"
            type: "object"
            x-kubernetes-validations:
            - message: "a KurveDisk stays that of one disk on one node"
              rule: "self.node == oldSelf.node && self.identity == oldSelf.identity"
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
                    description: "The order is carried out, and is never given again."
                    type: "boolean"
                  link:
                    description: "Its name in /dev/disk/by-id."
                    type: "string"
                  overwrite:
                    description: "Somebody has confirmed the wipe."
                    type: "boolean"
                  storeId:
                    description: "The store that it is to be; its chunkserver opens\
                      \ no other."
                    type: "string"
                type: "object"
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
              facts:
                properties:
                  model:
                    type: "string"
                  path:
                    description: "Today; it may change."
                    type: "string"
                  size:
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
