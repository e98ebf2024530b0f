# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# A small KurveCluster beside the first: all on node 3, one of each server, no root, etcd on a class.
# Each scenario gives it another name, so that it gets a new disk.

# prepare_small NAME: creates its disk, a volume for its etcd, and the StorageClass NAME.
prepare_small() {
  "$e2e/node" disk 3 "$1-disk" 4G >/dev/null
  on 3 mkdir -p "/var/lib/$1-etcd"
  kubectl apply --filename - >/dev/null <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1-etcd}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 2Gi}
  storageClassName: by-hand
  local: {path: /var/lib/$1-etcd}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node3]}]}]}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $1}
provisioner: csi.kurve.io
parameters: {cluster: $1, retention: "0"}
END
}

# small_spec NAME: prints the fields of its spec, indented by four spaces.
small_spec() {
  cat <<END
    etcd: {members: 1, storageClassName: by-hand}
    mds: {replicas: 1}
    pool: {replicas: 1, copysets: 2}
    chunkservers: {nonRoot: true, nodeSelector: {kubernetes.io/hostname: node3}, devices: [{byId: $1-disk}]}
    roles:
      volumeHost: {placement: {nodeSelector: {kubernetes.io/hostname: node3}}}
      keeper: {placement: {nodeSelector: {kubernetes.io/hostname: node3}}}
    deletionPolicy: Wipe
    confirmWipe: $1
END
}

# is_in_cluster NAME CLAIM
is_in_cluster() { says "^$(field "kurvecluster/$1" '{.status.clusterId}'):" field "pv/$(volume_of "$2")" '{.spec.csi.volumeHandle}'; }

# remove_small NAME: also what prepare_small has created.
remove_small() {
  remove "kurvecluster/$1"
  remove "pv/$1-etcd" "storageclass/$1"
  on 3 rm -r "/var/lib/$1-etcd" "/dev/disk/by-id/$1-disk"
  within 180 "the driver has forgotten cluster $1" is kurve system exec deployment/kurve-csi-controller --container kurve -- ls /etc/kurve/clusters
}
