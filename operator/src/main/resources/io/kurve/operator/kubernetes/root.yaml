# A device's node belongs to root, unless the container runtime hands it over. No capability: `baseline`.
spec:
  serviceAccountName: kurve-devices
  securityContext: {runAsNonRoot: null, runAsUser: 0, runAsGroup: 0, fsGroup: null}
