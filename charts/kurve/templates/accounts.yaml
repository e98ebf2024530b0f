{{- /* For pods that never call Kubernetes. The operator's templates name the last two. */}}
{{- range list "kurve-csi-node" "kurve-server" "kurve-devices" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ . }}, namespace: {{ $.Release.Namespace }}}
automountServiceAccountToken: false
{{- end }}
