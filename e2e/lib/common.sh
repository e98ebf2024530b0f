# What all scripts of the test cluster know.
#
#   network namespace kurve-e2e          bridge 10.99.0.1: etcd, API server, controllers, scheduler, DNS
#     kurve-e2e-1, -2, -3                10.99.0.11 ..., pods 10.244.N.0/24; each node has namespaces of
#                                        processes and mounts too, and its own /var/lib and /dev/disk
# With IPv6 alone, those addresses are fd00:99::1, fd00:99::11 ... and fd00:244:N::/64.
set -euo pipefail
e2e=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
root=${e2e%/*}
run=$e2e/.run
cache=${XDG_CACHE_HOME:-$HOME/.cache}/kurve
# Checkouts that give their networks different names can run the API tests beside a cluster.
net=${KURVE_E2E_NET:-kurve-e2e}
# cluster_has ordinary|ipv6|simulated: whether e2e/up was given that option.
cluster_has() { [[ " $(cat "$run/options" 2>/dev/null) " == *" $1 "* ]]; }

# Node N has the address $gateway followed by N. $gateway_host is for URLs.
set_addresses() {
  if cluster_has ipv6; then
    gateway=fd00:99::1 gateway_host='[fd00:99::1]' prefix_length=64 pod_range=fd00:244::/32 service_range=fd00:96::/112 dns_service=fd00:96::a
  else
    gateway=10.99.0.1 gateway_host=10.99.0.1 prefix_length=24 pod_range=10.244.0.0/16 service_range=10.96.0.0/16 dns_service=10.96.0.10
  fi
}
set_addresses

pod_subnet() { if cluster_has ipv6; then echo "fd00:244:$1::/64"; else echo "10.244.$1.0/24"; fi; }

# add_network NAME. Without the search for duplicates, an IPv6 address can be used at once.
add_network() {
  ip netns add "$1"
  ! cluster_has ipv6 || ip netns exec "$1" sysctl -qw net.ipv6.conf.{all,default}.accept_dad=0
  ip -n "$1" link set lo up
}

possible_nodes="1 2 3 4 5 6 7 8 9"
# e2e/node adds and removes nodes.
current_nodes() { cat "$run/nodes" 2>/dev/null || echo 1 2 3; }
nodes=$(current_nodes)
namespace=kurve-system
kurve_image=kurve:$("$root/build/version")
tools_image=kurve-e2e/tools:1
export PATH=$run/bin:$PATH:/usr/sbin:/sbin

say() { printf '%s %s\n' "$(date +%T)" "$*" >&2; }

fail() {
  say "FAILED: $*"
  exit 1
}

# Prints the comment at the top of the script that was called.
usage() {
  sed -n '/^# shellcheck/q; 2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2
  exit 2
}

need_root() { [ "$(id -u)" = 0 ] || fail "nodes need namespaces, mounts and loop devices — run it as root"; }

# within SECONDS WHAT COMMAND...: until the command ends well.
within() {
  local end=$((SECONDS + $1)) limit=$1 what=$2 said
  shift 2
  until said=$("$@" 2>&1); do
    [ $SECONDS -lt $end ] || fail "not within $limit s: $what${said:+ ($said)}"
    sleep "${pause:-1}"
  done
}

# A process is known by its number and the time of its start: a later one of that number is another.
stamp() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | awk '$1 != "Z" { print $20 }'; }

remember() { echo "$2 $(stamp "$2")" >"$run/pid/$1"; }

# Prints the number of a process that was started here, if it lives.
pid_of() {
  local pid start
  read -r pid start 2>/dev/null <"$run/pid/$1" && [ -n "$start" ] && [ "$(stamp "$pid")" = "$start" ] && echo "$pid"
}

is_gone() { ! pid_of "$1"; }

end_process() {
  local pid
  pid=$(pid_of "$1") || return 0
  kill -KILL "$pid"
  pause=0.1 within 60 "$1 ends" is_gone "$1"
}

cgroups() { findmnt --noheadings --raw --types cgroup,cgroup2 --output TARGET; }

# on N COMMAND...: as a process of that node.
on() {
  local pid
  pid=$(pid_of "node$1") || fail "node $1 is off"
  nsenter --target "$pid" --mount --uts --ipc --net --pid "${@:2}"
}
