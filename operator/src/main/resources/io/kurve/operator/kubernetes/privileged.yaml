# For what works with a node's devices. It sees the node's processes, to know who uses a device, and
# whether a volume host has ended.
spec:
  serviceAccountName: kurve-devices
  hostPID: true
  priorityClassName: system-node-critical
  securityContext: {runAsNonRoot: null, runAsUser: 0, runAsGroup: 0, fsGroup: null, seccompProfile: null}
  tolerations: [{operator: Exists}]
  containers:
    - name: kurve
      securityContext: {privileged: true, allowPrivilegeEscalation: null, capabilities: null}
