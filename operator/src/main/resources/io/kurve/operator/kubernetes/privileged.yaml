# For what works with a node's devices. It sees the node's processes, to know who uses a device, and
# whether a volume host has ended.
metadata:
  # The Cluster Autoscaler would evict these pods while the applications still use their volumes.
  annotations: {cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false"}
spec:
  serviceAccountName: kurve-devices
  hostPID: true
  priorityClassName: system-node-critical
  securityContext: {runAsNonRoot: null, runAsUser: 0, runAsGroup: 0, fsGroup: null, seccompProfile: null}
  tolerations: [{operator: Exists}]
  containers:
    - name: kurve
      securityContext: {privileged: true, allowPrivilegeEscalation: null, capabilities: null}
