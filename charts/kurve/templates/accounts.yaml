{{- /* For pods that never call Kubernetes. The operator's templates name the last three. */}}
{{- range list "kurve-csi-node" "kurve-server" "kurve-mds" "kurve-devices" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace }}
  {{- if and (ne . "kurve-csi-node") ($.Values.serviceAccounts).annotations }}
  annotations: {{ toJson $.Values.serviceAccounts.annotations }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
