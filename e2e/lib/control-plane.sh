# Starts the control plane, as plain processes in a network namespace of its own.

# daemon NAME COMMAND...
daemon() {
  setsid nsenter --net=/run/netns/$net "${@:2}" >>"$run/log/$1.log" 2>&1 </dev/null &
  remember "$1" $!
  disown
}

# account NAME USER GROUP: a token, and a kubeconfig with it.
account() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,$2,$1,\"$3\"" >>"$run/keys/tokens.csv"
  cat >"$run/keys/$1.kubeconfig" <<END
apiVersion: v1
kind: Config
current-context: e2e
contexts: [{name: e2e, context: {cluster: e2e, user: $1}}]
clusters: [{name: e2e, cluster: {server: "https://$gateway_host:6443", certificate-authority: apiserver.crt}}]
users: [{name: $1, user: {token: "$token"}}]
END
}

# wrapper NAME COMMAND...: in .run/bin, to work from anywhere.
wrapper() {
  printf '#!/bin/bash\nexport KUBECONFIG=%q PATH=%q:$PATH\nexec%s "$@"\n' "$run/keys/admin.kubeconfig" "$run/bin" "$(printf ' %q' "${@:2}")" >"$run/bin/$1"
  chmod +x "$run/bin/$1"
}

# start_api_server [OPTION...]: the options are those that cluster_has reports.
start_api_server() {
  [ ! -e "/run/netns/$net" ] || fail "this machine has a test cluster already — end it with e2e/down, where it was started"
  [ ! -e "$run" ] || "$e2e/down"
  mkdir -p "$run"/{bin,log,pid,keys}
  chmod 700 "$run/keys"
  ln -s "$tools" "$run/tools"
  echo "$*" >"$run/options"
  set_addresses
  add_network $net
  ip -n $net link add bridge type bridge
  ip -n $net address add $gateway/$prefix_length dev bridge
  ip -n $net link set bridge up

  local node keys=$run/keys
  openssl genrsa -out "$keys/accounts.key" 2048 2>/dev/null
  account admin admin system:masters
  account controllers system:kube-controller-manager ""
  account scheduler system:kube-scheduler ""
  account proxy system:kube-proxy ""
  for node in $possible_nodes; do account "node$node" "system:node:node$node" system:nodes; done
  # Not --cache-dir: kubectl refuses options before a plugin's name.
  wrapper kubectl nsenter --net=/run/netns/$net env "KUBECACHEDIR=$run/kubectl-cache" "$tools/kubectl"
  wrapper kubectl-kurve "$root/kubectl-kurve"
  wrapper helm nsenter --net=/run/netns/$net "$tools/helm"
  wrapper csi-sanity "$e2e/lib/csi-sanity"
  start_api_daemons
}

start_api_daemons() {
  local keys=$run/keys admission=NodeRestriction
  ! cluster_has ordinary || admission+=,OwnerReferencesPermissionEnforcement
  daemon etcd etcd --data-dir "$run/etcd" --logger zap --log-level warn --unsafe-no-fsync
  # No kube-proxy runs here, so the API server must call webhooks at the addresses of their pods.
  daemon api-server "$tools/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --cert-dir "$keys" \
    --bind-address $gateway --advertise-address $gateway --service-cluster-ip-range $service_range --enable-aggregator-routing \
    --token-auth-file "$keys/tokens.csv" --authorization-mode Node,RBAC --enable-admission-plugins $admission \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$keys/accounts.key" \
    --service-account-signing-key-file "$keys/accounts.key" --allow-privileged \
    --audit-policy-file "$e2e/lib/audit-policy.yaml" --audit-log-path "$run/log/audit.log" --audit-log-maxsize 10000 \
    --kubelet-preferred-address-types InternalIP
  within 120 "the API server is ready" kubectl get --raw /readyz
}

start_controller_manager() {
  local keys=$run/keys options=()
  if cluster_has simulated; then
    # At the default rate, the pods of 1,000 StatefulSets alone would take minutes.
    options=(--kube-api-qps 200 --kube-api-burst 200)
  elif ! cluster_has ordinary; then
    options=(--node-monitor-grace-period 30s)
  fi
  daemon controllers "$tools/kube-controller-manager" --kubeconfig "$keys/controllers.kubeconfig" --secure-port 0 \
    --leader-elect=false --use-service-account-credentials --service-account-private-key-file "$keys/accounts.key" \
    --root-ca-file "$keys/apiserver.crt" "${options[@]}" --flex-volume-plugin-dir "$run/flex"
}

start_controllers() {
  local keys=$run/keys
  start_controller_manager
  daemon scheduler "$tools/kube-scheduler" --kubeconfig "$keys/scheduler.kubeconfig" --secure-port 0 --leader-elect=false
  if cluster_has ordinary; then
    sed "s|DNS_SERVICE|$dns_service|" "$e2e/lib/dns.yaml" | kubectl apply --filename - >/dev/null
    return
  fi
  cat >"$run/Corefile" <<END
. {
  bind $gateway
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig "$keys/admin.kubeconfig"
  }
}
END
  daemon dns "$tools/dns" -conf "$run/Corefile"
}

# What a Kubernetes distribution adds for the snapshots of all drivers.
start_snapshot_controller() {
  kubectl apply --server-side --filename "$tools/snapshot-crds" >/dev/null
  within 60 "the snapshot CRDs are served" kubectl wait --for condition=Established --filename "$tools/snapshot-crds"
  daemon snapshot-controller "$tools/snapshot-controller" --kubeconfig "$run/keys/admin.kubeconfig"
}
