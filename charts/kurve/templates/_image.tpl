{{/*
Kurve's image. The default tag is not in values.yaml, where `helm upgrade --reuse-values` would preserve it.
Chart 0.1.0 did have it there. Its reused defaults are recognised by the missing imageRepository (ADR 148).
*/}}
{{- define "kurve.image" -}}
{{- $named := .Values.image | default "" }}
{{- if and (eq $named "kurve:0.1.0") (not (hasKey .Values "imageRepository")) }}
{{- $named = "" }}
{{- end }}
{{- $named | default (printf "%s:%s" (.Values.imageRepository | default "kurve") .Chart.AppVersion) }}
{{- end }}
