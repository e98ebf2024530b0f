{{- $values := .Values.monitoring | default dict }}
{{- $labels := merge (dict "app.kubernetes.io/name" "kurve") ($values.labels | default dict) }}

{{- if and (dig "podMonitor" "create" true $values) (include "kurve.hasPrometheusKind" (list . "PodMonitor")) }}
{{- $scrape := first (.Files.Get "monitoring/scrape.yaml" | fromYaml).scrape_configs }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: kurve, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }}}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: kurve}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ dig "podMonitor" "interval" $scrape.scrape_interval $values }}
      relabelings: {{ toJson $scrape.relabel_configs | replace "source_labels" "sourceLabels" | replace "target_label" "targetLabel" }}
      {{- with dig "podMonitor" "metricRelabelings" list $values }}
      metricRelabelings: {{ toJson . }}
      {{- end }}
{{- end }}

{{- if and (dig "rules" "create" true $values) (include "kurve.hasPrometheusKind" (list . "PrometheusRule")) }}
{{- $runbook := dig "rules" "runbookUrl" "" $values | default "docs/RUNBOOK.md" }}
{{- $spec := .Files.Get "monitoring/rules.yaml" | fromYaml }}
{{- $changes := dig "rules" "alerts" dict $values | default dict | deepCopy }}
{{- range $group := $spec.groups }}
  {{- $rules := list }}
  {{- range $rule := $group.rules }}
    {{- $change := dict }}
    {{- with $rule.alert }}
      {{- $change = get $changes . | default dict }}
      {{- $_ := unset $changes . }}
      {{- $_ = set $rule.annotations "runbook_url" (printf "%s#%s" $runbook (lower .)) }}
    {{- end }}
    {{- if dig "enabled" true $change }}
      {{- $rules = append $rules (mergeOverwrite $rule (omit $change "enabled")) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $group "rules" $rules }}
{{- end }}
{{- with keys $changes }}
  {{- fail (printf "monitoring.rules.alerts names %s, which is no alert of Kurve: see docs/RUNBOOK.md" (sortAlpha . | first)) }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: kurve, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }}}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}

{{- if dig "dashboard" "create" true $values }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kurve-grafana-dashboard
  namespace: {{ dig "dashboard" "namespace" "" $values | default .Release.Namespace }}
  labels: {{ merge dict (dig "dashboard" "labels" dict $values | default dict) (dict "grafana_dashboard" "1") $labels | toJson }}
  {{- with dig "dashboard" "annotations" dict $values }}
  annotations: {{ toJson . }}
  {{- end }}
data:
  kurve.json: |
    {{- .Files.Get "monitoring/dashboard.json" | trim | nindent 4 }}
{{- end }}
