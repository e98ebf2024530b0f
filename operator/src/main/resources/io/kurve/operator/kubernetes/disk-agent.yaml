apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: "${cluster}-disk-agent"
spec:
  template:
    spec:
      nodeSelector: "${storageNodes}"
      # Where no chunkserver could run, no disk is taken.
      tolerations: "${storageTolerations}"
      containers:
        - name: kurve
          args: [disk-agent, --cluster-id, "${clusterId}", --key-file, /tmp/cluster.key, --listen, "0.0.0.0:7420"]
          ports: [{name: control, containerPort: 7420}]
          readinessProbe:
            tcpSocket: {port: control}
            periodSeconds: 3
          resources:
            requests: {cpu: 20m, memory: 64Mi}
          volumeMounts:
            - {name: devices, mountPath: /dev}
      volumes:
        - {name: devices, hostPath: {path: /dev, type: Directory}}
