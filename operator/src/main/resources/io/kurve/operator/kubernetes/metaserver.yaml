apiVersion: apps/v1
kind: Deployment
metadata:
  name: "${cluster}-metaserver"
spec:
  replicas: "${replicas}"
  revisionHistoryLimit: 2
  # A stopping metaserver hands its file systems over, so its successor must be there first.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  template:
    spec:
      # Not anti-affinity: a roll and a drain need space for one more, also with a single node.
      topologySpreadConstraints: "${spread}"
      # A metaserver has no disk. If all of them share a dead node, the failover of shared claims waits for their successors.
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      containers:
        - name: kurve
          args:
            - metaserver
            - --cluster-id
            - "${clusterId}"
            - --key-file
            - /tmp/cluster.key
            - --mds
            - "${mds}"
            - --bind
            - $(POD_IP)
            - --port
            - "7450"
            - --metrics-port
            - "7451"
          ports: [{name: files, containerPort: 7450}, {name: metrics, containerPort: 7451}]
          # Ready once the MDS knows it, and can assign file systems to it.
          readinessProbe:
            httpGet: {path: /caught-up, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1800
          # The MDS moves a hung metaserver's file systems within seconds. This only restores the spare.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 50m, memory: 384Mi}
