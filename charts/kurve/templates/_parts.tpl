{{/*
`helm upgrade --reuse-values` renders these templates with the values of the installed chart, defaults included.
Every template must therefore work without the values that were added after the first release.
*/}}

{{/* Pod Security `restricted`, for a pod and for each of its containers. */}}
{{- define "kurve.restrictedPod" -}}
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
# Holds the liveness probe back for up to an hour: killing a JVM that starts slowly would only add work.
startupProbe:
  httpGet: {path: /healthz, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 10
  failureThreshold: 1800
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
{{- define "kurve.selector" -}}
{app.kubernetes.io/name: kurve, app.kubernetes.io/component: {{ . }}}
{{- end }}

{{/*
The labels and annotations of a workload and of its pods. Takes `root`, `component` and the workload's `values`, which win.
The pods opt out of service meshes unless the value mesh is set. The test's pod uses no network, and always does (ADR 191).
*/}}
{{- define "kurve.metadata" -}}
{{- $mesh := eq .component "test" | ternary "" (.root.Values.mesh | default "") }}
{{- $labels := dict "sidecar.istio.io/inject" "false" "istio.io/dataplane-mode" "none" }}
{{- $annotations := dict "linkerd.io/inject" "disabled" }}
{{- if eq $mesh "Sidecar" }}
{{- $_ := set $labels "sidecar.istio.io/inject" "true" }}
{{- $_ = set $annotations "sidecar.istio.io/nativeSidecar" "true" }}
{{- $_ = set $annotations "sidecar.istio.io/rewriteAppHTTPProbers" "false" }}
{{- $_ = set $annotations "traffic.sidecar.istio.io/excludeInboundPorts" "7440" }}
{{- else if eq $mesh "Ambient" }}
{{- $_ := set $labels "istio.io/dataplane-mode" "ambient" }}
{{- end -}}
labels: {{ merge (include "kurve.selector" .component | fromYaml) (.values.labels | default dict) $labels | toJson }}
annotations: {{ merge dict (.values.annotations | default dict) $annotations | toJson }}
{{- end }}

{{/*
The pull secrets of all pods. Without the value, those of the namespace's default account: an installation
from before the value existed has them there, and its pods no longer use that account.
*/}}
{{- define "kurve.pullSecrets" -}}
{{ .Values.imagePullSecrets | default (lookup "v1" "ServiceAccount" .Release.Namespace "default").imagePullSecrets | default list | toJson }}
{{- end }}

{{/*
The part of a pod's spec that users set. Takes `root`, the workload's `values`, its default `priority`,
and optionally `tolerations` that it always has.
*/}}
{{- define "kurve.pod" -}}
enableServiceLinks: false
{{- with include "kurve.pullSecrets" .root | fromJsonArray }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with dig "priorityClassName" .priority .values }}
priorityClassName: {{ quote . }}
{{- end }}
nodeSelector: {{ merge (dict "kubernetes.io/os" "linux") (.values.nodeSelector | default dict) | toJson }}
{{- with concat (.values.tolerations | default list) (.tolerations | default list) }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .values.affinity }}
affinity: {{ toJson . }}
{{- end }}
{{- end }}

{{/*
The toleration of pods that a failover needs. If all replicas share a dead node, Kubernetes would replace them only
after five minutes. A user's toleration of the same taint comes first, and wins.
*/}}
{{- define "kurve.leavesDeadNodes" -}}
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
{{- end }}

{{/*
Puts replicas on different nodes wherever there are several (ADR 071). Takes the component's name.
Only the pods of one revision count, so a rolling update needs no spare node. Nodes that the pod
cannot use do not count either, so a single node runs all replicas.
*/}}
{{- define "kurve.apart" -}}
topologySpreadConstraints:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    nodeTaintsPolicy: Honor
    matchLabelKeys: [pod-template-hash]
    labelSelector:
      matchLabels: {{ include "kurve.selector" . }}
{{- end }}

{{/*
Takes the names of the operator's Secrets that say how to reach each cluster. The operator knows a driver that can
use certificates by the name of this volume (ADR 182).
*/}}
{{- define "kurve.driverVolumes" -}}
- name: contacts
  projected:
    defaultMode: 288
    sources:
      {{- range . }}
      - secret: {name: {{ . }}, optional: true}
      {{- end }}
- name: scratch
  emptyDir: {medium: Memory, sizeLimit: 64Mi}
