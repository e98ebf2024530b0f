# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# Debian's Prometheus beside the control plane, with the chart's relabelings and rules.
# shellcheck source=build/packages.sh
. "$root/build/packages.sh"
need_packages prometheus:prometheus jq:jq curl:curl
monitoring=$root/charts/kurve/monitoring

# api PATH [PARAMETER...]: prints the answer's data.
api() {
  local parameter answer parameters=()
  for parameter in "${@:2}"; do parameters+=(--data-urlencode "$parameter"); done
  answer=$(nsenter "--net=/run/netns/$net" curl --silent --show-error --fail-with-body --noproxy '*' --max-time 60 \
    --get "${parameters[@]}" "http://127.0.0.1:9090/api/v1/$1") || { echo "$answer" >&2 && return 1; }
  jq .data <<<"$answer"
}

# values QUERY: separated by blanks.
values() { api query "query=$1" | jq --raw-output '[.result[].value[1]] | join(" ")'; }

# labels LABEL QUERY: the label's distinct values, sorted.
labels() { api query "query=$2" | jq --raw-output --arg name "$1" '[.result[].metric[$name]] | unique | join(" ")'; }

# Debian's build has no Kubernetes discovery. This lists the ports of all pods as that discovery does.
discover() {
  system get pods --output json | jq '[.items[] | select(.status.podIP) | . as $pod | .spec.containers[].ports[]? | {
    targets: ["\($pod.status.podIP):\(.containerPort)"],
    labels: (($pod.metadata.labels | with_entries(.key |= "__meta_kubernetes_pod_label_" + gsub("[^A-Za-z0-9]"; "_"))) + {
      __meta_kubernetes_namespace: $pod.metadata.namespace,
      __meta_kubernetes_pod_name: $pod.metadata.name,
      __meta_kubernetes_pod_node_name: $pod.spec.nodeName,
      __meta_kubernetes_pod_phase: $pod.status.phase,
      __meta_kubernetes_pod_container_port_name: (.name // "")})}]' >"$run/prometheus/pods.new"
  mv "$run/prometheus/pods.new" "$run/prometheus/pods.json"
}

# It takes the rules from the PrometheusRule that the chart renders.
start_prometheus() {
  mkdir -p "$run/prometheus"
  helm template kurve "$root/charts/kurve" --api-versions monitoring.coreos.com/v1 --show-only templates/monitoring.yaml |
    awk '/^---/ { rule = spec = 0 } spec; /^kind: PrometheusRule/ { rule = 1 } rule && /^spec:/ { spec = 1 }' >"$run/prometheus/rules.yaml"
  cat >"$run/prometheus/config.yaml" <<END
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: kurve
    file_sd_configs: [{files: [pods.json], refresh_interval: 5s}]
$(sed -n '/relabel_configs:/,$p' "$monitoring/scrape.yaml")
END
  discover
  trap 'end_process prometheus' EXIT
  nsenter "--net=/run/netns/$net" prometheus --config.file "$run/prometheus/config.yaml" --web.listen-address 127.0.0.1:9090 \
    --storage.tsdb.path "$run/prometheus/data" >"$run/log/prometheus.log" 2>&1 </dev/null &
  remember prometheus $!
  disown
  within 120 "Prometheus answers" api query query=up
}

end_prometheus() {
  end_process prometheus
  rm -r "$run/prometheus"
}

# dashboard_has_data SINCE: each query of the dashboard has had a result since that time.
dashboard_has_data() {
  local query queries found count=0
  queries=$(jq --raw-output '.panels[].targets[]?.expr, (.templating.list[].query | capture("^label_values\\((?<series>.*), ").series)
    | gsub("\\$cluster"; "kurve") | gsub("\\$namespace"; ".*") | gsub("\\$__rate_interval"; "1m")' "$monitoring/dashboard.json")
  while read -r query; do
    found=$(api query_range "query=$query" "start=$1" "end=$(date +%s)" step=10 |
      jq '[.result[].values[] | select(.[1] != "NaN")] | length') || fail "Prometheus refuses $query"
    [ "$found" -gt 0 ] || fail "no data for $query"
    count=$((count + 1))
  done <<<"$queries"
  figure "dashboard queries with data: $count"
}
