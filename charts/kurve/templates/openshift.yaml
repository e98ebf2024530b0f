{{- if or (.Values.openshift).enabled (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- /* Not restricted-v2, which forbids a fixed user; not anyuid, which forbids a seccomp profile. */}}
{{- $grants := dict "nonroot-v2" (list "kurve-operator" "kurve-csi-controller" "kurve-server" "kurve-mds") "privileged" (list "kurve-csi-node" "kurve-devices") }}
{{- range $constraint, $accounts := $grants }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kurve-scc-{{ $constraint }}, namespace: {{ $.Release.Namespace }}}
rules:
  - {apiGroups: [security.openshift.io], resources: [securitycontextconstraints], resourceNames: [{{ $constraint }}], verbs: [use]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kurve-scc-{{ $constraint }}, namespace: {{ $.Release.Namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kurve-scc-{{ $constraint }}}
subjects:
  {{- range $accounts }}
  - {kind: ServiceAccount, name: {{ . }}, namespace: {{ $.Release.Namespace }}}
  {{- end }}
{{- end }}
{{- end }}
