{{ include "kurve.account" (dict "name" "kurve-operator" "namespace" .Release.Namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kurve-operator}
rules:
  - {apiGroups: [kurve.io], resources: [kurveclusters], verbs: [get, list, watch, patch]}
  - {apiGroups: [kurve.io], resources: [kurvedisks, kurvepools, kurvevolumes], verbs: [get, list, watch, create, update, patch, delete]}
  - {apiGroups: [kurve.io], resources: [kurveclusters/status, kurvedisks/status, kurvepools/status, kurvevolumes/status], verbs: [update]}
  - {apiGroups: [""], resources: [nodes], verbs: [get, list]}
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, create, update, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [list]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kurve-operator, namespace: {{ .Release.Namespace }}}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, update, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, delete]}
  - {apiGroups: [""], resources: [services], verbs: [list, create, patch, delete]}
  - {apiGroups: [apps], resources: [statefulsets, daemonsets], verbs: [list, create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, create, patch, delete]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update, patch]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kurve-operator, namespace: {{ .Release.Namespace }}}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: {{ include "kurve.labels" "operator" }}
  template:
    metadata:
      labels: {{ include "kurve.labels" "operator" }}
    spec:
      serviceAccountName: kurve-operator
      {{- include "kurve.restrictedPod" . | nindent 6 }}
      {{- include "kurve.apart" "operator" | nindent 6 }}
      containers:
        - name: kurve
          image: {{ .Values.image | quote }}
          args: [operator, --namespace, {{ .Release.Namespace | quote }}, --image, {{ .Values.image | quote }}, --metrics, "0.0.0.0:7440"]
          resources: {{ toJson .Values.operator.resources }}
          volumeMounts: [{name: scratch, mountPath: /tmp}]
          {{- include "kurve.restrictedContainer" . | nindent 10 }}
          {{- include "kurve.probes" . | nindent 10 }}
      volumes:
        - name: scratch
          emptyDir: {medium: Memory, sizeLimit: 64Mi}
