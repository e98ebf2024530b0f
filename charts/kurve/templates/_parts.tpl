{{/* Pod Security `restricted`, for a pod and for each of its containers. */}}
{{- define "kurve.restrictedPod" -}}
priorityClassName: system-cluster-critical
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "kurve.restrictedContainer" -}}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "kurve.probes" -}}
ports: [{name: metrics, containerPort: 7440}]
readinessProbe:
  httpGet: {path: /readyz, port: metrics}
  periodSeconds: 3
  timeoutSeconds: 3
livenessProbe:
  httpGet: {path: /healthz, port: metrics}
  periodSeconds: 30
  timeoutSeconds: 10
  failureThreshold: 6
{{- end }}

{{/* Takes the component's name. */}}
{{- define "kurve.labels" -}}
{app.kubernetes.io/name: kurve, app.kubernetes.io/component: {{ . }}}
{{- end }}

{{- define "kurve.apart" -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{ include "kurve.labels" . }}
{{- end }}

{{/* The operator keeps the Secret: how to reach each cluster. */}}
{{- define "kurve.driverVolumes" -}}
- name: clusters
  secret: {secretName: kurve-clusters, optional: true, defaultMode: 288}
- name: scratch
  emptyDir: {medium: Memory, sizeLimit: 64Mi}
{{- end }}

{{/* Takes the account's name and its namespace; binds it to the ClusterRole and the Role of that name. */}}
{{- define "kurve.account" -}}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ .name }}, namespace: {{ .namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ .name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ .name }}}
subjects: [{kind: ServiceAccount, name: {{ .name }}, namespace: {{ .namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ .name }}, namespace: {{ .namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects: [{kind: ServiceAccount, name: {{ .name }}, namespace: {{ .namespace }}}]
{{- end }}
