# shellcheck shell=bash disable=SC2154 # the scenario and common.sh set the variables
# What the scenario soak watches for leaks. Each function prints lines "VALUE MEASURE".

# server_of POD: the pid, on this machine, of its JVM or its etcd. A command that runs in the pod is younger.
server_of() {
  local uid pid
  uid=$(system get "pod/$1" --output 'jsonpath={.metadata.uid}')
  for pid in $(ps -C java,etcd --sort start_time --no-headers -o pid); do
    if grep -qsF "pod$uid" "/proc/$pid/cgroup"; then
      echo "$pid"
      return
    fi
  done
  fail "pod $1 has no server"
}

spared_pid() { pid_of "spared-$1" || fail "the spared $1 has ended, although nothing killed it"; }

# measure_process ROLE
measure_process() {
  local pid descriptors
  pid=$(spared_pid "$1")
  awk -v role="$1" '$1 == "VmRSS:" { print $2, role, "resident KiB" } $1 == "Threads:" { print $2, role, "threads" }' "/proc/$pid/status"
  descriptors=("/proc/$pid/fd"/*)
  echo "${#descriptors[@]} $1 descriptors"
}

# measure_heaps SECOND: a histogram follows a full collection, and shows which classes have grown. Fillers are gaps between objects.
measure_heaps() {
  local role pid
  for role in "${!selector_of[@]}"; do
    [ "$role" != etcd ] || continue
    pid=$(spared_pid "$role")
    "$jcmd" -J-XX:TieredStopAtLevel=1 "$pid" GC.class_histogram | tee "$notes/$role-$1.histogram" |
      awk -v role="$role" '/FillerElement/ { unused = $3 }
        $1 == "Total" { print int(($3 - unused) / 1024), role, "live heap KiB"; found = 1 } END { exit !found }'
  done
}

etcdctl() {
  system exec "$spared_etcd" -- etcdctl --endpoints "https://$spared_etcd.$namespace.svc:2379" \
    --cacert /etc/kurve/etcd.crt --cert /etc/kurve/etcd.crt --key /etc/kurve/etcd.key "$@"
}

# The MDS keeps up to 20,000 revisions, which two hours do not reach. Filling that history is no leak.
# etcdctl would need a process for each revision, so curl sends the gRPC calls: a put of 600 bytes, the usual size, under the key "soak".
fill_etcd_history() {
  local pid name=$spared_etcd.$namespace.svc:2379 files
  pid=$(spared_pid etcd)
  files=/proc/$pid/root/etc/kurve/etcd
  printf '\x00\x00\x00\x02\x61\x0a\x04soak\x12\xd8\x04%600s' '' >"$notes/put"
  nsenter --target "$pid" --net curl --no-progress-meter --fail --parallel --parallel-max 10 --noproxy '*' --resolve "$name:127.0.0.1" \
    --cacert "$files.crt" --cert "$files.crt" --key "$files.key" --http2 --header 'content-type: application/grpc' \
    --data-binary "@$notes/put" "https://$name/etcdserverpb.KV/Put#[1-20000]" >/dev/null
  expect "etcd has taken every put" says '"version":20000,' etcdctl get soak --write-out json
  etcdctl del soak >/dev/null
}

# Events are left out, because Kubernetes keeps each for an hour.
kubernetes_objects() {
  local kinds=pods,jobs,cronjobs,statefulsets,replicasets,controllerrevisions,services,configmaps,secrets,leases,pvc,kurve
  kubectl get $kinds,pv,volumeattachments --all-namespaces --output name
}

# measure_cluster SECOND
measure_cluster() {
  local role node
  for role in "${!selector_of[@]}"; do measure_process "$role"; done
  echo "$(loop_devices_of_nodes | wc -l) loop devices"
  echo "$(on "$spared" cat /proc/1/mounts | wc -l) mounts on the spared node"
  echo "$(for node in $nodes; do traces_on "$node"; done | wc -l) mounts and files of attachments"
  # Without the history, which grows and shrinks between two compactions.
  etcdctl get '' --prefix --write-out protobuf | wc -c | sed 's/$/ bytes in etcd/'
  kubernetes_objects | tee "$notes/objects-$1" | sed -E 's|[./].*||; s/^(pod|job)$/pod or job/' | sort | uniq -c |
    awk '{ $1 = $1 " objects of the kind"; print }'
  etcdctl endpoint status --write-out json >>"$notes/etcd-status"
  system get leases --output 'jsonpath={.items[*].spec.holderIdentity}{"\n"}' >>"$notes/leaders"
}

# objects_below PREFIX: the keys of the objects in the bucket. The server also lists its folders.
objects_below() {
  local listing
  listing=$(s3 GET "soak?max-keys=10000&prefix=$1")
  [[ $listing == *'<IsTruncated>false<'* ]] || fail "the bucket has over 10,000 objects below '$1'"
  { grep -o '<Key>[^<]*[^/<]<' <<<"$listing" || true; } | sed 's/^<Key>//; s/<$//' | sort
}

# Garbage is what a collection deletes while no backup runs. The standby's leases end by themselves.
measure_garbage() {
  pause_backups
  within 180 "the deleted shared claims have left no object" is "" objects_below files
  objects_below backups | grep -v /leases/ >"$notes/before-collection"
  kubectl kurve backup collect --object-store offsite --abandon-after 1s >/dev/null
  objects_below backups | comm -13 - "$notes/before-collection" | tee "$notes/garbage-$1" | wc -l | sed 's/$/ objects of garbage/'
  suspend false
}
