# What scenarios are made of. Claims and pods are in the namespace default.

set -E
trap '[ "$BASH_SUBSHELL" != 0 ] || say "FAILED: ${BASH_SOURCE[0]##*/}:$LINENO: $BASH_COMMAND"' ERR

system() { kubectl --namespace $namespace "$@"; }

# field OBJECT PATH
field() { kubectl get "$1" --output "jsonpath=$2"; }

# is WANTED COMMAND...: whether it prints that.
is() {
  local said
  said=$("${@:2}") && [ "$said" = "$1" ] || { echo "'$said', not '$1'" && return 1; }
}

# says PATTERN COMMAND...: whether it prints something like that, however it ends.
says() {
  local said
  said=$("${@:2}" 2>&1) || true
  grep -Eq -- "$1" <<<"$said" || { echo "nothing like '$1' in: $(tail -c 600 <<<"$said")" && return 1; }
}

# expect WHAT COMMAND...: now, without waiting.
expect() { within 0 "$@"; }

# example PAGE BLOCK...: runs those blocks of docs/PAGE.md, in a folder that looks like a checkout.
example() {
  say "$1: ${*:2}"
  mkdir -p "$run/examples"
  ln -sf "$root"/{charts,deploy} "$run/examples/"
  env --chdir "$run/examples" "$root/build/example" "$root/docs/$1.md" "${@:2}"
}

figure() { echo "$*" | tee -a "$run/figures" >&2; }

millis() { date +%s%3N; }

seconds_since() { awk -v begin="$1" -v now="$(millis)" 'BEGIN { printf "%.1f s", (now - begin) / 1000 }'; }

events_of() { kubectl get events --field-selector "involvedObject.name=$1" --output 'jsonpath={.items[*].message}'; }

condition() { field "$1" "{.status.conditions[?(@.type==\"$2\")].${3:-reason}}"; }

# The command line, in the pod of an MDS that is ready.
kurve() {
  local pod
  pod=$(system get pods --selector kurve.io/role=mds --no-headers | awk 'split($2, ready, "/") && ready[1] == ready[2] && $3 == "Running" && !found++ { print $1 }')
  system exec "$pod" --container kurve -- kurve "$@"
}

# The MDS that has most recently logged its election.
mds_leader() {
  local pod
  for pod in kurve-mds-{0,1,2}; do system logs $pod | sed -n "/elected in/s/ .*/ $pod/p"; done | sort | tail -1 | cut -d' ' -f2
}

is_whole() {
  is AsWanted condition kurvecluster/kurve Healthy && is AsWanted condition kurvecluster/kurve UpToDate &&
    system wait pods --selector '!batch.kubernetes.io/job-name' --for condition=Ready --timeout 0s >/dev/null && kurve cluster status >/dev/null
}

whole() { pause=3 within 400 "the cluster is whole" is_whole; }

# As the chart's, but what is deleted is gone at once.
classes() {
  local type more
  for type in ext4 xfs kurvefs; do
    more=
    [ $type != kurvefs ] || more=', cacheMode: through'
    cat <<END
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: scratch-$type}
provisioner: csi.kurve.io
allowVolumeExpansion: true
parameters: {csi.storage.k8s.io/fstype: $type, retention: "0"$more}
END
  done | kubectl apply --filename - >/dev/null
}

# claim_text NAME CLASS SIZE [ACCESS MODE [VOLUME MODE]]
claim_text() {
  cat <<END
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec:
  storageClassName: $2
  accessModes: [${4:-ReadWriteOnce}]
  volumeMode: ${5:-Filesystem}
  resources: {requests: {storage: $3}}
END
}

claim() { claim_text "$@" | kubectl apply --filename - >/dev/null; }

bound() { kubectl wait "pvc/$1" --for 'jsonpath={.status.phase}=Bound' --timeout 3m >/dev/null; }

volume_of() { field "pvc/$1" '{.spec.volumeName}'; }

# pod_text NAME CLAIM [NODE [SCRIPT]]: has it at /data, or with raw=yes as /dev/data. $more is added to its spec.
pod_text() {
  local use="volumeMounts: [{name: data, mountPath: /data}]"
  [ -z "${raw:-}" ] || use="volumeDevices: [{name: data, devicePath: /dev/data}]"
  cat <<END
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  nodeSelector: {${3:+kubernetes.io/hostname: node$3}}
  ${more:-}
  containers:
    - name: main
      image: $tools_image
      command:
        - sh
        - -c
        - |
          ${4:-exec sleep 1000000}
      $use
  volumes: [{name: data, persistentVolumeClaim: {claimName: $2}}]
END
}

running() { kubectl wait "pod/$1" --for condition=Ready --timeout 5m >/dev/null; }

start_pod() { pod_text "$@" | kubectl apply --filename - >/dev/null; }

pod() { start_pod "$@" && running "$1"; }

inside() { kubectl exec "$1" -- sh -c "$2"; }

remove() { kubectl delete --timeout 5m "$@" >/dev/null; }

