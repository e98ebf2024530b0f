{{- $workload := dict "root" . "component" "operator" "values" .Values.operator "priority" "system-cluster-critical" "tolerations" (include "kurve.leavesDeadNodes" . | fromYamlArray) -}}
{{ include "kurve.account" (dict "name" "kurve-operator" "namespace" .Release.Namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kurve-operator}
rules:
  - {apiGroups: [kurve.io], resources: [kurveclusters], verbs: [get, list, watch, patch]}
  - {apiGroups: [kurve.io], resources: [kurvedisks, kurvepools, kurvevolumes], verbs: [get, list, watch, create, update, patch, delete]}
  - {apiGroups: [kurve.io], resources: [kurveclusters/status, kurvedisks/status, kurvepools/status, kurvevolumes/status], verbs: [update]}
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, create, update, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list]}
  # Failover deletes the attachments of a deleted Node, which Kubernetes would keep for six minutes.
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [list, delete]}
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, csidrivers], verbs: [get, list]}
  - {apiGroups: [""], resources: [events], verbs: [get, create]}
  # KubeVirt's importer learns from a StorageProfile which claims a class serves.
  - {apiGroups: [cdi.kubevirt.io], resources: [storageprofiles], verbs: [list, create, update]}
  # Failover taints a dead node, deletes its pods, and takes their volumes out of its status.
  - {apiGroups: [""], resources: [nodes, nodes/status], verbs: [get, list, watch, update, patch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, delete]}
  # Schedules show their snapshots in the claims' namespaces, and restores create claims there.
  - {apiGroups: [kurve.io], resources: [kurveschedules, kurverestores], verbs: [get, list]}
  - {apiGroups: [kurve.io], resources: [kurveschedules/status, kurverestores/status], verbs: [update]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots, volumesnapshotcontents], verbs: [get, list, delete]}
  {{- if include "kurve.hasSnapshots" . }}
  # Only the snapshotter removes a content's finalizer. Without it, a snapshot that has a content would never expire.
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots, volumesnapshotcontents], verbs: [create]}
  {{- end }}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [create, patch, delete]}
  - {apiGroups: [""], resources: [namespaces], verbs: [get, create]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattributesclasses], verbs: [get]}
  # Corrects the restoreSize of snapshots that an earlier release took.
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots/status, volumesnapshotcontents/status], verbs: [patch]}
---
# Whoever may create claims in a namespace may restore that namespace's backups.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kurve-restores
  labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true"}
rules:
  - {apiGroups: [kurve.io], resources: [kurverestores], verbs: [get, list, watch, create, update, patch, delete]}
---
# The kubelets' Leases show which nodes are alive.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kurve-operator-node-leases, namespace: kube-node-lease}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kurve-operator-node-leases, namespace: kube-node-lease}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kurve-operator-node-leases}
subjects: [{kind: ServiceAccount, name: kurve-operator, namespace: {{ .Release.Namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kurve-operator, namespace: {{ .Release.Namespace }}}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, create, update, patch, delete]}
  # A keeper outlives upgrades, so the operator annotates its running pod.
  - {apiGroups: [""], resources: [pods], verbs: [watch, patch]}
  # Only an event says why Kubernetes refuses to create a pod.
  - {apiGroups: [""], resources: [events], verbs: [list]}
  # A preflight check starts a pod on each node, and reads its log.
  - {apiGroups: [""], resources: [pods], verbs: [create]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [services, configmaps], verbs: [get, list, create, patch, delete]}
  - {apiGroups: [apps], resources: [statefulsets, daemonsets, deployments], verbs: [get, list, create, patch, delete]}
  - {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get, list, create, patch, delete]}
  # A restore of namespaces has a child for each claim. Setting an owner can need the right to delete.
  - {apiGroups: [kurve.io], resources: [kurverestores], verbs: [create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, create, patch, delete]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update, patch]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kurve-operator
  namespace: {{ .Release.Namespace }}
  {{- include "kurve.metadata" $workload | nindent 2 }}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: {{ include "kurve.selector" "operator" }}
  template:
    metadata:
      {{- include "kurve.metadata" $workload | nindent 6 }}
    spec:
      serviceAccountName: kurve-operator
      {{- include "kurve.pod" $workload | nindent 6 }}
      {{- include "kurve.restrictedPod" . | nindent 6 }}
      {{- include "kurve.apart" "operator" | nindent 6 }}
      containers:
        - name: kurve
          image: {{ include "kurve.image" . | quote }}
          args:
            - operator
            - --namespace
            - {{ .Release.Namespace | quote }}
            - --image
            - {{ include "kurve.image" . | quote }}
            - --metrics
            - 0.0.0.0:7440
            {{- with .Values.kubeletDelaySeconds }}
            - --kubelet-delay
            - {{ . | quote }}
            {{- end }}
            {{- with .Values.mesh }}
            - --mesh
            - {{ . }}
            {{- end }}
            {{- $secrets := list }}
            {{- range include "kurve.pullSecrets" . | fromJsonArray }}
            {{- $secrets = append $secrets .name }}
            {{- end }}
            {{- with $secrets }}
            - --image-pull-secrets
            - {{ join "," . | quote }}
            {{- end }}
          env: {{ include "kurve.env" (list $workload (include "kurve.telemetryVariable" .) (include "kurve.hostsVariable" .)) }}
          resources: {{ toJson .Values.operator.resources }}
          volumeMounts:
            - {name: scratch, mountPath: /tmp}
            - {{ include "kurve.telemetryMount" . }}
            - {{ include "kurve.hostsMount" . }}
          {{- include "kurve.restrictedContainer" . | nindent 10 }}
          {{- include "kurve.probes" . | nindent 10 }}
      volumes:
        - name: scratch
          emptyDir: {medium: Memory, sizeLimit: 64Mi}
        - {{ include "kurve.telemetryVolume" . }}
        - {{ include "kurve.hostsVolume" . }}
