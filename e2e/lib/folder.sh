# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# For scenarios that install Kurve with the chart's values files.

without_kurve() { [ -z "$(helm list --namespace "$namespace" --short)" ] || wipe; }

# chart install|upgrade LAYOUT [OPTION...]. The nodes share one disk, and their kubelets evict no pod for lack of space.
chart() {
  helm "$1" kurve "$root/charts/kurve" --namespace "$namespace" --create-namespace \
    --values "$root/charts/kurve/values-$2.yaml" --values "$e2e/lib/values.yaml" \
    --set cluster.spec.storage.folder.size=2Gi,cluster.spec.storage.folder.freePercent=0 "${@:3}" >/dev/null
}

cluster_ready() { kubectl wait "kurvecluster/$1" --for condition=Ready --timeout 15m >/dev/null; }

# files_on NODE: its disk files, each with its inode and size.
files_on() { find "$run/node$1"/lib/kurve/*/disks -type f -printf '%f %i %s\n' | sort; }

active_disk_count() { kubectl get kurvedisks --no-headers | grep -c ' Active  *AsWanted '; }

# reboot_node NODE yes|no: whether it then has a static /dev.
reboot_node() {
  "$e2e/node" kill "$1"
  "$e2e/node" static "$1" "$2"
  "$e2e/node" start "$1"
}

reclaim() { kubectl patch "pv/$1" --patch '{"spec": {"persistentVolumeReclaimPolicy": "'"$2"'"}}' >/dev/null; }

# rebind VOLUME CLAIM: gives a retained volume of kurve-ext4 to a new claim.
rebind() {
  kubectl patch "pv/$1" --type merge --patch '{"spec": {"claimRef": {"name": "'"$2"'", "uid": null, "resourceVersion": null}}}' >/dev/null
  { claim_text "$2" kurve-ext4 64Mi && echo "  volumeName: $1"; } | kubectl apply --filename - >/dev/null
  bound "$2"
  reclaim "$1" Delete
}

add_node() {
  "$e2e/node" add "$1"
  within 300 "node $1 has joined" kubectl wait "node/node$1" --for condition=Ready --timeout 20s
}

drain_node() { kubectl drain "node$1" --ignore-daemonsets --delete-emptydir-data --timeout 10m >>"$run/log/drains.log" 2>&1; }

# A StatefulSet that appends and syncs consecutive numbers on a block claim and a shared claim, also while it stops.
# After an error or a missing number, its container fails at each start.
start_counter() {
  claim counter kurve-ext4 64Mi
  claim counter-shared kurve-shared 64Mi ReadWriteMany
  kubectl apply --filename - >/dev/null <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: counter}
spec:
  selector: {matchLabels: {app: counter}}
  template:
    metadata: {labels: {app: counter}}
    spec:
      terminationGracePeriodSeconds: 300
      containers:
        - name: main
          image: $tools_image
          command:
            - sh
            - -ec
            - |
              step() { n=\$((n + 1)); for file in /block/log /shared/log; do echo \$n >>\$file; sync \$file; done; echo \$n; sleep 0.5; }
              test ! -e /block/running
              touch /block/running /block/log /shared/log
              n=\$(wc -l </block/log)
              for file in /block/log /shared/log; do seq \$n | cmp - \$file; done
              trap stopping=yes TERM
              while [ -z "\$stopping" ]; do step; done
              for last in \$(seq 30); do step; done
              rm /block/running
          volumeMounts: [{name: block, mountPath: /block}, {name: shared, mountPath: /shared}]
      volumes:
        - {name: block, persistentVolumeClaim: {claimName: counter}}
        - {name: shared, persistentVolumeClaim: {claimName: counter-shared}}
END
  counted=0
  counter_goes_on
}

# No number that the counter has ever printed is missing, and it writes further numbers.
counter_goes_on() {
  pause=2 within 400 "the counter runs" has_rounds counter-0 1
  expect "the counter has lost no number" has_rounds counter-0 "$counted"
  goes_on counter-0
  counted=$(rounds counter-0)
}
