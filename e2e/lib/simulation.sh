# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# A large cluster without kubelets (ADR 228). Needs tools.sh, control-plane.sh and steps.sh.
#
#   real        etcd, API server, controller manager, scheduler; operator, CSI controller, sidecars; the MDS and its etcd
#   simulated   kubelets and disk agents (SimulatedNodes); chunkservers and volume hosts (SimulatedDisks)
# The real programs are plain processes, with the arguments and the service accounts of the chart's pods.

# shellcheck source=build/packages.sh
. "$root/build/packages.sh"
JAVA_HOME=$(find_jdk)
export JAVA_HOME

simulation=$run/simulation
node_count=$(cat "$simulation/size" 2>/dev/null || echo "${KURVE_E2E_NODES:-200}")
disks_per_node=5
disk_count=$((node_count * disks_per_node))
claim_count=$((node_count * 50))
# The scenario provisions the other claims.
bound_count=$((claim_count - 50 - claim_count * 45 / 1000))
sidecars="provisioner attacher resizer snapshotter"
light_jvm=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx1g)

node_name() { printf 'node%03d\n' "$1"; }

# set_down [NAME...]: these nodes and KurveDisks are down, and all others are up.
set_down() {
  printf '%s\n' "$@" >"$simulation/down.new"
  mv "$simulation/down.new" "$simulation/down"
}

build_simulation() {
  local options=(-DskipTests -Dspotless.check.skip=true -Djacoco.skip=true)
  [ -e "$root/target/linted" ] || options+=(-Dkurve.lint.skip)
  need_packages mvn:maven
  say "building Kurve and the simulation"
  (cd "$root" && mvn -B -ntp -q "${options[@]}" -pl dist -am package)
}

# test_program MODULE CLASS [FLAG...]: sets the array `program` to the command that runs this class of the module's tests.
test_program() {
  local home=$root/dist/target/kurve
  read -ra program <"$home/jvm.flags"
  program=(env KURVE_TEST_API_SERVER=1 "$run/bin/java" "${program[@]}" "${@:3}"
    -cp "$home/lib/*:$root/storage-engine/testing/testkit/target/classes:$root/$1/target/test-classes" "$2")
}

# unpack_secret NAME FOLDER
unpack_secret() {
  local file content
  pause=2 within 300 "the Secret $1 exists" system get "secret/$1"
  mkdir -p "$2"
  # shellcheck disable=SC2016 # the template's variables
  system get "secret/$1" --output 'go-template={{range $file, $content := .data}}{{$file}} {{$content}}{{"\n"}}{{end}}' |
    while read -r file content; do base64 --decode <<<"$content" | install --mode 600 /dev/stdin "$2/$file"; done
}

# service_account NAME: writes $run/keys/NAME.kubeconfig.
service_account() {
  sed "s/token: \".*\"/token: \"$(system create token "$1" --duration 24h)\"/" "$run/keys/admin.kubeconfig" >"$run/keys/$1.kubeconfig"
}

# container_words DEPLOYMENT CONTAINER: sets the array `words` to the container's command and arguments, with this machine's paths.
container_words() {
  mapfile -t words < <(
    system get "deployment/$1" --output "jsonpath={range .spec.template.spec.containers[?(@.name=='$2')]['command','args'][*]}{@}{'\n'}{end}" |
      sed "s|^/csi-|$tools&|; s|/csi/|$simulation/|; s|^/etc/kurve/|$simulation/|"
  )
}

start_operator() {
  container_words kurve-operator kurve
  daemon operator env "KURVE_JAVA_FLAGS=-Dkubeconfig=$run/keys/kurve-operator.kubeconfig" "$e2e/simulation/kurve" "${words[@]}"
}

start_csi_controller() {
  local sidecar
  unpack_secret kurve-clusters "$simulation/clusters"
  unpack_secret kurve-clusters-admin "$simulation/clusters"
  service_account kurve-csi-controller
  container_words kurve-csi-controller kurve
  # The operator has that port.
  daemon csi-controller "$e2e/simulation/kurve" "${words[@]/:7440/:7450}"
  within 300 "the CSI controller listens" test -S "$simulation/csi.sock"
  for sidecar in $sidecars; do
    container_words kurve-csi-controller "$sidecar"
    daemon "$sidecar" "${words[@]}" --kubeconfig "$run/keys/kurve-csi-controller.kubeconfig" --leader-election-namespace "$namespace"
  done
}

start_simulated_nodes() {
  unpack_secret kurve-tls-disk-agent "$simulation/agent"
  ip -n "$net" route add local "$pod_range" dev lo
  test_program operator io.kurve.operator.scale.SimulatedNodes "${light_jvm[@]}"
  daemon simulated-nodes "${program[@]}" "$simulation" "$node_count" $disks_per_node "$cluster_id" "$simulation/agent"
}

