{{- $workload := dict "root" . "component" "csi-controller" "values" .Values.csi.controller "priority" "system-cluster-critical" "tolerations" (include "kurve.leavesDeadNodes" . | fromYamlArray) -}}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.kurve.io}
spec:
  attachRequired: true
  podInfoOnMount: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
---
{{ include "kurve.account" (dict "name" "kurve-csi-controller" "namespace" .Release.Namespace) }}
---
# All these permissions are for the sidecars: the driver itself never calls Kubernetes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kurve-csi-controller}
rules:
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
  - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, csinodes, volumeattributesclasses], verbs: [get, list, watch]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [get, list, watch, patch]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments/status], verbs: [patch]}
  {{- if include "kurve.hasSnapshots" . }}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotclasses], verbs: [get, list, watch]}
  # The provisioner puts a finalizer on a snapshot while it restores that snapshot.
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list, watch, update, patch]}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents/status], verbs: [update, patch]}
  {{- end }}
  {{- if include "kurve.hasGroupSnapshots" . }}
  - {apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotclasses], verbs: [get, list, watch]}
  - {apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotcontents], verbs: [get, list, watch, update, patch]}
  - {apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotcontents/status], verbs: [update, patch]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kurve-csi-controller, namespace: {{ .Release.Namespace }}}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update]}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kurve-csi-controller
  namespace: {{ .Release.Namespace }}
  {{- include "kurve.metadata" $workload | nindent 2 }}
spec:
  replicas: {{ .Values.csi.controller.replicas }}
  selector:
    matchLabels: {{ include "kurve.selector" "csi-controller" }}
  template:
    metadata:
      {{- include "kurve.metadata" $workload | nindent 6 }}
    spec:
      serviceAccountName: kurve-csi-controller
      {{- include "kurve.pod" $workload | nindent 6 }}
      {{- include "kurve.restrictedPod" . | nindent 6 }}
      {{- include "kurve.apart" "csi-controller" | nindent 6 }}
      containers:
        - name: kurve
          image: {{ include "kurve.image" . | quote }}
          args:
            - csi
            - --socket
            - /csi/csi.sock
            - --clusters
            - /etc/kurve/clusters
            - --volumes-per-node
            - {{ .Values.csi.volumesPerNode | quote }}
            - --metrics
            - 0.0.0.0:7440
          env: {{ include "kurve.env" (list $workload (include "kurve.telemetryVariable" .) (include "kurve.hostsVariable" .)) }}
          resources: {{ toJson .Values.csi.controller.resources }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: contacts, mountPath: /etc/kurve/clusters, readOnly: true}
            - {name: scratch, mountPath: /tmp}
            - {{ include "kurve.telemetryMount" . }}
            - {{ include "kurve.hostsMount" . }}
          {{- include "kurve.restrictedContainer" . | nindent 10 }}
          {{- include "kurve.probes" . | nindent 10 }}
          # A sidecar exits after 30 s without the driver. The kubelet starts the sidecars only after this hook.
          lifecycle:
            postStart:
              exec:
                command: [bash, -c, "until (: </dev/tcp/127.0.0.1/7440) 2>/dev/null || [ $SECONDS -ge 300 ]; do sleep 1; done"]
        {{- $own := dict "provisioner" "--retry-interval-max=30s" "attacher" "--retry-interval-max=15s" "resizer" "--handle-volume-inuse-error=false" }}
        {{- if include "kurve.hasSnapshots" . }}
        {{- $_ := set $own "snapshotter" "--retry-interval-max=30s" }}
        {{- end }}
        {{- range $name, $argument := $own }}
        {{- $image := include "kurve.sidecarImage" (dict "name" $name "values" $.Values.csi.sidecars) }}
        - name: {{ $name }}
          image: {{ quote $image }}
          command:
            - /csi-{{ $name }}
            - --csi-address=/csi/csi.sock
            - --timeout=60s
            # At the default of five requests a second, a dead node's 50 volumes would take 40 s longer to move.
            - --kube-api-qps=50
            - --kube-api-burst=100
            - {{ $argument }}
            {{- if eq $name "provisioner" }}
            # The driver needs the claim's name to know whether a recovered volume is reserved for the claim.
            - --extra-create-metadata
            {{- if and (include "kurve.hasSnapshots" $) (include "kurve.sweepsSnapshots" $image) }}
            # Releases a snapshot whose pending claim was deleted. The sweep reads only caches.
            - --snapshot-orphan-sweep-interval=20s
            {{- end }}
            {{- end }}
            {{- if and (eq $name "snapshotter") (not (include "kurve.hasGroupSnapshots" $)) }}
            # The sidecar looks for these CRDs only at its start. Dropping this flag later restarts it.
            - --feature-gates=CSIVolumeGroupSnapshot=false
            {{- end }}
            # The other replica leads 15 to 20 s after this one has died.
            - --leader-election
            - --leader-election-lease-duration=15s
            - --leader-election-renew-deadline=10s
            - --leader-election-retry-period=2s
          resources: {{ merge dict (($.Values.csi.sidecars).resources | default dict) (fromYaml "requests: {cpu: 10m, memory: 32Mi}") | toJson }}
          volumeMounts: [{name: socket, mountPath: /csi}]
          {{- include "kurve.restrictedContainer" $ | nindent 10 }}
        {{- end }}
      volumes:
        # The Cluster Autoscaler never removes a node whose pods have an emptyDir on disk.
        - {name: socket, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        {{- include "kurve.driverVolumes" (list "kurve-clusters" "kurve-clusters-admin") | nindent 8 }}
