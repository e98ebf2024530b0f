# A sidecar would accept the kubelet's TCP probe before the agent listens. It does not intercept loopback.
spec:
  containers:
    - name: kurve
      readinessProbe: null
      # The agent listens until its process ends.
      startupProbe:
        exec: {command: [bash, -c, ": </dev/tcp/127.0.0.1/${port}"]}
        periodSeconds: 3
        timeoutSeconds: 10
        failureThreshold: 1200