- {{ include "kurve.telemetryVolume" . }}
- {{ include "kurve.hostsVolume" . }}
{{- end }}

{{/*
The variables of a workload's main container. Takes the workload, and then the chart's own variables as YAML.
Of several with one name, the workload's value wins over the common one, and that over the chart's.
*/}}
{{- define "kurve.env" -}}
{{- $workload := first . }}
{{- $own := printf "[%s]" (rest . | join ", ") | fromYamlArray }}
{{- $names := list }}
{{- $byName := dict }}
{{- range concat $own ($workload.root.Values.env | default list) ($workload.values.env | default list) }}
{{- $names = append $names .name }}
{{- $_ := set $byName .name . }}
{{- end }}
{{- $all := list }}
{{- range uniq $names }}
{{- $all = append $all (get $byName .) }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* These three give a container the settings of telemetry.yaml. */}}
{{- define "kurve.telemetryVariable" -}}
{name: KURVE_TELEMETRY_FILES, value: /etc/kurve-telemetry/defaults}
{{- end }}

{{- define "kurve.telemetryMount" -}}
{name: telemetry, mountPath: /etc/kurve-telemetry, readOnly: true}
{{- end }}

{{- define "kurve.telemetryVolume" -}}
{name: telemetry, configMap: {name: kurve-telemetry-defaults, optional: true}}
{{- end }}

{{/* These three give a container the addresses of all clusters' MDS, which the operator publishes (ADR 214). */}}
{{- define "kurve.hostsVariable" -}}
{name: KURVE_HOSTS_DIR, value: /etc/kurve-hosts}
{{- end }}

{{- define "kurve.hostsMount" -}}
{name: kurve-hosts, mountPath: /etc/kurve-hosts, readOnly: true}
{{- end }}

{{- define "kurve.hostsVolume" -}}
{name: kurve-hosts, configMap: {name: kurve-hosts, optional: true}}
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

{{/* Not empty unless the value is false. With --reuse-values from an older chart, it is missing. */}}
{{- define "kurve.wantsSnapshots" -}}
{{ if dig "enabled" true (.Values.volumeSnapshots | default dict) }}true{{ end }}
{{- end }}

{{/* Not empty if they are wanted and the cluster has the CRDs. Those belong to the cluster, so the chart never installs them (ADR 102). */}}
{{- define "kurve.hasSnapshots" -}}
{{ if and (include "kurve.wantsSnapshots" .) (.Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1") }}true{{ end }}
{{- end }}

{{- define "kurve.hasGroupSnapshots" -}}
{{ if and (include "kurve.hasSnapshots" .) (.Capabilities.APIVersions.Has "groupsnapshot.storage.k8s.io/v1") }}true{{ end }}
{{- end }}

{{/*
Takes the root and a kind of the Prometheus operator; not empty if the cluster serves that kind. Some clusters have
only a few of its CRDs. `helm template` knows no kinds at all, so there the API group has to do.
*/}}
{{- define "kurve.hasPrometheusKind" -}}
{{- $served := (first .).Capabilities.APIVersions }}
{{- if or ($served.Has (print "monitoring.coreos.com/v1/" (last .))) (and ($served.Has "monitoring.coreos.com/v1") (not ($served.Has "v1/Pod"))) }}true{{ end }}
{{- end }}

{{/*
Takes a sidecar's `name` and the `values` of csi.sidecars. The defaults are here and not in values.yaml:
the default registry must not be put before an image that the user has named (ADR 071).
*/}}
{{- define "kurve.sidecarImage" -}}
{{- $versions := dict "provisioner" "v6.4.1" "attacher" "v4.13.1" "resizer" "v2.3.1" "snapshotter" "v8.7.1" }}
{{- $values := .values | default dict }}
{{- $named := get $values .name }}
{{- $registry := dig "registry" (empty $named | ternary "registry.k8s.io" "") $values }}
{{- list $registry ($named | default (printf "sig-storage/csi-%s:%s" .name (get $versions .name))) | compact | join "/" }}
{{- end }}

{{/* Takes the provisioner's image. Empty if the image is, or may be, from before v6.3, which would refuse the sweep's flag. */}}
{{- define "kurve.sweepsSnapshots" -}}
{{- $version := splitList "@" . | first | base | regexFind ":v?[0-9]+[.][0-9]+" | trimPrefix ":" }}
{{- if $version }}{{ if semverCompare ">=6.3" $version }}true{{ end }}{{ end }}
{{- end }}