# One process stands for all pods of the MDS, and a plain etcd for all members.
start_simulated_disks() {
  local pod flags bootstrap
  pause=2 within 900 "the operator starts the MDS" system get statefulset/kurve-mds
  for pod in kurve-mds-{0,1,2}; do echo "127.0.0.1 $pod.$namespace.svc"; done >"$simulation/hosts/kurve"
  unpack_secret kurve-secret "$simulation/secret"
  unpack_secret kurve-tls-mds "$simulation/mds"
  unpack_secret kurve-tls-admin "$simulation/admin"
  printf 'mds: ["127.0.0.1:7400"]\ncluster: %s\ntls: admin\n' "$cluster_id" >"$simulation/kurve.yaml"
  daemon mds-etcd etcd --data-dir "$simulation/etcd" --logger zap --log-level warn --unsafe-no-fsync \
    --listen-client-urls http://127.0.0.1:3379 --advertise-client-urls http://127.0.0.1:3379 --listen-peer-urls http://127.0.0.1:3380
  read -ra flags < <("$root/dist/src/image/kurve-flags" image mds)
  read -ra bootstrap <<<"$(<"$simulation/secret/bootstrap")"
  test_program storage-engine/cluster/mds io.kurve.mds.SimulatedDisks "${flags[@]}" "-Xlog:gc:file=$run/log/gc-mds-%p.log"
  daemon simulated-disks "${program[@]}" "$simulation" $disk_count --cluster-id "$cluster_id" --metastore etcd:127.0.0.1:3379 \
    --key-file "$simulation/secret/cluster.key" --tls-dir "$simulation/mds" --advertise "kurve-mds-0.$namespace.svc:7400" "${bootstrap[@]}"
}

create_bound_claims() {
  claim bound-1 kurve-ext4 10Gi
  await "the first claim has a complete KurveVolume" says . field kurvevolumes '{.items[*].status.used}'
  # These two would act on a claim or volume whose other objects they have not seen yet.
  end_process controllers
  end_process operator
  test_program operator io.kurve.operator.scale.BoundClaims "${light_jvm[@]}"
  "${program[@]}" "$simulation/clusters/.kurve.admin" $bound_count
  start_controller_manager
  start_operator
}

# await WHAT COMMAND...: as `within`, with a limit that only detects a hang. It fails at once if a process has exited.
await() {
  pause=3 within 1800 "$1" holds_or_exited "${@:2}"
  expect "every process runs" is "" exited_processes
}

holds_or_exited() { [ -n "$(exited_processes)" ] || "$@"; }

exited_processes() {
  local file
  for file in "$run"/pid/*; do pid_of "${file##*/}" >/dev/null || echo "${file##*/}"; done
}

is_settled() {
  local type
  for type in Ready Healthy UpToDate PodsReady; do is AsWanted condition kurvecluster/kurve $type || return; done
}

# Asks for one object and the number of the others, which costs little.
count_of() {
  kubectl get --raw "$1?limit=1" | grep -o '"remainingItemCount": *[0-9]*' | awk -F: '{ print $2 + 1 }'
}

has_all_disks() { is "$disk_count" field kurvecluster/kurve '{.status.pools[0].disks}' && is_settled; }

start_simulation() {
  local begin
  build_simulation
  start_api_server simulated
  start_controllers
  start_snapshot_controller
  begin=$SECONDS
  mkdir -p "$simulation/hosts"
  echo "$node_count" >"$simulation/size"
  helm install kurve "$root/charts/kurve" --namespace "$namespace" --create-namespace --values "$e2e/lib/values.yaml" >"$run/log/helm.log"
  wrapper java nsenter "--net=/run/netns/$net" env "KURVE_HOSTS_DIR=$simulation/hosts" "$JAVA_HOME/bin/java"
  service_account kurve-operator
  start_operator
  kubectl apply --filename - >/dev/null <<END
{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: kurve}, spec: {chunkservers: {devices: [{byId: "nvme-*"}]}}}
END
  await "the cluster has an id" says . field kurvecluster/kurve '{.status.clusterId}'
  cluster_id=$(field kurvecluster/kurve '{.status.clusterId}')
  start_simulated_nodes
  start_simulated_disks
  await "the cluster has $disk_count disks" has_all_disks
  figure "$node_count nodes and $disk_count disks, from helm install to healthy: $((SECONDS - begin)) s"
  begin=$SECONDS
  start_csi_controller
  create_bound_claims
  figure "$bound_count bound claims are created: $((SECONDS - begin)) s"
}
