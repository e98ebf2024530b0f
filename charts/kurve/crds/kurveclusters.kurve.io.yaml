# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurveclusters.kurve.io"
spec:
  group: "kurve.io"
  names:
    kind: "KurveCluster"
    categories:
    - "kurve"
    plural: "kurveclusters"
    shortNames:
    - "kvc"
    singular: "kurvecluster"
  scope: "Cluster"
  versions:
  - additionalPrinterColumns:
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: "Ready"
      priority: 0
      type: "string"
    - jsonPath: ".status.phase"
      name: "Phase"
      priority: 0
      type: "string"
    - jsonPath: ".status.capacity"
      name: "Capacity"
      priority: 0
      type: "string"
    - jsonPath: ".status.free"
      name: "Free"
      priority: 0
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      priority: 0
      type: "date"
    - jsonPath: ".status.message"
      name: "Message"
      priority: 0
      type: "string"
    - jsonPath: ".status.clusterId"
      name: "Id"
      priority: 1
      type: "string"
    name: "v1alpha1"
    schema:
      openAPIV3Schema:
        properties:
          spec:
            properties:
              chunkservers:
                description: "Which disks hold the data; each gets a chunkserver."
                properties:
                  devices:
                    description: "An empty disk that one of these matches is formatted."
                    items:
                      properties:
                        byId:
                          description: "A name in /dev/disk/by-id; * stands for any\
                            \ text."
                          pattern: "^[^/]+$"
                          type: "string"
                        filter:
                          description: "All that fit; an empty one takes every empty\
                            \ disk. Never a loop device."
                          properties:
                            maxSize:
                              pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                              type: "string"
                            minSize:
                              pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                              type: "string"
                            model:
                              description: "* stands for any text."
                              type: "string"
                          type: "object"
                        serial:
                          maxLength: 255
                          minLength: 1
                          type: "string"
                        wwn:
                          maxLength: 255
                          minLength: 1
                          type: "string"
                      type: "object"
                      x-kubernetes-validations:
                      - message: "name a device by exactly one of serial, wwn, byId\
                          \ and filter"
                        rule: "[has(self.serial), has(self.wwn), has(self.byId), has(self.filter)].exists_one(given,\
                          \ given)"
                    maxItems: 1000
                    minItems: 1
                    type: "array"
                  nodeSelector:
                    additionalProperties:
                      type: "string"
                    description: "Nodes whose disks are looked at; all if none is\
                      \ given."
                    type: "object"
                  nonRoot:
                    default: false
                    description: "For container runtimes that hand devices over to\
                      \ a pod's user."
                    type: "boolean"
                required:
                - "devices"
                type: "object"
              confirmWipe:
                description: "The cluster's name, to allow Wipe."
                type: "string"
              deletionPolicy:
                default: "Retain"
                description: "Retain leaves disks, metadata and key: the same cluster\
                  \ applied again finds them."
                enum:
                - "Retain"
                - "Wipe"
                type: "string"
              etcd:
                default:
                  members: 3
                description: "The metadata store, which the operator runs."
                properties:
                  members:
                    default: 3
                    type: "integer"
                    x-kubernetes-validations:
                    - message: "etcd has 1 or 3 members"
                      rule: "self == 1 || self == 3"
                  storageClassName:
                    description: "Of its claims, never one of Kurve; without one,\
                      \ a folder on each of some nodes."
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "etcd can't be changed once the cluster is made"
                  rule: "self == oldSelf"
              failureDomainLabel:
                default: "kubernetes.io/hostname"
                description: "Replicas lie on nodes that differ in this label."
                type: "string"
                x-kubernetes-validations:
                - message: "the failure domain can't be changed once the cluster is\
                    \ made"
                  rule: "self == oldSelf"
              image:
                description: "Of all its pods; the operator's own if none is named."
                type: "string"
              mds:
                default:
                  replicas: 3
                description: "The metadata servers; one of them leads."
                properties:
                  replicas:
                    default: 3
                    maximum: 5.0
                    minimum: 1.0
                    type: "integer"
                type: "object"
              pool:
                default:
                  replicas: 3
                  copysets: 16
                  deviceClass: "Any"
                description: "With fewer than 3 replicas I/O waits whenever a disk\
                  \ is away."
                properties:
                  copysets:
                    default: 16
                    description: "Raft groups; at least as many as there will be disks."
                    maximum: 4096.0
                    minimum: 1.0
                    type: "integer"
                  deviceClass:
                    default: "Any"
                    enum:
                    - "Any"
                    - "Hdd"
                    - "Ssd"
                    type: "string"
                  replicas:
                    default: 3
                    maximum: 7.0
                    minimum: 1.0
                    type: "integer"
                type: "object"
                x-kubernetes-validations:
                - message: "the pool can't be changed once the cluster is made"
                  rule: "self == oldSelf"
              roles:
                description: "Resources, placement and patches for the pods of each\
                  \ kind."
                properties:
                  chunkserver:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                  diskAgent:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                  etcd:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                  keeper:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                  mds:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                  volumeHost:
                    properties:
                      placement:
                        properties:
                          affinity:
                            type: "object"
                            x-kubernetes-preserve-unknown-fields: true
                          nodeSelector:
                            additionalProperties:
                              type: "string"
                            type: "object"
                          tolerations:
                            items:
                              properties:
                                effect:
                                  type: "string"
                                key:
                                  type: "string"
                                operator:
                                  type: "string"
                                tolerationSeconds:
                                  type: "integer"
                                value:
                                  type: "string"
                              type: "object"
                            type: "array"
                        type: "object"
                      podTemplatePatch:
                        description: "Part of a pod template. Lists of named things\
                          \ are merged by name; the container is called kurve."
                        type: "object"
                        x-kubernetes-preserve-unknown-fields: true
                      resources:
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: "string"
                                request:
                                  type: "string"
                              type: "object"
                            type: "array"
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: "integer"
                              - type: "string"
                              x-kubernetes-int-or-string: true
                            type: "object"
                        type: "object"
                    type: "object"
                type: "object"
            required:
            - "chunkservers"
            type: "object"
          status:
            properties:
              capacity:
                description: "What the pool holds, after replication."
                type: "string"
              clusterId:
                description: "Given once; it is in the metadata store and on every\
                  \ disk too."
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
              free:
                description: "The largest volume that can be made."
                type: "string"
              message:
                description: "What is wrong, or what is being done."
                type: "string"
              phase:
                enum:
                - "Creating"
                - "Degraded"
                - "Deleting"
                - "Ready"
                - "Unavailable"
                - "Updating"
                type: "string"
              problems:
                description: "All that the MDS finds wrong, each with its cure."
                items:
                  type: "string"
                type: "array"
              stopping:
                description: "The failure domain for which the operator has asked\
                  \ a stop permit."
                type: "string"
              used:
                type: "string"
              versions:
                additionalProperties:
                  items:
                    type: "string"
                  type: "array"
                description: "The images that run, by role."
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name begins those of pods and services: at most 24 lower-case\
            \ letters, digits and dashes, a letter first"
          rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,22}[a-z0-9])?$')"
        - message: "deletionPolicy Wipe destroys all data: confirm it with confirmWipe,\
            \ which names this cluster"
          rule: "self.spec.deletionPolicy != 'Wipe' || (has(self.spec.confirmWipe)\
            \ && self.spec.confirmWipe == self.metadata.name)"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
