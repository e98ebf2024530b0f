# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# Enforces NetworkPolicies on the nodes, with kube-router's firewall. It changes only their own network namespaces.

# shellcheck source=build/packages.sh
. "$root/build/packages.sh"

enforcer=$cache/enforcer-$(cat "$e2e"/tools/enforcer/* | cksum | cut -d' ' -f1)

get_enforcer() {
  need_packages ipset:ipset iptables:iptables
  [ ! -e "$enforcer" ] || return 0
  say "building kube-router's firewall; once, and that takes minutes"
  CGO_ENABLED=0 go -C "$e2e/tools/enforcer" build -buildvcs=false -trimpath -ldflags '-s -w' -o "$enforcer" .
}

start_enforcer() {
  local node
  for node in $nodes; do
    setsid nsenter "--net=/run/netns/$net-$node" "$enforcer" "$run/keys/admin.kubeconfig" "node$node" \
      >>"$run/log/enforcer$node.log" 2>&1 </dev/null &
    remember "enforcer$node" $!
    disown
  done
  for node in $nodes; do
    within 120 "node $node has a firewall for its pods" says KUBE-POD-FW ip netns exec "$net-$node" iptables --list-rules
  done
}

# Nothing else on a node uses iptables or ipsets: kube-proxy has tables of its own in nftables.
end_enforcer() {
  local node
  for node in $nodes; do
    end_process "enforcer$node"
    # The kernel releases a set a moment after the last rule that used it.
    within 30 "node $node has no firewall" ip netns exec "$net-$node" sh -ec 'iptables --flush; iptables --delete-chain; ipset destroy'
  done
}
