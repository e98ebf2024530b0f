# The chart's settings for logs and traces, and then the cluster's. Servers watch these files (ADR 124).
spec:
  containers:
    - name: kurve
      env: [{name: KURVE_TELEMETRY_FILES, value: "/etc/kurve-telemetry/defaults:/etc/kurve-telemetry/${role}"}]
      volumeMounts: [{name: telemetry, mountPath: /etc/kurve-telemetry, readOnly: true}]
  volumes:
    - name: telemetry
      projected:
        sources:
          - configMap: {name: kurve-telemetry-defaults, optional: true}
          - configMap: {name: "${cluster}-telemetry", optional: true}
