apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: "${cluster}-keeper"
spec:
  # An upgrade leaves it alone (rule 31).
  updateStrategy: {type: OnDelete}
  template:
    spec:
      # So long it waits for a volume host that is away.
      terminationGracePeriodSeconds: 600
      containers:
        - name: kurve
          args:
            - keeper
            - --socket
            - "/var/lib/kurve/${clusterId}/keeper.sock"
            - --run-dir
            - "/var/lib/kurve/${clusterId}/run/$(NODE_NAME)"
            - --ready-file
            - /tmp/ready
            - --restarted-by
            - supervisor
          # Only until it serves: the operator takes a ready keeper for proof that its image works.
          startupProbe:
            exec: {command: [test, -e, /tmp/ready]}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1800
          resources:
            requests: {cpu: 100m, memory: 64Mi}
          volumeMounts:
            # A private copy of a volume's mount would keep it from ending.
            - {name: state, mountPath: "/var/lib/kurve/${clusterId}", mountPropagation: HostToContainer}
      volumes:
        - {name: state, hostPath: {path: "/var/lib/kurve/${clusterId}", type: DirectoryOrCreate}}
