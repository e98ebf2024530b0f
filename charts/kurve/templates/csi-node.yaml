{{- $kubelet := clean .Values.csi.kubeletDir }}
{{- if or (not (isAbs $kubelet)) (eq $kubelet "/") }}
{{- fail (printf "csi.kubeletDir is %q — set it to the absolute path of the kubelet's --root-dir, such as /var/lib/kubelet" .Values.csi.kubeletDir) }}
{{- end }}

{{- if .Release.IsInstall }}
{{- $label := "pod-security.kubernetes.io/enforce" }}
{{- $level := lookup "v1" "Namespace" "" .Release.Namespace | dig "metadata" "labels" $label "privileged" }}
{{- if ne $level "privileged" }}
{{- fail (printf "namespace %[1]s enforces the Pod Security level %[2]s, which refuses Kurve's pods — run `kubectl label --overwrite namespace %[1]s %[3]s=privileged`" .Release.Namespace $level $label) }}
{{- end }}
{{- end }}

{{- /* Fargate nodes run no DaemonSets: a pod that waits for one would stall every rolling update. */}}
{{- $notFargate := dict "key" "eks.amazonaws.com/compute-type" "operator" "NotIn" "values" (list "fargate") }}
{{- $values := deepCopy .Values.csi.node }}
{{- $terms := dig "affinity" "nodeAffinity" "requiredDuringSchedulingIgnoredDuringExecution" "nodeSelectorTerms" list $values | default (list dict) }}
{{- range $terms }}
{{- $_ := set . "matchExpressions" (append (.matchExpressions | default list) $notFargate) }}
{{- end }}
{{- $required := dict "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) }}
{{- $values = mergeOverwrite $values (dict "affinity" (dict "nodeAffinity" $required)) }}

{{- /* The Cluster Autoscaler would evict the plug-in just when it must unstage the applications' volumes. */}}
{{- $_ := set $values "annotations" (merge dict ($values.annotations | default dict) (dict "cluster-autoscaler.kubernetes.io/enable-ds-eviction" "false")) }}

{{- $_ := set $values "tolerations" (dig "tolerations" (list (dict "operator" "Exists")) $values) }}
{{- /* A node that returns after a failover needs the plug-in to clean up. */}}
{{- $unresponsive := dict "key" "kurve.io/unresponsive" "operator" "Exists" "effect" "NoSchedule" }}
{{- $workload := dict "root" . "component" "csi-node" "values" $values "priority" "system-node-critical" "tolerations" (list $unresponsive) -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kurve-csi-node
  namespace: {{ .Release.Namespace }}
  {{- include "kurve.metadata" $workload | nindent 2 }}
spec:
  selector:
    matchLabels: {{ include "kurve.selector" "csi-node" }}
  template:
    metadata:
      {{- include "kurve.metadata" $workload | nindent 6 }}
    spec:
      serviceAccountName: kurve-csi-node
      automountServiceAccountToken: false
      {{- include "kurve.pod" $workload | nindent 6 }}
      # Gives a running file system check or resize time to finish.
      terminationGracePeriodSeconds: 600
      containers:
        - name: kurve
          image: {{ include "kurve.image" . | quote }}
          args:
            - csi
            - --node
            - $(NODE_NAME)
            - --socket
            - {{ print $kubelet "/plugins/csi.kurve.io/csi.sock" | quote }}
            - --registration
            - {{ print $kubelet "/plugins_registry/csi.kurve.io-reg.sock" | quote }}
            - --clusters
            - /etc/kurve/clusters
            - --state-dir
            - /var/lib/kurve
            - --volumes-per-node
            - {{ .Values.csi.volumesPerNode | quote }}
            - --metrics
            - 0.0.0.0:7440
          {{- $nodeName := "{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}" }}
          env: {{ include "kurve.env" (list $workload $nodeName (include "kurve.telemetryVariable" .) (include "kurve.hostsVariable" .)) }}
          resources: {{ toJson .Values.csi.node.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          # Read-only, so that no mount point can be created where the kubelet would not see it.
          securityContext: {privileged: true, readOnlyRootFilesystem: true, runAsUser: 0, runAsGroup: 0}
          volumeMounts:
            - {name: kubelet, mountPath: {{ quote $kubelet }}, mountPropagation: Bidirectional}
            # A private copy of a volume's mount would keep the volume from being detached.
            - {name: state, mountPath: /var/lib/kurve, mountPropagation: HostToContainer}
            - {name: devices, mountPath: /dev}
            - {name: contacts, mountPath: /etc/kurve/clusters, readOnly: true}
            - {name: scratch, mountPath: /tmp}
            - {{ include "kurve.telemetryMount" . }}
            - {{ include "kurve.hostsMount" . }}
            # mount and blkid keep their tables here.
            - {name: run, mountPath: /run}
          {{- include "kurve.probes" . | nindent 10 }}
      volumes:
        - {name: kubelet, hostPath: {path: {{ quote $kubelet }}, type: Directory}}
        - {name: state, hostPath: {path: /var/lib/kurve, type: DirectoryOrCreate}}
        - {name: devices, hostPath: {path: /dev, type: Directory}}
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        {{- include "kurve.driverVolumes" (list "kurve-clusters") | nindent 8 }}
