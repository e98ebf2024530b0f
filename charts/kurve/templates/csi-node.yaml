{{- $kubelet := .Values.csi.kubeletDir }}
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: kurve-csi-node, namespace: {{ .Release.Namespace }}}
spec:
  selector:
    matchLabels: {{ include "kurve.labels" "csi-node" }}
  template:
    metadata:
      labels: {{ include "kurve.labels" "csi-node" }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      # Gives a running file system check or resize time to finish.
      terminationGracePeriodSeconds: 600
      containers:
        - name: kurve
          image: {{ .Values.image | quote }}
          args:
            - csi
            - --node
            - $(NODE_NAME)
            - --socket
            - {{ $kubelet }}/plugins/csi.kurve.io/csi.sock
            - --registration
            - {{ $kubelet }}/plugins_registry/csi.kurve.io-reg.sock
            - --clusters
            - /etc/kurve/clusters
            - --state-dir
            - /var/lib/kurve
            - --volumes-per-node
            - {{ .Values.csi.volumesPerNode | quote }}
            - --metrics
            - 0.0.0.0:7440
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {{ toJson .Values.csi.node.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          volumeMounts:
            - {name: kubelet, mountPath: {{ $kubelet }}, mountPropagation: Bidirectional}
            # A private copy of a volume's mount would keep the volume from being detached.
            - {name: state, mountPath: /var/lib/kurve, mountPropagation: HostToContainer}
            - {name: devices, mountPath: /dev}
            - {name: clusters, mountPath: /etc/kurve/clusters, readOnly: true}
            - {name: scratch, mountPath: /tmp}
          {{- include "kurve.probes" . | nindent 10 }}
      volumes:
        - {name: kubelet, hostPath: {path: {{ $kubelet }}, type: Directory}}
        - {name: state, hostPath: {path: /var/lib/kurve, type: DirectoryOrCreate}}
        - {name: devices, hostPath: {path: /dev, type: Directory}}
        {{- include "kurve.driverVolumes" . | nindent 8 }}
