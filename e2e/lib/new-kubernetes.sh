# shellcheck shell=bash disable=SC2016,SC2154 # pods expand their own scripts; common.sh sets the variables
# For scenarios that destroy Kubernetes and keep Kurve's disks. They need folder.sh.
# shellcheck source=e2e/lib/control-plane.sh
. "$e2e/lib/control-plane.sh"
# shellcheck disable=SC2034 # for control-plane.sh
tools=$run/tools

target='$(if [ -b /dev/data ]; then echo /dev/data; else echo /data/file; fi)'
overwrite() { for name; do timeout 400 kubectl exec "$name" -- sh -c "dd if=/dev/urandom of=$target bs=64k count=32 conv=fsync 2>/dev/null"; done; }
checksums() { for name; do inside "$name" "head -c 2097152 $target | sha256sum"; done; }

rebuild_kubernetes() {
  for node in $nodes; do "$e2e/node" kill "$node"; done
  for process in snapshot-controller dns scheduler controllers api-server etcd; do end_process $process; done
  rm -rf --one-file-system "$run/etcd" "$run/kubectl-cache" "$run"/node?/lib/kubelet
  find "$run"/node?/lib/kurve -mindepth 2 -maxdepth 2 ! -name disks -exec rm -rf --one-file-system {} +
  start_api_daemons
  start_controllers
  start_snapshot_controller
  for node in $nodes; do add_node "$node"; done
}
