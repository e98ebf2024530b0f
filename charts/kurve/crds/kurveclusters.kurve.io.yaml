# Generated from io.kurve.operator.api: change it there.
---
apiVersion: "apiextensions.k8s.io/v1"
kind: "CustomResourceDefinition"
metadata:
  name: "kurveclusters.kurve.io"
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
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
      type: "string"
    - jsonPath: ".status.phase"
      name: "Phase"
      type: "string"
    - jsonPath: ".status.capacity"
      name: "Capacity"
      type: "string"
    - jsonPath: ".status.free"
      name: "Free"
      type: "string"
    - jsonPath: ".metadata.creationTimestamp"
      name: "Age"
      type: "date"
    - jsonPath: ".status.message"
      name: "Message"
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
                default:
                  devices: []
                  nonRoot: false
                description: "The storage nodes, and the disks of the pool default.\
                  \ Each disk gets one chunkserver."
                properties:
                  devices:
                    default: []
                    description: "Selectors for the disks to use. An empty disk that\
                      \ matches any selector is formatted."
                    items:
                      properties:
                        byId:
                          description: "A name in /dev/disk/by-id; * matches any text."
                          pattern: "^[^/]+$"
                          type: "string"
                        byPath:
                          description: "A full name in /dev/disk/by-path, for a disk\
                            \ that has no other name."
                          pattern: "^[^/*]+$"
                          type: "string"
                        filter:
                          description: "Selects all local disks that match. An empty\
                            \ filter selects every empty one. Loop devices, partitions\
                            \ and remote disks never match."
                          properties:
                            maxSize:
                              pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                              type: "string"
                            minSize:
                              pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                              type: "string"
                            model:
                              description: "The disk model; * matches any text."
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
                      - message: "name a device by exactly one of serial, wwn, byId,\
                          \ byPath and filter"
                        rule: "[has(self.serial), has(self.wwn), has(self.byId), has(self.byPath),\
                          \ has(self.filter)].exists_one(given, given)"
                    maxItems: 1000
                    type: "array"
                  maxNodes:
                    description: "A node gets its first disk only while fewer than\
                      \ this many nodes store data. No disk is removed for this limit.\
                      \ If unset or 0, there is no limit."
                    minimum: 0.0
                    type: "integer"
                  nodeSelector:
                    additionalProperties:
                      type: "string"
                    description: "The nodes whose disks are discovered. Defaults to\
                      \ all nodes."
                    type: "object"
                  nonRoot:
                    default: false
                    description: "Runs chunkservers as a non-root user. Needs a container\
                      \ runtime that gives the pod's user ownership of its devices."
                    type: "boolean"
                  volumeClaims:
                    description: "Claims of another StorageClass to use as disks,\
                      \ spread over the failure domains."
                    properties:
                      count:
                        default: 3
                        description: "The number of claims. Lowering it removes no\
                          \ disk that is in use."
                        maximum: 1000.0
                        minimum: 1.0
                        type: "integer"
                      size:
                        description: "The size of each new claim."
                        maxLength: 20
                        pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                        type: "string"
                        x-kubernetes-validations:
                        - message: "a disk needs at least 2Gi"
                          rule: "!quantity(self).isLessThan(quantity('2Gi'))"
                      storageClassName:
                        description: "The class of new claims. It must support volumeMode\
                          \ Block, and must not be a Kurve class."
                        maxLength: 253
                        minLength: 1
                        type: "string"
                    required:
                    - "size"
                    - "storageClassName"
                    type: "object"
                type: "object"
              confirmWipe:
                description: "Set to the cluster's name to confirm deletionPolicy\
                  \ Wipe."
                type: "string"
              deletionPolicy:
                default: "Retain"
                description: "What happens when this object is deleted. Retain keeps\
                  \ the disks, the metadata and the key, so applying the same cluster\
                  \ again restores it. Wipe destroys all data."
                enum:
                - "Retain"
                - "Wipe"
                type: "string"
              etcd:
                default:
                  members: 3
                description: "The metadata store. The operator runs it, unless external\
                  \ is set."
                properties:
                  dataDir:
                    description: "The absolute path on the nodes under which members\
                      \ without a StorageClass keep their data. It must survive a\
                      \ reboot. Defaults to /var/lib/kurve. A change does not move\
                      \ a member that has data."
                    pattern: "^(/[.]?[^/.][^/]*)+/?$"
                    type: "string"
                  external:
                    description: "An etcd that you run. The operator then runs none,\
                      \ and ignores members."
                    properties:
                      caSecret:
                        description: "A Secret whose ca.crt verifies the members.\
                          \ Without it, TLS is off."
                        pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                        type: "string"
                      clientCertSecret:
                        description: "A Secret with the client's tls.crt and tls.key\
                          \ (PKCS 8)."
                        pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                        type: "string"
                      endpoints:
                        description: "The members of one etcd cluster, each as HOST:PORT."
                        items:
                          type: "string"
                        maxItems: 9
                        minItems: 1
                        type: "array"
                        x-kubernetes-validations:
                        - message: "write each endpoint as HOST:PORT, without a scheme;\
                            \ caSecret turns TLS on"
                          rule: "self.all(one, one.contains(':') && !one.contains('/'))"
                      keyPrefix:
                        default: "kurve/"
                        description: "What the keys have before the cluster's id."
                        pattern: "^[A-Za-z0-9/][-A-Za-z0-9/._]{0,199}$"
                        type: "string"
                        x-kubernetes-validations:
                        - message: "keyPrefix can't be changed, because the metadata\
                            \ would stay behind"
                          rule: "self == oldSelf"
                      loginSecret:
                        description: "A Secret with the username and password of an\
                          \ etcd user."
                        pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                        type: "string"
                    required:
                    - "endpoints"
                    type: "object"
                    x-kubernetes-validations:
                    - message: "clientCertSecret needs caSecret, which turns TLS on"
                      rule: "!has(self.clientCertSecret) || has(self.caSecret)"
                  members:
                    default: 3
                    type: "integer"
                    x-kubernetes-validations:
                    - message: "etcd must have 1 or 3 members"
                      rule: "self == 1 || self == 3"
                  storageClassName:
                    description: "The StorageClass for etcd's claims; it must not\
                      \ be a Kurve class. If unset, each member uses a local directory\
                      \ on its node."
                    maxLength: 253
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "set only one of dataDir, storageClassName and external"
                  rule: "[has(self.dataDir), has(self.storageClassName), has(self.external)].filter(given,\
                    \ given).size() <= 1"
                - message: "etcd can't be changed after the cluster is created, except\
                    \ for more members, dataDir, and the endpoints and Secrets of\
                    \ external"
                  rule: "self.members >= oldSelf.members && (has(self.storageClassName)\
                    \ ? has(oldSelf.storageClassName) && self.storageClassName ==\
                    \ oldSelf.storageClassName : !has(oldSelf.storageClassName))"
                - message: "etcd.external can't be added or removed after the cluster\
                    \ is created, because the metadata would stay behind"
                  rule: "has(self.external) == has(oldSelf.external)"
              failover:
                default:
                  enabled: true
                  nodeTimeoutSeconds: 20
                description: "Moves pods off a node that has lost power or network.\
                  \ It is on by default."
                properties:
                  enabled:
                    default: true
                    type: "boolean"
                  nodeTimeoutSeconds:
                    default: 20
                    description: "How long a kubelet's Lease must stay unchanged before\
                      \ the node's pods are moved."
                    maximum: 3600.0
                    minimum: 15.0
                    type: "integer"
                type: "object"
              failureDomainLabel:
                default: "kubernetes.io/hostname"
                description: "The node label that defines failure domains. Replicas\
                  \ of the same data are placed on nodes with different values."
                type: "string"
                x-kubernetes-validations:
                - message: "the failure domain can't be changed after the cluster\
                    \ is created"
                  rule: "self == oldSelf"
              fileSystems:
                description: "The metaservers and the disk caches of shared file systems."
                properties:
                  cacheFreePercent:
                    description: "The percentage of its disk that the cache leaves\
                      \ free. Defaults to 20."
                    maximum: 90.0
                    minimum: 0.0
                    type: "integer"
                  cacheSize:
                    description: "The most that the disk cache takes on each node.\
                      \ Defaults to 10Gi."
                    maxLength: 8
                    pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                    type: "string"
                    x-kubernetes-validations:
                    - message: "the cache must have at least 64Mi"
                      rule: "!quantity(self).isLessThan(quantity('64Mi'))"
                  formatVersion:
                    description: "Raises all shared file systems to this format once\
                      \ all pods match the spec, which can't be undone. File system\
                      \ format 2 has snapshots and backups, and needs spec.formatVersion\
                      \ 3 or higher. File system format 3 adds leases, and needs spec.formatVersion\
                      \ 4. If unset, existing file systems keep their format. New\
                      \ ones get the newest that the cluster format allows."
                    maximum: 3.0
                    minimum: 1.0
                    type: "integer"
                    x-kubernetes-validations:
                    - message: "the format can't be lowered"
                      rule: "self >= oldSelf"
                  metaservers:
                    description: "The number of metaservers. If set, they start at\
                      \ once. Otherwise two start with the first file system, or one\
                      \ if the cluster has only one MDS."
                    maximum: 32.0
                    minimum: 1.0
                    type: "integer"
                  recoveryPointKeySecret:
                    description: "A Secret in the operator's namespace whose encryption-key\
                      \ encrypts new recovery points, which contain file names. New\
                      \ metaservers do not start without it."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                  recoveryPoints:
                    description: "How many hourly recovery points each file system\
                      \ in S3 keeps in its bucket. Defaults to 24; with 0, none are\
                      \ made or deleted. A change restarts the metaservers."
                    maximum: 200.0
                    minimum: 0.0
                    type: "integer"
                type: "object"
              formatVersion:
                description: "Raises the format of the stored data once all pods match\
                  \ the spec. Older images can't be used afterwards. If unset, an\
                  \ existing cluster keeps its format. A new cluster always starts\
                  \ with the newest."
                maximum: 4.0
                minimum: 1.0
                type: "integer"
                x-kubernetes-validations:
                - message: "the format can't be lowered"
                  rule: "self >= oldSelf"
              ignoreEarlierClusters:
                description: "Starts a new cluster although selected disks or the\
                  \ folder hold an earlier cluster's data. That data is not touched.\
                  \ Defaults to false."
                type: "boolean"
              image:
                description: "The image for all pods of the cluster. Defaults to the\
                  \ operator's image."
                type: "string"
              logging:
                description: "The level and the format of the logs. A change restarts\
                  \ no pod."
                properties:
                  format:
                    description: "text, or json for one object per line."
                    pattern: "^(text|json)$"
                    type: "string"
                  level:
                    description: "error, warn, info or debug."
                    pattern: "^(error|warn|info|debug)$"
                    type: "string"
                  raftLevel:
                    description: "The level of the chunkservers' Raft library. Defaults\
                      \ to error."
                    pattern: "^(error|warn|info|debug)$"
                    type: "string"
                  roles:
                    description: "The levels of single roles, which override level."
                    properties:
                      chunkserver:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                      diskAgent:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                      keeper:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                      mds:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                      metaserver:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                      volumeHost:
                        pattern: "^(error|warn|info|debug)$"
                        type: "string"
                    type: "object"
                type: "object"
              masterKeys:
                description: "The keys for encrypted volumes. They need cluster format\
                  \ 3 and the TLS mode Required. A change restarts the MDS."
                items:
                  properties:
                    name:
                      description: "The name for the StorageClass parameter masterKey."
                      maxLength: 63
                      pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                      type: "string"
                    secret:
                      description: "A Secret with the key's versions NAME.1, NAME.2\
                        \ and so on, of 64 hexadecimal digits each. The operator never\
                        \ changes or deletes it."
                      pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                      type: "string"
                    vault:
                      description: "A key in the transit engine of Vault or OpenBao."
                      properties:
                        address:
                          description: "The server, as https://HOST[:PORT]."
                          pattern: "^https?://([A-Za-z0-9][-.A-Za-z0-9]*|\\[[0-9A-Fa-f:.]+\\\
                            ])(:[0-9]{1,5})?/?$"
                          type: "string"
                        audience:
                          description: "The audience of the ServiceAccount's token.\
                            \ Defaults to vault. The empty string selects the API\
                            \ server's own audience, which a Vault without a reviewer's\
                            \ token needs."
                          maxLength: 253
                          type: "string"
                        authMount:
                          description: "The path of Kubernetes authentication. Defaults\
                            \ to kubernetes."
                          pattern: "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$"
                          type: "string"
                        caSecret:
                          description: "A Secret whose ca.crt verifies the server."
                          pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                          type: "string"
                        key:
                          description: "The transit key. Defaults to the master key's\
                            \ name."
                          pattern: "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$"
                          type: "string"
                        mount:
                          description: "The path of the transit engine. Defaults to\
                            \ transit."
                          pattern: "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$"
                          type: "string"
                        namespace:
                          description: "The Vault namespace."
                          pattern: "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$"
                          type: "string"
                        role:
                          description: "The role for Kubernetes authentication. Bind\
                            \ it to the ServiceAccount kurve-mds and the audience."
                          pattern: "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$"
                          type: "string"
                        tokenSecret:
                          description: "A Secret whose item token is a Vault token.\
                            \ The MDS renews it."
                          pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                          type: "string"
                      required:
                      - "address"
                      type: "object"
                      x-kubernetes-validations:
                      - message: "set exactly one of role and tokenSecret"
                        rule: "has(self.role) != has(self.tokenSecret)"
                      - message: "audience needs role"
                        rule: "!has(self.audience) || has(self.role)"
                  required:
                  - "name"
                  type: "object"
                  x-kubernetes-validations:
                  - message: "set exactly one of secret and vault"
                    rule: "has(self.secret) != has(self.vault)"
                maxItems: 32
                type: "array"
                x-kubernetes-validations:
                - message: "each master key needs a name of its own"
                  rule: "self.all(one, self.exists_one(other, other.name == one.name))"
                - message: "a master key can't move between secret and vault, so add\
                    \ a key with a new name"
                  rule: "self.all(one, oldSelf.all(old, old.name != one.name || has(old.secret)\
                    \ == has(one.secret)))"
              mds:
                default:
                  replicas: 3
                description: "The metadata servers (MDS). One is the leader; the others\
                  \ are standbys."
                properties:
                  replicas:
                    default: 3
                    maximum: 5.0
                    minimum: 1.0
                    type: "integer"
                type: "object"
              mesh:
                description: "Runs the pods inside an Istio mesh. It must equal the\
                  \ chart's value mesh, and can't be changed. If unset, the pods opt\
                  \ out of meshes."
                enum:
                - "Ambient"
                - "Sidecar"
                type: "string"
              objectStores:
                description: "The S3 buckets in which shared file systems can keep\
                  \ their data."
                items:
                  properties:
                    bucket:
                      description: "The bucket, which must exist."
                      maxLength: 63
                      pattern: "^[A-Za-z0-9][-A-Za-z0-9_.]*$"
                      type: "string"
                    caSecret:
                      description: "A Secret whose ca.crt verifies the server."
                      pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                      type: "string"
                    claim:
                      description: "Instead of endpoint and bucket: a ReadWriteMany\
                        \ claim in the operator's namespace, such as an NFS share,\
                        \ on which the folder kurve-backups exists. It must not be\
                        \ a claim of Kurve's."
                      pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                      type: "string"
                    credentialsSecret:
                      description: "A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY\
                        \ and optionally AWS_SESSION_TOKEN. Without it, the pods'\
                        \ AWS_* variables apply."
                      pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                      type: "string"
                    endpoint:
                      description: "The S3 server, as http://HOST[:PORT] or https://HOST[:PORT]."
                      maxLength: 270
                      pattern: "^https?://([A-Za-z0-9][-.A-Za-z0-9]*|\\[[0-9A-Fa-f:.]+\\\
                        ])(:[0-9]{1,5})?/?$"
                      type: "string"
                    kmsKeyId:
                      description: "The KMS key for server-side encryption. Alone,\
                        \ it implies aws:kms."
                      maxLength: 2048
                      pattern: "^[!-~]+$"
                      type: "string"
                    name:
                      description: "The name for the StorageClass parameter objectStore."
                      maxLength: 63
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      type: "string"
                      x-kubernetes-validations:
                      - message: "names that start with removed- are reserved"
                        rule: "!self.startsWith('removed-')"
                    prefix:
                      description: "The folder in the bucket or on the claim that\
                        \ holds all objects."
                      maxLength: 255
                      pattern: "^/?([-A-Za-z0-9_.=]+/)*[-A-Za-z0-9_.=]*$"
                      type: "string"
                      x-kubernetes-validations:
                      - message: "a prefix can't contain . or .. as a folder"
                        rule: "!self.matches('(^|/)[.][.]?(/|$)')"
                    region:
                      description: "The region for signatures. Defaults to the region\
                        \ in an Amazon host name, then to AWS_REGION in the pods,\
                        \ and then to us-east-1."
                      pattern: "^[-A-Za-z0-9_]{1,63}$"
                      type: "string"
                    restoreNamespaces:
                      description: "The namespaces that may restore from the store,\
                        \ as names or patterns with *, ? and [a-z]. The operator's\
                        \ namespace always may. Defaults to all."
                      items:
                        type: "string"
                      maxItems: 256
                      type: "array"
                    serverSideEncryption:
                      description: "The server-side encryption that uploads ask for:\
                        \ AES256, aws:kms or aws:kms:dsse."
                      maxLength: 12
                      pattern: "^(AES256|aws:kms|aws:kms:dsse)$"
                      type: "string"
                    style:
                      default: "Path"
                      description: "Whether requests name the bucket in the path or\
                        \ in the host name."
                      enum:
                      - "Host"
                      - "Path"
                      type: "string"
                    use:
                      description: "What the store is for. Every node gets the keys\
                        \ of a store for FileSystems or Both; only backup Jobs get\
                        \ those of a store for Backups. Defaults to Both."
                      enum:
                      - "Backups"
                      - "Both"
                      - "FileSystems"
                      type: "string"
                  required:
                  - "name"
                  type: "object"
                  x-kubernetes-validations:
                  - message: "caSecret needs an endpoint that starts with https://"
                    rule: "!has(self.caSecret) || (has(self.endpoint) && self.endpoint.startsWith('https://'))"
                  - message: "kmsKeyId can't be used with AES256"
                    rule: "!has(self.kmsKeyId) || !has(self.serverSideEncryption)\
                      \ || self.serverSideEncryption != 'AES256'"
                  - message: "give either endpoint and bucket, or claim"
                    rule: "has(self.claim) ? !has(self.endpoint) && !has(self.bucket)\
                      \ : has(self.endpoint) && has(self.bucket)"
                  - message: "a store with a claim is only for Backups, and has no\
                      \ credentials or server-side encryption"
                    rule: "!has(self.claim) || !(has(self.credentialsSecret) || has(self.serverSideEncryption)\
                      \ || has(self.kmsKeyId) || (has(self.use) && self.use != 'Backups'))"
                maxItems: 32
                type: "array"
                x-kubernetes-validations:
                - message: "each object store needs a name of its own"
                  rule: "self.all(one, self.exists_one(other, other.name == one.name))"
              pool:
                default:
                  replicas: 3
                  copysets: 16
                  deviceClass: "Any"
                description: "The pool default. With fewer than 3 replicas, I/O stalls\
                  \ whenever a disk is down."
                properties:
                  copysets:
                    default: 16
                    description: "The number of Raft groups at first. More are added\
                      \ as the pool gets disks."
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
                  snapshotReservePercent:
                    description: "How much of a volume's mapped size is kept free\
                      \ for writes after its snapshots. It needs cluster format 3.\
                      \ If unset, the pool keeps its value, which is 20 for a new\
                      \ pool."
                    maximum: 100.0
                    minimum: 0.0
                    type: "integer"
                type: "object"
                x-kubernetes-validations:
                - message: "the pool can't be changed after the cluster is created,\
                    \ except for more replicas and snapshotReservePercent"
                  rule: "self.replicas >= oldSelf.replicas && self.copysets == oldSelf.copysets\
                    \ && self.deviceClass == oldSelf.deviceClass"
              pools:
                description: "More pools, each with disks of its own. They need cluster\
                  \ format 2."
                items:
                  properties:
                    deviceClass:
                      default: "Any"
                      description: "Which of the selected disks the pool takes."
                      enum:
                      - "Any"
                      - "Hdd"
                      - "Ssd"
                      type: "string"
                    devices:
                      default: []
                      description: "Selectors for the pool's disks, as in chunkservers.devices."
                      items:
                        properties:
                          byId:
                            description: "A name in /dev/disk/by-id; * matches any\
                              \ text."
                            pattern: "^[^/]+$"
                            type: "string"
                          byPath:
                            description: "A full name in /dev/disk/by-path, for a\
                              \ disk that has no other name."
                            pattern: "^[^/*]+$"
                            type: "string"
                          filter:
                            description: "Selects all local disks that match. An empty\
                              \ filter selects every empty one. Loop devices, partitions\
                              \ and remote disks never match."
                            properties:
                              maxSize:
                                pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                                type: "string"
                              minSize:
                                pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                                type: "string"
                              model:
                                description: "The disk model; * matches any text."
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
                        - message: "name a device by exactly one of serial, wwn, byId,\
                            \ byPath and filter"
                          rule: "[has(self.serial), has(self.wwn), has(self.byId),\
                            \ has(self.byPath), has(self.filter)].exists_one(given,\
                            \ given)"
                      maxItems: 1000
                      type: "array"
                    name:
                      description: "The name for the StorageClass parameter pool."
                      maxLength: 63
                      pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
                      type: "string"
                      x-kubernetes-validations:
                      - message: "spec.pool and spec.chunkservers describe the pool\
                          \ default"
                        rule: "self != 'default'"
                    nodeSelector:
                      additionalProperties:
                        type: "string"
                      description: "Limits devices and volumeClaims to some of the\
                        \ nodes of chunkservers.nodeSelector."
                      type: "object"
                    replicas:
                      default: 3
                      maximum: 7.0
                      minimum: 1.0
                      type: "integer"
                    snapshotReservePercent:
                      description: "How much of a volume's mapped size is kept free\
                        \ for writes after its snapshots. It needs cluster format\
                        \ 3. If unset, the pool keeps its value, which is 20 for a\
                        \ new pool."
                      maximum: 100.0
                      minimum: 0.0
                      type: "integer"
                    volumeClaims:
                      description: "Claims of another StorageClass to use as the pool's\
                        \ disks."
                      properties:
                        count:
                          default: 3
                          description: "The number of claims. Lowering it removes\
                            \ no disk that is in use."
                          maximum: 1000.0
                          minimum: 1.0
                          type: "integer"
                        size:
                          description: "The size of each new claim."
                          maxLength: 20
                          pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                          type: "string"
                          x-kubernetes-validations:
                          - message: "a disk needs at least 2Gi"
                            rule: "!quantity(self).isLessThan(quantity('2Gi'))"
                        storageClassName:
                          description: "The class of new claims. It must support volumeMode\
                            \ Block, and must not be a Kurve class."
                          maxLength: 253
                          minLength: 1
                          type: "string"
                      required:
                      - "size"
                      - "storageClassName"
                      type: "object"
                  required:
                  - "name"
                  type: "object"
                  x-kubernetes-validations:
                  - message: "a pool needs devices or volumeClaims"
                    rule: "size(self.devices) > 0 || has(self.volumeClaims)"
                  - message: "with volumeClaims, a pool's name is part of pod names:\
                      \ use at most 18 characters"
                    rule: "!has(self.volumeClaims) || size(self.name) <= 18"
                maxItems: 31
                type: "array"
                x-kubernetes-validations:
                - message: "each pool needs a name of its own"
                  rule: "self.all(one, self.exists_one(other, other.name == one.name))"
                - message: "a pool's replicas and deviceClass can't be changed, except\
                    \ that the replicas can rise"
                  rule: "self.all(now, oldSelf.all(old, old.name != now.name || (old.replicas\
                    \ <= now.replicas && old.deviceClass == now.deviceClass)))"
              proxy:
                description: "The HTTP proxy for S3. A change restarts the MDS, the\
                  \ metaservers and the volume hosts."
                properties:
                  noProxy:
                    description: "Hosts and domains to reach directly, besides localhost\
                      \ and names that end in .svc or .cluster.local."
                    items:
                      type: "string"
                    type: "array"
                  url:
                    description: "The proxy, as http://HOST:PORT. Use urlSecret if\
                      \ it needs a password."
                    maxLength: 270
                    pattern: "^https?://([A-Za-z0-9][-.A-Za-z0-9]*|\\[[0-9A-Fa-f:.]+\\\
                      ])(:[0-9]{1,5})?/?$"
                    type: "string"
                  urlSecret:
                    description: "A Secret in the operator's namespace whose key url\
                      \ has http://USER:PASSWORD@HOST:PORT."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "set either url or urlSecret"
                  rule: "has(self.url) != has(self.urlSecret)"
              rebuild:
                description: "Limits on rebuilding and rebalancing. They need cluster\
                  \ format 2."
                properties:
                  moves:
                    description: "The most replicas that move at once in the cluster."
                    maximum: 10000.0
                    minimum: 1.0
                    type: "integer"
                  rate:
                    description: "The most that one disk receives in a second, such\
                      \ as 100Mi."
                    maxLength: 8
                    pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                    type: "string"
                    x-kubernetes-validations:
                    - message: "the rebuild rate must be 1Mi to 1Ti"
                      rule: "!quantity(self).isGreaterThan(quantity('1Ti'))"
                type: "object"
              replaceNodes:
                description: "Rebuilds the disks of a deleted Node, and moves etcd\
                  \ members off deleted and drained nodes. Defaults to true."
                type: "boolean"
              roles:
                description: "Resources, placement and patches for the pods of each\
                  \ role."
                properties:
                  backup:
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                  metaserver:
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
                        description: "A partial pod template that is merged into the\
                          \ role's pods. Lists of named items are merged by name;\
                          \ the container is named kurve."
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
              scrub:
                description: "The schedule of the scrub. Changing it needs cluster\
                  \ format 2."
                properties:
                  interval:
                    description: "The time between the starts of two passes over a\
                      \ disk, such as 7d. With 0s, only requested passes run."
                    maxLength: 5
                    pattern: "^(0|[0-9]{1,4}(s|m|h)|[0-9]{1,3}d)$"
                    type: "string"
                    x-kubernetes-validations:
                    - message: "the scrub interval must be 1m to 365d, or 0s for no\
                        \ scheduled scrubs"
                      rule: "self.matches('^0+[smhd]?$') || (self.endsWith('d') ?\
                        \ int(self.replace('d', '')) <= 365 : duration(self) >= duration('1m')\
                        \ && duration(self) <= duration('8760h'))"
                  rate:
                    description: "The most that the scrub reads from one disk in a\
                      \ second, such as 32Mi."
                    maxLength: 8
                    pattern: "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$"
                    type: "string"
                    x-kubernetes-validations:
                    - message: "the scrub rate must be 1Mi to 16Gi"
                      rule: "!quantity(self).isGreaterThan(quantity('16Gi'))"
                type: "object"
              storage:
                description: "Storage for nodes without a spare disk."
                properties:
                  folder:
                    description: "A folder on each storage node, in which preallocated\
                      \ files serve as disks of the pool default."
                    properties:
                      freePercent:
                        default: 15
                        description: "The share of the file system that a new file\
                          \ must leave free: the kubelet's eviction threshold. Kurve\
                          \ adds a margin of 5 percent, at most 5Gi."
                        maximum: 90.0
                        minimum: 0.0
                        type: "integer"
                      nodeSelector:
                        additionalProperties:
                          type: "string"
                        description: "Limits the folder to some of the nodes of chunkservers.nodeSelector."
                        type: "object"
                      path:
                        default: "/var/lib/kurve"
                        description: "An absolute path on ext4 or XFS. It is created\
                          \ if it is missing. A change applies only once the cluster\
                          \ has no file in the old folder."
                        maxLength: 255
                        pattern: "^(/[.]?[^/.:$][^/:$]*)+/?$"
                        type: "string"
                        x-kubernetes-validations:
                        - message: "the system owns or clears this folder, so data\
                            \ is not durable there: use one such as /var/lib/kurve"
                          rule: "!self.matches('^/(boot|dev|etc|proc|run|sys|tmp|var/run|var/tmp|var/lib/kubelet)(/|$)')"
                      size:
                        description: "The total size of the files on each node, such\
                          \ as 20Gi. Raising it by 2Gi or more adds a file. Lowering\
                          \ it removes none."
                        maxLength: 20
                        pattern: "^[0-9]{1,6}([.][0-9]{1,3})?[MGT]i?$"
                        type: "string"
                        x-kubernetes-validations:
                        - message: "a folder needs a size of at least 2Gi"
                          rule: "isQuantity(self) && !quantity(self).isLessThan(quantity('2Gi'))"
                    required:
                    - "size"
                    type: "object"
                type: "object"
              tls:
                description: "Mutual TLS on all connections. It can be changed under\
                  \ I/O."
                properties:
                  caGeneration:
                    description: "Change this number to replace the operator's CA,\
                      \ which revokes all certificates."
                    minimum: 0.0
                    type: "integer"
                  caSecret:
                    description: "A Secret in the operator's namespace with your own\
                      \ CA in tls.crt and tls.key. If unset, the operator creates\
                      \ a CA."
                    pattern: "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
                    type: "string"
                  disconnectPlainClients:
                    description: "Switches to Required even while plain clients are\
                      \ attached. Their I/O stops."
                    type: "boolean"
                  mode:
                    description: "Optional uses TLS, but still admits plain clients\
                      \ that have the cluster key. Required admits only TLS. If unset,\
                      \ a cluster keeps its mode, and a new cluster with the operator's\
                      \ image starts as Optional."
                    enum:
                    - "Disabled"
                    - "Optional"
                    - "Required"
                    type: "string"
                type: "object"
                x-kubernetes-validations:
                - message: "remove caGeneration: with caSecret, only a new CA in that\
                    \ Secret revokes certificates"
                  rule: "!has(self.caSecret) || !has(self.caGeneration)"
              tracing:
                description: "OpenTelemetry traces. A change restarts no pod."
                properties:
                  endpoint:
                    description: "The URL of an OTLP/HTTP receiver, such as http://collector.monitoring:4318,\
                      \ or off."
                    maxLength: 1000
                    pattern: "^(off|https?://[-A-Za-z0-9.:\\[\\]]+(/[-A-Za-z0-9._~/]*)?)$"
                    type: "string"
                  sampleOneIn:
                    description: "One in this many I/O requests is traced. With 0,\
                      \ none is sampled."
                    maximum: 1000000.0
                    minimum: 0.0
                    type: "integer"
                  slowMilliseconds:
                    description: "An I/O request that takes this long is traced. With\
                      \ 0, none counts as slow."
                    maximum: 1000000.0
                    minimum: 0.0
                    type: "integer"
                type: "object"
              zones:
                description: "Places replicas of the same data in different racks\
                  \ or zones. It needs cluster format 2, and can be set on a running\
                  \ cluster."
                properties:
                  label:
                    default: "topology.kubernetes.io/zone"
                    description: "The node label that names a node's rack or zone."
                    maxLength: 317
                    pattern: "^([a-z0-9]([-.a-z0-9]*[a-z0-9])?/)?[A-Za-z0-9]([-._A-Za-z0-9]{0,61}[A-Za-z0-9])?$"
                    type: "string"
                  pools:
                    description: "The pools whose replicas go to different zones.\
                      \ Defaults to all pools."
                    items:
                      type: "string"
                    maxItems: 32
                    minItems: 1
                    type: "array"
                type: "object"
            type: "object"
            x-kubernetes-validations:
            - message: "chunkservers.devices should have at least 1 item, unless storage.folder,\
                \ chunkservers.volumeClaims or pools is set"
              rule: "size(self.chunkservers.devices) > 0 || has(self.chunkservers.volumeClaims)\
                \ || (has(self.pools) && size(self.pools) > 0) || (has(self.storage)\
                \ && has(self.storage.folder))"
            - message: "zones.pools can name only default and the entries of pools"
              rule: "!has(self.zones) || !has(self.zones.pools) || self.zones.pools.all(name,\
                \ name == 'default' || (has(self.pools) && self.pools.exists(pool,\
                \ pool.name == name)))"
            - message: "masterKeys needs tls.mode Required"
              rule: "!has(self.masterKeys) || size(self.masterKeys) == 0 || (has(self.tls)\
                \ && has(self.tls.mode) && self.tls.mode == 'Required')"
            - message: "mesh can't be added, changed or removed after the cluster\
                \ is created, because replaced pods could not reach the others"
              rule: "has(self.mesh) ? has(oldSelf.mesh) && self.mesh == oldSelf.mesh\
                \ : !has(oldSelf.mesh)"
          status:
            properties:
              capacity:
                description: "The usable capacity of all pools, after replication."
                type: "string"
              clusterId:
                description: "The cluster's id. It is assigned once and is also recorded\
                  \ in the metadata store and on every disk."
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
              formatVersion:
                description: "The format of the stored data. It is absent for cluster\
                  \ format 1."
                type: "integer"
              foundClusters:
                description: "The ids of earlier clusters whose data keeps this cluster\
                  \ from starting."
                items:
                  type: "string"
                type: "array"
              free:
                description: "The size of the largest volume that can be created in\
                  \ any pool."
                type: "string"
              managedSettings:
                description: "The fields of rebuild and scrub that the spec sets.\
                  \ When one leaves the spec, its default returns."
                items:
                  type: "string"
                type: "array"
              message:
                description: "The current problem, or the operation in progress."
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
              pools:
                description: "The capacity of each pool. It is absent for cluster\
                  \ format 1."
                items:
                  properties:
                    capacity:
                      type: "string"
                    disks:
                      type: "integer"
                    failureDomain:
                      description: "What replicas of the same data never share: a\
                        \ server or a zone."
                      type: "string"
                    free:
                      type: "string"
                    name:
                      type: "string"
                    replicas:
                      type: "integer"
                    used:
                      type: "string"
                  type: "object"
                type: "array"
              problems:
                description: "All problems that the MDS reports, each with its remedy."
                items:
                  type: "string"
                type: "array"
              stopping:
                description: "The failure domain for which the operator has requested\
                  \ a stop permit."
                type: "string"
              tls:
                description: "It is absent while TLS is disabled."
                properties:
                  caExpiry:
                    description: "When the CA expires."
                    type: "string"
                  certificateExpiry:
                    description: "When the first of the certificates expires, unless\
                      \ it is renewed."
                    type: "string"
                  step:
                    description: "The step in force. Accepting and Dialing lie between\
                      \ Disabled and Optional."
                    enum:
                    - "Accepting"
                    - "Dialing"
                    - "Disabled"
                    - "Optional"
                    - "Required"
                    type: "string"
                type: "object"
              used:
                type: "string"
              versions:
                additionalProperties:
                  items:
                    type: "string"
                  type: "array"
                description: "The running images, by role."
                type: "object"
            type: "object"
        type: "object"
        x-kubernetes-validations:
        - message: "the name is the prefix of pod and service names: use at most 24\
            \ lower-case letters, digits and dashes, starting with a letter"
          rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,22}[a-z0-9])?$')"
        - message: "deletionPolicy Wipe destroys all data: confirm it with confirmWipe,\
            \ set to this cluster's name"
          rule: "self.spec.deletionPolicy != 'Wipe' || (has(self.spec.confirmWipe)\
            \ && self.spec.confirmWipe == self.metadata.name)"
        required:
        - "spec"
    served: true
    storage: true
    subresources:
      status: {}
