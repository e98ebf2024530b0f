# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# The claim nas in Kurve's namespace, for backups to a folder. A folder of one node stands in for the share.

create_share() {
  on 1 install --directory --owner 65532 /var/lib/nas/kurve-backups
  system apply --filename - >/dev/null <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: nas}
spec:
  accessModes: [ReadWriteMany]
  capacity: {storage: 1Gi}
  storageClassName: nas
  local: {path: /var/lib/nas}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node1]}]}]}}
$(claim_text nas nas 1Gi ReadWriteMany)
END
}

remove_share() {
  remove --namespace "$namespace" pvc/nas
  remove pv/nas
  on 1 rm -r /var/lib/nas
}