# pod_on NODE LABEL: the name of Kurve's pod there.
pod_on() { system get pods --selector "$2" --field-selector "spec.nodeName=node$1" --output 'jsonpath={.items[0].metadata.name}'; }

uids() { system get pods --selector "$1" --output 'jsonpath={range .items[*]}{.metadata.uid}{"\n"}{end}' | sort; }

# etcd_folder MEMBER: where its data is on this machine.
etcd_folder() {
  echo "$run/$(system get "pod/kurve-etcd-$1" --output 'jsonpath={.spec.nodeName}')/lib/kurve/$(field kurvecluster/kurve '{.status.clusterId}')/etcd/kurve-etcd-$1"
}

# Of a role, so that its pods are replaced.
any_change() { echo '{"podTemplatePatch": {"metadata": {"annotations": {"e2e/round": "'"$(millis)"'"}}}}'; }

# Upgrades the chart to the same image under a new name, and prints that name.
upgrade_image() {
  local next node
  next=localhost/kurve:$(millis)
  for node in $nodes; do
    on "$node" ctr --namespace k8s.io images tag "$(on "$node" ctr --namespace k8s.io images list --quiet | grep -F "/$kurve_image")" "$next" >/dev/null || return
  done
  helm upgrade kurve "$root/charts/kurve" --namespace $namespace --reuse-values --set "image=$next" >/dev/null && echo "$next"
}

holds_nothing() { kurve disk list --output json | tr -d ' \n' | grep -o "{[^{}]*$1[^{}]*}" | grep '"copysets":0' >/dev/null; }

chunkservers_on() { system get pods --selector kurve.io/role=chunkserver --field-selector "spec.nodeName=node$1" --output name | wc -l; }

# take_out NODE LINK: its second disk.
take_out() {
  kurve disk remove "node$1-$2" >/dev/null
  within 240 "it is empty" holds_nothing "node$1-$2"
  rm "$run/node$1/disk/by-id/$2"
  remove "kurvedisk/node$1-$2"
  within 120 "its chunkserver is gone" is 1 chunkservers_on "$1"
  whole
}

# signal NODE SIGNAL ARGUMENTS: to the server that was started with them. A node sees only its own processes.
signal() { on "$1" pkill "-$2" --full "^java .* io.kurve.dist.Kurve $3"; }

set_tls() { kubectl patch kurvecluster/kurve --type merge --patch '{"spec": {"tls": '"$1"'}}' >/dev/null; }

is_tls_settled() {
  is "$(field kurvecluster/kurve '{.metadata.generation}')" condition kurvecluster/kurve TlsUpToDate observedGeneration &&
    is AsWanted condition kurvecluster/kurve TlsUpToDate
}

tls_settles() {
  pause=3 within 1800 "the change of TLS is complete" is_tls_settled
  whole
}

# For scenarios with a relay, which reads the traffic.
without_tls() {
  set_tls '{"mode": "Disabled"}'
  tls_settles
}

# relay POD PORT TEXT requests|answers: what that pod of Kurve sends to this port of other nodes and of Services goes
# through e2e/lib/relay, which outlives a power cut of its node.
relay() {
  local address node
  read -r address node <<<"$(system get "pod/$1" --output 'jsonpath={.status.podIP} {.spec.nodeName}')"
  relay_net=$net-${node#node}
  trap end_relay EXIT
  ip netns exec "$relay_net" "$e2e/lib/relay" 7999 "$3" "$4" >"$run/log/relay.log" 2>&1 </dev/null &
  remember relay $!
  disown
  pause=0.1 within 120 "the relay listens" grep -q listening "$run/log/relay.log"
  ip netns exec "$relay_net" nft --file - <<END
table ip relay {
  chain new { type nat hook prerouting priority -110; ip saddr $address ip daddr != ${address%.*}.0/24 tcp dport $2 redirect to :7999; }
  chain old { type filter hook forward priority -1; ip saddr $address ct original ip daddr != ${address%.*}.0/24 tcp dport $2 reject with tcp reset; }
}
END
}

end_relay() {
  end_process relay
  ip netns exec "$relay_net" nft 'add table ip relay; delete table ip relay'
}

# Waits for that; later connections go their own way again.
relay_holds() {
  pause=0.1 within 120 "the relay holds something back" grep -q holding "$run/log/relay.log"
  ip netns exec "$relay_net" nft delete table ip relay
}

# load POD CLAIM NODE: fio writes and verifies, round after round. Its first error is the end of the pod.
load() {
  more="restartPolicy: Never" pod "$1" "$2" "$3" 'n=0; while fio --name=load --filename=/data/load --size=2m --bs=16k --rw=randwrite --direct=1 --rate_iops=60 --end_fsync=1 --verify=crc32c --verify_fatal=1 --verify_state_save=0 --randseed=$((n + 1)) --output=/tmp/fio; do n=$((n + 1)); echo $n; done; cat /tmp/fio; exit 1'
}

rounds() { kubectl logs "$1" --tail 1; }

# In whole seconds.
longest_round() {
  kubectl logs "$1" --timestamps | cut -d' ' -f1 | date --file - +%s |
    awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }'
}

