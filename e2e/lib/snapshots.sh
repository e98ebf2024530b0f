# shellcheck shell=bash
# VolumeSnapshots, and claims that are made from them.

# snapshot NAME CLAIM
snapshot() {
  kubectl apply --filename - >/dev/null <<END
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: $1}
spec:
  volumeSnapshotClassName: kurve
  source: {persistentVolumeClaimName: $2}
END
}

ready() { kubectl wait "$1" --for 'jsonpath={.status.readyToUse}=true' --timeout 3m >/dev/null; }

# claim_from DATA-SOURCE NAME CLASS SIZE [ACCESS MODE [VOLUME MODE]]
claim_from() { { claim_text "${@:2}" && echo "  dataSource: {$1}"; } | kubectl apply --filename - >/dev/null; }

restore() { claim_from "apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: $1" "${@:2}"; }
