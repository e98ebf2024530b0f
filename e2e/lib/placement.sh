# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# Where Kurve's pods run, for scenarios that choose which processes fail.

# nodes_of SELECTOR
nodes_of() { system get pods --selector "$1" --output 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u; }

# node_of POD: the number of its node.
node_of() { system get pod "$1" --output 'jsonpath={.spec.nodeName}' | sed 's/^node//'; }

lease_holder() { system get lease "$1" --output 'jsonpath={.spec.holderIdentity}'; }

# gather NODE: the only schedulable node gets all pods of the Deployments, as in a cluster that began with one node.
gather() {
  local pods
  for pods in 'app.kubernetes.io/component in (operator, csi-controller)' kurve.io/role=metaserver; do
    system delete pods --selector "$pods" --field-selector "spec.nodeName!=node$1" >/dev/null
    within 120 "node $1 has all pods with $pods" is "node$1" nodes_of "$pods"
    system wait pods --selector "$pods" --for condition=Ready --timeout 5m >/dev/null
  done
}

# A fenced node keeps the writes that it could not commit, and the status asks the user to delete them.
is_whole_without_late_writes() { rm -rf --one-file-system "$run/node$1"/lib/kurve/*/cache/*/lost/* && is_whole; }