has_rounds() { is Running field "pod/$1" '{.status.phase}' && [ "$(rounds "$1")" -ge "$2" ]; }

# goes_on POD: a whole round that begins after now is verified.
goes_on() {
  local before
  expect "$1 has had no error" is Running field "pod/$1" '{.status.phase}'
  before=$(rounds "$1")
  within 180 "$1 goes on" has_rounds "$1" $((${before:-0} + 2))
}

operators() {
  system scale deployment/kurve-operator --replicas "$1" >/dev/null
  within 120 "there are $1 operators" is "$1" eval 'system get pods --selector app.kubernetes.io/component=operator --output name | wc -l'
}

# everyday NODE: its chunkserver restarts and a volume comes and goes, while the pod load goes on.
everyday() {
  claim meanwhile scratch-ext4 64Mi
  system delete pod "$(pod_on "$1" kurve.io/role=chunkserver)" >/dev/null
  pod meanwhile meanwhile 2
  inside meanwhile 'echo written >/data/file; sync /data/file'
  remove pod/meanwhile pvc/meanwhile
  goes_on load
}

attachment_of() { kurve volume info "$1" --output json | grep -o '"id":[0-9]*,"host"' | sed 's/[^0-9]//g; s/^/attachment-/'; }

# What a node has of volumes: mounts, loop devices, notes.
traces_on() {
  on "$1" grep -E 'kubernetes.io(~|/)csi|fuse.kurve' /proc/1/mounts || true
  find "$run/node$1/lib/kurve" -mindepth 2 \( -path '*/staged/*' -o -name 'attachment-*' \) 2>/dev/null || true
  on "$1" find /run/kurve -type l
}

# Not those of a playground on this machine. A file on a detached mount has no folder.
loop_devices_of_nodes() {
  losetup --list --noheadings --output BACK-FILE | { grep -E '^(/var/lib/kurve/.*)?/attachment-' || true; }
}

is_clean() {
  local node
  is "" kubectl get pv,volumeattachments --selector '!kurve.io/cluster' --output name || return 1
  for node in $nodes; do is "" traces_on "$node" || return 1; done
  is "" loop_devices_of_nodes &&
    is "" kubectl get kurvevolumes --output name &&
    is "$(field kurvecluster/kurve '{.status.capacity}') 0Mi" field kurvecluster/kurve '{.status.free} {.status.used}'
}

nothing_left() { pause=2 within 180 "nothing is left of the volumes, and their space is free" is_clean; }

# wipe_cluster NAME
wipe_cluster() {
  kubectl patch "kurvecluster/$1" --type merge --patch '{"spec": {"deletionPolicy": "Wipe", "confirmWipe": "'"$1"'"}}' >/dev/null
  remove "kurvecluster/$1"
}

# Destroys the clusters with their data, and uninstalls the chart.
wipe() {
  local cluster
  for cluster in $(field kurveclusters '{.items[*].metadata.name}'); do wipe_cluster "$cluster"; done
  helm uninstall kurve --namespace $namespace >/dev/null
  within 120 "nothing is left" is "" system get pods,pvc,pv,kurve --output name
}

# The most that a process of each kind has resident.
memory() {
  local node kind text=
  for kind in operator 'csi --socket' 'csi --node' volume-host keeper disk-agent mds metaserver chunkserver; do
    text+="${kind/csi --socket/csi controller} $(for node in $nodes; do on "$node" ps -eo rss,args; done |
      awk -v kind="io.kurve.dist.Kurve $kind" '$2 == "java" && index($0, kind) && $1 > most { most = $1 } END { printf "%d", most / 1024 }'), "
  done
  text=${text/csi --node/node plug-in}
  figure "resident MiB, $1: ${text%, }"
}

# Every server has mapped the image's class archive, at the address at which its pages can be shared.
classes_are_shared() {
  local node
  for node in $nodes; do
    # shellcheck disable=SC2016 # for the node's shell
    expect "the JVMs on node $node share the class archive" is "" on "$node" sh -ec '
      servers=$(pgrep --full "^java .* io.kurve.dist.Kurve (operator|csi|volume-host|keeper|disk-agent|mds|metaserver|chunkserver) ")
      for pid in $servers; do
        grep -q "^80000....-.*/opt/kurve/kurve.jsa" "/proc/$pid/maps" || ps --no-headers -o args "$pid"
      done'
  done
}

# follow_status PATTERN: runs the command at the end of the cluster's message.
follow_status() {
  local message words
  pause=2 within 240 "the status has the next step" says "$1" field kurvecluster/kurve '{.status.message}'
  message=$(field kurvecluster/kurve '{.status.message}')
  read -ra words <<<"${message##*: kubectl }"
  kubectl "${words[@]}" >/dev/null
}
