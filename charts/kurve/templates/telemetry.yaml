{{- /* All of Kurve's servers watch this file, so a change restarts no pod (ADR 124). */}}
{{- $logging := .Values.logging | default dict }}
{{- $tracing := .Values.tracing | default dict }}
{{- $lines := list }}
{{- range $variable, $value := dict "KURVE_LOG" $logging.level "KURVE_LOG_FORMAT" $logging.format "OTEL_EXPORTER_OTLP_ENDPOINT" $tracing.endpoint }}
{{- if $value }}
{{- $lines = append $lines (printf "%s=%s\n" $variable $value) }}
{{- end }}
{{- end }}
{{- range $variable, $name := dict "KURVE_TRACE_ONE_IN" "sampleOneIn" "KURVE_TRACE_SLOW_MS" "slowMilliseconds" }}
{{- if and (hasKey $tracing $name) (not (kindIs "invalid" (get $tracing $name))) }}
{{- $lines = append $lines (printf "%s=%d\n" $variable (get $tracing $name | int64)) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: kurve-telemetry-defaults, namespace: {{ .Release.Namespace }}}
data:
  defaults: {{ join "" $lines | quote }}
